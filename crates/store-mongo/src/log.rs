//! The log and the vote of the MongoDB store.

use super::store::Mongo;
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use rustchat_store::record::{LogBounds, LogEntry, LogId, Vote};
use rustchat_store::{LogStore, OnDurable, StoreError};

#[async_trait]
impl LogStore for Mongo {
    fn bounds(&self) -> LogBounds {
        self.log.bounds()
    }

    async fn read(&self, from: LogIndex, to: LogIndex) -> Result<Vec<LogEntry>, StoreError> {
        self.log.read(from, to).await
    }

    async fn append(
        &self,
        entries: Vec<LogEntry>,
        on_durable: OnDurable,
    ) -> Result<(), StoreError> {
        self.log.append(entries, on_durable).await
    }

    async fn truncate(&self, from: LogIndex) -> Result<(), StoreError> {
        self.log.truncate(from).await
    }

    async fn purge(&self, upto: LogId) -> Result<(), StoreError> {
        self.flush.state.persist().await?;
        self.log.purge(upto).await
    }

    fn vote(&self) -> Option<Vote> {
        self.log.vote()
    }

    async fn save_vote(&self, vote: Vote) -> Result<(), StoreError> {
        self.log.save_vote(vote).await
    }

    async fn test_write(&self) -> Result<(), StoreError> {
        self.log.rewrite_vote().await
    }

    async fn save_committed(&self, id: Option<LogId>) -> Result<(), StoreError> {
        *self.committed.lock() = id;
        Ok(())
    }

    fn committed(&self) -> Option<LogId> {
        *self.committed.lock()
    }

    fn log_bytes(&self) -> u64 {
        self.log.log_bytes()
    }

    fn syncs(&self) -> u64 {
        self.log.syncs()
    }
}
