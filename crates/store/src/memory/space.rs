//! The disk space of the store in memory.

use crate::StoreError;
use crate::disk::{Disk, DiskSpace};
use crate::record::Row;
use std::io;

/// The size of a disk that was given none. Its reserve is 1 GiB.
const DISK_BYTES: u64 = 100 << 30;

#[derive(Clone, Copy, Default)]
pub(super) struct Space {
    /// Without a size, writes use no space.
    size: Option<u64>,
    /// Bytes of other programs.
    foreign: u64,
    /// Like the spare file of the embedded store, but given up only on request.
    spare: u64,
    /// Bytes of the log, the tables and an unfinished snapshot.
    stored: u64,
    /// As in the embedded store, a committed row is also in a journal for a while.
    journal: u64,
    pub(super) level: DiskSpace,
    /// A write has failed for lack of space.
    pub(super) ran_out: bool,
    /// The store was closed after that.
    awaits_space: bool,
}

impl Space {
    pub(super) fn disk(&self) -> Disk {
        let total = self.size.unwrap_or(DISK_BYTES);
        Disk {
            free: total.saturating_sub(self.foreign + self.spare + self.stored + self.journal),
            total,
        }
    }

    /// The same disk, for the next process.
    pub(super) fn restarted(&self) -> Self {
        Self { size: self.size, foreign: self.foreign, spare: self.spare, ..Self::default() }
    }

    pub(super) fn set_size(&mut self, bytes: u64) {
        self.size = Some(bytes);
        self.spare = self.disk().spare();
    }

    pub(super) fn set_free_bytes(&mut self, free: u64) {
        self.foreign = 0;
        self.foreign = self.disk().free.saturating_sub(free);
        self.update_level();
    }

    pub(super) fn recount(&mut self, stored: impl FnOnce() -> u64) {
        if self.size.is_some() {
            self.stored = stored();
        }
        self.update_level();
    }

    fn update_level(&mut self) {
        self.level = self.disk().space(self.level);
    }

    /// Takes the space for a write, or fails it.
    pub(super) fn take(&mut self, stored: u64, journal: u64) -> Result<(), StoreError> {
        if self.size.is_none() {
            return Ok(());
        }
        if stored + journal > self.disk().free {
            self.ran_out = true;
            return Err(StoreError::Io(io::ErrorKind::StorageFull.into()));
        }
        self.stored += stored;
        self.journal += journal;
        self.update_level();
        Ok(())
    }

    pub(super) fn draw_spare(&mut self, bytes: u64) -> bool {
        let Some(left) = self.spare.checked_sub(bytes) else { return false };
        self.spare = left;
        self.update_level();
        true
    }

    pub(super) const fn close(&mut self) {
        self.awaits_space = self.ran_out;
    }

    /// Frees the journal. A store that was closed for lack of space is unavailable until there is
    /// some, like the embedded one.
    pub(super) fn flush(&mut self) -> Result<(), StoreError> {
        if self.awaits_space {
            if self.disk().is_exhausted() {
                return Err(StoreError::Unavailable("the disk is full".into()));
            }
            self.awaits_space = false;
            self.ran_out = false;
        }
        self.journal = 0;
        self.update_level();
        Ok(())
    }
}

pub(super) fn bytes_of(rows: &[Row]) -> u64 {
    rows.iter().map(|row| (row.key.len() + row.value.len()) as u64).sum()
}
