//! The log and the vote of the store in memory.

use super::log_file::Entries;
use super::{Memory, failed};
use crate::record::{LogBounds, LogEntry, LogId, Vote};
use crate::{LogStore, OnDurable, StateStore as _, StoreError};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use std::time::Duration;

/// The longest time for which the embedded store leaves a committed index unsynced.
const COMMIT_SYNC_TIME: Duration = Duration::from_secs(1);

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
        self.sync_log().await?;
        // The embedded store also syncs its guard file.
        self.sync_file().await.map(drop)
    }

    async fn test_write(&self) -> Result<(), StoreError> {
        // The first sync may have begun before this call.
        drop(self.sync_file().await?);
        self.sync_file().await.map(drop)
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
