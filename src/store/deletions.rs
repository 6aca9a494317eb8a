//! Removes the content of deleted messages. A deletion is a message itself, so every store finds it
//! in the history that it is given, from the log or from a snapshot. The deleted content may be in
//! rows of any earlier entry: in the history, in its edits, and in exports to another cluster. The
//! result for a row never depends on whether the store holds another message's row.

mod draft;

use super::history_row::HistoryRow;
use super::record::{Row, Table};
use super::tables::{DELETION, EDIT, unreadable};
use super::{Store, StoreError};
use crate::chat::ids::{ConversationId, DeviceId, MessageId, UserId};
use crate::chat::link::{ChainHash, Export, LinkNumber, chain_hash};
use crate::chat::message::{Body, KIND_DELETION, KIND_EDIT, Run};
use crate::chat::write::Write;
use crate::wire::stored;
use bytes::Bytes;
use draft::Draft;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ChangeKind {
    Edit,
    Deletion,
    /// A message in a room that arrives without its content. An earlier export may still have it.
    Deleted,
}

/// A message in the history that concerns other rows.
#[derive(Clone, Copy, Debug)]
pub(super) struct Change {
    pub id: MessageId,
    pub kind: ChangeKind,
    pub conversation: ConversationId,
    pub seq: u64,
    pub sender: UserId,
    /// In rooms, apply has checked the sender's role. In direct conversations, only the author may
    /// delete a message. That is checked again, because version 0.1.0 accepted bodies of any kind.
    pub in_room: bool,
    /// The message that is edited or deleted.
    pub message: MessageId,
    /// The seq up to which retention had removed the conversation when the change was committed; 0
    /// if the change was read from stored rows.
    pub removed_upto: u64,
}

impl Change {
    /// Whether the sender may delete a message that `author` wrote in this conversation.
    #[must_use]
    pub(super) fn may_delete(&self, conversation: ConversationId, author: UserId) -> bool {
        self.conversation == conversation && (self.in_room || self.sender == author)
    }

    /// Whether this deletion removes the text of an edit. A deletion that retention removed before
    /// the edit was committed does not, since only some servers still have it.
    #[must_use]
    pub(super) fn covers(&self, edit: &Self) -> bool {
        self.message == edit.message
            && self.seq > edit.removed_upto
            && self.may_delete(edit.conversation, edit.sender)
    }
}

pub(super) fn of_kind(changes: &[Change], kind: ChangeKind) -> impl Iterator<Item = &Change> {
    changes.iter().filter(move |change| change.kind == kind)
}

/// The changes in these runs, in order.
#[must_use]
pub(super) fn changes<'a>(runs: impl IntoIterator<Item = &'a Run>) -> Vec<Change> {
    let mut all = Vec::new();
    for run in runs {
        let (conversation, sender) = (run.conversation, run.sender);
        let in_room = !run.sender_name.is_empty();
        for (body, offset) in run.bodies.iter().zip(0..) {
            let (kind, message) = match (body.kind, body.refers_to) {
                (KIND_EDIT, Some(message)) => (ChangeKind::Edit, message),
                (KIND_DELETION, Some(message)) => (ChangeKind::Deletion, message),
                _ if in_room && body.is_deleted() => (ChangeKind::Deleted, run.id(offset)),
                _ => continue,
            };
            let (id, seq, removed_upto) = (run.id(offset), run.first_seq + offset, 0);
            all.push(Change {
                id,
                kind,
                conversation,
                seq,
                sender,
                in_room,
                message,
                removed_upto,
            });
        }
    }
    all
}

/// The changes in the history of an entry, in order.
#[must_use]
pub(super) fn changes_in(writes: &[Write]) -> Vec<Change> {
    let runs = writes.iter().filter_map(|write| match write {
        Write::History { runs, .. } => Some(runs),
        _ => None,
    });
    let mut all = changes(runs.flatten());
    for change in all.iter_mut().filter(|change| change.kind == ChangeKind::Edit) {
        let space = writes.iter().find_map(|write| match write {
            Write::Conversation(direct) if direct.id == change.conversation => Some(direct.space),
            Write::Room(room) if room.id == change.conversation => Some(room.space),
            _ => None,
        });
        change.removed_upto = space.map_or(0, |space| space.removed_upto);
    }
    all
}

/// The changes in encoded rows of history.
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

/// The index rows by which table-based stores find these edits and deletions.
pub(super) fn index_rows(changes: &[Change]) -> impl Iterator<Item = Row> + '_ {
    changes.iter().filter_map(|change| {
        let value = match change.kind {
            ChangeKind::Edit => EDIT,
            ChangeKind::Deletion => DELETION,
            ChangeKind::Deleted => return None,
        };
        let key = stored::edits_key(&change.message, change.conversation, change.seq);
        Some(Row { table: Table::Edits, key, value: Bytes::from_static(value) })
    })
}

/// The index rows by which table-based stores find the exports of messages that were written for
/// rooms of another cluster.
fn written_rows(link: LinkNumber, first: u64, items: &[Export]) -> Vec<Row> {
    let conversation = ConversationId::of_link(link);
    let mut rows = Vec::new();
    for (item, position) in items.iter().zip(first..) {
        let Some(run) = item.written() else { continue };
        rows.extend((0..run.count()).map(|offset| Row {
            table: Table::Edits,
            key: stored::edits_key(&run.id(offset), conversation, position),
            value: Bytes::from_static(EDIT),
        }));
    }
    rows
}

/// Like [`written_rows`], for encoded rows of exports.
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

/// The store's deletions of these messages, by message.
async fn stored_deletions(
    store: &dyn Store,
    messages: &[MessageId],
) -> Result<BTreeMap<MessageId, Vec<Change>>, StoreError> {
    let mut all: BTreeMap<MessageId, Vec<Change>> = BTreeMap::new();
    let found = store.deletions(messages).await?.into_iter();
    let mut places: BTreeSet<_> = found.map(|place| (place.conversation, place.seq)).collect();
    while let Some((conversation, seq)) = places.pop_first() {
        let rows = HistoryRow::decode_all(store.history(conversation, seq, seq, 1).await?)?;
        let changes = changes(rows.iter().flat_map(|row| &row.runs));
        for deletion in of_kind(&changes, ChangeKind::Deletion) {
            places.remove(&(conversation, deletion.seq));
            all.entry(deletion.message).or_default().push(*deletion);
        }
    }
    Ok(all)
}

/// Removes from copied rows the content of messages that this store has deletions for.
///
/// # Errors
/// The store cannot be read.
pub(super) async fn clear_copies(
    store: &dyn Store,
    rows: &mut [HistoryRow],
) -> Result<(), StoreError> {
    let edited = |body: &Body| body.refers_to.filter(|_| body.kind == KIND_EDIT);
    let mut ids = Vec::new();
    for run in rows.iter().flat_map(|row| &row.runs) {
        ids.extend((0..run.count()).map(|offset| run.id(offset)));
        ids.extend(run.bodies.iter().filter_map(edited));
    }
    ids.sort_unstable();
    let deletions = stored_deletions(store, &ids).await?;
    for row in rows {
        let mut deleted = BTreeSet::new();
        for run in &row.runs {
            let is_deleted = |id, since: u64| {
                let mut all = deletions.get(&id).into_iter().flatten();
                all.any(|one| one.seq >= since && one.may_delete(run.conversation, run.sender))
            };
            for (body, offset) in run.bodies.iter().zip(0..) {
                // A deletion also covers later edits, but no message of a later entry.
                if is_deleted(run.id(offset), row.first)
                    || edited(body).is_some_and(|id| is_deleted(id, 0))
                {
                    deleted.insert(run.id(offset));
                }
            }
        }
        clear_runs(&mut row.runs, |id| deleted.contains(&id));
    }
    Ok(())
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

/// Returns what table-based stores write for a commit: its rows, without the content that they
/// delete, and the earlier rows that change.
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
    rows.extend(index_rows(changes));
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
    draft.delete(changes).await?;
    draft.check_edits(changes).await?;
    let keyed = |one: Cleared| ((one.row.table, one.row.key.clone()), one);
    let mut cleared: BTreeMap<_, _> = draft.finish().await?.into_iter().map(keyed).collect();
    for row in &mut rows {
        if let Some(one) = cleared.remove(&(row.table, row.key.clone())) {
            *row = one.row;
        }
    }
    Ok((rows, cleared.into_values().collect()))
}

/// Returns the earlier rows that change because of the deletions in a snapshot, or because
/// retention has `removed` messages that were written for rooms of other clusters.
///
/// # Errors
/// The store cannot be read.
pub(super) async fn cleared_by_snapshot(
    store: &dyn Store,
    changes: &[Change],
    removed: &[MessageId],
) -> Result<Vec<Cleared>, StoreError> {
    let mut draft = Draft::new(store, &[])?;
    draft.delete(changes).await?;
    draft.clear_written(removed);
    draft.finish().await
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
        draft.clear_exports(*index, ids);
        draft.clear_written(ids);
    }
    draft.finish().await
}

/// Replaces deleted messages with placeholders.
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

/// Replaces deleted messages in exports with placeholders; `is_deleted` gets their device and
/// number. `before` is the chain hash before the exports; the hashes after them stay as they are.
/// Returns the offsets of the exports that change.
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
    fn deletion_is_idempotent() {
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
