//! The newest entries of the log in memory, and the requests that wait for the database.

use mongodb::bson::Document;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits::STORE_LOG_CACHE;
use rustchat_store::record::{LogBounds, LogEntry, Vote};
use rustchat_store::{OnDurable, StoreError};
use std::collections::BTreeMap;
use tokio::sync::{oneshot, watch};

pub(super) type Done = oneshot::Sender<Result<(), StoreError>>;

/// A request to the log's writer; handled in order.
pub(super) enum Op {
    Append(Append),
    /// Sets fields of the node's document, then deletes entries that are no longer valid.
    Set(Document, Option<Document>, Done),
}

/// Entries that are in memory and wait for the database.
pub(super) struct Append {
    pub(super) entries: Vec<LogEntry>,
    pub(super) on_durable: Vec<OnDurable>,
    /// Value of `LogCache::cuts` when the entries were queued.
    pub(super) cuts: u64,
}

#[derive(Default)]
pub(super) struct LogCache {
    pub(super) bounds: LogBounds,
    /// Index of the first entry. After a snapshot an empty log continues at any index.
    pub(super) first: LogIndex,
    pub(super) vote: Option<Vote>,
    /// The newest entries, without gaps up to the last one.
    pub(super) entries: BTreeMap<LogIndex, LogEntry>,
    pub(super) bytes: usize,
    /// Index after the last durable entry. All entries from here on are in `entries`.
    pub(super) durable: watch::Sender<LogIndex>,
    pub(super) log_bytes: u64,
    /// Number of truncations so far.
    pub(super) cuts: u64,
}

impl LogCache {
    pub(super) fn remember(&mut self, entry: LogEntry) {
        self.bytes += entry.payload.len();
        self.entries.insert(entry.id.index, entry);
        self.evict();
    }

    /// Evicts the oldest durable entries while the cache is too large.
    fn evict(&mut self) {
        while self.bytes > STORE_LOG_CACHE {
            let Some(oldest) = self.entries.first_entry() else { return };
            if *oldest.key() >= *self.durable.borrow() {
                return;
            }
            self.bytes -= oldest.remove().payload.len();
        }
    }

    pub(super) fn drop_from(&mut self, index: LogIndex) {
        let cut = self.entries.split_off(&index);
        self.bytes -= cut.values().map(|entry| entry.payload.len()).sum::<usize>();
        self.durable.send_modify(|durable| *durable = index.min(*durable));
        self.cuts += 1;
    }

    /// Records that everything up to `last` is durable, unless the log was truncated since `append`
    /// was queued.
    pub(super) fn written(&mut self, last: LogIndex, append: &Append) {
        if append.cuts == self.cuts {
            self.durable.send_modify(|durable| *durable = (last + 1).max(*durable));
            self.evict();
        }
    }

    pub(super) fn drop_upto(&mut self, index: LogIndex) {
        let rest = self.entries.split_off(&(index + 1));
        self.entries = rest;
        self.bytes = self.entries.values().map(|entry| entry.payload.len()).sum();
    }
}
