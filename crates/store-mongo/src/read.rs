//! Reads in portions. Each has its own timeout, and portions that have arrived are kept if a later
//! one fails. Their size adapts to the speed of the connection. Nothing limits the bytes of an
//! answer, so a page is first read without its chunks.

use super::db::Db;
use super::errors::classify;
use super::fields::{CHUNK, by_chunk_bytes, chunk_size};
use futures::TryStreamExt as _;
use mongodb::bson::{Bson, Document, RawDocumentBuf, doc};
use mongodb::options::Hint;
use rustchat_chat::limits::STORE_ATTEMPT;
use rustchat_store::StoreError;
use std::collections::BTreeMap;
use tokio::time::Instant;

/// Number of documents in the first portion of a read, when their size is unknown.
const FIRST: usize = 101;
/// Maximum number of documents in a portion.
const MAX_DOCUMENTS: usize = 2000;
/// A portion ends early after this many bytes: large log entries may follow small ones.
const MAX_BYTES: usize = 16 << 20;
/// A page ends early after this many bytes of chunks or log entries.
const PAGE_BYTES: usize = 4 << 20;

/// The documents of a portion and their size.
#[derive(Default)]
struct Portion {
    /// Not parsed yet, because a read often ends in the middle of a portion.
    documents: Vec<RawDocumentBuf>,
    bytes: usize,
    /// No more documents match.
    is_last: bool,
}

#[derive(Clone, Copy, Default)]
enum Order {
    #[default]
    Ascending,
    Descending,
}

/// A read continues at this value of the ordering field, without the documents already seen.
/// They are remembered by `_id`, not counted, because documents may be deleted meanwhile.
#[derive(Default)]
struct ResumePoint {
    order: Order,
    value: Option<Bson>,
    seen: Vec<Bson>,
}

impl ResumePoint {
    fn filter(&self, filter: &Document, by: &str) -> Document {
        let mut filter = filter.clone();
        if let Some(value) = &self.value {
            let mut range = filter.get_document(by).cloned().unwrap_or_default();
            let (exclusive, inclusive) = match self.order {
                Order::Ascending => ("$gt", "$gte"),
                Order::Descending => ("$lt", "$lte"),
            };
            range.remove(exclusive);
            range.insert(inclusive, value.clone());
            filter.insert(by, range);
        }
        filter
    }

    /// Records a document; false if it was seen before.
    fn pass(&mut self, document: &Document, by: &str) -> bool {
        let value = document.get(by);
        if self.value.as_ref() != value {
            self.value = value.cloned();
            self.seen = Vec::new();
        }
        let Some(id) = document.get("_id") else { return true };
        let new = !self.seen.contains(id);
        if new {
            self.seen.push(id.clone());
        }
        new
    }
}

impl Db {
    /// Returns documents that `filter` matches, ordered by the field `by`, up to and including the
    /// first for which `until` returns true. Also returns whether there was one. `filter` may
    /// restrict `by` only by a range, and an index must begin with `by`. Chunks are left out.
    pub(super) async fn find_until(
        &self,
        collection: &str,
        filter: Document,
        by: &str,
        until: impl FnMut(&Document) -> bool + Send,
    ) -> Result<(Vec<Document>, bool), StoreError> {
        self.scan(collection, filter, by, Order::Ascending, &doc! { CHUNK: 0 }, until).await
    }

    /// Like [`Self::find_until`], in descending order of `_id`.
    pub(super) async fn find_backwards_until(
        &self,
        collection: &str,
        filter: Document,
        until: impl FnMut(&Document) -> bool + Send,
    ) -> Result<(Vec<Document>, bool), StoreError> {
        self.scan(collection, filter, "_id", Order::Descending, &doc! { CHUNK: 0 }, until).await
    }

    /// Reads the documents with chunks again, whole. One that was deleted meanwhile stays without
    /// its chunk, which makes its row incomplete.
    pub(super) async fn with_chunks(
        &self,
        collection: &str,
        found: Vec<Document>,
    ) -> Result<Vec<Document>, StoreError> {
        let id = |document: &Document| document.get_str("_id").unwrap_or_default().to_owned();
        let mut whole = BTreeMap::new();
        for part in Vec::from_iter(by_chunk_bytes(&found, self.pace.bytes())) {
            let ids: Vec<_> = part.iter().filter(|one| chunk_size(one) > 0).map(id).collect();
            if !ids.is_empty() {
                let _turn = self.chunk_reads.acquire().await;
                let read = self.find(collection, doc! { "_id": { "$in": ids } }).await?;
                whole.extend(read.into_iter().map(|document| (id(&document), document)));
            }
        }
        let complete =
            |one: Document| one.get_str("_id").ok().and_then(|id| whole.remove(id)).unwrap_or(one);
        Ok(found.into_iter().map(complete).collect())
    }

    /// Like [`Self::find_until`], with the fields that this projection leaves.
    async fn scan(
        &self,
        collection: &str,
        filter: Document,
        by: &str,
        order: Order,
        fields: &Document,
        mut until: impl FnMut(&Document) -> bool + Send,
    ) -> Result<(Vec<Document>, bool), StoreError> {
        let mut found = Vec::new();
        let mut next = ResumePoint { order, ..ResumePoint::default() };
        let mut count = FIRST;
        loop {
            let portion = self.portion(collection, &filter, by, fields, &next, count).await?;
            let received = portion.documents.len();
            let mut chunk_bytes = 0;
            for document in portion.documents {
                let document = Document::try_from(&*document)
                    .map_err(|error| StoreError::Unavailable(error.to_string()))?;
                chunk_bytes += chunk_size(&document);
                if !next.pass(&document, by) {
                    continue;
                }
                let last = until(&document);
                found.push(document);
                if last {
                    return Ok((found, true));
                }
            }
            if portion.is_last {
                return Ok((found, false));
            }
            // The server reads the chunks, although it does not send them.
            let size = portion.bytes.max(chunk_bytes) / received.max(1);
            count = (self.pace.bytes() / size.max(1)).clamp(1, MAX_DOCUMENTS);
        }
    }

    /// Reads one portion of at most `count` documents; each retry asks for fewer.
    async fn portion(
        &self,
        collection: &str,
        filter: &Document,
        by: &str,
        fields: &Document,
        next: &ResumePoint,
        count: usize,
    ) -> Result<Portion, StoreError> {
        self.catch_up().await?;
        let collection = self.database.collection::<RawDocumentBuf>(collection);
        let filter = next.filter(filter, by);
        let direction = match next.order {
            Order::Ascending => 1,
            Order::Descending => -1,
        };
        let read = |failed: u32| {
            let asked = (count >> (3 * failed).min(usize::BITS - 1)).max(1) + next.seen.len();
            let collection = &collection;
            let filter = filter.clone();
            async move {
                let start = Instant::now();
                let most = u32::try_from(asked).unwrap_or(u32::MAX);
                let cursor = collection
                    .find(filter)
                    .projection(fields.clone())
                    .sort(doc! { by: direction })
                    .limit(most.into())
                    .batch_size(most)
                    .max_time(STORE_ATTEMPT);
                let mut cursor = cursor.await.map_err(classify)?;
                let mut portion = Portion::default();
                while let Some(document) = cursor.try_next().await.map_err(classify)? {
                    portion.bytes += document.as_bytes().len();
                    portion.documents.push(document);
                    if portion.bytes >= MAX_BYTES && portion.documents.len() > next.seen.len() {
                        break;
                    }
                }
                portion.is_last = portion.documents.len() < asked && portion.bytes < MAX_BYTES;
                self.pace.learn(portion.bytes, start.elapsed());
                Ok(portion)
            }
        };
        self.with_retries(read).await
    }

    /// All documents that `filter` matches, ordered by `_id`.
    pub(super) async fn find(
        &self,
        collection: &str,
        filter: Document,
    ) -> Result<Vec<Document>, StoreError> {
        Ok(self.scan(collection, filter, "_id", Order::Ascending, &doc! {}, |_| false).await?.0)
    }

    /// The first `count` documents that `filter` matches, ordered by `_id`; fewer large ones.
    pub(super) async fn page(
        &self,
        collection: &str,
        filter: Document,
        count: usize,
    ) -> Result<Vec<Document>, StoreError> {
        let mut seen = 0;
        let mut bytes = 0;
        let until = |document: &Document| {
            seen += 1;
            bytes +=
                chunk_size(document) + document.get_binary_generic("payload").map_or(0, Vec::len);
            seen >= count || bytes >= PAGE_BYTES
        };
        let (found, _) = self.find_until(collection, filter, "_id", until).await?;
        self.with_chunks(collection, found).await
    }

    /// Some fields of at most `count` documents that `filter` matches, ordered by `sort`, which
    /// names the index to use. Without it, they have the order of the index that the server picks.
    pub(super) async fn some(
        &self,
        collection: &str,
        filter: &Document,
        sort: Option<&Document>,
        fields: &Document,
        count: u32,
    ) -> Result<Vec<Document>, StoreError> {
        self.catch_up().await?;
        let collection = self.database.collection::<Document>(collection);
        let read = |_| async {
            let find = collection.find(filter.clone()).projection(fields.clone());
            let find = find.limit(count.into()).batch_size(count).max_time(STORE_ATTEMPT);
            let cursor = match sort {
                Some(sort) => {
                    let index = sort.keys().map(|field| (field.clone(), Bson::Int32(1))).collect();
                    find.sort(sort.clone()).hint(Hint::Keys(index)).await
                }
                None => find.await,
            };
            cursor.map_err(classify)?.try_collect().await.map_err(classify)
        };
        self.with_retries(read).await
    }

    /// The first document that `filter` matches in the order of `sort`.
    pub(super) async fn one(
        &self,
        collection: &str,
        filter: Document,
        sort: Document,
    ) -> Result<Option<Document>, StoreError> {
        self.catch_up().await?;
        let collection = self.database.collection::<Document>(collection);
        let find = |_| async {
            let find = collection.find_one(filter.clone()).sort(sort.clone());
            find.max_time(STORE_ATTEMPT).await.map_err(classify)
        };
        self.with_retries(find).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_resumes_after_the_last_document() {
        let filter = doc! { "entry": { "$gt": 3, "$lte": 9 }, "kind": 1 };
        let mut next = ResumePoint::default();
        assert_eq!(next.filter(&filter, "entry"), filter);
        for (id, entry) in [(1, 4), (2, 5), (3, 5)] {
            assert!(next.pass(&doc! { "_id": id, "entry": entry }, "entry"));
        }
        assert!(!next.pass(&doc! { "_id": 2, "entry": 5 }, "entry"), "it comes again");
        let on = doc! { "entry": { "$lte": 9, "$gte": 5 }, "kind": 1 };
        assert_eq!(next.filter(&filter, "entry"), on);
    }
}
