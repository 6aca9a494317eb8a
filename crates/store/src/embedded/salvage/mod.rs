//! Replaces a database that has a damaged file with a copy of what can be read.
//!
//! `fjall` cannot drop a damaged block. Its rows can be overwritten, but range scans still meet it,
//! and after a compaction has met it the database refuses all writes. Reads continue during the
//! copy, and commits wait in the write buffer.

mod checksums;
mod copy;
#[cfg(test)]
mod tests;

use super::damage_file;
use super::failure::{catching, closed, may_be_damage};
use super::history_tables::History;
use super::layered::OpenTables;
use super::state_tables::{StateShared, open_database};
use crate::damage::Damage;
use crate::disk::Disk;
use crate::{StoreError, files};
use rustchat_os::priority;
use std::path::Path;
use std::{fs, io};

/// Extensions of the state's directory: for the copy, and for the original while they are swapped.
const NEW: &str = "new";
const OLD: &str = "old";

/// Removes what a salvage has left, and undoes half a swap.
pub(super) fn clean_up(state: &Path) -> io::Result<()> {
    let old = state.with_extension(OLD);
    if old.exists() && !state.exists() {
        rename(&old, state)?;
    }
    let left = [old, state.with_extension(NEW)];
    left.iter().filter(|dir| dir.exists()).try_for_each(fs::remove_dir_all)
}

fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    to.parent().map_or(Ok(()), files::sync)
}

impl StateShared {
    /// Writes to the tables; see [`StateShared::exclusively`].
    pub(super) fn change<T>(
        &self,
        write: impl Fn(&OpenTables) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        self.exclusively(|| self.with(&write))
    }

    /// Runs a write while no other one runs. If a damaged file is why the database refuses it, the
    /// write goes to the copy. Otherwise it is refused again.
    pub(super) fn exclusively<T>(
        &self,
        write: impl Fn() -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let attempt = || {
            let _changing = self.changing.lock();
            write()
        };
        match attempt() {
            Err(error) if may_be_damage(&error) && !Disk::is_spent(&self.dir) => {
                self.salvage(false)?;
                attempt()
            }
            written => written,
        }
    }

    /// Runs a compaction, and notes if it fails because of a damaged file.
    pub(super) fn compact(
        &self,
        run: impl FnOnce() -> Result<bool, StoreError>,
    ) -> Result<bool, StoreError> {
        let compacted = catching(run);
        if compacted.as_ref().is_err_and(may_be_damage) {
            self.check_files()?;
        }
        compacted
    }

    /// The caller holds `compacting`, so the database outlives these handles of its keyspaces.
    fn check_files(&self) -> Result<(), StoreError> {
        let keyspaces: Vec<_> = self.with(|open| Ok(open.keyspaces().cloned().collect()))?;
        let check = |keyspace| checksums::check(keyspace, &self.is_closing);
        self.damage.check(keyspaces.iter().try_for_each(check))
    }

    /// See [`crate::UpkeepStore::salvage`]. Blocks.
    pub(super) fn salvage(&self, drops_files: bool) -> Result<(), StoreError> {
        let _compacting = self.compacting.lock();
        match self.check_files() {
            Err(StoreError::Damaged(why)) => tracing::warn!(why, "copying the readable rows"),
            checked => return checked,
        }
        let changing = self.changing.lock();
        let new = self.dir.with_extension(NEW);
        clean_up(&self.dir)?;
        let copied = self.with(|open| copy::readable_rows(self, open, &new, drops_files));
        let swapped = copied.and_then(|damage| self.swap(&new, damage));
        drop(changing);
        clean_up(&self.dir)?;
        swapped
    }

    /// An error may leave the tables closed.
    fn swap(&self, new: &Path, damage: Damage) -> Result<(), StoreError> {
        let mut tables = self.open.write();
        self.damage.note(damage);
        damage_file::write(new, self.damage.get())?;
        let old = tables.take().ok_or_else(closed)?;
        let OpenTables { installed, next_generation, .. } = old;
        let generation = old.history.generation;
        let import = old.import.as_ref().map(|import| import.generation);
        drop(old);
        rename(&self.dir, &self.dir.with_extension(OLD))?;
        rename(new, &self.dir)?;
        let (db, state) = open_database(&self.dir)?;
        let history = History::open(&db, generation)?;
        let import = import.map(|generation| History::open(&db, generation)).transpose()?;
        *tables = Some(OpenTables { db, state, history, import, installed, next_generation });
        priority::lower_priority_of("fjall:worker");
        Ok(())
    }
}
