//! Copies the readable rows into a new database. A damaged block also hides its keys. But the index
//! names every row of the history, and these determine the index: each fills the other's gaps.

use crate::damage::{Damage, LOST_VALUE, unless_damaged};
use crate::disk::Disk;
use crate::embedded::failure::{catching, closed, failed};
use crate::embedded::history_tables::{History, copied, key_of};
use crate::embedded::layered::OpenTables;
use crate::embedded::state_tables::{
    CHECKPOINT, StateShared, bytes_to_import, hash_key, open_database,
};
use crate::embedded::write_buffer::number;
use crate::history_row::HistoryRow;
use crate::record::{Row, Table};
use crate::{StoreError, change_index, tables, unreadable};
use bytes::Bytes;
use fjall::{Database, Guard, Keyspace, PersistMode};
use rustchat_wire::stored;
use std::io;
use std::path::Path;
use std::sync::atomic::Ordering;

/// Bytes between two syncs. The log is on the same disk, and waits for all of such a sync.
const STEP_BYTES: usize = 1 << 20;

/// Creates the copy in `to`, durably, and returns the damage that it may have.
pub(super) fn readable_rows(
    shared: &StateShared,
    old: &OpenTables,
    to: &Path,
    drops_files: bool,
) -> Result<Damage, StoreError> {
    let dropped = drops_files.then_some(&old.history.chunks);
    let kept = old.keyspaces().filter(|keyspace| Some(*keyspace) != dropped);
    check_space(&shared.dir, bytes_to_import(kept.map(Keyspace::disk_space).sum()))?;
    let (db, state) = open_database(to)?;
    let mut copier = Copier { shared, db: &db, dropped, unsynced: 0, damage: Damage::Unreadable };
    for row in old.state.iter() {
        let (key, value) = row.into_inner().map_err(failed)?;
        copier.insert(&state, &key, &value)?;
    }
    old.histories().try_for_each(|history| copier.history(history))?;
    restore_positions(&db, &state, &History::open(&db, old.history.generation)?)?;
    db.persist(PersistMode::SyncAll).map_err(failed)?;
    Ok(copier.damage)
}

/// Writes the rows that say how far the history reaches.
fn restore_positions(db: &Database, state: &Keyspace, history: &History) -> Result<(), StoreError> {
    let Some(checkpoint) = state.get(CHECKPOINT).map_err(failed)? else { return Ok(()) };
    let checkpoint =
        stored::decode_checkpoint(Bytes::copy_from_slice(&checkpoint)).map_err(unreadable)?;
    let mut batch = db.batch();
    history.put_upto(&mut batch, &checkpoint);
    if let Some(applied) = checkpoint.applied {
        batch.insert(&history.index, hash_key(applied.index), checkpoint.hash);
    }
    batch.commit().map_err(failed)
}

/// The copy must leave the reserve free.
fn check_space(dir: &Path, bytes: u64) -> io::Result<()> {
    let lacking =
        Disk::of(dir).map_or(0, |disk| (bytes + disk.reserve()).saturating_sub(disk.free));
    if lacking == 0 {
        return Ok(());
    }
    let text = format!("free at least {} MiB to replace a damaged file", lacking.div_ceil(1 << 20));
    Err(io::Error::new(io::ErrorKind::StorageFull, text))
}

/// `None` if the read meets damage.
fn readable<T>(read: impl FnOnce() -> fjall::Result<T>) -> Result<Option<T>, StoreError> {
    unless_damaged(catching(|| read().map_err(failed)).map_err(StoreError::in_history))
}

struct Copier<'a> {
    shared: &'a StateShared,
    db: &'a Database,
    /// The old keyspace whose values are given up.
    dropped: Option<&'a Keyspace>,
    unsynced: usize,
    damage: Damage,
}

impl Copier<'_> {
    fn history(&mut self, old: &History) -> Result<(), StoreError> {
        let new = History::open(self.db, old.generation)?;
        let has_index = self.keyspace(&old.index, &new.index)?;
        let has_runs = self.keyspace(&old.runs, &new.runs)?;
        let has_chunks = self.keyspace(&old.chunks, &new.chunks)?;
        if !(has_index && has_runs && has_chunks) {
            self.indexed_rows(old, &new)?;
        }
        if !has_index {
            // Only another server has the index of exports, and of rows that are lost as well.
            self.damage = Damage::Unreliable;
            self.rebuild_index(&new)?;
        }
        Ok(())
    }

    /// Copies from both ends up to a damaged block. Returns whether there was none.
    fn keyspace(&mut self, old: &Keyspace, new: &Keyspace) -> Result<bool, StoreError> {
        Ok(self.scan(old, new, old.iter())? || self.scan(old, new, old.iter().rev())?)
    }

    fn scan(
        &mut self,
        old: &Keyspace,
        new: &Keyspace,
        mut rows: impl Iterator<Item = Guard>,
    ) -> Result<bool, StoreError> {
        while let Some(next) = readable(|| rows.next().map(Guard::key).transpose())? {
            let Some(key) = next else { return Ok(true) };
            self.row(old, new, &key)?;
        }
        Ok(false)
    }

    /// Copies a row that must exist.
    fn row(&mut self, old: &Keyspace, new: &Keyspace, key: &[u8]) -> Result<(), StoreError> {
        let mut value = None;
        if self.dropped != Some(old) {
            // Only a lookup needs a table's filter, and only a scan the neighbouring blocks.
            let scan = || old.range(key..=key).next().map(Guard::value).transpose();
            value = match readable(|| old.get(key))? {
                None => readable(scan)?.flatten(),
                Some(value) => value,
            };
        }
        self.insert(new, key, value.as_deref().unwrap_or(LOST_VALUE))
    }

    /// Copies the rows that the scans have not reached.
    fn indexed_rows(&mut self, old: &History, new: &History) -> Result<(), StoreError> {
        for row in new.index.prefix([number(Table::HistoryIndex)]) {
            let (key, value) = copied(row.into_inner().map_err(failed)?);
            let (table, key) = tables::indexed_row_key(&key, &value)?;
            let key = key_of(number(table), &key);
            if !new.keyspace(&key).contains_key(&key).map_err(failed)? {
                self.row(old.keyspace(&key), new.keyspace(&key), &key)?;
            }
        }
        Ok(())
    }

    fn rebuild_index(&mut self, new: &History) -> Result<(), StoreError> {
        let sources = [
            (&new.runs, Table::History),
            (&new.chunks, Table::History),
            (&new.index, Table::Exports),
        ];
        for (keyspace, table) in sources {
            for row in keyspace.prefix([number(table)]) {
                let (key, value) = copied(row.into_inner().map_err(failed)?);
                let rows = match table {
                    _ if value == LOST_VALUE => continue,
                    Table::History => HistoryRow::decode(value)?.encode(),
                    _ => change_index::written_in_rows(&[Row { table, key, value }])?,
                };
                for row in rows.iter().filter(|row| row.table != table) {
                    self.insert(&new.index, &key_of(number(row.table), &row.key), &row.value)?;
                }
            }
        }
        new.index_deletions(self.db, false)?;
        new.mark_reactions_indexed()
    }

    fn insert(&mut self, keyspace: &Keyspace, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        if self.shared.is_closing.load(Ordering::Relaxed) {
            return Err(closed());
        }
        keyspace.insert(key, value).map_err(failed)?;
        self.unsynced += key.len() + value.len();
        if self.unsynced >= STEP_BYTES {
            self.unsynced = 0;
            self.db.persist(PersistMode::SyncData).map_err(failed)?;
            check_space(&self.shared.dir, STEP_BYTES as u64)?;
        }
        Ok(())
    }
}
