//! The open log: appended entries are readable at once and queued for the database, together
//! with votes, truncations and purges.

use super::db::Db;
use super::documents::{FieldReader, to_document};
use super::fields::{LOG, NODE, int, log_id};
use super::lease::{FatalError, Lease};
use super::log_cache::{Append, LogCache, Op};
use super::writer::{self, Writer};
use mongodb::bson::{Bson, Document, doc};
use parking_lot::Mutex;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits::STORE_QUEUE;
use rustchat_store::record::{LogBounds, LogEntry, LogId, Vote};
use rustchat_store::{OnDurable, StoreError};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::{mpsc, oneshot, watch};

/// Number of entries read from the database at a time.
const PAGE: usize = 512;

pub(super) struct Log {
    db: Arc<Db>,
    fatal: FatalError,
    recent: Arc<Mutex<LogCache>>,
    queue: mpsc::Sender<Op>,
    syncs: Arc<AtomicU64>,
}

/// Reads the vote and the log's bounds from the node's document.
pub(super) fn read_head(node: &Document) -> Result<(Option<Vote>, LogBounds), StoreError> {
    let read = FieldReader { collection: NODE, document: node };
    let vote = if node.get_document("vote").is_ok() { read.get("vote")? } else { None };
    Ok((vote, LogBounds { purged: read.get("purged")?, last: read.get("last")? }))
}

/// Opens the log that the node's document describes, and deletes entries outside its bounds.
///
/// # Errors
/// If the database does not answer, or holds less than the document says.
pub(super) async fn open(
    db: Arc<Db>,
    lease: Arc<Lease>,
    fatal: FatalError,
    node: &Document,
) -> Result<(Log, Writer), StoreError> {
    let (vote, bounds) = read_head(node)?;
    let above = bounds.last.map_or(Bson::Int64(-1), |id| int(id.index.0));
    writer::forget(&db, &lease, doc! { "_id": { "$gt": above } }).await?;
    if let Some(purged) = bounds.purged {
        let below = doc! { "_id": { "$lte": int(purged.index.0) } };
        writer::forget(&db, &lease, below).await?;
    }
    let mut recent = LogCache { bounds, vote, ..LogCache::default() };
    let durable = bounds.last.map_or(LogIndex::ZERO, |id| id.index + 1);
    recent.durable.send_replace(durable);
    recent.first = first(&db, bounds).await?;
    let mut from = recent.first;
    while from < durable {
        let page = db.page(LOG, range(from, durable), PAGE).await?;
        let to = from + page.len().max(1) as u64;
        for entry in entries(&page, from, to)? {
            recent.log_bytes += entry.payload.len() as u64;
            recent.remember(entry);
        }
        from = to;
    }
    if let (Some(last), Some((_, entry))) = (bounds.last, recent.entries.last_key_value())
        && entry.id != last
    {
        return Err(missing(last.index));
    }
    let recent = Arc::new(Mutex::new(recent));
    let (send, receive) = mpsc::channel(STORE_QUEUE);
    let syncs = Arc::new(AtomicU64::new(0));
    let shared = Arc::clone(&recent);
    let counter = Arc::clone(&syncs);
    let log = Log { db: Arc::clone(&db), fatal: fatal.clone(), recent, queue: send, syncs };
    Ok((log, Writer { db, lease, fatal, recent: shared, queue: receive, syncs: counter }))
}

/// The index of the first entry.
pub(super) async fn first(db: &Db, bounds: LogBounds) -> Result<LogIndex, StoreError> {
    if let Some(purged) = bounds.purged {
        return Ok(purged.index + 1);
    }
    let lowest = db.one(LOG, doc! {}, doc! { "_id": 1 }).await?;
    lowest.map_or(Ok(LogIndex::ZERO), |document| {
        FieldReader { collection: LOG, document: &document }.get("_id")
    })
}

fn missing(index: LogIndex) -> StoreError {
    StoreError::needs_rejoin(format!(
        "entry {index} of the log is missing in the database, or differs from what was acknowledged"
    ))
}

/// Reads entries `from..to` from the database; it is an error if one is missing.
pub(super) async fn read_entries(
    db: &Db,
    from: LogIndex,
    to: LogIndex,
) -> Result<Vec<LogEntry>, StoreError> {
    entries(&db.find(LOG, range(from, to)).await?, from, to)
}

fn range(from: LogIndex, to: LogIndex) -> Document {
    doc! { "_id": { "$gte": int(from.0), "$lt": int(to.0) } }
}

fn entries(found: &[Document], from: LogIndex, to: LogIndex) -> Result<Vec<LogEntry>, StoreError> {
    let mut entries = Vec::with_capacity(found.len());
    for (document, index) in found.iter().zip(from.through(LogIndex::MAX)) {
        let read = FieldReader { collection: LOG, document };
        let id = LogId { term: read.number("term")?, index: read.get("_id")? };
        if id.index != index {
            return Err(missing(index));
        }
        entries.push(LogEntry { id, payload: read.bytes("payload")? });
    }
    if entries.len() as u64 == to.since(from) { Ok(entries) } else { Err(missing(to - 1)) }
}

impl Log {
    pub(super) fn bounds(&self) -> LogBounds {
        self.recent.lock().bounds
    }

    pub(super) fn vote(&self) -> Option<Vote> {
        self.recent.lock().vote
    }

    pub(super) fn log_bytes(&self) -> u64 {
        self.recent.lock().log_bytes
    }

    /// Index after the last durable entry.
    pub(super) fn durable(&self) -> watch::Receiver<LogIndex> {
        self.recent.lock().durable.subscribe()
    }

    pub(super) fn syncs(&self) -> u64 {
        self.syncs.load(Ordering::Relaxed)
    }

    /// See [`rustchat_store::LogStore::read`].
    pub(super) async fn read(
        &self,
        from: LogIndex,
        to: LogIndex,
    ) -> Result<Vec<LogEntry>, StoreError> {
        let (uncached, mut recent) = {
            let recent = self.recent.lock();
            let begin = recent.first.max(from);
            let end = recent.bounds.last.map_or(LogIndex::ZERO, |id| id.index + 1).min(to);
            if begin >= end {
                return Ok(Vec::new());
            }
            let entries = recent.entries.range(begin..end).map(|(_, entry)| entry.clone());
            let entries: Vec<LogEntry> = entries.collect();
            let cached = entries.first().map_or(end, |entry| entry.id.index);
            (begin..cached, entries)
        };
        if uncached.is_empty() {
            return Ok(recent);
        }
        let mut entries = read_entries(&self.db, uncached.start, uncached.end).await?;
        entries.append(&mut recent);
        Ok(entries)
    }

    /// See [`rustchat_store::LogStore::append`].
    pub(super) async fn append(
        &self,
        entries: Vec<LogEntry>,
        on_durable: OnDurable,
    ) -> Result<(), StoreError> {
        self.fatal.check()?;
        let permit = self.queue.reserve().await.map_err(|_| self.closed_error())?;
        let mut recent = self.recent.lock();
        rustchat_store::follows(recent.bounds, &entries)?;
        if recent.bounds.last.is_none()
            && let Some(first) = entries.first()
        {
            recent.first = first.id.index;
        }
        for entry in &entries {
            recent.bounds.last = Some(entry.id);
            recent.log_bytes += entry.payload.len() as u64;
            recent.remember(entry.clone());
        }
        permit.send(Op::Append(Append {
            entries,
            on_durable: vec![on_durable],
            cuts: recent.cuts,
        }));
        Ok(())
    }

    /// Queues a change that must be durable on return. `change` applies it in memory and returns
    /// the fields to set and the filter of entries to delete; `None` if there is nothing to do.
    async fn set(
        &self,
        change: impl FnOnce(&mut LogCache) -> Option<(Document, Option<Document>)> + Send,
    ) -> Result<(), StoreError> {
        self.fatal.check()?;
        let permit = self.queue.reserve().await.map_err(|_| self.closed_error())?;
        let (done, wait) = oneshot::channel();
        {
            let mut recent = self.recent.lock();
            let Some((fields, delete)) = change(&mut recent) else { return Ok(()) };
            permit.send(Op::Set(fields, delete, done));
        }
        wait.await.unwrap_or_else(|_| Err(self.closed_error()))
    }

    fn closed_error(&self) -> StoreError {
        let gone = || StoreError::Io(std::io::Error::other("the store is closed"));
        self.fatal.check().err().unwrap_or_else(gone)
    }

    /// See [`rustchat_store::LogStore::save_vote`].
    pub(super) async fn save_vote(&self, vote: Vote) -> Result<(), StoreError> {
        self.set(|recent| {
            recent.vote = Some(vote);
            Some((doc! { "vote": to_document(&vote) }, None))
        })
        .await
    }

    pub(super) async fn rewrite_vote(&self) -> Result<(), StoreError> {
        self.set(|recent| Some((doc! { "vote": to_document(&recent.vote?) }, None))).await
    }

    /// Sets fields of the node's document, durably.
    pub(super) async fn save_fields(&self, fields: Document) -> Result<(), StoreError> {
        self.set(|_| Some((fields, None))).await
    }

    /// See [`rustchat_store::LogStore::truncate`].
    pub(super) async fn truncate(&self, from: LogIndex) -> Result<(), StoreError> {
        let mut before = None;
        if from > LogIndex::ZERO {
            before = self.read(from - 1, from).await?.first().map(|entry| entry.id);
        }
        self.set(|recent| {
            let last = recent.bounds.last?;
            if last.index < from || recent.bounds.purged.is_some_and(|id| id.index >= last.index) {
                return None;
            }
            recent.drop_from(from);
            recent.bounds.last = before.or(recent.bounds.purged);
            let above = doc! { "_id": { "$gte": int(from.0) } };
            Some((doc! { "last": log_id(recent.bounds.last) }, Some(above)))
        })
        .await
    }

    /// See [`rustchat_store::LogStore::purge`].
    pub(super) async fn purge(&self, upto: LogId) -> Result<(), StoreError> {
        let next = self.read(upto.index, upto.index + 1).await?;
        // If the entry at this index is not `upto`, the entries after it belong to another history.
        let other = next.first().is_some_and(|entry| entry.id != upto);
        self.set(|recent| {
            if recent.bounds.purged.is_some_and(|id| id.index >= upto.index) {
                return None;
            }
            let behind = recent.bounds.last.is_none_or(|last| last.index <= upto.index);
            let delete = if other {
                recent.drop_from(LogIndex::ZERO);
                doc! {}
            } else {
                recent.drop_upto(upto.index);
                doc! { "_id": { "$lte": int(upto.index.0) } }
            };
            if other || behind {
                recent.bounds.last = Some(upto);
            }
            recent.bounds.purged = Some(upto);
            recent.first = upto.index + 1;
            recent.log_bytes = 0;
            let LogBounds { purged, last } = recent.bounds;
            Some((doc! { "purged": log_id(purged), "last": log_id(last) }, Some(delete)))
        })
        .await
    }
}
