//! Reads the exports as another cluster may see them. It gets a room's messages only while the room
//! is shared with it, so it gets no edits of the others, nor reactions to them. A third
//! cluster's message that it knows only by its seq is named by that. Settings get the room's
//! present topic.

use super::values::first_run;
use super::{History, HistoryError, Locator};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::links::{Export, LinkNumber, RoomExport, RoomMessage, RoomUpdate, chain_hash};
use rustchat_chat::messages::visibility::{Subject, Visibility};
use rustchat_chat::messages::{Body, Run};
use rustchat_wire::stored;

struct ExportedRun {
    seqs: SeqRange,
    is_relayed: bool,
}

impl History {
    /// Like `HistoryStore::exports`, with tombstones in place of what the
    /// cluster may not see. As after a deletion, such an export keeps its hash.
    pub(crate) async fn visible_exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, HistoryError> {
        let mut values = self.store.exports(link, from, max_bytes).await?;
        for (_, value) in &mut values {
            let (before, mut items) = stored::decode_exports(value.clone())?;
            if !items.iter().any(may_differ) {
                continue;
            }
            let mut hash = before;
            for item in &mut items {
                hash = chain_hash(&hash, item);
                if let Some(room) = self.state.read(|r| r.state.with_current_topic(link, item)) {
                    *item = Export::DeletedInRoom { room, hash };
                } else if let Export::Room(room) | Export::DeletedInRoom { room, .. } = item
                    && self.redact_update(link, room).await?
                {
                    *item = Export::DeletedInRoom { room: room.clone(), hash };
                }
            }
            *value = stored::encode_exports(&before, &items);
        }
        Ok(values)
    }

    /// Returns whether the update has changed.
    async fn redact_update(
        &self,
        link: LinkNumber,
        export: &mut RoomExport,
    ) -> Result<bool, HistoryError> {
        match &mut export.update {
            RoomUpdate::Posted { run, .. } => {
                let is_redacted = self.redact_export(link, run).await?;
                Ok(self.refer_by_seqs(link, run).await? || is_redacted)
            }
            RoomUpdate::Erased { messages } => {
                let count = messages.len();
                *messages = self.maybe_exported(link, export.room, messages).await?;
                if messages.is_empty() {
                    export.room = ConversationId::default();
                }
                Ok(messages.len() < count)
            }
            _ => Ok(false),
        }
    }

    /// Those of a room's messages that the cluster may have been sent.
    async fn maybe_exported(
        &self,
        link: LinkNumber,
        room: ConversationId,
        messages: &[MessageId],
    ) -> Result<Vec<MessageId>, HistoryError> {
        let mut locator = Locator::default();
        let mut exported = Vec::new();
        for &message in messages {
            let may_have = match locator.find_here(&*self.store, message).await? {
                Some(found) => {
                    found.conversation == room && self.was_exported(link, room, found.seq).await?
                }
                // Every server stores an exported message until retention removes it.
                None => self.state.read(|r| r.state.removed_upto(room)) > Seq::ZERO,
            };
            exported.extend(may_have.then_some(message));
        }
        Ok(exported)
    }

    /// The aliases of the clusters that may keep one of these messages of a room if it is deleted
    /// now.
    pub(crate) async fn clusters_that_keep(
        &self,
        room: ConversationId,
        messages: &[MessageId],
    ) -> Result<Vec<String>, HistoryError> {
        let links: Vec<_> = self.state.read(|r| {
            r.state.clusters_with_copy(room).map(|link| (link.number, link.alias.clone())).collect()
        });
        let mut locator = Locator::default();
        let mut aliases = Vec::new();
        for (link, alias) in links {
            for &id in messages {
                let found = locator.find_here(&*self.store, id).await?;
                let Some(found) = found.filter(|it| it.conversation == room) else { continue };
                let message = RoomMessage { room, seq: found.seq, id, at_ms: found.at_ms };
                if self.may_keep(link, message).await? {
                    aliases.push(alias);
                    break;
                }
            }
        }
        Ok(aliases)
    }

    async fn may_keep(&self, link: LinkNumber, message: RoomMessage) -> Result<bool, HistoryError> {
        let may_miss =
            |is_relayed| self.state.read(|r| r.state.may_miss_deletion(link, message, is_relayed));
        // Most deletions arrive even if the message was not relayed, so no export is read.
        if !may_miss(false) {
            return Ok(false);
        }
        let runs = self.exported_with(link, message.room, message.seq).await?;
        Ok(runs.iter().any(|run| run.seqs.contains(message.seq) && may_miss(run.is_relayed)))
    }

    /// Returns whether anything was hidden.
    async fn redact_export(&self, link: LinkNumber, run: &mut Run) -> Result<bool, HistoryError> {
        let home = self.state.read(|r| r.state.link_of(run.sender).map(|home| home.number));
        if home == Some(link) || !run.has_subjects() {
            return Ok(false);
        }
        // Every server stores the exported messages, so no holder is asked.
        let mut subjects = self.subjects_here(run.conversation, vec![run.clone()]).await?;
        let mut exported = vec![run.seqs()];
        for subject in subjects.values_mut() {
            let Subject::At(seq) = *subject else { continue };
            if !exported.iter().any(|seqs| seqs.contains(seq)) {
                let runs = self.exported_with(link, run.conversation, seq).await?;
                exported = runs.iter().map(|run| run.seqs).collect();
            }
            if !exported.iter().any(|seqs| seqs.contains(seq)) {
                *subject = Subject::Unknown;
            }
        }
        Ok(Visibility::From(Seq::FIRST).redact(std::slice::from_mut(run), &subjects))
    }

    /// Makes changes refer by seq to the guests' messages that the cluster got before they could be
    /// relayed. Returns whether there was any.
    async fn refer_by_seqs(&self, link: LinkNumber, run: &mut Run) -> Result<bool, HistoryError> {
        let mut locator = Locator::default();
        let mut exported: Vec<ExportedRun> = Vec::new();
        let mut is_changed = false;
        for body in &mut run.bodies {
            let of_guest =
                body.changed().filter(|id| self.state.read(|r| r.state.relays(*id, link)));
            let Some(id) = of_guest else { continue };
            let found = locator.find_here(&*self.store, id).await?;
            let Some(found) = found.filter(|found| found.conversation == run.conversation) else {
                continue;
            };
            if !exported.iter().any(|run| run.seqs.contains(found.seq)) {
                exported = self.exported_with(link, run.conversation, found.seq).await?;
            }
            if exported.iter().any(|run| run.seqs.contains(found.seq) && !run.is_relayed) {
                body.refers_to = Some(MessageId::by_seq(found.seq));
                is_changed = true;
            }
        }
        Ok(is_changed)
    }

    /// Whether the cluster was sent this message of a room.
    pub(crate) async fn was_exported(
        &self,
        link: LinkNumber,
        room: ConversationId,
        seq: Seq,
    ) -> Result<bool, HistoryError> {
        Ok(self.exported_with(link, room, seq).await?.iter().any(|run| run.seqs.contains(seq)))
    }

    /// The seqs of a room that the log entry of this message has exported to the cluster.
    async fn exported_with(
        &self,
        link: LinkNumber,
        room: ConversationId,
        seq: Seq,
    ) -> Result<Vec<ExportedRun>, HistoryError> {
        let mut seqs = Vec::new();
        let message = SeqRange::new(seq, seq);
        let page = self.store.history(room, message, 1).await?;
        let Some((_, index)) = first_run(&page, message)? else { return Ok(seqs) };
        for row in self.store.exports_of(&[index]).await? {
            if stored::parse_exports_key(&row.key)?.0 == link {
                let (_, items) = stored::decode_exports(row.value)?;
                let runs =
                    items.iter().filter_map(posted).filter(|(run, _)| run.conversation == room);
                seqs.extend(
                    runs.map(|(run, is_relayed)| ExportedRun { seqs: run.seqs(), is_relayed }),
                );
            }
        }
        Ok(seqs)
    }
}

/// Whether an export may have to be sent in another form than it is stored in.
fn may_differ(export: &Export) -> bool {
    let (Export::Room(room) | Export::DeletedInRoom { room, .. }) = export else { return false };
    match &room.update {
        RoomUpdate::Posted { run, .. } => run.bodies.iter().any(Body::is_change),
        RoomUpdate::Settings(_) | RoomUpdate::Erased { .. } => true,
        _ => false,
    }
}

/// The messages of one of this cluster's rooms that an export has, and whether it relays them.
fn posted(export: &Export) -> Option<(&Run, bool)> {
    let (Export::Room(room) | Export::DeletedInRoom { room, .. }) = export else { return None };
    let RoomUpdate::Posted { run, is_relayed, .. } = &room.update else { return None };
    Some((run, *is_relayed))
}
