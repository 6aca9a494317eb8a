//! Removes the content of deleted messages. A deletion is a message itself, so every store finds it
//! in the history that it is given, from the log or from a snapshot. The deleted content may be in
//! rows of any earlier entry: in the history, in its edits, and in exports to another cluster. The
//! result for a row never depends on whether the store holds another message's row.

mod draft;
pub(crate) mod exports;
mod postponed;
mod set;

pub use postponed::{carry_out_postponed, without_deleted};

use super::changes::Change;
use super::damage::{Damage, unless_damaged};
use super::history_row::HistoryRow;
use super::record::Row;
use super::{Cleared, HistoryStore, StoreError, UpkeepStore, change_index, unreadable};
use bytes::Bytes;
use draft::DraftRows;
use rustchat_chat::ids::{LogIndex, MessageId, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::rows::Write;
use rustchat_chat::shards::Slots;
use rustchat_wire::stored;
use set::DeletionSet;
use std::collections::{BTreeMap, BTreeSet};

/// Removes from rows the content of messages that this store has deletions for, and returns the
/// rows that change. See [`DeletionSet::clear`] for `removed_upto`.
///
/// # Errors
/// The store cannot be read.
pub(super) async fn clear_copies(
    store: &dyn HistoryStore,
    rows: &mut [HistoryRow],
    removed_upto: Seq,
) -> Result<Vec<Cleared>, StoreError> {
    let mut ids = BTreeSet::new();
    for run in rows.iter().flat_map(|row| &row.runs) {
        let bodies = run.bodies.iter().zip(0..);
        for (body, offset) in bodies.filter(|(body, _)| body.has_content() || body.has_reason()) {
            ids.insert(run.id(offset));
            ids.extend(set::edited(body));
        }
    }
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let mut deletions = DeletionSet::default();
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
    store: &dyn HistoryStore,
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
            by_key.insert(row.key(), value);
            rows.push(row);
        }
    }
    for Cleared { row, .. } in clear_copies(store, &mut rows, Seq::MAX).await? {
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
pub async fn keeps_deleted_text(store: &dyn UpkeepStore, rows: &[Row]) -> Result<bool, StoreError> {
    let mut rows = HistoryRow::among(rows)?;
    // A deletion reaches the exports first, or at the same time.
    let entries: Vec<_> = rows.iter().filter_map(tombstones).collect();
    if !cleared_exports(store, &entries).await?.is_empty() {
        return Ok(true);
    }
    for suspect in clear_copies(store, &mut rows, Seq::MAX).await? {
        // The deletion may have come after the row was read.
        let (conversation, first) =
            stored::parse_history_key(&suspect.row.key).map_err(unreadable)?;
        let _rewriting = store.upkeep().rewrite().await;
        let page = store.history(conversation, SeqRange::new(first, first), 1).await?;
        let mut now = HistoryRow::decode_all(page)?;
        if !clear_copies(store, &mut now, Seq::MAX).await?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// A row's log index and its deleted messages that may have been exported, if there are any.
fn tombstones(row: &HistoryRow) -> Option<(LogIndex, Vec<MessageId>)> {
    let mut ids = Vec::new();
    for run in row.runs.iter().filter(|run| run.is_from_device()) {
        let deleted = run.bodies.iter().zip(0..).filter(|(body, _)| body.is_deleted());
        ids.extend(deleted.map(|(_, offset)| run.id(offset)));
    }
    (!ids.is_empty()).then_some((row.index, ids))
}

/// Returns what table-based stores write for a commit: its rows, without the content that they
/// delete, and the earlier rows that change.
///
/// # Errors
/// The store cannot be read.
pub(super) async fn table_rows(
    store: &dyn HistoryStore,
    writes: &[Write],
    changes: &[Change],
    rows: Vec<Row>,
) -> Result<Vec<Row>, StoreError> {
    let (mut rows, earlier) = carry_out(store, changes, rows).await?;
    rows.extend(earlier.into_iter().map(|cleared| cleared.row));
    rows.extend(change_index::index_rows(changes));
    for write in writes {
        match write {
            Write::Exports { link, first, items, .. } => {
                rows.append(&mut change_index::written_rows(*link, *first, items));
            }
            Write::History { runs, .. } => rows.extend(change_index::reference_rows(runs)),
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
    store: &dyn HistoryStore,
    changes: &[Change],
    mut rows: Vec<Row>,
) -> Result<(Vec<Row>, Vec<Cleared>), StoreError> {
    if changes.is_empty() {
        return Ok((rows, Vec::new()));
    }
    let cleared = or_postpone(store, cleared_by(store, changes, &rows).await).await?;
    let keyed = |one: Cleared| ((one.row.table, one.row.key.clone()), one);
    let mut cleared: BTreeMap<_, _> = cleared.into_iter().flatten().map(keyed).collect();
    for row in &mut rows {
        if let Some(one) = cleared.remove(&(row.table, row.key.clone())) {
            *row = one.row;
        }
    }
    Ok((rows, cleared.into_values().collect()))
}

/// Leaves deletions that have met damage to the repair, and returns `None` then. The caller holds
/// the lock on old rows.
pub(crate) async fn or_postpone<T>(
    store: &dyn HistoryStore,
    cleared: Result<T, StoreError>,
) -> Result<Option<T>, StoreError> {
    let cleared = unless_damaged(cleared)?;
    if cleared.is_none() {
        set_unreliable(store).await?;
    }
    Ok(cleared)
}

pub(crate) async fn set_unreliable(store: &dyn HistoryStore) -> Result<(), StoreError> {
    store.damage().note(Damage::Unreliable);
    store.save_damage().await
}

/// The rows that change, among the `new` ones that have these changes and in the store.
async fn cleared_by(
    store: &dyn HistoryStore,
    changes: &[Change],
    new: &[Row],
) -> Result<Vec<Cleared>, StoreError> {
    // An edit may arrive after the deletion of its message, from another device.
    let earlier = DeletionSet::before(store, changes).await?;
    let mut draft = DraftRows::new(store, earlier);
    draft.delete(changes, new).await?;
    draft.finish().await
}

/// Returns the earlier rows that change because of the deletions in a snapshot, or because
/// retention has `removed` messages that were written for rooms of other clusters.
///
/// # Errors
/// The store cannot be read.
pub(super) async fn cleared_by_snapshot(
    store: &dyn HistoryStore,
    changes: &[Change],
    removed: &[MessageId],
) -> Result<Vec<Cleared>, StoreError> {
    let mut draft = DraftRows::new(store, DeletionSet::default());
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
    store: &dyn HistoryStore,
    entries: &[(LogIndex, Vec<MessageId>)],
) -> Result<Vec<Cleared>, StoreError> {
    let mut draft = DraftRows::new(store, DeletionSet::default());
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
            if is_deleted(MessageId { number, ..first }) {
                body.clear();
            }
        }
    }
}
