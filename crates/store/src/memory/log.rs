//! The log and the vote of the store in memory.

use super::{Memory, failed};
use crate::record::{LogBounds, LogEntry, LogId, Vote};
use crate::{LogStore, OnDurable, StateStore as _, StoreError};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// The longest time for which the embedded store leaves a committed index unsynced.
const COMMIT_SYNC_TIME: Duration = Duration::from_secs(1);

type Entries = BTreeMap<LogIndex, LogEntry>;

#[derive(Default)]
pub(super) struct Log {
    entries: Entries,
    marks: Marks,
    /// Oldest first.
    unsynced: VecDeque<Undo>,
    /// The number of changes before those.
    synced: u64,
    bytes: u64,
}

/// What a log holds besides its entries.
#[derive(Clone, Copy, Default)]
struct Marks {
    bounds: LogBounds,
    vote: Option<Vote>,
    committed: Option<LogId>,
}

/// Takes one change back.
struct Undo {
    before: Marks,
    added: Option<LogIndex>,
    removed: Entries,
}

impl Log {
    pub(super) const fn bounds(&self) -> LogBounds {
        self.marks.bounds
    }

    pub(super) fn next_index(&self) -> LogIndex {
        self.bounds().last.map_or(LogIndex::ZERO, |last| last.index + 1)
    }

    pub(super) fn id_at(&self, index: LogIndex) -> Option<LogId> {
        self.entries.get(&index).map(|entry| entry.id)
    }

    pub(super) fn stored_bytes(&self) -> u64 {
        self.entries.values().map(|entry| entry.payload.len() as u64).sum()
    }

    /// The number of changes so far.
    pub(super) fn changes(&self) -> u64 {
        self.synced + self.unsynced.len() as u64
    }

    /// Records that the first `changes` are durable.
    pub(super) fn synced(&mut self, changes: u64) {
        while self.synced < changes && self.unsynced.pop_front().is_some() {
            self.synced += 1;
        }
    }

    /// Whether an entry up to `index` waits for its sync.
    pub(super) fn lags(&self, index: LogIndex) -> bool {
        self.unsynced.iter().any(|undo| undo.added.is_some_and(|added| added <= index))
    }

    /// A copy without the last `lost(unsynced changes)`.
    pub(super) fn recovered(&self, lost: impl FnOnce(usize) -> usize) -> Self {
        let mut log = Self { entries: self.entries.clone(), marks: self.marks, ..Self::default() };
        for undo in self.unsynced.iter().rev().take(lost(self.unsynced.len())) {
            log.marks = undo.before;
            if let Some(added) = undo.added {
                log.entries.remove(&added);
            }
            log.entries.extend(undo.removed.clone());
        }
        log.bytes = log.stored_bytes();
        log
    }

    /// Records a change; the caller makes its part in the returned marks.
    fn change(&mut self, added: Option<LogIndex>, removed: Entries) -> &mut Marks {
        self.unsynced.push_back(Undo { before: self.marks, added, removed });
        &mut self.marks
    }

    fn last_entry(&self) -> Option<LogId> {
        self.entries.last_key_value().map(|(_, entry)| entry.id)
    }

    /// Returns false if there was nothing to remove.
    pub(super) fn truncate(&mut self, from: LogIndex) -> bool {
        let removed = self.entries.split_off(&from);
        if removed.is_empty() {
            return false;
        }
        let last = self.last_entry().or(self.bounds().purged);
        self.change(None, removed).bounds.last = last;
        true
    }

    pub(super) fn purge(&mut self, upto: LogId) {
        if self.bounds().purged.is_some_and(|purged| purged.index >= upto.index) {
            return;
        }
        // If the entry at this index is not `upto`, the entries after it belong to another history.
        if self.id_at(upto.index).is_some_and(|ours| ours != upto) {
            self.truncate(LogIndex::ZERO);
        }
        let rest = self.entries.split_off(&(upto.index + 1));
        let removed = std::mem::replace(&mut self.entries, rest);
        let last = self.last_entry().or(Some(upto));
        self.change(None, removed).bounds = LogBounds { purged: Some(upto), last };
        self.bytes = 0;
    }
}

impl Memory {
    /// Keeps syncing a committed index that no append has synced, as a thread of the embedded store
    /// does. Never ends.
    pub async fn sync_idle_log(&self) {
        loop {
            let changes = self.lock().log.changes();
            tokio::time::sleep(COMMIT_SYNC_TIME / 2).await;
            if self.lock().log.synced < changes {
                // The next write reports a failure.
                drop(self.sync_log().await);
            }
        }
    }
}

#[async_trait]
impl LogStore for Memory {
    fn bounds(&self) -> LogBounds {
        self.lock().log.bounds()
    }

    async fn read(&self, from: LogIndex, to: LogIndex) -> Result<Vec<LogEntry>, StoreError> {
        let inner = self.lock();
        Ok(inner.log.entries.range(from..to.max(from)).map(|(_, entry)| entry.clone()).collect())
    }

    async fn append(
        &self,
        entries: Vec<LogEntry>,
        on_durable: OnDurable,
    ) -> Result<(), StoreError> {
        {
            let mut inner = self.lock();
            if inner.faults.broken {
                return Err(failed());
            }
            inner.space.take(entries.iter().map(|entry| entry.payload.len() as u64).sum(), 0)?;
            let log = &mut inner.log;
            crate::follows(log.bounds(), &entries)?;
            for entry in entries {
                log.change(Some(entry.id.index), Entries::new()).bounds.last = Some(entry.id);
                log.bytes += entry.payload.len() as u64;
                log.entries.insert(entry.id.index, entry);
            }
            inner.queue_sync(on_durable);
        }
        self.run_syncs();
        Ok(())
    }

    async fn truncate(&self, from: LogIndex) -> Result<(), StoreError> {
        let has_changed = self.writable()?.log.truncate(from);
        if has_changed { self.sync_log().await } else { Ok(()) }
    }

    async fn purge(&self, upto: LogId) -> Result<(), StoreError> {
        if self.lock().state.lags(upto) {
            self.persist().await?;
        }
        self.writable()?.log.purge(upto);
        self.lock().recount_space();
        self.sync_log().await
    }

    fn vote(&self) -> Option<Vote> {
        self.lock().log.marks.vote
    }

    async fn save_vote(&self, vote: Vote) -> Result<(), StoreError> {
        self.writable()?.log.change(None, Entries::new()).vote = Some(vote);
        self.sync_log().await
    }

    async fn save_committed(&self, id: Option<LogId>) -> Result<(), StoreError> {
        let log = &mut self.writable()?.log;
        if log.marks.committed < id && id <= log.bounds().last {
            log.change(None, Entries::new()).committed = id;
        }
        Ok(())
    }

    fn committed(&self) -> Option<LogId> {
        self.lock().log.marks.committed
    }

    fn log_bytes(&self) -> u64 {
        self.lock().log.bytes
    }

    fn syncs(&self) -> u64 {
        self.lock().syncs.of_log
    }
}
