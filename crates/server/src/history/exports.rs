//! Reads the exports as another cluster may see them. It gets a room's messages only while the room
//! is shared with it, so it gets no edits of the others, nor reactions to them. A third
//! cluster's message that it knows only by its seq is named by that.

use super::values::first_run;
use super::{History, HistoryError, Locator};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::links::{Export, LinkNumber, RoomUpdate, chain_hash};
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
            let mut bodies = items.iter().filter_map(posted).flat_map(|(run, _)| &run.bodies);
            if !bodies.any(Body::is_change) {
                continue;
            }
            let mut hash = before;
            for item in &mut items {
                hash = chain_hash(&hash, item);
                if let Export::Room(room) | Export::DeletedInRoom { room, .. } = item
                    && let RoomUpdate::Posted { run, .. } = &mut room.update
                {
                    let is_redacted = self.redact_export(link, run).await?;
                    if self.refer_by_seqs(link, run).await? || is_redacted {
                        *item = Export::DeletedInRoom { room: room.clone(), hash };
                    }
                }
            }
            *value = stored::encode_exports(&before, &items);
        }
        Ok(values)
    }

    /// Returns whether anything was hidden.
    async fn redact_export(&self, link: LinkNumber, run: &mut Run) -> Result<bool, HistoryError> {
        let home = self.state.read(|r| r.state.link_of(run.sender).map(|home| home.number));
        if home == Some(link) || !run.has_subjects() {
            return Ok(false);
        }
        // Every server stores the exported messages, so no holder is asked.
        let mut subjects =
            self.subjects(Visibility::All, run.conversation, vec![run.clone()]).await?;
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

/// The messages of one of this cluster's rooms that an export has, and whether it relays them.
fn posted(export: &Export) -> Option<(&Run, bool)> {
    let (Export::Room(room) | Export::DeletedInRoom { room, .. }) = export else { return None };
    let RoomUpdate::Posted { run, is_relayed, .. } = &room.update else { return None };
    Some((run, *is_relayed))
}
