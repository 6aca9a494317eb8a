//! The disk space of the store in memory.

use super::{Data, Inner, Memory};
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

impl Data {
    fn bytes(&self) -> u64 {
        self.tables.values().flatten().map(|(key, value)| (key.len() + value.len()) as u64).sum()
    }
}

impl Inner {
    /// Frees the space of what was removed or overwritten.
    pub(super) fn recount_space(&mut self) {
        if self.space.size.is_some() {
            let imported = self.import.as_ref().map_or(0, |(data, _)| data.bytes());
            self.space.stored = self.log.stored_bytes() + self.state.data.bytes() + imported;
        }
        self.space.update_level();
    }
}

impl Memory {
    /// Gives the disk a size, which outlasts a restart. From now on writes use it up, and those
    /// that do not fit fail.
    pub fn set_size(&self, bytes: u64) {
        let mut inner = self.lock();
        inner.space.size = Some(bytes);
        inner.space.spare = inner.space.disk().spare();
        inner.recount_space();
    }

    /// Lets other programs take or return space, until at most so much is free. They keep it across
    /// a restart.
    pub fn set_free_bytes(&self, free: u64) {
        let space = &mut self.lock().space;
        space.foreign = 0;
        space.foreign = space.disk().free.saturating_sub(free);
        space.update_level();
    }
}
