//! The task that writes the log: appends, votes, truncations and purges in order, with queued
//! entries combined into one write.
//!
//! Entries are written first; then an update of the node's document, which only the owner of the
//! epoch can make, records how far the log reaches and makes them durable. Entries above that index
//! are not valid, whoever wrote them, and are replaced by the next entry with their index.

use super::db::Db;
use super::fence;
use super::fields::{LOG, bytes, int, log_id};
use super::lease::{self, FatalError, Lease};
use super::log_cache::{Append, LogCache, Op};
use mongodb::bson::{Document, doc};
use parking_lot::Mutex;
use rustchat_chat::limits::{STORE_GROUP, STORE_GROUP_BYTES};
use rustchat_store::StoreError;
use rustchat_store::record::LogEntry;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::mpsc;

pub(super) struct Writer {
    pub(super) db: Arc<Db>,
    pub(super) lease: Arc<Lease>,
    pub(super) fatal: FatalError,
    pub(super) recent: Arc<Mutex<LogCache>>,
    pub(super) queue: mpsc::Receiver<Op>,
    pub(super) syncs: Arc<AtomicU64>,
}

impl Writer {
    /// Writes until the log is dropped or the database fails. After a failure, all queued and later
    /// requests fail too.
    pub(super) async fn run(mut self) {
        let mut next = None;
        loop {
            let op = match next.take() {
                Some(op) => op,
                None => match self.queue.recv().await {
                    Some(op) => op,
                    None => return,
                },
            };
            match op {
                Op::Append(mut group) => {
                    next = self.gather(&mut group);
                    self.append(group).await;
                }
                Op::Set(fields, delete, done) => {
                    let result = self.set(fields, delete).await;
                    // The caller may have been cancelled.
                    drop(done.send(result));
                }
            }
        }
    }

    /// Adds queued appends to `group`; returns the first request that is not an append.
    fn gather(&mut self, group: &mut Append) -> Option<Op> {
        let size = |entries: &[LogEntry]| entries.iter().map(|e| e.payload.len()).sum::<usize>();
        let mut bytes = size(&group.entries);
        while group.entries.len() < STORE_GROUP && bytes < STORE_GROUP_BYTES {
            match self.queue.try_recv() {
                Ok(Op::Append(more)) => {
                    bytes += size(&more.entries);
                    group.entries.extend(more.entries);
                    group.on_durable.extend(more.on_durable);
                }
                Ok(other) => return Some(other),
                Err(_) => break,
            }
        }
        None
    }

    async fn append(&self, mut append: Append) {
        let calls = std::mem::take(&mut append.on_durable);
        let result = self.write(&append.entries).await.map_err(|error| self.fatal.note(error));
        if let (Ok(()), Some(last)) = (&result, append.entries.last()) {
            self.recent.lock().written(last.id.index, &append);
        }
        for call in calls {
            call(match &result {
                Ok(()) => Ok(()),
                Err(error) => Err(error.clone()),
            });
        }
    }

    /// Writes the entries, then records how far the log reaches.
    async fn write(&self, entries: &[LogEntry]) -> Result<(), StoreError> {
        self.fatal.check()?;
        let Some(last) = entries.last().map(|entry| entry.id) else { return Ok(()) };
        let document = |entry: &LogEntry| {
            doc! {
                "_id": int(entry.id.index.0), "term": int(entry.id.term),
                "epoch": int(self.lease.epoch), "payload": bytes(&entry.payload),
            }
        };
        let documents: Vec<Document> = entries.iter().map(document).collect();
        let there = fence::insert(&self.db, &self.lease, LOG, documents).await?;
        // Existing documents were left by an earlier attempt, a truncation or an earlier owner.
        // Those of a later owner are not replaced.
        let own = doc! { "epoch": { "$lte": int(self.lease.epoch) } };
        if fence::replace(&self.db, &self.lease, LOG, there, &own).await? > 0 {
            return Err(lease::taken_over(self.db.name()));
        }
        self.lease.write(&self.db, doc! { "last": log_id(Some(last)) }).await?;
        self.syncs.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    async fn set(&self, fields: Document, delete: Option<Document>) -> Result<(), StoreError> {
        let set = async {
            self.fatal.check()?;
            self.lease.write(&self.db, fields).await?;
            self.syncs.fetch_add(1, Ordering::Relaxed);
            match delete {
                Some(filter) => forget(&self.db, &self.lease, filter).await,
                None => Ok(()),
            }
        };
        set.await.map_err(|error| self.fatal.note(error))
    }
}

/// Deletes entries that are no longer valid. Keeps those of a later owner, however late the command
/// arrives.
pub(super) async fn forget(db: &Db, lease: &Lease, filter: Document) -> Result<(), StoreError> {
    let mut filter = filter;
    filter.insert("epoch", doc! { "$lte": int(lease.epoch) });
    fence::sweep(db, LOG, filter, lease.number()).await
}
