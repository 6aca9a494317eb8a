//! Deletions that have met [damage](crate::damage). The history has them like any other, so readers
//! apply them to what they read, and the repair carries them out.

use super::{clear_copies, cleared_by, cleared_exports, tombstones};
use crate::changes::{Change, changes};
use crate::damage::unless_damaged;
use crate::history_row::HistoryRow;
use crate::record::{Row, Table};
use crate::{Cleared, Extent, HistoryStore, Removal, StoreError, UpkeepStore};
use bytes::Bytes;
use rustchat_chat::ids::{LogIndex, Seq, SeqRange};
use rustchat_chat::messages::Run;

/// Repeats the deletions in a page of [`HistoryStore::history`], except those that still meet
/// damage. Retention has cut the conversation off at `removed_upto`.
///
/// # Errors
/// The store failed.
pub async fn carry_out_postponed(
    store: &dyn UpkeepStore,
    page: Vec<(Seq, Bytes)>,
    removed_upto: Seq,
) -> Result<(), StoreError> {
    for row in HistoryRow::decode_all(page)? {
        // The deletion of a message does not find the export of an edit that has lost its text.
        if let Some(deleted) = tombstones(&row) {
            rewrite(store, &row, cleared_exports(store, &[deleted])).await?;
        }
        let mut changes = changes(&row.runs);
        changes.iter_mut().for_each(|change| change.removed_upto = removed_upto);
        if !changes.is_empty() {
            rewrite(store, &row, cleared_again(store, &row, &changes)).await?;
        }
    }
    Ok(())
}

async fn cleared_again(
    store: &dyn HistoryStore,
    row: &HistoryRow,
    changes: &[Change],
) -> Result<Vec<Cleared>, StoreError> {
    // The row may have lost content since it was read.
    let mut current =
        store.history(row.conversation, SeqRange::new(row.first, row.first), 1).await?;
    let Some((_, value)) = current.pop() else { return Ok(Vec::new()) };
    cleared_by(store, changes, &[Row { table: Table::History, key: row.key(), value }]).await
}

/// Finds and stores what changes because of `row`, while old rows are locked.
async fn rewrite(
    store: &dyn UpkeepStore,
    row: &HistoryRow,
    find: impl Future<Output = Result<Vec<Cleared>, StoreError>>,
) -> Result<(), StoreError> {
    let _rewriting = store.upkeep().rewrite().await;
    let cleared = unless_damaged(find.await)?.unwrap_or_default();
    if cleared.is_empty() {
        return Ok(());
    }
    let extent =
        Extent::Spans { conversation: row.conversation, spans: Vec::new(), applied: row.index };
    store.remove(Removal { extent, keys: Vec::new(), cleared }).await
}

/// The results of [`HistoryStore::find`] for which the store has no deletion.
///
/// # Errors
/// The store cannot be read.
pub async fn without_deleted(
    store: &dyn HistoryStore,
    found: Vec<Run>,
) -> Result<Vec<Run>, StoreError> {
    let row = |run: Run| HistoryRow {
        index: LogIndex::ZERO,
        conversation: run.conversation,
        first: run.first_seq,
        last: run.last_seq(),
        runs: vec![run],
    };
    let mut rows: Vec<_> = found.into_iter().map(row).collect();
    clear_copies(store, &mut rows, Seq::MAX).await?;
    let runs = rows.into_iter().flat_map(|row| row.runs);
    Ok(runs.filter(|run| run.bodies.iter().all(|body| !body.is_deleted())).collect())
}
