//! Reads in portions. Each has its own timeout, and portions that have arrived are kept if a later
//! one fails. Their size adapts to the speed of the connection.

use super::db::Db;
use super::errors::{DatabaseError, classify};
use futures::TryStreamExt as _;
use mongodb::bson::{Bson, Document, RawDocumentBuf, doc};
use mongodb::options::Hint;
use rustchat_chat::limits::STORE_ATTEMPT;
use rustchat_store::StoreError;
use tokio::time::Instant;

/// Number of documents in the first portion of a read, when their size is unknown.
const FIRST: usize = 101;
/// Maximum number of documents in a portion.
const MAX_DOCUMENTS: usize = 2000;

/// The documents of a portion and their size.
#[derive(Default)]
struct Portion {
    documents: Vec<Document>,
    bytes: usize,
    /// The number of documents requested in the successful attempt.
    asked: usize,
}

/// Where a read continues: at this value of the ordering field, without the documents already seen.
/// They are remembered by `_id`, not counted, because documents may be deleted meanwhile.
#[derive(Default)]
struct ResumePoint {
    value: Option<Bson>,
    seen: Vec<Bson>,
}

impl ResumePoint {
    fn filter(&self, filter: &Document, by: &str) -> Document {
        let mut filter = filter.clone();
        if let Some(value) = &self.value {
            let mut range = filter.get_document(by).cloned().unwrap_or_default();
            range.remove("$gt");
            range.insert("$gte", value.clone());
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
    /// restrict `by` only by a range, and an index must begin with `by`.
    pub(super) async fn find_until(
        &self,
        collection: &str,
        filter: Document,
        by: &str,
        mut until: impl FnMut(&Document) -> bool + Send,
    ) -> Result<(Vec<Document>, bool), StoreError> {
        let mut found = Vec::new();
        let mut next = ResumePoint::default();
        let mut count = FIRST;
        loop {
            let portion = self.portion(collection, &filter, by, &next, count).await?;
            let all = portion.documents.len() < portion.asked;
            let size = portion.bytes / portion.documents.len().max(1);
            count = (self.pace.bytes() / size.max(1)).clamp(1, MAX_DOCUMENTS);
            for document in portion.documents {
                if !next.pass(&document, by) {
                    continue;
                }
                let last = until(&document);
                found.push(document);
                if last {
                    return Ok((found, true));
                }
            }
            if all {
                return Ok((found, false));
            }
        }
    }

    /// Reads one portion of at most `count` documents; each retry asks for fewer.
    async fn portion(
        &self,
        collection: &str,
        filter: &Document,
        by: &str,
        next: &ResumePoint,
        count: usize,
    ) -> Result<Portion, StoreError> {
        self.catch_up().await?;
        let collection = self.database.collection::<RawDocumentBuf>(collection);
        let filter = next.filter(filter, by);
        let read = |failed: u32| {
            let asked = (count >> (3 * failed).min(usize::BITS - 1)).max(1) + next.seen.len();
            let collection = &collection;
            let filter = filter.clone();
            async move {
                let start = Instant::now();
                let most = u32::try_from(asked).unwrap_or(u32::MAX);
                let cursor = collection
                    .find(filter)
                    .sort(doc! { by: 1 })
                    .limit(most.into())
                    .batch_size(most)
                    .max_time(STORE_ATTEMPT);
                let mut cursor = cursor.await.map_err(classify)?;
                let mut portion = Portion { asked, ..Portion::default() };
                while let Some(document) = cursor.try_next().await.map_err(classify)? {
                    portion.bytes += document.as_bytes().len();
                    let document = Document::try_from(&*document);
                    let document = document.map_err(|e| DatabaseError::Retry(e.to_string()))?;
                    portion.documents.push(document);
                }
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
        Ok(self.find_until(collection, filter, "_id", |_| false).await?.0)
    }

    /// The first `count` documents that `filter` matches, ordered by `_id`.
    pub(super) async fn page(
        &self,
        collection: &str,
        filter: Document,
        count: usize,
    ) -> Result<Vec<Document>, StoreError> {
        let mut seen = 0;
        let until = |_: &Document| {
            seen += 1;
            seen >= count
        };
        Ok(self.find_until(collection, filter, "_id", until).await?.0)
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
