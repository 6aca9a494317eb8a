//! A complete in-memory store for tests. Faults can be injected: the next append or commit fails,
//! syncs are held back, the store is unavailable, or another process owns the data.

mod history;
mod lifecycle;
mod log;
mod snapshots;
mod state;
#[cfg(test)]
mod tests;
mod upkeep;

use super::received::Received;
use super::record::{Checkpoint, LogBounds, LogEntry, LogId, Row, Table, Vote};
use super::tables::{Peek, Tables, Visit, visit_all};
use super::{Identity, OnDurable, StoreError, Upkeep};
use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use rustchat_chat::ids::{LogIndex, NodeId};
use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::ops::Bound;
use tokio::sync::{oneshot, watch};

/// A store in memory. Dropping it loses everything; keep it to "restart" a node on it.
pub struct Memory {
    inner: Mutex<Inner>,
    /// Simulates a database that does not answer.
    unavailable: watch::Sender<bool>,
    received: Received,
    upkeep: Upkeep,
}

type Rows = BTreeMap<Bytes, Bytes>;

#[derive(Clone, Default)]
struct Data {
    tables: BTreeMap<Table, Rows>,
    hashes: BTreeMap<LogIndex, [u8; 32]>,
}

struct Inner {
    identity: Identity,
    log: BTreeMap<LogIndex, LogEntry>,
    bounds: LogBounds,
    vote: Option<Vote>,
    committed: Option<LogId>,
    checkpoint: Checkpoint,
    data: Data,
    /// The imported history of a snapshot, and whether it replaces the existing one.
    import: Option<(Data, bool)>,
    log_bytes: u64,
    syncs: u64,
    /// Callbacks waiting for a held sync; the flag says whether the sync will succeed.
    waiting: VecDeque<(OnDurable, bool)>,
    /// The log's bounds when the store became unavailable; later entries are not durable.
    durable_bounds: Option<LogBounds>,
    /// Another process owns the data.
    taken_over: bool,
    /// Set while a thread runs callbacks: only one does at a time, which keeps their order.
    calling: bool,
    hold: bool,
    fail_append: bool,
    fail_commit: bool,
    broken: bool,
    fail_scrub: Option<io::ErrorKind>,
    /// Rows that queries have read.
    rows_read: Cell<u64>,
}

impl Memory {
    /// An empty store for this node ID.
    #[must_use]
    pub fn new(node_id: NodeId) -> Self {
        let inner = Inner {
            identity: Identity::fresh(node_id),
            log: BTreeMap::new(),
            bounds: LogBounds::default(),
            vote: None,
            committed: None,
            checkpoint: Checkpoint::default(),
            data: Data::default(),
            import: None,
            log_bytes: 0,
            syncs: 0,
            waiting: VecDeque::new(),
            durable_bounds: None,
            taken_over: false,
            calling: false,
            hold: false,
            fail_append: false,
            fail_commit: false,
            broken: false,
            fail_scrub: None,
            rows_read: Cell::new(0),
        };
        let unavailable = watch::Sender::new(false);
        Self {
            inner: Mutex::new(inner),
            unavailable,
            received: Received::default(),
            upkeep: Upkeep::default(),
        }
    }

    /// The number of rows that scans have read, and of lookups of a last row.
    pub fn rows_read(&self) -> u64 {
        self.lock().rows_read.get()
    }

    /// Makes the sync of the next append fail, and every later write.
    pub fn fail_next_append(&self) {
        self.lock().fail_append = true;
    }

    /// Makes the next commit fail, and every later write.
    pub fn fail_next_commit(&self) {
        self.lock().fail_commit = true;
    }

    /// Makes every scrub fail with an error of this kind.
    pub fn fail_scrubs(&self, kind: io::ErrorKind) {
        self.lock().fail_scrub = Some(kind);
    }

    /// Holds syncs back: nothing becomes durable until [`Memory::release_syncs`].
    pub fn hold_syncs(&self) {
        self.lock().hold = true;
    }

    /// Runs the held syncs in order; later ones run immediately.
    pub fn release_syncs(&self) {
        self.lock().hold = false;
        self.call_back();
    }

    /// Simulates a database that does not answer: [`crate::Lifecycle::failed`] resolves, appended
    /// entries are readable but their callbacks fail, including held ones, and every other write
    /// fails, all with [`StoreError::Unavailable`]. Entries appended meanwhile are lost when the
    /// store becomes available again.
    pub fn set_unavailable(&self, unavailable: bool) {
        {
            let mut inner = self.lock();
            match (unavailable, inner.durable_bounds.take()) {
                (true, durable_bounds) => {
                    inner.durable_bounds = durable_bounds.or(Some(inner.bounds))
                }
                (false, None) => {}
                (false, Some(durable_bounds)) => {
                    let next = durable_bounds.last.map_or(LogIndex::ZERO, |id| id.index + 1);
                    inner.log.split_off(&next);
                    inner.bounds = durable_bounds;
                }
            }
        }
        self.unavailable.send_replace(unavailable);
        self.call_back();
    }

    /// Simulates that another process owns the data: [`crate::Lifecycle::owns_data`] returns false.
    pub fn set_taken_over(&self, taken_over: bool) {
        self.lock().taken_over = taken_over;
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    fn writable(&self) -> Result<MutexGuard<'_, Inner>, StoreError> {
        let inner = self.lock();
        match (inner.broken, inner.durable_bounds) {
            (true, _) => Err(failed()),
            (false, Some(_)) => Err(unavailable()),
            (false, None) => Ok(inner),
        }
    }

    /// Runs the callbacks that wait for a sync, in order, without holding the lock.
    fn call_back(&self) {
        let mut inner = self.lock();
        if inner.calling {
            return;
        }
        inner.calling = true;
        while !inner.hold || inner.durable_bounds.is_some() {
            let Some((on_durable, works)) = inner.waiting.pop_front() else { break };
            let result = inner.sync(works);
            drop(inner);
            on_durable(result);
            inner = self.lock();
        }
        inner.calling = false;
    }

    /// Queues a change that must be durable on return.
    async fn durable(&self, change: impl FnOnce(&mut Inner) + Send) -> Result<(), StoreError> {
        let (done, wait) = oneshot::channel();
        {
            let mut inner = self.writable()?;
            change(&mut inner);
            let call = Box::new(move |result| drop(done.send(result)));
            inner.waiting.push_back((call, true));
        }
        self.call_back();
        wait.await.unwrap_or_else(|_| Err(failed()))
    }
}

impl Inner {
    /// Performs a sync, which succeeds if `works` and nothing has failed before.
    fn sync(&mut self, works: bool) -> Result<(), StoreError> {
        if self.durable_bounds.is_some() {
            return Err(unavailable());
        }
        self.syncs += 1;
        self.broken |= !works;
        if self.broken { Err(failed()) } else { Ok(()) }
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
        Ok(self.data.tables.get(&table).and_then(|rows| rows.get(key)).cloned())
    }

    fn scan(
        &self,
        table: Table,
        range: (Bound<Bytes>, Bound<Bytes>),
        visit: Visit<'_>,
    ) -> Result<(), StoreError> {
        let Some(rows) = self.data.tables.get(&table) else { return Ok(()) };
        let rows = rows.range(range).inspect(|_| self.rows_read.update(|count| count + 1));
        visit_all(rows.map(|(key, value)| Ok((key.clone(), value.clone()))), visit)
    }

    fn last(
        &self,
        table: Table,
        from: Bytes,
        to: Bytes,
    ) -> Result<Option<(Bytes, Bytes)>, StoreError> {
        self.rows_read.update(|count| count + 1);
        let rows = self.data.tables.get(&table);
        let found = rows.and_then(|rows| rows.range(from..=to).next_back());
        Ok(found.map(|(key, value)| (key.clone(), value.clone())))
    }

    fn peek(
        &self,
        table: Table,
        from: Bytes,
        to: Bytes,
        visit: Peek<'_>,
    ) -> Result<(), StoreError> {
        let rows = self.data.tables.get(&table).into_iter();
        rows.flat_map(|rows| rows.range(from.clone()..=to.clone())).try_for_each(|row| visit(row.1))
    }
}
