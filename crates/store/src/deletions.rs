//! Removes the content of deleted messages. A deletion is a message itself, so every store finds it
//! in the history that it is given, from the log or from a snapshot. The deleted content may be in
//! rows of any earlier entry: in the history, in its edits, and in exports to another cluster. The
//! result for a row never depends on whether the store holds another message's row.

mod draft;
mod known;

use super::change_index::{self, DELETION, EDIT};
use super::history_row::HistoryRow;
use super::record::{Row, Table};
use super::tables::unreadable;
use super::{EditPlace, Store, StoreError};
use bytes::Bytes;
use draft::Draft;
use known::KnownDeletions;
use rustchat_chat::ids::{ConversationId, DeviceId, Group, MessageId, UserId};
use rustchat_chat::link::{ChainHash, Export, LinkNumber, RoomExport, RoomNews, chain_hash};
use rustchat_chat::message::{KIND_DELETION, KIND_EDIT, Run};
use rustchat_chat::note::Note;
use rustchat_chat::shards::Slots;
use rustchat_chat::write::Write;
use rustchat_wire::stored;
use std::collections::{BTreeMap, BTreeSet};

/// What [`Store::look_up`] finds. The results have any order.
#[derive(Debug)]
pub enum Lookup {
    /// These messages.
    Messages(Vec<MessageId>),
    /// For each place, the later edits of its message in its conversation. Edits that have lost
    /// their text may be left out, and earlier ones that have not may be added.
    EditsAfter(Vec<EditPlace>),
    /// For each place, the last earlier deletion of its message in its conversation. A few other
    /// deletions of these messages may be added.
    DeletionBefore(Vec<EditPlace>),
    /// The exports of those messages that were written for rooms of other clusters.
    Written(Vec<MessageId>),
    /// The reactions to these messages. Those that were deleted may be left out.
    Reactions(Vec<MessageId>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    Edit,
    Deletion,
    /// A message in a room that arrives without its content. An earlier export may still have it.
    Deleted,
}

/// A message in the history that concerns other rows.
#[derive(Clone, Copy, Debug)]
pub struct Change {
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

pub fn of_kind(changes: &[Change], kind: ChangeKind) -> impl Iterator<Item = &Change> {
    changes.iter().filter(move |change| change.kind == kind)
}

/// The changes in these runs, in order.
#[must_use]
pub(super) fn changes<'a>(runs: impl IntoIterator<Item = &'a Run>) -> Vec<Change> {
    let mut all = Vec::new();
    for run in runs {
        let conversation = run.conversation;
        let sender = run.sender;
        let in_room = !run.sender_name.is_empty();
        for (body, offset) in run.bodies.iter().zip(0..) {
            let (kind, message) = match (body.kind, body.refers_to) {
                (KIND_EDIT, Some(message)) => (ChangeKind::Edit, message),
                (KIND_DELETION, Some(message)) => (ChangeKind::Deletion, message),
                _ if in_room && body.is_deleted() => (ChangeKind::Deleted, run.id(offset)),
                _ => continue,
            };
            let id = run.id(offset);
            let seq = run.first_seq + offset;
            let removed_upto = 0;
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
pub fn changes_in(writes: &[Write]) -> Vec<Change> {
    let runs = writes.iter().filter_map(|write| match write {
        Write::History { runs, .. } => Some(runs),
        _ => None,
    });
    let mut all = changes(runs.flatten());
    if all.is_empty() {
        return all;
    }
    let cuts = writes.iter().filter_map(|write| match write {
        Write::Conversation(direct) => Some((direct.id, direct.space.removed_upto)),
        Write::Room(room) => Some((room.id, room.space.removed_upto)),
        _ => None,
    });
    let cuts: BTreeMap<ConversationId, u64> = cuts.collect();
    for change in &mut all {
        change.removed_upto = cuts.get(&change.conversation).copied().unwrap_or(0);
    }
    all
}

/// The changes in encoded rows of history.
///
/// # Errors
/// `Corrupt` if a row cannot be read.
pub fn changes_in_rows(rows: &[Row]) -> Result<Vec<Change>, StoreError> {
    let mut all = Vec::new();
    for row in rows.iter().filter(|row| row.table == Table::History) {
        let (runs, _) = stored::decode_runs(row.value.clone()).map_err(unreadable)?;
        all.append(&mut changes(&runs));
    }
    Ok(all)
}

/// The index rows by which table-based stores find these edits and deletions.
pub(super) fn index_rows(changes: &[Change]) -> impl Iterator<Item = Row> + '_ {
    let rows = changes.iter().filter_map(|change| {
        let kind = match change.kind {
            ChangeKind::Edit => EDIT,
            ChangeKind::Deletion => DELETION,
            ChangeKind::Deleted => return None,
        };
        Some(change_index::rows(kind, &change.message, (change.conversation, change.seq)))
    });
    rows.flatten()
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

/// Removes from rows the content of messages that this store has deletions for, and returns the
/// rows that change. See [`KnownDeletions::clear`] for `removed_upto`.
///
/// # Errors
/// The store cannot be read.
pub(super) async fn clear_copies(
    store: &dyn Store,
    rows: &mut [HistoryRow],
    removed_upto: u64,
) -> Result<Vec<Cleared>, StoreError> {
    let mut ids = BTreeSet::new();
    for run in rows.iter().flat_map(|row| &row.runs) {
        for (body, offset) in run.bodies.iter().zip(0..).filter(|(body, _)| body.has_content()) {
            ids.insert(run.id(offset));
            ids.extend(known::edited(body));
        }
    }
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let mut deletions = KnownDeletions::default();
    deletions.read(store, store.deletions(&Vec::from_iter(ids)).await?).await?;
    Ok(rows.iter_mut().filter_map(|row| deletions.clear(row, removed_upto, |_, _| {})).collect())
}

/// Removes deleted content from values of the history, except from rows that touch the `complete`
/// slots. Any other row may have been restored by a late write, after the store has carried out its
/// deletion.
///
/// # Errors
/// The store or a value cannot be read.
pub async fn clear_deleted(
    store: &dyn Store,
    complete: Slots,
    values: Vec<&mut Bytes>,
) -> Result<(), StoreError> {
    if complete == Slots::ALL {
        return Ok(());
    }
    let mut rows = Vec::new();
    let mut by_key = BTreeMap::new();
    for value in values {
        let row = HistoryRow::decode(value.clone())?;
        if !row.touches(complete) {
            by_key.insert(stored::history_key(row.conversation, row.first), value);
            rows.push(row);
        }
    }
    for Cleared { row, .. } in clear_copies(store, &mut rows, u64::MAX).await? {
        if let Some(value) = by_key.remove(&row.key) {
            *value = row.value;
        }
    }
    Ok(())
}

/// Whether the store has deleted content in one of these rows, which were read from it, or in the
/// exports of their messages.
///
/// # Errors
/// The store or a row cannot be read.
pub async fn keeps_deleted_text(store: &dyn Store, rows: &[Row]) -> Result<bool, StoreError> {
    let rows = rows.iter().filter(|row| row.table == Table::History);
    let rows = rows.map(|row| HistoryRow::decode(row.value.clone()));
    let mut rows = rows.collect::<Result<Vec<_>, _>>()?;
    // A deletion reaches the exports first, or at the same time.
    let entries: Vec<_> = rows.iter().filter_map(tombstones).collect();
    if !cleared_exports(store, &entries).await?.is_empty() {
        return Ok(true);
    }
    for suspect in clear_copies(store, &mut rows, u64::MAX).await? {
        // The deletion may have come after the row was read.
        let (conversation, first) =
            stored::parse_history_key(&suspect.row.key).map_err(unreadable)?;
        let _rewriting = store.upkeep().rewrite().await;
        let mut now = HistoryRow::decode_all(store.history(conversation, first, first, 1).await?)?;
        if !clear_copies(store, &mut now, u64::MAX).await?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// A row's log index and its deleted messages that may have been exported, if there are any.
fn tombstones(row: &HistoryRow) -> Option<(u64, Vec<MessageId>)> {
    let mut ids = Vec::new();
    for run in row.runs.iter().filter(|run| run.group == 0) {
        let deleted = run.bodies.iter().zip(0..).filter(|(body, _)| body.is_deleted());
        ids.extend(deleted.map(|(_, offset)| run.id(offset)));
    }
    (!ids.is_empty()).then_some((row.index, ids))
}

/// A row of earlier history or exports whose content has changed.
#[derive(Clone, Debug)]
pub struct Cleared {
    /// The row as it is now.
    pub row: Row,
    /// The seqs of the deleted messages, or the positions of their exports.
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
        match write {
            Write::Exports { link, first, items, .. } => {
                rows.append(&mut written_rows(*link, *first, items));
            }
            Write::History { runs, .. } => rows.extend(change_index::reaction_rows(runs)),
            _ => {}
        }
    }
    Ok(rows)
}

/// Removes the content that `changes` delete from the new rows that have these changes. Also
/// returns the earlier rows that change.
///
/// # Errors
/// The store cannot be read.
pub async fn carry_out(
    store: &dyn Store,
    changes: &[Change],
    mut rows: Vec<Row>,
) -> Result<(Vec<Row>, Vec<Cleared>), StoreError> {
    if changes.is_empty() {
        return Ok((rows, Vec::new()));
    }
    // An edit may arrive after the deletion of its message, from another device.
    let earlier = KnownDeletions::before(store, changes).await?;
    let mut draft = Draft::new(store, earlier);
    draft.delete(changes, &rows).await?;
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
    let mut draft = Draft::new(store, KnownDeletions::default());
    draft.delete(changes, &[]).await?;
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
    let mut draft = Draft::new(store, KnownDeletions::default());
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

/// Replaces deleted messages in exports with placeholders; `is_deleted` gets their device, group
/// and number. `before` is the chain hash before the exports; the hashes after them stay as they are.
/// Returns the offsets of the exports that change.
pub(super) fn clear_exported(
    before: ChainHash,
    items: &mut [Export],
    is_deleted: impl Fn(DeviceId, Group, u64) -> bool,
) -> Vec<u64> {
    let mut hash = before;
    let mut changed = Vec::new();
    let topics = deleted_topics(items, &is_deleted);
    for (item, offset) in items.iter_mut().zip(0..) {
        hash = chain_hash(&hash, item);
        if let Export::Room(RoomExport { room, news: RoomNews::Settings(settings), .. }) = item
            && topics.contains(&(*room, settings.topic.clone()))
        {
            settings.topic.clear();
            *item = with_hash(item.clone(), hash);
            changed.push(offset);
        }
        let (device, group, first_number, bodies) = match item {
            Export::Messages(messages) | Export::Deleted { messages, .. } => {
                (messages.device, 0, messages.first_number, &mut messages.bodies)
            }
            Export::Room(room) | Export::DeletedInRoom { room, .. } => match room.run_mut() {
                Some(run) => (run.device, run.group, run.first_number, &mut run.bodies),
                None => continue,
            },
            Export::Marks(_) => continue,
        };
        let mut is_changed = false;
        for (body, number) in bodies.iter_mut().zip(first_number..) {
            if body.has_content() && is_deleted(device, group, number) {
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

/// The topics of the deleted notes in these exports, with their rooms. The settings that were
/// exported with such a note have the topic, too.
fn deleted_topics(
    items: &[Export],
    is_deleted: &impl Fn(DeviceId, Group, u64) -> bool,
) -> BTreeSet<(ConversationId, String)> {
    let topic = |item: &Export| {
        let Export::Room(export) = item else { return None };
        let run = export.run().filter(|run| is_deleted(run.device, run.group, run.first_number))?;
        match Note::of(run.bodies.first()?)? {
            Note::Topic(topic) if run.group == Group::MAX => Some((export.room, topic)),
            _ => None,
        }
    };
    items.iter().filter_map(topic).collect()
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
    use rand::Rng;
    use rustchat_chat::ids::ClusterId;
    use rustchat_chat::link::SharedSettings;
    use rustchat_chat::scripts::seeds;
    use rustchat_chat::space::placeholders;
    use rustchat_wire::random;

    #[test]
    fn a_deleted_topic_also_leaves_the_settings_that_were_exported_with_it() {
        let room = ConversationId(1);
        let exports = |topic: &str, seq| {
            let bodies = vec![Note::Topic(topic.to_owned()).body()];
            let topic = topic.to_owned();
            let run = Run { bodies, ..placeholders(ClusterId::default(), room, (seq, seq), 1) };
            let settings = SharedSettings { topic, ..SharedSettings::default() };
            [RoomNews::Settings(settings), RoomNews::Posted { run, members: 1 }]
                .map(|news| Export::Room(RoomExport { began_ms: 0, room, news }))
        };
        let mut items = [exports("secret", 1), exports("deploys", 2)].concat();
        let hash = |items: &[Export]| items.iter().fold([7; 32], |all, it| chain_hash(&all, it));
        let before = hash(&items[..1]);
        assert_eq!(clear_exported([7; 32], &mut items, |_, group, _| group == 0), [0; 0]);
        assert_eq!(clear_exported([7; 32], &mut items, |_, _, number| number == 1), [0, 1]);
        assert_eq!(hash(&items[..1]), before);
        assert!(!format!("{items:?}").contains("secret"), "{items:?}");
    }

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
            let is_deleted = |_: DeviceId, _: Group, number: u64| number % 2 == odd;
            clear_exported(before, &mut items, is_deleted);
            assert_eq!(hashes(&items), known);
            let once = items.clone();
            assert_eq!(clear_exported(before, &mut items, is_deleted), [0; 0]);
            assert_eq!(items, once);
        });
    }
}
