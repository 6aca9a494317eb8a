//! openraft's log on top of a [`LogStore`].
//!
//! When the store becomes unavailable, openraft must be able to transfer leadership before it sees
//! an error. So further entries are kept in memory and can be read, which brings them to the
//! followers, but their callbacks are never called: they do not count as stored.

use super::log_size::LogSize;
use super::stop::StopSignal;
use super::timing::Timing;
use super::type_config::{self, RaftEntry, RaftLogId, RaftVote, TypeConfig};
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{LogState, OptionalSend, RaftLogReader};
use parking_lot::Mutex;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits;
use rustchat_store::format::undecodable_entry;
use rustchat_store::{LogStore, OnDurable, StoreError};
use rustchat_wire::raft::{Entry, Payload};
use rustchat_wire::record::LogEntry;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use tokio::sync::oneshot;

/// Bytes of encoded entries that are read for one message to a follower; a single entry may be
/// larger. It is small because several messages are in flight, each with a deadline.
const READ_BYTES: usize = 256 * 1024;
/// The most entries that are requested from the store at a time.
const READ_ENTRIES: u64 = 32;

/// The log; cheap to clone.
#[derive(Clone)]
pub(super) struct LogStorage {
    store: Arc<dyn LogStore>,
    log_size: Arc<LogSize>,
    stop: StopSignal,
    syncs: Timing,
    /// Entries that an unavailable store did not accept: at most what is in flight until the node
    /// stops.
    unstored: Arc<Mutex<Vec<LogEntry>>>,
    /// Average bytes of the entries that were read last. With files, a few fill a message.
    entry_bytes: usize,
}

impl LogStorage {
    /// `log_size` counts the log's bytes; `syncs` times how long entries take to become durable.
    pub(super) fn new(
        store: Arc<dyn LogStore>,
        log_size: Arc<LogSize>,
        stop: StopSignal,
        syncs: Timing,
    ) -> Self {
        Self { store, log_size, stop, syncs, unstored: Arc::default(), entry_bytes: 0 }
    }

    /// Reads entries from `from` to `to` (exclusive), or until they add up to `max_bytes`.
    async fn read(
        &mut self,
        from: LogIndex,
        to: LogIndex,
        max_bytes: usize,
    ) -> io::Result<Vec<RaftEntry>> {
        let mut entries = Vec::new();
        let mut bytes = 0;
        let mut at = from;
        while at < to && bytes < max_bytes {
            let count = (max_bytes - bytes).div_ceil(self.entry_bytes.max(1)) as u64;
            let page = to.min(at.saturating_add(count.min(READ_ENTRIES)));
            let found = self.page(at, page).await?;
            let found_bytes: usize = found.iter().map(|entry| entry.payload.len()).sum();
            self.entry_bytes = found_bytes / found.len().max(1);
            let complete = found.len() as u64 == page.since(at);
            for entry in found {
                if bytes >= max_bytes {
                    break;
                }
                bytes += entry.payload.len();
                entries.push(self.decode(entry)?);
            }
            if !complete {
                break;
            }
            at = page;
        }
        Ok(entries)
    }

    /// The entries of `from..to` that exist.
    async fn page(&self, from: LogIndex, to: LogIndex) -> io::Result<Vec<LogEntry>> {
        let mut found = match self.store.read(from, to).await {
            Ok(found) => found,
            Err(error) => return Err(self.stop.stop_for_store_and_wait(error).await),
        };
        let next = found.last().map_or(from, |entry| entry.id.index + 1);
        if next < to {
            let unstored = self.unstored.lock();
            let follow = unstored.iter().skip_while(|entry| entry.id.index < next);
            let follow = next
                .through(to.previous())
                .zip(follow)
                .take_while(|(at, entry)| entry.id.index == *at);
            found.extend(follow.map(|(_, entry)| entry.clone()));
        }
        Ok(found)
    }

    /// Appends entries to the store, or keeps them in memory if it is unavailable.
    async fn store(&self, entries: Vec<LogEntry>, on_durable: OnDurable) -> io::Result<()> {
        if self.stop.check_store().is_err() {
            self.unstored.lock().extend(entries);
            return Ok(());
        }
        let copy = entries.clone();
        match self.store.append(entries, on_durable).await {
            Err(error @ StoreError::Unavailable(_)) => {
                drop(self.stop.stop_for_store(error));
                self.unstored.lock().extend(copy);
                Ok(())
            }
            result => result.map_err(|e| self.stop.stop_for_store(e)),
        }
    }

    /// Ignores an unavailable store, for writes that may be lost because nothing depends on them.
    fn tolerate(&self, result: Result<(), StoreError>) -> io::Result<()> {
        match result {
            Err(error @ StoreError::Unavailable(_)) => {
                drop(self.stop.stop_for_store(error));
                Ok(())
            }
            result => result.map_err(|e| self.stop.stop_for_store(e)),
        }
    }

    fn decode(&self, entry: LogEntry) -> io::Result<RaftEntry> {
        let index = entry.id.index;
        let payload = Payload::decode(entry.payload)
            .map_err(|error| self.stop.stop_for_store(undecodable_entry(index, &error)))?;
        Ok(type_config::entry(Entry { id: entry.id, payload }))
    }
}

/// Appends entries while openraft does not run, and waits until they are on the disk.
pub(super) async fn append_durably(
    store: &dyn LogStore,
    entries: Vec<LogEntry>,
) -> Result<(), StoreError> {
    let (reply_tx, reply_rx) = oneshot::channel();
    store.append(entries, Box::new(move |result| drop(reply_tx.send(result)))).await?;
    reply_rx.await.unwrap_or_else(|_| Err(StoreError::Io(std::io::Error::other("no answer"))))
}

impl RaftLogReader<TypeConfig> for LogStorage {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<RaftEntry>, io::Error> {
        let from = match range.start_bound() {
            Bound::Included(at) => LogIndex(*at),
            Bound::Excluded(at) => LogIndex(*at).next(),
            Bound::Unbounded => LogIndex::ZERO,
        };
        let end = || {
            let unstored = self.unstored.lock();
            let last = unstored.last().map(|entry| entry.id).or(self.store.bounds().last);
            type_config::index_after(last)
        };
        let to = match range.end_bound() {
            Bound::Included(at) => LogIndex(*at).next(),
            Bound::Excluded(at) => LogIndex(*at),
            Bound::Unbounded => end(),
        };
        self.read(from, to, usize::MAX).await
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> Result<Vec<RaftEntry>, io::Error> {
        self.read(LogIndex(start), LogIndex(end), READ_BYTES).await
    }

    async fn read_vote(&mut self) -> Result<Option<RaftVote>, io::Error> {
        Ok(self.store.vote().map(type_config::vote))
    }
}

impl RaftLogStorage<TypeConfig> for LogStorage {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        let bounds = self.store.bounds();
        Ok(LogState {
            last_purged_log_id: bounds.purged.map(type_config::log_id),
            last_log_id: bounds.last.map(type_config::log_id),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &RaftVote) -> Result<(), io::Error> {
        self.stop.check_store()?;
        let vote = type_config::plain_vote(vote);
        let _running = self.syncs.begin_unrecorded();
        self.store.save_vote(vote).await.map_err(|e| self.stop.stop_for_store(e))
    }

    async fn save_committed(&mut self, committed: Option<RaftLogId>) -> Result<(), io::Error> {
        if self.stop.check_store().is_err() {
            return Ok(());
        }
        let id = committed.as_ref().map(type_config::plain_id);
        self.tolerate(self.store.save_committed(id).await)
    }

    async fn read_committed(&mut self) -> Result<Option<RaftLogId>, io::Error> {
        Ok(self.store.committed().map(type_config::log_id))
    }

    async fn append<I>(
        &mut self,
        entries: I,
        callback: IOFlushed<TypeConfig>,
    ) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = RaftEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let encode = |entry: RaftEntry| {
            let Entry { id, payload } = type_config::plain_entry(&entry);
            LogEntry { id, payload: payload.encode() }
        };
        let entries: Vec<LogEntry> = entries.into_iter().map(encode).collect();
        for entry in &entries {
            let cost = entry.payload.len() + limits::LOG_ENTRY_COST as usize;
            self.log_size.appended(entry.id.index, cost);
        }
        let stop = self.stop.clone();
        let running = self.syncs.begin();
        let on_durable = move |result: Result<(), StoreError>| {
            drop(running);
            match result {
                // Whether the entries are stored is unknown, so openraft's callback is not called.
                Err(error @ StoreError::Unavailable(_)) => drop(stop.stop_for_store(error)),
                result => callback.io_completed(result.map_err(|e| stop.stop_for_store(e))),
            }
        };
        self.store(entries, Box::new(on_durable)).await
    }

    async fn truncate_after(&mut self, last: Option<RaftLogId>) -> Result<(), io::Error> {
        self.stop.check_store()?;
        let from = type_config::index_after(last.as_ref().map(type_config::plain_id));
        self.log_size.truncated(from);
        let _running = self.syncs.begin_unrecorded();
        self.store.truncate(from).await.map_err(|e| self.stop.stop_for_store(e))
    }

    async fn purge(&mut self, upto: RaftLogId) -> Result<(), io::Error> {
        if self.stop.check_store().is_err() {
            return Ok(());
        }
        self.tolerate(self.store.purge(type_config::plain_id(&upto)).await)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::StopReason;
    use futures::FutureExt;
    use openraft::type_config::TypeConfigExt;
    use rustchat_chat::ids::{NodeId, RaftId};
    use rustchat_store::memory::Memory;
    use rustchat_wire::record::{LogId, Vote};

    fn entry(index: u64) -> RaftEntry {
        type_config::entry(Entry {
            id: LogId { term: 1, index: LogIndex(index) },
            payload: Payload::Blank,
        })
    }

    #[tokio::test]
    async fn entries_that_an_unavailable_store_missed_are_readable_but_not_durable() {
        let store = Arc::new(Memory::new(NodeId(1)));
        let stop = StopSignal::new();
        let log_size = Arc::new(LogSize::new(1 << 20, 0, store.bounds()));
        let mut log = LogStorage::new(
            Arc::clone(&store) as Arc<dyn LogStore>,
            log_size,
            stop.clone(),
            Timing::new("of_a_test"),
        );
        log.append([entry(0)], IOFlushed::noop()).await.unwrap();
        store.set_unavailable(true);
        for index in 1..4 {
            let (sender, flushed) = TypeConfig::oneshot();
            log.append([entry(index)], IOFlushed::signal(sender)).await.unwrap();
            let flushed = flushed.now_or_never();
            assert!(!matches!(flushed, Some(Ok(_))), "openraft hears nothing of entry {index}");
        }
        assert!(matches!(stop.reason(), Some(StopReason::Unavailable(_))));
        let read = log.limited_get_log_entries(0, 4).await.unwrap();
        let indexes: Vec<u64> = read.iter().map(|entry| entry.log_id.index).collect();
        assert_eq!(indexes, [0, 1, 2, 3]);
        assert_eq!(log.try_get_log_entries(2..).await.unwrap().len(), 2);
        // Losing the committed or the purged position does no harm; losing a vote would.
        log.save_committed(Some(entry(3).log_id)).await.unwrap();
        log.purge(entry(0).log_id).await.unwrap();
        // Nothing is written when the store answers again, either: it may have been reopened by
        // then.
        store.set_unavailable(false);
        let vote = type_config::vote(Vote { term: 2, node: RaftId(2), committed: false });
        assert!(log.save_vote(&vote).await.is_err() && log.truncate_after(None).await.is_err());
        log.append([entry(4)], IOFlushed::noop()).await.unwrap();
        assert_eq!(store.bounds().last, Some(LogId { term: 1, index: LogIndex(0) }));
        assert_eq!((store.committed(), store.vote(), store.bounds().purged), (None, None, None));
    }
}
