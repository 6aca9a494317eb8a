//! The log and the vote of the embedded store.

use super::store::{Embedded, Inner};
use crate::record::{LogBounds, LogEntry, LogId, Vote};
use crate::{LogStore, OnDurable, StoreError};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;

#[async_trait]
impl LogStore for Embedded {
    fn bounds(&self) -> LogBounds {
        self.inner.log.bounds()
    }

    async fn read(&self, from: LogIndex, to: LogIndex) -> Result<Vec<LogEntry>, StoreError> {
        self.inner.log.read(from, to)
    }

    async fn append(
        &self,
        entries: Vec<LogEntry>,
        on_durable: OnDurable,
    ) -> Result<(), StoreError> {
        self.inner.log.append(entries, on_durable)
    }

    async fn truncate(&self, from: LogIndex) -> Result<(), StoreError> {
        self.blocking(move |inner| inner.log.truncate(from)).await
    }

    async fn purge(&self, upto: LogId) -> Result<(), StoreError> {
        let purge = move |inner: &Inner| {
            inner.state.persist_upto(upto)?;
            inner.log.purge(upto)
        };
        self.blocking(purge).await
    }

    fn vote(&self) -> Option<Vote> {
        self.inner.log.vote()
    }

    async fn save_vote(&self, vote: Vote) -> Result<(), StoreError> {
        self.blocking(move |inner| inner.log.save_vote(vote)).await
    }

    async fn test_write(&self) -> Result<(), StoreError> {
        self.blocking(|inner| inner.log.guard().rewrite()).await
    }

    async fn save_committed(&self, id: Option<LogId>) -> Result<(), StoreError> {
        id.map_or(Ok(()), |id| self.inner.log.save_committed(id))
    }

    fn committed(&self) -> Option<LogId> {
        self.inner.log.committed()
    }

    fn log_bytes(&self) -> u64 {
        self.inner.log.bytes()
    }

    fn syncs(&self) -> u64 {
        self.inner.log.syncs()
    }
}
