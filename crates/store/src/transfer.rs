//! Decides which history a snapshot must still send, after an earlier one was interrupted.
//!
//! The receiver keeps its rows, and any leader continues with its own, newer state. Chunks of files
//! never change, so they are sent once. Messages are sent again if one may have lost its text.

use super::changes::{ChangeKind, changes_in_rows};
use super::damage::unless_damaged;
use super::record::{Row, Table};
use super::{Store, StoreError, unreadable};
use rustchat_chat::ids::{LogIndex, Seq};
use rustchat_chat::limits;
use rustchat_chat::state::State;
use rustchat_wire::peer::export::ExportKey;
use rustchat_wire::raft::SnapshotProgress;
use rustchat_wire::{WireError, stored};

/// The start of the `new` snapshot, for a receiver that has got as far as `earlier`. `None` if it
/// must start over. The history must be pinned. See also [`may_have_cut_exports`].
///
/// # Errors
/// The store cannot be read.
pub async fn resume(
    store: &dyn Store,
    new: SnapshotProgress,
    earlier: SnapshotProgress,
    has_cut_exports: bool,
) -> Result<Option<SnapshotProgress>, StoreError> {
    if earlier.upto > new.upto
        || earlier.slots != new.slots
        || store.hash_at(earlier.upto).await?.is_some_and(|hash| hash != earlier.hash)
    {
        return Ok(None);
    }
    let is_outdated = has_cut_exports
        || unless_damaged(has_deletions(store, earlier.upto, new.upto).await)?.unwrap_or(true);
    let messages = if is_outdated { earlier.begin } else { earlier.messages };
    Ok(Some(SnapshotProgress { upto: new.upto, hash: new.hash, messages, ..earlier }))
}

/// A server clears an export when it removes the message's row, each server at a time of its own.
/// With the export from before that and no row from after it, the receiver would keep the text.
pub fn may_have_cut_exports(state: &State) -> bool {
    state.links().next().is_some()
        && state.message_histories().any(|(.., space)| space.removed_upto > Seq::ZERO)
}

/// Every server has the rows with deletions, whichever slots it holds.
async fn has_deletions(
    store: &dyn Store,
    after: LogIndex,
    upto: LogIndex,
) -> Result<bool, StoreError> {
    let mut after = ExportKey::end_of(after);
    while let Some(page) = store.export(Some(after), upto, limits::SNAPSHOT_PAGE).await? {
        if changes_in_rows(&page.rows)?.iter().any(|change| change.kind != ChangeKind::Edit) {
            return Ok(true);
        }
        after = page.last;
    }
    Ok(false)
}

/// Moves `progress` past the next page of history, and returns the rows that the receiver lacks.
///
/// # Errors
/// The page is malformed.
pub fn advance(progress: &mut SnapshotProgress, page: &[Row]) -> Result<Vec<Row>, StoreError> {
    let mut lacking = Vec::new();
    for (key, rows) in by_key(page).map_err(unreadable)? {
        if !key.conversation.is_shelf() || Some(key) > progress.chunks {
            lacking.extend_from_slice(rows);
        }
        progress.messages = Some(key);
        progress.chunks = progress.chunks.max(Some(key));
    }
    Ok(lacking)
}

/// Splits a page of [`SnapshotStore::export`](crate::SnapshotStore::export) into the values of
/// history or exports, each with its index rows.
///
/// # Errors
/// The page is malformed.
pub fn by_key(page: &[Row]) -> Result<Vec<(ExportKey, &[Row])>, WireError> {
    let is_index = |row: &Row| matches!(row.table, Table::HistoryIndex | Table::SentIndex);
    let mut all = Vec::new();
    for rows in page.chunk_by(|_, row| is_index(row)) {
        let index = rows.iter().find(|row| row.table == Table::HistoryIndex);
        let index = index.ok_or(WireError::Field("index of a row"))?;
        all.push((stored::parse_history_index_key(&index.key)?.into(), rows));
    }
    Ok(all)
}
