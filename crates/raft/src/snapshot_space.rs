//! Keeps a snapshot from taking its receiver's reserve, and makes room for it.
//!
//! A receiver without space gets the shelves before the history. So it can drop the chunks of
//! deleted files, although it has not applied their deletion.

use super::conditions::Conditions;
use super::intake;
use super::snapshot_transfer::SnapshotReceiver;
use rustchat_store::{Removals, Store, StoreError, Sweeper, shards};
use rustchat_wire::raft::SnapshotRows;
use rustchat_wire::record::{Row, Table};
use std::time::Duration;
use tokio::time::Instant;

/// An imported byte is in the journal and in a table.
const COPIES_ON_DISK: u64 = 2;
/// When to try again if the disk was too full or too slow to free the space of deleted files.
const RECLAIM_RETRY: Duration = Duration::from_secs(60);

/// Lasts for all attempts to send a snapshot.
#[derive(Default)]
pub(super) struct SnapshotSpace {
    /// The [`intake::floor`] at the first page, so that each page does not lower it.
    floor: u64,
    deleted: Removals,
    /// The store may have chunks of these files.
    is_sweep_due: bool,
    /// Swept chunks still take space. It can be freed from this time on.
    reclaim_at: Option<Instant>,
    /// The imported history will replace the earlier one.
    replaces: bool,
}

impl SnapshotSpace {
    /// Takes the chunks of deleted files out of a page. Returns whether the rest fits.
    pub(super) fn admit(
        &mut self,
        store: &dyn Store,
        conditions: &Conditions,
        page: &mut SnapshotRows,
    ) -> Result<bool, StoreError> {
        if !page.continues {
            self.replaces = page.all;
        }
        self.is_sweep_due |= self.deleted.add_shelves(&page.rows)?;
        page.rows = self.deleted.swept(std::mem::take(&mut page.rows))?;
        let Some(disk) = store.usable_disk() else { return Ok(true) };
        // It rises only once the reserve is back: until then, freed space is for the snapshot.
        if self.floor == 0 || disk.free >= disk.kept_from_copies() {
            self.floor = self.floor.max(intake::floor(disk));
        }
        if !page.last && page.rows.iter().all(|row| row.table == Table::Shelves) {
            return Ok(true);
        }
        let bytes: usize = page.rows.iter().map(|row| row.key.len() + row.value.len()).sum();
        let bytes = bytes as u64 * COPIES_ON_DISK;
        if !page.rows.iter().any(is_chunk) {
            // Messages must still fit once the files that did not are deleted.
            return Ok(conditions.admit(disk, bytes, self.floor / 4 * 3));
        }
        // Even a server that the majority needs keeps this part of the floor.
        let working = disk.working_space();
        Ok(conditions.admit(disk, bytes + working, self.floor.saturating_sub(working)))
    }

    /// Frees the space of deleted files for the next attempt.
    pub(super) async fn make_room(
        &mut self,
        store: &dyn Store,
        receiver: &mut SnapshotReceiver,
    ) -> Result<(), StoreError> {
        if self.is_sweep_due {
            self.sweep(store, receiver).await?;
        }
        if self.reclaim_at.is_some_and(|at| at <= Instant::now()) {
            let is_done = store.reclaim().await?;
            self.reclaim_at = (!is_done).then(|| Instant::now() + RECLAIM_RETRY);
        }
        Ok(())
    }

    async fn sweep(
        &mut self,
        store: &dyn Store,
        receiver: &mut SnapshotReceiver,
    ) -> Result<(), StoreError> {
        // No sweep reaches such a history before it is installed.
        if self.replaces {
            receiver.start_over();
            store.begin_import(false).await?;
        }
        if Sweeper::default().sweep(store, &self.deleted).await? {
            self.reclaim_at = Some(Instant::now());
            self.is_sweep_due = false;
        }
        Ok(())
    }
}

fn is_chunk(row: &Row) -> bool {
    shards::conversation_of(row).is_some_and(|id| id.is_shelf())
}
