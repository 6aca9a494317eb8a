//! A complete in-memory store for tests and simulations, as durable as the embedded one: the log
//! and the state each remember how to undo what is not synced, and [`Memory::crash`] loses some of
//! it. Faults can be injected: the next append or commit fails, syncs are held back, the disk is
//! full, a row is damaged, the store is unavailable, or another process owns the data.

mod damage;
mod history;
mod lifecycle;
mod log;
mod log_file;
mod restart;
mod snapshots;
mod space;
mod state;
mod state_tables;
mod sync_queue;
mod syncs;
#[cfg(test)]
mod tests;
mod upkeep;

use super::damage::{Damage, KnownDamage};
use super::received::Received;
use super::record::{Row, Table};
use super::tables::{Peek, Tables, Visit, visit_all};
use super::{Identity, StoreError, Upkeep};
use bytes::Bytes;
use log_file::MemoryLog;
use parking_lot::{Mutex, MutexGuard};
use rustchat_chat::ids::{LogIndex, NodeId};
use space::Space;
use state_tables::{MemoryState, Rows, TableData};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Bound;
use std::sync::Arc;
use sync_queue::Syncs;
use tokio::sync::Notify;

/// A store in memory. Dropping it loses everything; see [`Memory::reopen`].
pub struct Memory {
    inner: Mutex<Inner>,
    /// Notified when a sync is queued or has run, and when the store becomes unavailable.
    changed: Arc<Notify>,
    received: Received,
    upkeep: Upkeep,
    damage: KnownDamage,
}

struct Inner {
    identity: Identity,
    log: MemoryLog,
    state: MemoryState,
    space: Space,
    /// The imported history of a snapshot, and whether it replaces the existing one.
    import: Option<(TableData, bool)>,
    syncs: Syncs,
    faults: Faults,
    /// Rows that queries have read.
    rows_read: Cell<u64>,
    /// The keys of the damaged rows that queries have met.
    failed_reads: RefCell<BTreeSet<Bytes>>,
    saved_damage: Option<Damage>,
}

#[derive(Default)]
struct Faults {
    /// While the store is unavailable: the index of the first entry that it will not keep.
    unavailable: Option<LogIndex>,
    /// Another process owns the data.
    taken_over: bool,
    next_append: bool,
    next_commit: bool,
    /// A write has failed.
    broken: bool,
    scrub: Option<io::ErrorKind>,
}

impl Memory {
    /// An empty store for this node ID.
    pub fn new(node_id: NodeId) -> Self {
        Self::with(
            Identity::fresh(node_id),
            MemoryLog::default(),
            MemoryState::default(),
            Space::default(),
        )
    }

    fn with(identity: Identity, log: MemoryLog, state: MemoryState, space: Space) -> Self {
        let mut inner = Inner {
            identity,
            log,
            state,
            space,
            import: None,
            syncs: Syncs::default(),
            faults: Faults::default(),
            rows_read: Cell::new(0),
            failed_reads: RefCell::default(),
            saved_damage: None,
        };
        inner.recount_space();
        Self {
            inner: Mutex::new(inner),
            changed: Arc::default(),
            damage: KnownDamage::default(),
            received: Received::default(),
            upkeep: Upkeep::default(),
        }
    }

    /// The number of rows that scans have read, and of lookups of a last row.
    pub fn rows_read(&self) -> u64 {
        self.lock().rows_read.get()
    }

    /// Whether the value of any row has these bytes. Does not look at the log.
    pub fn contains_bytes(&self, needle: &[u8]) -> bool {
        let inner = self.lock();
        let mut values = inner.state.data.tables.values().flat_map(Rows::values);
        let finder = memchr::memmem::Finder::new(needle);
        needle.is_empty() || values.any(|row| finder.find(row).is_some())
    }

    /// Makes the sync of the next append fail, and every later write.
    pub fn fail_next_append(&self) {
        self.lock().faults.next_append = true;
    }

    /// Makes the next commit fail, and every later write.
    pub fn fail_next_commit(&self) {
        self.lock().faults.next_commit = true;
    }

    /// Makes every scrub fail with an error of this kind.
    pub fn fail_scrubs(&self, kind: io::ErrorKind) {
        self.lock().faults.scrub = Some(kind);
    }

    /// Simulates a database that does not answer: [`crate::Lifecycle::failed`] resolves, appended
    /// entries are readable but their callbacks fail, including held ones, and every other write
    /// fails, all with [`StoreError::Unavailable`]. Entries appended meanwhile are lost when the
    /// store becomes available again.
    pub fn set_unavailable(&self, unavailable: bool) {
        {
            let Inner { faults, log, .. } = &mut *self.lock();
            if unavailable {
                faults.unavailable.get_or_insert(log.next_index());
            } else if let Some(lost) = faults.unavailable.take() {
                log.truncate(lost);
                log.synced(log.changes());
            }
        }
        self.run_syncs();
    }

    /// Simulates that another process owns the data: [`crate::Lifecycle::owns_data`] returns false.
    pub fn set_taken_over(&self, taken_over: bool) {
        self.lock().faults.taken_over = taken_over;
    }

    /// Gives the disk a size, which outlasts a restart. Later writes use it up, and those that do
    /// not fit fail.
    pub fn set_size(&self, bytes: u64) {
        let mut inner = self.lock();
        inner.space.set_size(bytes);
        inner.recount_space();
    }

    /// Lets other programs take or return space, until at most so much is free. They keep it across
    /// a restart.
    pub fn set_free_bytes(&self, free: u64) {
        self.lock().space.set_free_bytes(free);
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    fn writable(&self) -> Result<MutexGuard<'_, Inner>, StoreError> {
        let inner = self.lock();
        inner.faults.check().map(|()| inner)
    }

    async fn until(&self, holds: impl Fn(&Inner) -> bool + Send) {
        loop {
            let changed = self.changed.notified();
            if holds(&self.lock()) {
                return;
            }
            changed.await;
        }
    }
}

impl Inner {
    /// Frees the space of what was removed or overwritten.
    fn recount_space(&mut self) {
        self.space.recount(|| {
            let imported = self.import.as_ref().map_or(0, |(data, _)| data.bytes());
            self.log.stored_bytes() + self.state.data.bytes() + imported
        });
    }
}

impl Faults {
    /// The error that a write gets now.
    fn check(&self) -> Result<(), StoreError> {
        match (self.broken, self.unavailable) {
            (true, _) => Err(failed()),
            (false, Some(_)) => Err(unavailable()),
            (false, None) => Ok(()),
        }
    }
}

fn failed() -> StoreError {
    StoreError::Io(io::Error::other("a fault was injected"))
}

fn unavailable() -> StoreError {
    StoreError::Unavailable("a fault was injected".into())
}

fn put(tables: &mut BTreeMap<Table, Rows>, rows: Vec<Row>) {
    for row in rows {
        tables.entry(row.table).or_default().insert(row.key, row.value);
    }
}

impl Tables for Inner {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let found = self.state.data.tables.get(&table).and_then(|rows| rows.get_key_value(key));
        found.map(|row| Ok(self.verified(row)?.1)).transpose()
    }

    fn scan(
        &self,
        table: Table,
        range: (Bound<Bytes>, Bound<Bytes>),
        visit: Visit<'_>,
    ) -> Result<(), StoreError> {
        let Some(rows) = self.state.data.tables.get(&table) else { return Ok(()) };
        let rows = rows.range(range).inspect(|_| self.rows_read.update(|count| count + 1));
        visit_all(rows.map(|row| self.verified(row)), visit)
    }

    fn last(
        &self,
        table: Table,
        from: Bytes,
        to: Bytes,
    ) -> Result<Option<(Bytes, Bytes)>, StoreError> {
        self.rows_read.update(|count| count + 1);
        let rows = self.state.data.tables.get(&table);
        let found = rows.and_then(|rows| rows.range(from..=to).next_back());
        found.map(|row| self.verified(row)).transpose()
    }

    fn peek(
        &self,
        table: Table,
        from: Bytes,
        to: Bytes,
        visit: Peek<'_>,
    ) -> Result<(), StoreError> {
        let rows = self.state.data.tables.get(&table).into_iter();
        rows.flat_map(|rows| rows.range(from.clone()..=to.clone()))
            .try_for_each(|row| visit(&self.verified(row)?.1))
    }
}
