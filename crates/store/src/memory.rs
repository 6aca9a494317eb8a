//! A complete in-memory store for tests. Faults can be injected: the next append or commit fails,
//! syncs are held back, the store is unavailable, or another process owns the data.

mod tests;

use super::received::Received;
use super::record::{Checkpoint, LogBounds, LogEntry, LogId, Row, Table, Vote};
use super::tables::{self, Peek, Tables, Visit, visit_all};
use super::{EditPlace, Identity, Matches, OnDurable, Removal, Store, StoreError, Upkeep};
use super::{Lookup, Position, change_index, deletions};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, DeviceId, Group, MessageId};
use rustchat_chat::link::LinkNumber;
use rustchat_chat::write::{SentIndex, Write};
use rustchat_wire::history_filter::Probe;
use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::ops::Bound;
use std::sync::{Mutex, MutexGuard, PoisonError};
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
    hashes: BTreeMap<u64, [u8; 32]>,
}

struct Inner {
    identity: Identity,
    log: BTreeMap<u64, LogEntry>,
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
    taken: bool,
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
    pub fn new(node_id: u32) -> Self {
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
            taken: false,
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
    pub(super) fn rows_read(&self) -> u64 {
        self.lock().rows_read.get()
    }

    /// Makes the sync of the next append fail, and every later write.
    pub fn fail_next_append(&self) {
        self.lock().fail_append = true;
    }

    /// Makes the next commit fail, and every later write.
    pub(crate) fn fail_next_commit(&self) {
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

    /// Simulates a database that does not answer: [`Store::failed`] resolves, appended entries are
    /// readable but their callbacks fail, including held ones, and every other write fails, all
    /// with [`StoreError::Unavailable`]. Entries appended meanwhile are lost when the store becomes
    /// available again.
    pub fn set_unavailable(&self, unavailable: bool) {
        {
            let mut inner = self.lock();
            match (unavailable, inner.durable_bounds.take()) {
                (true, durable_bounds) => {
                    inner.durable_bounds = durable_bounds.or(Some(inner.bounds))
                }
                (false, None) => {}
                (false, Some(durable_bounds)) => {
                    let next = durable_bounds.last.map_or(0, |id| id.index + 1);
                    inner.log.split_off(&next);
                    inner.bounds = durable_bounds;
                }
            }
        }
        self.unavailable.send_replace(unavailable);
        self.call_back();
    }

    /// Simulates that another process owns the data: [`Store::holds`] returns false.
    pub fn set_taken(&self, taken: bool) {
        self.lock().taken = taken;
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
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

#[async_trait]
impl Store for Memory {
    fn kind(&self) -> &'static str {
        "memory"
    }

    fn identity(&self) -> Identity {
        self.lock().identity
    }

    async fn save_identity(&self, identity: Identity) -> Result<(), StoreError> {
        self.durable(|inner| inner.identity = identity).await
    }

    fn bounds(&self) -> LogBounds {
        self.lock().bounds
    }

    async fn read(&self, from: u64, to: u64) -> Result<Vec<LogEntry>, StoreError> {
        let inner = self.lock();
        if from >= to {
            return Ok(Vec::new());
        }
        Ok(inner.log.range(from..to).map(|(_, entry)| entry.clone()).collect())
    }

    async fn append(
        &self,
        entries: Vec<LogEntry>,
        on_durable: OnDurable,
    ) -> Result<(), StoreError> {
        {
            let mut inner = self.lock();
            if inner.broken {
                return Err(failed());
            }
            super::follows(inner.bounds, &entries)?;
            for entry in entries {
                inner.bounds.last = Some(entry.id);
                inner.log_bytes += entry.payload.len() as u64;
                inner.log.insert(entry.id.index, entry);
            }
            let works = !std::mem::take(&mut inner.fail_append);
            inner.waiting.push_back((on_durable, works));
        }
        self.call_back();
        Ok(())
    }

    async fn truncate(&self, from: u64) -> Result<(), StoreError> {
        self.durable(|inner| {
            inner.log.split_off(&from);
            let last = inner.log.last_key_value().map(|(_, entry)| entry.id);
            inner.bounds.last = last.or(inner.bounds.purged);
        })
        .await
    }

    async fn purge(&self, upto: LogId) -> Result<(), StoreError> {
        self.durable(|inner| {
            if inner.bounds.purged.is_some_and(|purged| purged.index >= upto.index) {
                return;
            }
            let ours = inner.log.get(&upto.index).is_none_or(|entry| entry.id == upto);
            let rest = inner.log.split_off(&(upto.index + 1));
            // If the entry at this index is not `upto`, the entries after it belong to another
            // history.
            inner.log = if ours { rest } else { BTreeMap::new() };
            inner.bounds.purged = Some(upto);
            let last = inner.log.last_key_value().map(|(_, entry)| entry.id);
            inner.bounds.last = last.or(Some(upto));
            inner.log_bytes = 0;
        })
        .await
    }

    fn vote(&self) -> Option<Vote> {
        self.lock().vote
    }

    async fn save_vote(&self, vote: Vote) -> Result<(), StoreError> {
        self.durable(|inner| inner.vote = Some(vote)).await
    }

    async fn save_committed(&self, id: Option<LogId>) -> Result<(), StoreError> {
        self.writable()?.committed = id;
        Ok(())
    }

    fn committed(&self) -> Option<LogId> {
        self.lock().committed
    }

    fn checkpoint(&self) -> Checkpoint {
        self.lock().checkpoint.clone()
    }

    async fn commit(
        &self,
        checkpoint: Checkpoint,
        writes: Vec<Write>,
        rows: Vec<Row>,
    ) -> Result<(), StoreError> {
        let changes = deletions::changes_in(&writes);
        let _rewriting = self.upkeep().commit(&changes).await;
        let rows = deletions::table_rows(self, &writes, &changes, rows).await?;
        let mut inner = self.writable()?;
        if std::mem::take(&mut inner.fail_commit) {
            inner.broken = true;
            return Err(failed());
        }
        if checkpoint.applied <= inner.checkpoint.applied {
            return Ok(());
        }
        put(&mut inner.data.tables, rows);
        if let Some(applied) = checkpoint.applied {
            inner.data.hashes.insert(applied.index, checkpoint.hash);
        }
        inner.checkpoint = checkpoint;
        Ok(())
    }

    async fn persist(&self) -> Result<(), StoreError> {
        self.writable().map(drop)
    }

    async fn load(&self) -> Result<Vec<Write>, StoreError> {
        tables::load(&*self.lock())
    }

    async fn history(
        &self,
        conversation: ConversationId,
        from: u64,
        to: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError> {
        tables::history(&*self.lock(), conversation, (from, to), max_bytes)
    }

    async fn find(
        &self,
        conversation: ConversationId,
        seqs: (u64, u64),
        probe: &Probe,
        max_bytes: usize,
    ) -> Result<Matches, StoreError> {
        tables::find(&*self.lock(), conversation, seqs, probe, max_bytes)
    }

    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError> {
        tables::exports(&*self.lock(), link, from, max_bytes)
    }

    async fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, StoreError> {
        tables::sent_index(&*self.lock(), device, group, number)
    }

    async fn edits(&self, messages: &[MessageId]) -> Result<Vec<EditPlace>, StoreError> {
        change_index::edits(&*self.lock(), messages)
    }

    async fn deletions(&self, messages: &[MessageId]) -> Result<Vec<EditPlace>, StoreError> {
        change_index::deletions(&*self.lock(), messages)
    }

    async fn look_up(&self, lookup: Lookup) -> Result<Vec<EditPlace>, StoreError> {
        change_index::look_up(&*self.lock(), &lookup)
    }

    async fn outlines(&self, positions: &[Position]) -> Result<Vec<Bytes>, StoreError> {
        change_index::outlines(&*self.lock(), positions)
    }

    async fn exports_of(&self, entries: &[u64]) -> Result<Vec<Row>, StoreError> {
        tables::exports_of(&*self.lock(), entries)
    }

    async fn hash_at(&self, index: u64) -> Result<Option<[u8; 32]>, StoreError> {
        Ok(self.lock().data.hashes.get(&index).copied())
    }

    async fn export(
        &self,
        after: Option<(u64, ConversationId)>,
        upto: u64,
        max_bytes: usize,
    ) -> Result<Option<tables::Page>, StoreError> {
        tables::export(&*self.lock(), after, upto, max_bytes)
    }

    async fn begin_import(&self, all: bool) -> Result<(), StoreError> {
        self.writable()?.import = Some((Data::default(), all));
        self.received.begin(all);
        Ok(())
    }

    async fn import(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        let changes = deletions::changes_in_rows(&rows)?;
        let written = deletions::written_in_rows(&rows)?;
        let reactions = change_index::reactions_in_rows(&rows)?;
        self.received.add(&changes);
        let mut inner = self.writable()?;
        let (data, _) = inner.import.get_or_insert_default();
        put(&mut data.tables, rows);
        put(
            &mut data.tables,
            deletions::index_rows(&changes).chain(written).chain(reactions).collect(),
        );
        Ok(())
    }

    async fn install(&self, checkpoint: Checkpoint, state: Vec<Row>) -> Result<(), StoreError> {
        let _rewriting = self.upkeep().install().await;
        let cleared = self.received.finish(self, &state).await?;
        let mut inner = self.writable()?;
        put(&mut inner.data.tables, cleared.into_iter().map(|cleared| cleared.row).collect());
        match inner.import.take() {
            Some((history, true)) => inner.data = history,
            Some((history, false)) => {
                for (table, rows) in history.tables {
                    inner.data.tables.entry(table).or_default().extend(rows);
                }
            }
            None => {}
        }
        inner.data.tables.retain(|table, _| !tables::is_small(*table));
        put(&mut inner.data.tables, state);
        if let Some(applied) = checkpoint.applied {
            inner.data.hashes.insert(applied.index, checkpoint.hash);
        }
        inner.checkpoint = checkpoint;
        Ok(())
    }

    fn upkeep(&self) -> &Upkeep {
        &self.upkeep
    }

    async fn adopt(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        put(&mut self.writable()?.data.tables, rows);
        Ok(())
    }

    async fn remove(&self, removal: Removal) -> Result<(), StoreError> {
        let tables = &mut self.writable()?.data.tables;
        put(tables, removal.cleared.into_iter().map(|cleared| cleared.row).collect());
        for (table, key) in removal.keys {
            tables.entry(table).or_default().remove(&key);
        }
        Ok(())
    }

    async fn scrub(&self) -> Result<bool, StoreError> {
        self.lock().fail_scrub.map_or(Ok(true), |kind| Err(StoreError::Io(kind.into())))
    }

    fn log_bytes(&self) -> u64 {
        self.lock().log_bytes
    }

    fn syncs(&self) -> u64 {
        self.lock().syncs
    }

    async fn failed(&self) -> StoreError {
        let mut now = self.unavailable.subscribe();
        // The sender lives as long as the store, so this cannot fail.
        drop(now.wait_for(|unavailable| *unavailable).await);
        unavailable()
    }

    fn holds(&self) -> bool {
        !self.lock().taken
    }

    async fn close(&self) -> Result<(), StoreError> {
        Ok(())
    }
}
