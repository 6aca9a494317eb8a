//! The Raft log on disk: entries, vote and committed index, stored by `raft-log` and checked by the
//! guard. One queue and one sync thread make changes durable in order. After a failed write or sync
//! every later write fails.

use super::failure::{WriteFailure, closed};
use super::guard::Guard;
use super::records::{Ballot, Payload, Records, SyncCallback, config, id, pair};
use super::sync_queue::SyncQueue;
use crate::poller::Poller;
use crate::record::{LogBounds, LogEntry, LogId, Vote};
use crate::{OnDurable, StoreError, follows};
use parking_lot::{Mutex, RwLock, RwLockReadGuard, RwLockWriteGuard};
use raft_log::RaftLog;
use raft_log::api::raft_log_writer::RaftLogWriter as _;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits::LOG_ENTRY_COST;
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;
use tokio::sync::watch;

/// A committed index gets a sync of its own if no append has synced it for one to two such periods.
const COMMIT_SYNC_PERIOD: Duration = Duration::from_millis(500);

/// Whether a sync that covers the committed index is queued.
#[derive(Clone, Copy)]
enum CommitSync {
    Queued,
    AwaitsAppend,
    Due,
}

/// The open log. Its methods block for a write to the page cache; those that also block for a sync
/// say so.
pub(super) struct Log {
    /// `None` once closed.
    inner: RwLock<Option<RaftLog<Records>>>,
    guard: Arc<Guard>,
    /// Index after the last entry on disk. Watchers are also notified when a write failed.
    durable: Arc<watch::Sender<LogIndex>>,
    failure: Arc<WriteFailure>,
    bytes: AtomicU64,
    /// Index of the first entry, if there is one.
    start: AtomicU64,
    commit_sync: Mutex<CommitSync>,
    sync_queue: Arc<SyncQueue>,
}

/// Opens the log's files, which must have been checked.
pub(super) fn open_files(dir: &Path, chunk_bytes: usize) -> io::Result<RaftLog<Records>> {
    let config = config(dir, chunk_bytes)?;
    // Its thread waits for further appends before each sync, for a few microseconds.
    rustchat_os::priority::with_exact_timers(|| RaftLog::open(config))
}

impl Log {
    pub(super) fn new(log: RaftLog<Records>, guard: Guard, failure: Arc<WriteFailure>) -> Self {
        let next = |id: Option<&(u64, u64)>| id.map_or(0, |id| id.1 + 1);
        let state = log.log_state();
        let first = log.read(0, u64::MAX).next().and_then(Result::ok).map(|(id, _)| id.1);
        let start = first.unwrap_or_else(|| next(state.purged()));
        let count = next(state.last()).saturating_sub(start);
        let bytes = if count == 0 { 0 } else { log.on_disk_size() + count * LOG_ENTRY_COST };
        Self {
            guard: Arc::new(guard),
            durable: Arc::new(watch::Sender::new(LogIndex(next(state.last())))),
            failure,
            bytes: AtomicU64::new(bytes),
            start: AtomicU64::new(start),
            commit_sync: Mutex::new(CommitSync::Queued),
            sync_queue: Arc::default(),
            inner: RwLock::new(Some(log)),
        }
    }

    pub(super) fn guard(&self) -> &Guard {
        &self.guard
    }

    fn reading(&self) -> RwLockReadGuard<'_, Option<RaftLog<Records>>> {
        self.inner.read()
    }

    /// Do not hold this lock while waiting for a sync of the log: the sync thread also runs the
    /// callbacks.
    fn writing(&self) -> RwLockWriteGuard<'_, Option<RaftLog<Records>>> {
        self.inner.write()
    }

    fn writable(&self) -> Result<(), StoreError> {
        self.failure.check()
    }

    /// Records a failed write, after which every write fails.
    fn check<T>(&self, result: io::Result<T>) -> Result<T, StoreError> {
        result.map_err(|error| fail(&self.failure, &self.durable, error))
    }

    /// Like [`Log::check`], for a change of `log`. If the sync thread has died, the change only
    /// reports a closed channel; the thread's own error says why.
    fn changed<T>(&self, log: &RaftLog<Records>, result: io::Result<T>) -> Result<T, StoreError> {
        self.check(result.map_err(|error| match error.kind() {
            io::ErrorKind::Other => log.wait_worker_idle().err().unwrap_or(error),
            _ => error,
        }))
    }

    pub(super) fn bounds(&self) -> LogBounds {
        let inner = self.reading();
        let Some(log) = inner.as_ref() else { return LogBounds::default() };
        bounds(log)
    }

    pub(super) fn vote(&self) -> Option<Vote> {
        self.reading().as_ref()?.log_state().vote().map(|vote| vote.0)
    }

    pub(super) fn committed(&self) -> Option<LogId> {
        self.reading().as_ref()?.log_state().committed().copied().map(id)
    }

    /// Reads entries, from disk if they are not cached.
    pub(super) fn read(&self, from: LogIndex, to: LogIndex) -> Result<Vec<LogEntry>, StoreError> {
        if from >= to {
            return Ok(Vec::new());
        }
        let inner = self.reading();
        let log = inner.as_ref().ok_or_else(closed)?;
        let entries = log.read(from.0, to.0).map(|entry| {
            entry.map(|(entry, payload)| LogEntry { id: id(entry), payload: payload.0 })
        });
        Ok(entries.collect::<io::Result<_>>()?)
    }

    /// Queues entries; the sync thread calls `on_durable`.
    pub(super) fn append(
        &self,
        entries: Vec<LogEntry>,
        on_durable: OnDurable,
    ) -> Result<(), StoreError> {
        let mut inner = self.writing();
        self.writable()?;
        let log = inner.as_mut().ok_or_else(closed)?;
        let before = bounds(log);
        follows(before, &entries)?;
        if before.last.is_none()
            && let Some(first) = entries.first()
        {
            self.start.store(first.id.index.0, Ordering::Release);
        }
        let mut bytes = 0;
        let records = entries.iter().map(|entry| {
            bytes += entry.payload.len() as u64 + LOG_ENTRY_COST;
            (pair(entry.id), Payload(entry.payload.clone()))
        });
        let appended = log.append(records);
        self.changed(log, appended)?;
        self.bytes.fetch_add(bytes, Ordering::AcqRel);
        let done = self.when_durable(entries.last().map(|entry| entry.id), on_durable);
        *self.commit_sync.lock() = CommitSync::Queued;
        self.sync_queue.push(done);
        self.sync_if_idle(log).map(drop)
    }

    /// Queues a sync for the waiting appends unless one is running, and returns whether it did.
    fn sync_if_idle(&self, log: &mut RaftLog<Records>) -> Result<bool, StoreError> {
        let Some(done) = self.sync_queue.begin_if_idle() else { return Ok(false) };
        let flushed = log.flush(true, Some(done));
        self.changed(log, flushed).map(|()| true)
    }

    /// Queues a sync of all changes so far, and returns a receiver for its result.
    fn sync(
        &self,
        log: &mut RaftLog<Records>,
    ) -> Result<mpsc::Receiver<io::Result<()>>, StoreError> {
        let (done, wait) = mpsc::sync_channel(1);
        self.sync_queue.push(SyncCallback::new(move |result| drop(done.send(result))));
        let flushed = log.flush(true, Some(self.sync_queue.begin()));
        self.changed(log, flushed).map(|()| wait)
    }

    fn when_durable(&self, last: Option<LogId>, on_durable: OnDurable) -> SyncCallback {
        let guard = Arc::clone(&self.guard);
        let durable = Arc::clone(&self.durable);
        let failure = Arc::clone(&self.failure);
        let epoch = self.guard.epoch();
        let start = LogIndex(self.start.load(Ordering::Acquire));
        SyncCallback::new(move |result| {
            let result = result.map_err(|error| fail(&failure, &durable, error));
            if let (Ok(()), Some(last)) = (&result, last) {
                guard.note_durable(epoch, start, last);
                raise(&durable, last.index + 1);
            }
            on_durable(result);
        })
    }

    /// Resolves when the entry at `index` is on disk.
    pub(super) async fn wait_durable(&self, index: LogIndex) -> Result<(), StoreError> {
        let mut durable = self.durable.subscribe();
        let there = durable.wait_for(|next| *next > index || self.writable().is_err());
        drop(there.await.map_err(|_| closed())?);
        self.writable()
    }

    /// Queues a change and returns a receiver for the result of its sync.
    fn queue(
        &self,
        change: impl FnOnce(&mut RaftLog<Records>) -> io::Result<()>,
    ) -> Result<mpsc::Receiver<io::Result<()>>, StoreError> {
        let mut inner = self.writing();
        self.writable()?;
        let log = inner.as_mut().ok_or_else(closed)?;
        let changed = change(log);
        self.changed(log, changed)?;
        self.sync(log)
    }

    fn wait(&self, wait: &mpsc::Receiver<io::Result<()>>) -> Result<(), StoreError> {
        let result = wait.recv().unwrap_or_else(|_| Err(io::Error::other("no sync thread")));
        self.check(result)
    }

    /// Saves the vote, first in the log, then in the guard. Blocks for two syncs.
    pub(super) fn save_vote(&self, vote: Vote) -> Result<(), StoreError> {
        let wait = self.queue(|log| log.save_vote(Ballot(vote)).map(drop))?;
        self.wait(&wait)?;
        self.guard.save_vote(vote)
    }

    /// Records the committed index, which becomes durable with the next sync. Ignores an index that
    /// the log would reject (past its end, or lower than before): it is only a hint.
    pub(super) fn save_committed(&self, committed: LogId) -> Result<(), StoreError> {
        let mut inner = self.writing();
        self.writable()?;
        let log = inner.as_mut().ok_or_else(closed)?;
        let state = log.log_state();
        let committed = pair(committed);
        let saved = state.committed();
        if Some(&committed) > state.last() || Some(&committed) <= saved {
            return Ok(());
        }
        let noted = log.commit(committed).map(drop);
        let mut sync = self.commit_sync.lock();
        if matches!(*sync, CommitSync::Queued) {
            *sync = CommitSync::AwaitsAppend;
        }
        self.changed(log, noted)
    }

    /// Starts the thread that syncs waiting appends, and the committed index of an idle log. After a
    /// power cut, a server without a majority applies its log only up to that index.
    pub(super) fn start_commit_syncs(self: Arc<Self>) -> io::Result<Poller> {
        let queue = Arc::clone(&self.sync_queue);
        let poller = Poller::start("commit", move || {
            // Errors are ignored: a failure is recorded, and the next write reports it.
            let has_synced = self.writing().as_mut().map(|log| self.sync_if_idle(log));
            if matches!(has_synced, Some(Ok(false))) {
                drop(self.sync_commit_if_due());
            }
            COMMIT_SYNC_PERIOD
        })?;
        queue.waker.get_or_init(|| poller.waker());
        Ok(poller)
    }

    fn sync_commit_if_due(&self) -> Result<(), StoreError> {
        let mut sync = self.commit_sync.lock();
        match *sync {
            CommitSync::Queued => {}
            CommitSync::AwaitsAppend => *sync = CommitSync::Due,
            CommitSync::Due => {
                *sync = CommitSync::Queued;
                drop(sync);
                self.wait(&self.queue(|_| Ok(()))?)?;
            }
        }
        Ok(())
    }

    /// Truncates the log after durably lowering the guard. Blocks for two syncs.
    pub(super) fn truncate(&self, from: LogIndex) -> Result<(), StoreError> {
        let mut inner = self.writing();
        self.writable()?;
        let log = inner.as_mut().ok_or_else(closed)?;
        let bounds = self::bounds(log);
        let first = bounds.purged.map_or(LogIndex::ZERO, |purged| purged.index + 1);
        let start = LogIndex(self.start.load(Ordering::Acquire));
        if bounds.last.is_none_or(|last| last.index < from.max(first)) {
            return Ok(());
        }
        // `raft-log` expects the entry before the cut, or the index after the last purged entry.
        let (from, keep) = if from <= start.max(first) {
            (first, bounds.purged)
        } else {
            let before = log.read(from.0 - 1, from.0).next();
            let before =
                self.check(before.unwrap_or_else(|| Err(io::ErrorKind::NotFound.into())))?;
            (from, Some(id(before.0)))
        };
        // Readers, among them the thread that answers pings, must not wait for a slow sync. Raft
        // appends nothing until the truncation has returned.
        RwLockWriteGuard::unlocked(&mut inner, || self.guard.lower(keep))?;
        let log = inner.as_mut().ok_or_else(closed)?;
        self.durable.send_modify(|next| *next = (*next).min(from));
        let cut = log.truncate(from.0).map(drop);
        self.changed(log, cut)?;
        let wait = self.sync(log)?;
        drop(inner);
        self.wait(&wait)
    }

    /// Removes entries up to `upto`, and all entries if the one at that index is not `upto`. Blocks
    /// for a sync.
    pub(super) fn purge(&self, upto: LogId) -> Result<(), StoreError> {
        let bounds = self.bounds();
        if bounds.purged.is_some_and(|purged| purged.index >= upto.index) {
            return Ok(());
        }
        let ours = self.read(upto.index, upto.index + 1)?.first().map(|entry| entry.id);
        if ours.is_some_and(|ours| ours != upto) {
            self.truncate(bounds.purged.map_or(LogIndex::ZERO, |purged| purged.index + 1))?;
        }
        let wait = self.queue(|log| {
            self.start.store(upto.index.0 + 1, Ordering::Release);
            log.purge(pair(upto)).map(drop)
        })?;
        self.wait(&wait)?;
        self.bytes.store(0, Ordering::Release);
        self.guard.note_purged(upto);
        raise(&self.durable, upto.index + 1);
        Ok(())
    }

    /// See [`super::scrub::fill_log`]. Blocks for a sync.
    pub(super) fn fill(&self) -> Result<bool, StoreError> {
        let mut is_closed = false;
        let wait = self.queue(|log| super::scrub::fill_log(log).map(|done| is_closed = done))?;
        self.wait(&wait).map(|()| is_closed)
    }

    /// See [`crate::LogStore::log_bytes`].
    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Acquire)
    }

    pub(super) fn syncs(&self) -> u64 {
        self.reading().as_ref().map_or(0, |log| log.stat().flush_metrics.sync_batch_count)
    }

    /// Syncs queued changes, updates the guard, and stops the threads. Blocks.
    pub(super) fn close(&self) -> Result<(), StoreError> {
        if self.reading().is_none() {
            return Ok(());
        }
        let flushed = self.queue(|_| Ok(())).and_then(|wait| self.wait(&wait));
        drop(self.writing().take());
        self.guard.close()?;
        flushed
    }
}

fn bounds(log: &RaftLog<Records>) -> LogBounds {
    let state = log.log_state();
    LogBounds { purged: state.purged().copied().map(id), last: state.last().copied().map(id) }
}

fn raise(durable: &watch::Sender<LogIndex>, to: LogIndex) {
    durable.send_if_modified(|next| {
        let raised = to > *next;
        *next = to.max(*next);
        raised
    });
}

/// Records the failure and wakes tasks that wait for a sync.
fn fail(failure: &WriteFailure, durable: &watch::Sender<LogIndex>, error: io::Error) -> StoreError {
    let first = failure.note(error);
    durable.send_modify(|_| ());
    first
}

#[cfg(test)]
mod tests {
    use crate::embedded::damage::{copy, open};
    use crate::prelude::*;
    use crate::samples::{append, entry};
    use rustchat_testing::wait::wait_until;
    use std::time::Duration;

    #[tokio::test]
    async fn an_idle_log_syncs_its_committed_index() {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join("data");
        let store = open(&dir).unwrap();
        let id = entry(1, 0).id;
        append(&store, vec![entry(1, 0)]).await.unwrap();
        let before = syncs(&store);
        store.save_committed(Some(id)).await.unwrap();
        wait_until(Duration::from_secs(30), "a sync", || (syncs(&store) > before).then_some(()));
        let after_cut = temp.path().join("copy");
        copy(&dir, &after_cut);
        assert_eq!(open(&after_cut).unwrap().committed(), Some(id));
    }

    #[tokio::test]
    async fn a_busy_log_has_no_further_syncs_and_an_idle_one_has_one() {
        let temp = tempfile::tempdir().unwrap();
        let store = open(temp.path()).unwrap();
        store.inner.commit_syncs.close();
        let end_period = || store.inner.log.sync_commit_if_due().unwrap();
        let before = syncs(&store);
        for index in 0..5 {
            append(&store, vec![entry(1, index)]).await.unwrap();
            store.save_committed(Some(entry(1, index).id)).await.unwrap();
            end_period();
        }
        assert_eq!(syncs(&store) - before, 5);
        (0..5).for_each(|_| end_period());
        assert_eq!(syncs(&store) - before, 6);
    }

    /// A sync may be counted after its callback.
    fn syncs(store: &crate::embedded::Embedded) -> u64 {
        store.inner.log.reading().as_ref().unwrap().wait_worker_idle().unwrap();
        store.syncs()
    }
}
