//! Removes the content of deleted messages. A deletion is a message itself, so every store finds it
//! in the history that it is given, from the log or from a snapshot. The deleted message may stand
//! in rows of any earlier entry: in the history, in its edits, and in exports to another cluster.

use super::record::{Row, Table};
use super::tables::unreadable;
use super::{Store, StoreError};
use crate::chat::ids::{ConversationId, DeviceId, MessageId, UserId};
use crate::chat::link::{ChainHash, Export, LinkNumber, chain_hash};
use crate::chat::message::{Body, KIND_DELETION, KIND_EDIT, Run};
use crate::chat::write::{SentIndex, Write};
use crate::wire::stored;
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};

/// An edit or a deletion in the history.
#[derive(Clone, Copy, Debug)]
pub(super) struct Change {
    pub id: MessageId,
    /// Else it is an edit.
    pub is_deletion: bool,
    pub conversation: ConversationId,
    pub seq: u64,
    pub sender: UserId,
    /// In rooms, apply has checked the sender's role. In direct conversations, only the author may
    /// delete a message. That is checked again, because version 0.1.0 accepted bodies of any kind.
    pub in_room: bool,
    /// The message that is edited or deleted.
    pub message: MessageId,
}

impl Change {
    /// Whether the sender may delete a message that `author` wrote in this conversation.
    #[must_use]
    pub(super) fn may_delete(&self, conversation: ConversationId, author: UserId) -> bool {
        self.conversation == conversation && (self.in_room || self.sender == author)
    }
}

/// The edits and deletions in these runs, in order.
#[must_use]
pub(super) fn changes<'a>(runs: impl IntoIterator<Item = &'a Run>) -> Vec<Change> {
    let mut all = Vec::new();
    for run in runs {
        for (body, seq) in run.bodies.iter().zip(run.first_seq..) {
            let is_known = matches!(body.kind, KIND_DELETION | KIND_EDIT);
            all.extend(body.refers_to.filter(|_| is_known).map(|message| Change {
                id: run.id(seq - run.first_seq),
                is_deletion: body.kind == KIND_DELETION,
                conversation: run.conversation,
                seq,
                sender: run.sender,
                in_room: !run.sender_name.is_empty(),
                message,
            }));
        }
    }
    all
}

/// The edits and deletions in the history of an entry, in order.
#[must_use]
pub(super) fn changes_in(writes: &[Write]) -> Vec<Change> {
    let runs = writes.iter().filter_map(|write| match write {
        Write::History { runs, .. } => Some(runs),
        _ => None,
    });
    changes(runs.flatten())
}

/// The edits and deletions in encoded rows of history.
///
/// # Errors
/// `Corrupt` if a row cannot be read.
pub(super) fn changes_in_rows(rows: &[Row]) -> Result<Vec<Change>, StoreError> {
    let mut all = Vec::new();
    for row in rows.iter().filter(|row| row.table == Table::History) {
        let (runs, _) = stored::decode_runs(row.value.clone()).map_err(unreadable)?;
        all.append(&mut changes(&runs));
    }
    Ok(all)
}

/// The rows by which ordered tables find these edits.
pub(super) fn edit_rows(changes: &[Change]) -> impl Iterator<Item = Row> + '_ {
    changes.iter().filter(|change| !change.is_deletion).map(|edit| Row {
        table: Table::Edits,
        key: stored::edits_key(&edit.message, edit.conversation, edit.seq),
        // Not empty, because not every store accepts that.
        value: Bytes::from_static(&[1]),
    })
}

/// The rows by which ordered tables find messages that were written for rooms of another cluster,
/// in the exports to it.
fn written_rows(link: LinkNumber, first: u64, items: &[Export]) -> Vec<Row> {
    let conversation = ConversationId::of_link(link);
    let mut rows = Vec::new();
    for (item, position) in items.iter().zip(first..) {
        let Some(run) = item.written() else { continue };
        rows.extend((0..run.count()).map(|offset| Row {
            table: Table::Edits,
            key: stored::edits_key(&run.id(offset), conversation, position),
            value: Bytes::from_static(&[1]),
        }));
    }
    rows
}

/// The same for encoded rows of exports.
///
/// # Errors
/// `Corrupt` if a row cannot be read.
pub(super) fn written_in_rows(rows: &[Row]) -> Result<Vec<Row>, StoreError> {
    let mut all = Vec::new();
    for row in rows.iter().filter(|row| row.table == Table::Exports) {
        let (link, first) = stored::parse_exports_key(&row.key).map_err(unreadable)?;
        let (_, items) = stored::decode_exports(row.value.clone()).map_err(unreadable)?;
        all.append(&mut written_rows(link, first, &items));
    }
    Ok(all)
}

/// The deletions in a snapshot that is being received. They apply to the earlier history once it is
/// installed; the snapshot's own history has no deleted content.
#[derive(Debug, Default)]
pub(super) struct Received(Mutex<Option<Vec<Change>>>);

impl Received {
    /// Begins a snapshot, which has `all` of the history or adds to the earlier one.
    pub(super) fn begin(&self, all: bool) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = (!all).then(Vec::new);
    }

    pub(super) fn add(&self, changes: &[Change]) {
        if let Some(known) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner) {
            known.extend(changes.iter().filter(|change| change.is_deletion));
        }
    }

    pub(super) fn take(&self) -> Vec<Change> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).take().unwrap_or_default()
    }
}

/// A row of earlier history or exports whose content has changed.
#[derive(Clone, Debug)]
pub(super) struct Cleared {
    /// The row as it is now.
    pub row: Row,
    /// The seqs of the deleted messages, or the positions of their exports.
    #[cfg_attr(not(feature = "mongodb"), expect(dead_code, reason = "tables write whole rows"))]
    pub places: BTreeSet<u64>,
}

/// Returns what ordered tables write for a commit: its rows, without the content that they delete,
/// and the earlier rows that change.
///
/// # Errors
/// The store cannot be read.
pub(super) async fn table_rows(
    store: &dyn Store,
    writes: &[Write],
    changes: &[Change],
    rows: Vec<Row>,
) -> Result<Vec<Row>, StoreError> {
    let (mut rows, earlier) = carry_out(store, changes, rows).await?;
    rows.extend(earlier.into_iter().map(|cleared| cleared.row));
    rows.extend(edit_rows(changes));
    for write in writes {
        if let Write::Exports { link, first, items, .. } = write {
            rows.append(&mut written_rows(*link, *first, items));
        }
    }
    Ok(rows)
}

/// Removes the content that `changes` delete from the new rows that have these changes. Also
/// returns the earlier rows that change.
///
/// # Errors
/// The store cannot be read.
pub(super) async fn carry_out(
    store: &dyn Store,
    changes: &[Change],
    mut rows: Vec<Row>,
) -> Result<(Vec<Row>, Vec<Cleared>), StoreError> {
    if changes.is_empty() {
        return Ok((rows, Vec::new()));
    }
    let mut draft = Draft::new(store, &rows)?;
    for deletion in changes.iter().filter(|change| change.is_deletion) {
        draft.delete(deletion).await?;
    }
    // An edit may arrive after the deletion, from another device.
    for edit in changes.iter().filter(|change| !change.is_deletion) {
        draft.check_edit(edit).await?;
    }
    for row in &mut rows {
        let key = (row.table, row.key.clone());
        if draft.places.remove(&key).is_some()
            && let Some(value) = draft.rows.remove(&key)
        {
            row.value = value;
        }
    }
    Ok((rows, draft.cleared()))
}

/// Returns the rows of exports without the content of these messages, which are listed by their
/// log entries.
///
/// # Errors
/// The store cannot be read.
pub(super) async fn cleared_exports(
    store: &dyn Store,
    entries: &[(u64, Vec<MessageId>)],
) -> Result<Vec<Cleared>, StoreError> {
    let mut draft = Draft::new(store, &[])?;
    for (index, ids) in entries {
        draft.clear_exports(*index, false, ids).await?;
    }
    let ids: Vec<MessageId> = entries.iter().flat_map(|(_, ids)| ids).copied().collect();
    if !ids.is_empty() {
        draft.clear_written(&ids).await?;
    }
    Ok(draft.cleared())
}

/// Table and key of a row.
type RowKey = (Table, Bytes);

/// Rows of history and exports on which deletions are carried out, over those of the store.
struct Draft<'a> {
    store: &'a dyn Store,
    /// New rows, and earlier ones that were looked at.
    rows: BTreeMap<RowKey, Bytes>,
    /// Keys of the new rows.
    new: BTreeSet<RowKey>,
    /// Where the new messages are.
    sent: Vec<SentIndex>,
    /// The seqs or positions that have changed, by row.
    places: BTreeMap<RowKey, BTreeSet<u64>>,
}

impl<'a> Draft<'a> {
    fn new(store: &'a dyn Store, rows: &[Row]) -> Result<Self, StoreError> {
        let (mut values, mut sent) = (BTreeMap::new(), Vec::new());
        for row in rows {
            if row.table == Table::SentIndex {
                let found = stored::decode_sent_index(&row.key, row.value.clone());
                sent.push(found.map_err(unreadable)?);
            } else if matches!(row.table, Table::History | Table::Exports) {
                values.insert((row.table, row.key.clone()), row.value.clone());
            }
        }
        let new = values.keys().cloned().collect();
        Ok(Self { store, rows: values, new, sent, places: BTreeMap::new() })
    }

    /// The rows that have changed.
    fn cleared(mut self) -> Vec<Cleared> {
        let cleared = self.places.into_iter().filter_map(|(key, places)| {
            let value = self.rows.remove(&key)?;
            let (table, key) = key;
            Some(Cleared { row: Row { table, key, value }, places })
        });
        cleared.collect()
    }

    /// Deletes a message and its edits. These may have outlived it, by retention.
    async fn delete(&mut self, deletion: &Change) -> Result<(), StoreError> {
        let (deletion, message) = (*deletion, deletion.message);
        let mut author = None;
        if let Some((conversation, seq)) = self.place(message).await? {
            let is_meant = move |id: MessageId, author: UserId, _: &Body| {
                id == message && deletion.may_delete(conversation, author)
            };
            author = self.clear(conversation, seq, is_meant).await?;
        }
        let edits = self.store.edits(&[message]).await?.into_iter();
        for edit in edits.filter(|edit| edit.conversation.link().is_none()) {
            let is_edit = move |_: MessageId, sender: UserId, body: &Body| {
                let refers = body.kind == KIND_EDIT && body.refers_to == Some(message);
                let is_by_author = author.is_none_or(|author| sender == author);
                refers && is_by_author && deletion.may_delete(edit.conversation, sender)
            };
            self.clear(edit.conversation, edit.seq, is_edit).await?;
        }
        Ok(())
    }

    /// Removes the text of an edit whose message is deleted already.
    async fn check_edit(&mut self, edit: &Change) -> Result<(), StoreError> {
        let Some((conversation, seq)) = self.place(edit.message).await? else { return Ok(()) };
        let Some((_, value)) = self.history(conversation, seq).await? else { return Ok(()) };
        let (runs, _) = stored::decode_runs(value).map_err(unreadable)?;
        let is_deleted = body_at(&runs, seq).is_some_and(|(id, author, body)| {
            id == edit.message && author == edit.sender && body.is_deleted()
        });
        if is_deleted && conversation == edit.conversation {
            self.clear(conversation, edit.seq, |_, _, _| true).await?;
        }
        Ok(())
    }

    /// The conversation and seq of a message.
    async fn place(&self, message: MessageId) -> Result<Option<(ConversationId, u64)>, StoreError> {
        let MessageId { device, group, number, .. } = message;
        let has = |row: &&SentIndex| {
            let numbers = row.first_number..=row.last_number;
            (row.device, row.group) == (device, group) && numbers.contains(&number)
        };
        let found = match self.sent.iter().find(has) {
            Some(row) => Some(*row),
            None => self.store.sent_index(device, group, number).await?,
        };
        Ok(found.map(|row| (row.conversation, row.first_seq + (number - row.first_number))))
    }

    /// The key and value of the row of history that contains a seq.
    async fn history(
        &self,
        conversation: ConversationId,
        seq: u64,
    ) -> Result<Option<(Bytes, Bytes)>, StoreError> {
        let key = |seq| (Table::History, stored::history_key(conversation, seq));
        if let Some(((_, key), value)) = self.rows.range(key(0)..=key(seq)).next_back() {
            let (runs, _) = stored::decode_runs(value.clone()).map_err(unreadable)?;
            if runs.last().is_some_and(|run| run.last_seq() >= seq) {
                return Ok(Some((key.clone(), value.clone())));
            }
        }
        let page = self.store.history(conversation, seq, seq, 1).await?;
        Ok(page.into_iter().next().map(|(first, value)| (key(first).1, value)))
    }

    /// Removes the content of the message at a seq, also from its exports, if it `is_meant`.
    /// Returns its author then; `None` if there is no content.
    async fn clear(
        &mut self,
        conversation: ConversationId,
        seq: u64,
        is_meant: impl Fn(MessageId, UserId, &Body) -> bool + Send,
    ) -> Result<Option<UserId>, StoreError> {
        let Some((key, value)) = self.history(conversation, seq).await? else { return Ok(None) };
        let (mut runs, index) = stored::decode_runs(value).map_err(unreadable)?;
        let found = body_at(&runs, seq)
            .filter(|&(id, author, body)| body.has_content() && is_meant(id, author, body))
            .map(|(id, author, _)| (id, author));
        let Some((id, author)) = found else { return Ok(None) };
        let in_room = runs.iter().any(|run| !run.sender_name.is_empty());
        clear_runs(&mut runs, |message| message == id);
        let key = (Table::History, key);
        let is_new = self.new.contains(&key);
        self.rows.insert(key.clone(), stored::encode_runs(&runs, index));
        self.places.entry(key).or_default().insert(seq);
        self.clear_exports(index, is_new, &[id]).await?;
        if in_room {
            self.clear_written(&[id]).await?;
        }
        Ok(Some(author))
    }

    /// Removes the content of a message for a room of another cluster from the exports to it. These
    /// are older than the message's place in the room.
    async fn clear_written(&mut self, ids: &[MessageId]) -> Result<(), StoreError> {
        for place in self.store.edits(ids).await? {
            let Some(link) = place.conversation.link() else { continue };
            let page = self.store.exports(link, place.seq, 1).await?;
            if let Some((first, value)) = page.into_iter().next() {
                let key = (Table::Exports, stored::exports_key(link, first));
                self.rows.entry(key.clone()).or_insert(value);
                self.clear_row(key, &[place.message])?;
            }
        }
        Ok(())
    }

    /// Removes the content of messages from the exports of their log entry.
    async fn clear_exports(
        &mut self,
        index: u64,
        is_new: bool,
        ids: &[MessageId],
    ) -> Result<(), StoreError> {
        let keys = if is_new {
            self.new.iter().filter(|(table, _)| *table == Table::Exports).cloned().collect()
        } else {
            self.load_exports(index).await?
        };
        keys.into_iter().try_for_each(|key| self.clear_row(key, ids))
    }

    /// Removes the content of messages from a row of exports.
    fn clear_row(&mut self, key: RowKey, ids: &[MessageId]) -> Result<(), StoreError> {
        let Some(value) = self.rows.get(&key).cloned() else { return Ok(()) };
        let (_, first) = stored::parse_exports_key(&key.1).map_err(unreadable)?;
        let (before, mut items) = stored::decode_exports(value).map_err(unreadable)?;
        let ids: BTreeSet<_> = ids.iter().map(|id| (id.device, id.number)).collect();
        let is_deleted = |device, number| ids.contains(&(device, number));
        let changed = clear_exported(before, &mut items, is_deleted);
        if !changed.is_empty() {
            self.rows.insert(key.clone(), stored::encode_exports(&before, &items));
            let positions = changed.into_iter().map(|offset| first + offset);
            self.places.entry(key).or_default().extend(positions);
        }
        Ok(())
    }

    /// Loads the exports of an earlier log entry, and returns their keys.
    async fn load_exports(&mut self, index: u64) -> Result<Vec<RowKey>, StoreError> {
        // The entry lists them under the conversations that stand for other clusters, its last
        // ones.
        let after = (index, ConversationId::of_link(0));
        let page = self.store.export(Some(after), index, usize::MAX).await?;
        let rows = page.map(|(rows, _)| rows).unwrap_or_default().into_iter();
        let mut keys = Vec::new();
        for row in rows.filter(|row| row.table == Table::Exports) {
            let key = (row.table, row.key);
            self.rows.entry(key.clone()).or_insert(row.value);
            keys.push(key);
        }
        Ok(keys)
    }
}

/// The message at a seq: its ID, its author and its body.
fn body_at(runs: &[Run], seq: u64) -> Option<(MessageId, UserId, &Body)> {
    let run = runs.iter().find(|run| (run.first_seq..=run.last_seq()).contains(&seq))?;
    let offset = seq - run.first_seq;
    let body = run.bodies.get(usize::try_from(offset).ok()?)?;
    Some((run.id(offset), run.sender, body))
}

/// Replaces deleted messages by what is left of them.
pub(super) fn clear_runs(runs: &mut [Run], is_deleted: impl Fn(MessageId) -> bool) {
    for run in runs {
        let first = run.id(0);
        for (body, number) in run.bodies.iter_mut().zip(run.first_number..) {
            if body.has_content() && is_deleted(MessageId { number, ..first }) {
                *body = body.deleted();
            }
        }
    }
}

/// Replaces deleted messages in exports by what is left of them, by their device and number.
/// `before` is the chain hash before the exports; the hashes after them stay as they are. Returns
/// the offsets of the exports that change.
pub(super) fn clear_exported(
    before: ChainHash,
    items: &mut [Export],
    is_deleted: impl Fn(DeviceId, u64) -> bool,
) -> Vec<u64> {
    let (mut hash, mut changed) = (before, Vec::new());
    for (item, offset) in items.iter_mut().zip(0..) {
        hash = chain_hash(&hash, item);
        let (device, first_number, bodies) = match item {
            Export::Messages(messages) | Export::Deleted { messages, .. } => {
                (messages.device, messages.first_number, &mut messages.bodies)
            }
            Export::Room(room) | Export::DeletedInRoom { room, .. } => match room.run_mut() {
                // Other groups are those of notes and of messages from third clusters.
                Some(run) if run.group == 0 => (run.device, run.first_number, &mut run.bodies),
                _ => continue,
            },
            Export::Marks(_) => continue,
        };
        let mut is_changed = false;
        for (body, number) in bodies.iter_mut().zip(first_number..) {
            if body.has_content() && is_deleted(device, number) {
                *body = body.deleted();
                is_changed = true;
            }
        }
        if is_changed {
            *item = with_hash(item.clone(), hash);
            changed.push(offset);
        }
    }
    changed
}

/// An export without the content of deleted messages, and the chain hash that it had.
fn with_hash(export: Export, hash: ChainHash) -> Export {
    match export {
        Export::Messages(messages) | Export::Deleted { messages, .. } => {
            Export::Deleted { messages, hash }
        }
        Export::Room(room) | Export::DeletedInRoom { room, .. } => {
            Export::DeletedInRoom { room, hash }
        }
        marks @ Export::Marks(_) => marks,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::scripts::seeds;
    use crate::wire::random;
    use rand::Rng;

    #[test]
    fn what_is_deleted_again_does_not_change() {
        seeds(300, |rng| {
            let before = [7; 32];
            let hashes = |items: &[Export]| {
                let next = |hash: &mut ChainHash, item| {
                    *hash = chain_hash(hash, item);
                    Some(*hash)
                };
                items.iter().scan(before, next).collect::<Vec<_>>()
            };
            let mut items: Vec<Export> = (0..6).map(|_| random::export(rng)).collect();
            let known = hashes(&items);
            let odd = rng.random_range(0..2);
            let is_deleted = |_: DeviceId, number: u64| number % 2 == odd;
            clear_exported(before, &mut items, is_deleted);
            assert_eq!(hashes(&items), known);
            let once = items.clone();
            assert_eq!(clear_exported(before, &mut items, is_deleted), [0; 0]);
            assert_eq!(items, once);
        });
    }
}
