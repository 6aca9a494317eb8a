//! Fencing: prevents late writes from undoing newer ones. A command that was given up may still
//! reach the database, minutes later, more than once, after others. So every write has a number
//! that rises over all writes and all owners of the database, each document stores the number of
//! the write that last changed it, and a write changes or deletes only documents whose number is
//! not higher than its own.
//!
//! This cannot stop an insert from restoring a deleted document. Where that matters, the document
//! of `applied` gives the number from which on documents are valid.

use super::db::{Db, Updated};
use super::fields::{CHUNK_SIZE, NODE, NODE_KEY, WRITTEN, by_chunk_bytes, int, number};
use super::lease::{BootTime, Lease, taken_over};
use mongodb::bson::{Bson, Document, doc};
use rustchat_store::StoreError;

/// Maximum number of documents deleted or changed by one command.
pub(super) const PORTION: u32 = 1000;
/// Bytes of chunks in the documents that one command changes: the server writes each one anew.
const PORTION_BYTES: usize = 4 << 20;

/// The number of the write that last changed a document; 0 if it was written by a version without
/// write numbers.
pub(super) fn written(document: &Document) -> u64 {
    number(document, WRITTEN).unwrap_or(0)
}

/// Matches documents that no later write has changed, including those without a number.
fn not_after(number: u64) -> Document {
    doc! { "$not": { "$gt": int(number) } }
}

/// Matches documents written before `number`.
pub(super) fn before(number: u64) -> Document {
    doc! { "$not": { "$gte": int(number) } }
}

/// Inserts documents; returns those whose `_id` or other unique key already exists.
pub(super) async fn insert(
    db: &Db,
    lease: &Lease,
    collection: &str,
    mut documents: Vec<Document>,
) -> Result<Vec<Document>, StoreError> {
    let number = int(lease.number());
    for document in &mut documents {
        document.insert(WRITTEN, number.clone());
    }
    db.insert(collection, documents).await
}

/// Replaces older documents that also match `also`, or inserts documents that do not exist. Skips
/// those that would replace newer ones; returns how many.
pub(super) async fn replace(
    db: &Db,
    lease: &Lease,
    collection: &str,
    documents: Vec<Document>,
    also: &Document,
) -> Result<usize, StoreError> {
    if documents.is_empty() {
        return Ok(0);
    }
    let statement = |document: Document| {
        let mut older = doc! { "_id": document.get("_id").cloned().unwrap_or(Bson::Null) };
        older.extend(also.clone());
        doc! { "q": older, "u": document, "upsert": true }
    };
    let statements = documents.into_iter().map(statement).collect();
    Ok(update(db, lease, collection, statements).await?.refused)
}

/// Inserts documents, replacing older ones.
pub(super) async fn put(
    db: &Db,
    lease: &Lease,
    collection: &str,
    documents: Vec<Document>,
) -> Result<(), StoreError> {
    let there = insert(db, lease, collection, documents).await?;
    replace(db, lease, collection, there, &doc! {}).await.map(drop)
}

/// Runs update statements `{q, u, upsert, multi}`, whose `u` sets fields or replaces the document.
/// `q` may restrict the write number from below.
pub(super) async fn update(
    db: &Db,
    lease: &Lease,
    collection: &str,
    mut statements: Vec<Document>,
) -> Result<Updated, StoreError> {
    let number = lease.number();
    for statement in &mut statements {
        if let Ok(filter) = statement.get_document_mut("q") {
            match filter.get_document_mut(WRITTEN) {
                Ok(range) => range.insert("$lte", int(number)),
                Err(_) => filter.insert(WRITTEN, not_after(number)),
            };
        }
        if let Ok(change) = statement.get_document_mut("u") {
            match change.get_document_mut("$set") {
                Ok(fields) => fields.insert(WRITTEN, int(number)),
                Err(_) => change.insert(WRITTEN, int(number)),
            };
        }
    }
    db.update(collection, statements).await
}

/// Sets fields of the document that `own` matches; returns the number of matches.
pub(super) async fn set(
    db: &Db,
    lease: &Lease,
    collection: &str,
    own: Document,
    fields: Document,
) -> Result<u64, StoreError> {
    let statement = doc! { "q": own, "u": { "$set": fields } };
    Ok(update(db, lease, collection, vec![statement]).await?.matched)
}

/// Deletes documents written before `number`, in portions. `filter` may restrict `_id` only by a
/// range.
pub(super) async fn sweep(
    db: &Db,
    collection: &str,
    filter: Document,
    number: u64,
) -> Result<(), StoreError> {
    let range = filter.get_document("_id").cloned().unwrap_or_default();
    let mut rest = range.clone();
    let order = doc! { "_id": 1 };
    let id = doc! { "_id": 1 };
    loop {
        let all = if rest.is_empty() {
            doc! {}
        } else {
            doc! { "_id": rest.clone() }
        };
        let found = db.some(collection, &all, Some(&order), &id, PORTION).await?;
        let Some(last) = found.last().and_then(|document| document.get("_id")) else {
            return Ok(());
        };
        let mut portion = filter.clone();
        let mut ids = rest.clone();
        ids.remove("$lt");
        ids.insert("$lte", last.clone());
        portion.insert("_id", ids);
        portion.insert(WRITTEN, before(number));
        db.delete(collection, vec![portion]).await?;
        if found.len() < PORTION as usize {
            return Ok(());
        }
        rest = range.clone();
        rest.remove("$gte");
        rest.insert("$gt", last.clone());
    }
}

/// Passes documents that match `filter`, in portions, to `change`, which must alter them so that
/// they no longer match.
pub(super) async fn consume<F>(
    db: &Db,
    collection: &str,
    filter: &Document,
    fields: &Document,
    change: impl Fn(Vec<Document>) -> F + Send + Sync,
) -> Result<(), StoreError>
where
    F: Future<Output = Result<(), StoreError>> + Send,
{
    let mut fields = fields.clone();
    fields.insert(CHUNK_SIZE, 1);
    let mut before = Vec::new();
    loop {
        let found = db.some(collection, filter, None, &fields, PORTION).await?;
        if found.is_empty() {
            return Ok(());
        }
        if found == before {
            // The change had no effect, so a later owner must have written these documents.
            return Err(taken_over(db.name()));
        }
        for part in Vec::from_iter(by_chunk_bytes(&found, PORTION_BYTES)) {
            change(part.to_vec()).await?;
        }
        before = found;
    }
}

impl Lease {
    /// Sets fields of the node's document as its owner. Calls must not overlap: a write that
    /// arrives after a later one has no effect.
    ///
    /// # Errors
    /// `NotOurs` if another process has taken over.
    pub(super) async fn write(&self, db: &Db, fields: Document) -> Result<(), StoreError> {
        let asked = BootTime::now();
        let own = doc! { "_id": NODE_KEY, "epoch": int(self.epoch) };
        let matched = set(db, self, NODE, own, fields).await?;
        self.renewed_by(db, matched, asked)
    }
}
