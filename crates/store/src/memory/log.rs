//! The log and the vote of the store in memory.

use super::{Memory, failed};
use crate::record::{LogBounds, LogEntry, LogId, Vote};
use crate::{LogStore, OnDurable, StoreError};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use std::collections::BTreeMap;

#[async_trait]
impl LogStore for Memory {
    fn bounds(&self) -> LogBounds {
        self.lock().bounds
    }

    async fn read(&self, from: LogIndex, to: LogIndex) -> Result<Vec<LogEntry>, StoreError> {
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
            crate::follows(inner.bounds, &entries)?;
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

    async fn truncate(&self, from: LogIndex) -> Result<(), StoreError> {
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

    fn log_bytes(&self) -> u64 {
        self.lock().log_bytes
    }

    fn syncs(&self) -> u64 {
        self.lock().syncs
    }
}
