//! Writes applied entries to the database in the background. First messages, exports and hashes,
//! which are not valid yet; then the checkpoint, which makes them valid; then the documents of the
//! small state, which people read. Every write is idempotent: if the process ends in between, the
//! next process repeats them.

use super::backlog::{StateChange, StateWriter};
use super::batches::MessageBatches;
use super::db::Db;
use super::directory::Directory;
use super::documents::{self, exports, messages, rooms};
use super::fields::{EXPORTS, HASHES, MEMBERS, MESSAGES, SMALL, WRITTEN, int};
use super::lease::{FatalError, Lease};
use super::validity::ValidRange;
use super::{applied, fence};
use bytes::Bytes;
use futures::future::try_join_all;
use mongodb::bson::{Document, doc};
use rustchat_chat::ids::{ConversationId, LogIndex};
use rustchat_chat::limits::STORE_FLUSH_PAUSE;
use rustchat_chat::rows::{Mark as Cursor, Write};
use rustchat_store::record::{Checkpoint, Row, Table};
use rustchat_store::tables::is_small;
use rustchat_store::{StoreError, unreadable};
use rustchat_wire::stored;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::{Mutex, MutexGuard, watch};
use tokio_util::sync::CancellationToken;

/// Maximum bytes of rows in one flush, unless a single entry has more. The checkpoint's document,
/// which also holds the rows of the small state, may have at most 16 MB.
const BYTES: usize = 4 << 20;
/// Maximum number of messages marked as read by one command.
const MARKED: u64 = 5000;

/// Writes the state; also used at start to complete the unfinished work of an earlier process.
pub(super) struct Flush {
    pub(super) db: Arc<Db>,
    pub(super) lease: Arc<Lease>,
    pub(super) fatal: FatalError,
    pub(super) state: Arc<StateWriter>,
    /// Number of the first write whose history documents are valid.
    pub(super) since: AtomicU64,
    /// Held while documents are written.
    pub(super) names: Mutex<Directory>,
}

impl Flush {
    /// Flushes until `closed`, or until the database fails. `durable` is the index after the log's
    /// last durable entry.
    pub(super) async fn run(
        self: Arc<Self>,
        closed: CancellationToken,
        mut durable: watch::Receiver<LogIndex>,
    ) {
        loop {
            let steps = self.state.next(BYTES);
            let Some(last) = steps.last() else {
                tokio::select! {
                    () = closed.cancelled() => return,
                    () = self.state.more.notified() => continue,
                }
            };
            // Other nodes can commit an entry before it is in this log. The state waits for it: a
            // state ahead of its log then always means that the log has lost entries.
            tokio::select! {
                () = closed.cancelled() => return,
                there = durable.wait_for(|next| *next > last.index()) => {
                    // The log was dropped.
                    if there.is_err() {
                        return;
                    }
                }
            }
            let mut names = self.names.lock().await;
            if let Err(error) = self.flush(&steps, &mut names).await {
                drop(self.fatal.note(error));
                return;
            }
            drop(names);
            // Pauses, so that entries that arrive meanwhile are flushed together, unless a caller
            // is waiting.
            tokio::select! {
                () = tokio::time::sleep(STORE_FLUSH_PAUSE) => {}
                () = self.state.flush_now.notified() => {}
            }
        }
    }

    /// Waits until the documents of all committed entries are written, and holds later ones back.
    /// A flush can still fail after its checkpoint, and leave those of the small state behind.
    pub(super) async fn settled(&self) -> Result<MutexGuard<'_, Directory>, StoreError> {
        self.state.persist().await?;
        let names = self.names.lock().await;
        self.fatal.check().map(|()| names)
    }

    async fn flush(
        &self,
        steps: &[Arc<StateChange>],
        names: &mut Directory,
    ) -> Result<(), StoreError> {
        self.fatal.check()?;
        let Some(last) = steps.last() else { return Ok(()) };
        steps.iter().flat_map(|step| &step.writes).for_each(|write| names.learn(write));
        let messages = async {
            let rows = steps.iter().flat_map(|step| &step.rows);
            let mut batches = MessageBatches::of(rows, Some(names));
            while let Some(documents) = batches.next()? {
                self.put_messages(documents).await?;
            }
            Ok(())
        };
        let hashes = hashes_of(steps);
        let exports = exports::documents_in(steps.iter().flat_map(|step| &step.rows))?;
        futures::future::try_join3(
            messages,
            fence::put(&self.db, &self.lease, EXPORTS, exports),
            fence::put(&self.db, &self.lease, HASHES, hashes),
        )
        .await?;
        let small = newest(steps.iter().flat_map(|step| &step.rows));
        let fields = applied::flush_fields(&last.checkpoint, &small);
        applied::set(&self.db, &self.lease, fields).await?;
        self.state.flushed_first(steps.len());
        let entry = last.index();
        self.write_small(&small, entry, &no_later_than(entry), names).await
    }

    /// Selects the valid documents of history among those of entries up to `upto`.
    pub(super) fn valid_range(&self, upto: LogIndex) -> ValidRange {
        ValidRange { upto, since: self.since.load(Ordering::Relaxed) }
    }

    pub(super) async fn put_messages(&self, documents: Vec<Document>) -> Result<(), StoreError> {
        let there = fence::insert(&self.db, &self.lease, MESSAGES, documents).await?;
        let since = self.since.load(Ordering::Relaxed);
        if since > 0 && !there.is_empty() {
            // A late write of a replaced history may have left a message with the same send number.
            let void = |document: &Document| {
                let field = |field: &str| document.get(field).cloned();
                doc! {
                    "device": field("device"), "group": field("group"), "number": field("number"),
                    WRITTEN: fence::before(since),
                }
            };
            self.db.delete(MESSAGES, there.iter().map(void).collect()).await?;
        }
        fence::replace(&self.db, &self.lease, MESSAGES, there, &doc! {}).await.map(drop)
    }

    /// Writes the documents of small-state rows as of log index `entry`, replacing only documents
    /// that `older` matches.
    pub(super) async fn write_small(
        &self,
        rows: &[Row],
        entry: LogIndex,
        older: &Document,
        names: &mut Directory,
    ) -> Result<(), StoreError> {
        let writes = rows.iter().map(|row| stored::write_of(row).map_err(unreadable));
        let writes: Vec<Write> = writes.collect::<Result<_, _>>()?;
        self.rename_rooms(names).await?;
        let mut all: BTreeMap<&str, Vec<Document>> = BTreeMap::new();
        for write in &writes {
            let Some((collection, document)) = documents::document(write, entry, names) else {
                continue;
            };
            all.entry(collection).or_default().push(document);
        }
        let replace =
            |(collection, all)| fence::replace(&self.db, &self.lease, collection, all, older);
        try_join_all(all.into_iter().map(replace)).await?;
        self.mark_read(&writes, names).await
    }

    /// Writes the new names of rooms into the documents of their members. This is done before the
    /// rooms' own documents change, so that after a crash the rename is detected and repeated.
    async fn rename_rooms(&self, names: &mut Directory) -> Result<(), StoreError> {
        let rename = |(room, name): (ConversationId, String)| {
            let old = doc! { "_id": rooms::members_of(room), "room": { "$ne": &name } };
            doc! { "q": old, "u": { "$set": { "room": name } }, "multi": true }
        };
        let statements = names.take_renamed().into_iter().map(rename).collect();
        fence::update(&self.db, &self.lease, MEMBERS, statements).await.map(drop)
    }

    /// Sets `read` in the messages up to each reader's cursor.
    pub(super) async fn mark_read(
        &self,
        writes: &[Write],
        names: &mut Directory,
    ) -> Result<(), StoreError> {
        let cursors = writes.iter().filter_map(|write| match write {
            Write::Mark(cursor) if cursor.read > names.marked(cursor) => Some(*cursor),
            _ => None,
        });
        let cursors: Vec<Cursor> = cursors.collect();
        let since = self.since.load(Ordering::Relaxed);
        let mut statements = Vec::new();
        let mut messages = 0;
        for cursor in &cursors {
            let Some(writer) = names.other(cursor.conversation, cursor.user) else { continue };
            let writer = writer.to_string();
            let mut from = names.marked(cursor);
            while from < cursor.read {
                let to = cursor.read.min(from + MARKED);
                if messages + to.since(from) > MARKED {
                    let full = std::mem::take(&mut statements);
                    fence::update(&self.db, &self.lease, MESSAGES, full).await?;
                    messages = 0;
                }
                let key = |seq| messages::key(cursor.conversation, seq);
                let mut unread = doc! {
                    "_id": { "$gt": key(from), "$lte": key(to) },
                    "from_id": &writer, "read": false,
                };
                if since > 0 {
                    unread.insert(WRITTEN, doc! { "$gte": int(since) });
                }
                let read = doc! { "$set": { "read": true } };
                statements.push(doc! { "q": unread, "u": read, "multi": true });
                messages += to.since(from);
                from = to;
            }
        }
        fence::update(&self.db, &self.lease, MESSAGES, statements).await?;
        cursors.iter().for_each(|cursor| names.set_marked(cursor));
        Ok(())
    }

    /// The small state in the database, in table order.
    pub(super) async fn load(&self) -> Result<Vec<Write>, StoreError> {
        let _quiet = self.settled().await?;
        load(&self.db, self.since.load(Ordering::Relaxed)).await
    }
}

/// Matches documents that no entry after this one has changed.
pub(super) fn no_later_than(entry: LogIndex) -> Document {
    doc! { "entry": { "$lte": int(entry.0) } }
}

/// The rows of the small state, in table order, from documents written since `since`: older ones
/// are not valid.
pub(super) async fn load(db: &Db, since: u64) -> Result<Vec<Write>, StoreError> {
    let mut all = Vec::new();
    for collection in SMALL {
        let mut rows = BTreeMap::new();
        for document in db.find(collection, doc! {}).await? {
            if fence::written(&document) < since {
                continue;
            }
            let write = documents::write_of(collection, &document)?;
            for row in stored::rows(LogIndex::ZERO, &write) {
                rows.insert(row.key, write.clone());
            }
        }
        all.extend(rows.into_values());
    }
    Ok(all)
}

/// The last of several small-state rows with the same key, in table order.
pub(super) fn newest<'a>(rows: impl Iterator<Item = &'a Row>) -> Vec<Row> {
    let mut newest: BTreeMap<(Table, Bytes), Bytes> = BTreeMap::new();
    for row in rows.filter(|row| is_small(row.table)) {
        newest.insert((row.table, row.key.clone()), row.value.clone());
    }
    newest.into_iter().map(|((table, key), value)| Row { table, key, value }).collect()
}

fn hashes_of(steps: &[Arc<StateChange>]) -> Vec<Document> {
    steps.iter().filter_map(|step| hash_document(&step.checkpoint)).collect()
}

/// The document with the hash after an entry.
pub(super) fn hash_document(mark: &Checkpoint) -> Option<Document> {
    let id = mark.applied?;
    Some(doc! { "_id": int(id.index.0), "term": int(id.term), "hash": hex::encode(mark.hash) })
}
