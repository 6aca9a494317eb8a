//! Carries out deletions on copies of rows. Each row is read, decoded and encoded once, however
//! many of its messages are deleted.

use super::{Change, ChangeKind, Cleared, clear_exported, of_kind, stored_deletions};
use crate::chat::ids::{ConversationId, DeviceId, Group, MessageId, UserId};
use crate::chat::message::{Body, KIND_EDIT};
use crate::chat::write::SentIndex;
use crate::store::history_row::HistoryRow;
use crate::store::record::{Row, Table};
use crate::store::tables::unreadable;
use crate::store::{Store, StoreError};
use crate::wire::stored;
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};

/// A conversation and a seq in it.
type Position = (ConversationId, u64);

/// Copies of new and stored rows, on which deletions are carried out.
pub(super) struct Draft<'a> {
    store: &'a dyn Store,
    /// Rows by their last message, each with the seqs that have lost their content.
    history: BTreeMap<Position, (HistoryRow, BTreeSet<u64>)>,
    /// By device, group and last number.
    sent: BTreeMap<(DeviceId, Group, u64), SentIndex>,
    /// Values of exports by key.
    exports: BTreeMap<Bytes, Bytes>,
    /// Deleted messages, and the log entries whose exports may have them.
    deleted: BTreeSet<(DeviceId, u64)>,
    entries: BTreeSet<u64>,
    /// Deleted messages that may have been written for rooms of other clusters. They were exported
    /// by an earlier entry than the one that added them to the room.
    written: BTreeSet<MessageId>,
}

impl<'a> Draft<'a> {
    pub(super) fn new(store: &'a dyn Store, rows: &[Row]) -> Result<Self, StoreError> {
        let (history, sent, exports, deleted, entries, written) = Default::default();
        let mut draft = Self { store, history, sent, exports, deleted, entries, written };
        for row in rows {
            let value = row.value.clone();
            match row.table {
                Table::History => draft.add_row(HistoryRow::decode(value)?),
                Table::Exports => drop(draft.exports.insert(row.key.clone(), value)),
                _ => {}
            }
        }
        Ok(draft)
    }

    fn add_row(&mut self, row: HistoryRow) {
        let sent = row.runs.iter().map(SentIndex::of);
        self.sent.extend(sent.map(|sent| ((sent.device, sent.group, sent.last_number), sent)));
        self.history.entry((row.conversation, row.last)).or_insert((row, BTreeSet::new()));
    }

    /// Deletes messages and their stored edits. The store may have the edits without the message.
    pub(super) async fn delete(&mut self, changes: &[Change]) -> Result<(), StoreError> {
        self.written.extend(of_kind(changes, ChangeKind::Deleted).map(|one| one.id));
        let mut by_message: BTreeMap<MessageId, Vec<Change>> = BTreeMap::new();
        for &deletion in of_kind(changes, ChangeKind::Deletion) {
            by_message.entry(deletion.message).or_default().push(deletion);
            let Some(position) = self.position(deletion.message).await? else { continue };
            let is_meant = move |id: MessageId, author: UserId, _: &Body| {
                id == deletion.message && deletion.may_delete(position.0, author)
            };
            self.clear(position, deletion.seq, is_meant).await?;
        }
        if by_message.is_empty() {
            return Ok(());
        }
        let ids: Vec<MessageId> = by_message.keys().copied().collect();
        let mut edits = self.store.edits(&ids).await?;
        edits.retain(|edit| edit.conversation.link().is_none());
        for edit in edits {
            for deletion in by_message.get(&edit.message).cloned().unwrap_or_default() {
                let is_edit = move |_: MessageId, sender: UserId, body: &Body| {
                    let refers = body.kind == KIND_EDIT && body.refers_to == Some(edit.message);
                    refers && deletion.may_delete(edit.conversation, sender)
                };
                self.clear((edit.conversation, edit.seq), deletion.seq, is_edit).await?;
            }
        }
        Ok(())
    }

    /// Removes the texts of new edits whose messages are deleted: an edit may arrive after the
    /// deletion, from another device.
    pub(super) async fn check_edits(&mut self, changes: &[Change]) -> Result<(), StoreError> {
        let ids: Vec<_> = of_kind(changes, ChangeKind::Edit).map(|edit| edit.message).collect();
        if ids.is_empty() {
            return Ok(());
        }
        let mut deletions = stored_deletions(self.store, &ids).await?;
        for deletion in of_kind(changes, ChangeKind::Deletion) {
            deletions.entry(deletion.message).or_default().push(*deletion);
        }
        for edit in of_kind(changes, ChangeKind::Edit) {
            if deletions.get(&edit.message).into_iter().flatten().any(|one| one.covers(edit)) {
                self.clear((edit.conversation, edit.seq), edit.seq, |_, _, _| true).await?;
            }
        }
        Ok(())
    }

    async fn position(&self, message: MessageId) -> Result<Option<Position>, StoreError> {
        let MessageId { device, group, number, .. } = message;
        let next = self.sent.range((device, group, number)..=(device, group, u64::MAX)).next();
        let found = match next {
            Some((_, sent)) if sent.first_number <= number => Some(*sent),
            _ => self.store.sent_index(device, group, number).await?,
        };
        Ok(found.map(|sent| (sent.conversation, sent.first_seq + (number - sent.first_number))))
    }

    fn row_at(&mut self, (id, seq): Position) -> Option<&mut (HistoryRow, BTreeSet<u64>)> {
        let (_, next) = self.history.range_mut((id, seq)..=(id, u64::MAX)).next()?;
        (next.0.first <= seq).then_some(next)
    }

    /// Removes the content of the message at `position`, if `is_meant` accepts it. Skips a row that
    /// begins after the seq `by`: such a row can only have come early with a snapshot.
    async fn clear(
        &mut self,
        position: Position,
        by: u64,
        is_meant: impl Fn(MessageId, UserId, &Body) -> bool + Send,
    ) -> Result<(), StoreError> {
        let (conversation, seq) = position;
        if self.row_at(position).is_none() {
            let page = self.store.history(conversation, seq, seq, 1).await?;
            HistoryRow::decode_all(page)?.into_iter().for_each(|row| self.add_row(row));
        }
        let cleared = self.row_at(position).and_then(|(row, seqs)| {
            let at = row.runs.partition_point(|run| run.last_seq() < seq);
            let run = row.runs.get_mut(at)?;
            let offset = seq.checked_sub(run.first_seq)?;
            let id = run.id(offset);
            let body = run.bodies.get_mut(usize::try_from(offset).ok()?)?;
            if row.first > by || !is_meant(id, run.sender, body) {
                return None;
            }
            if body.has_content() {
                *body = body.deleted();
                seqs.insert(seq);
            }
            Some((row.index, id, !run.sender_name.is_empty()))
        });
        // The exports are cleared even if the message had no content: a snapshot may have read its
        // export before the deletion.
        if let Some((index, id, in_room)) = cleared {
            self.clear_exports(index, &[id]);
            self.written.extend(in_room.then_some(id));
        }
        Ok(())
    }

    /// Removes the content of messages from the exports of their log entry.
    pub(super) fn clear_exports(&mut self, index: u64, ids: &[MessageId]) {
        self.entries.insert(index);
        self.deleted.extend(ids.iter().map(|id| (id.device, id.number)));
    }

    /// Removes the content of messages for rooms of other clusters from the exports to those
    /// clusters.
    pub(super) fn clear_written(&mut self, ids: &[MessageId]) {
        self.written.extend(ids);
    }

    /// Loads the stored exports that may have deleted messages.
    async fn load_exports(&mut self) -> Result<(), StoreError> {
        let applied = self.store.checkpoint().applied.map_or(0, |id| id.index);
        let entries: Vec<u64> = self.entries.range(..=applied).copied().collect();
        if !entries.is_empty() {
            for row in self.store.exports_of(&entries).await? {
                self.exports.entry(row.key).or_insert(row.value);
            }
        }
        if self.written.is_empty() {
            return Ok(());
        }
        let ids: Vec<MessageId> = self.written.iter().copied().collect();
        self.deleted.extend(ids.iter().map(|id| (id.device, id.number)));
        let places = self.store.edits(&ids).await?.into_iter();
        let places: BTreeSet<_> =
            places.filter_map(|place| Some((place.conversation.link()?, place.seq))).collect();
        for (link, position) in places {
            for (first, value) in self.store.exports(link, position, 1).await? {
                self.exports.entry(stored::exports_key(link, first)).or_insert(value);
            }
        }
        Ok(())
    }

    /// The rows that change, new and stored ones.
    pub(super) async fn finish(mut self) -> Result<Vec<Cleared>, StoreError> {
        self.load_exports().await?;
        let mut all = Vec::new();
        for (row, places) in self.history.into_values().filter(|(_, seqs)| !seqs.is_empty()) {
            let key = stored::history_key(row.conversation, row.first);
            let value = stored::encode_runs(&row.runs, row.index);
            all.push(Cleared { row: Row { table: Table::History, key, value }, places });
        }
        for (key, value) in self.exports {
            let (_, first) = stored::parse_exports_key(&key).map_err(unreadable)?;
            let (before, mut items) = stored::decode_exports(value).map_err(unreadable)?;
            let is_deleted = |device, number| self.deleted.contains(&(device, number));
            let changed = clear_exported(before, &mut items, is_deleted);
            if !changed.is_empty() {
                let value = stored::encode_exports(&before, &items);
                let places = changed.into_iter().map(|offset| first + offset).collect();
                all.push(Cleared { row: Row { table: Table::Exports, key, value }, places });
            }
        }
        Ok(all)
    }
}
