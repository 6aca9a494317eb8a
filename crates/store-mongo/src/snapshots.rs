//! Sends, receives and installs snapshots. Messages arrive in pages: directly in `messages` if they
//! extend the history, in a separate collection if they replace it. Then one write makes the
//! snapshot valid; the remaining steps can be repeated from what the database holds. Everything is
//! done in portions, so a snapshot may have any size.

use super::applied::{self, Install, Installing};
use super::batches::{MessageBatches, PageBudget};
use super::db::Db;
use super::directory::Directory;
use super::documents::{exports, messages};
use super::fence;
use super::fields::{
    EXPORTS, HASHES, INCOMING, INCOMING_EXPORTS, INCOMING_STATE, MESSAGES, SMALL, WRITTEN, int,
};
use super::flush::{self, Flush};
use super::history::{MESSAGE_BYTES, body_bytes, export_bytes};
use super::store::{Import, Importing, Mongo};
use super::validity::{ValidRange, may_be_partial, retry_if_corrupt};
use async_trait::async_trait;
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;
use rustchat_store::changes::changes_in_rows;
use rustchat_store::record::{Checkpoint, Row};
use rustchat_store::{SnapshotPage, SnapshotStore, StoreError, unreadable};
use rustchat_wire::peer::export::ExportKey;
use rustchat_wire::stored;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

/// Number of documents copied at a time.
const COPY: usize = 2000;

#[async_trait]
impl SnapshotStore for Mongo {
    async fn export(
        &self,
        after: Option<ExportKey>,
        upto: LogIndex,
        max_bytes: usize,
    ) -> Result<Option<SnapshotPage>, StoreError> {
        self.flush.state.persist().await?;
        let Some(flushed) = self.flush.state.flushed() else { return Ok(None) };
        let valid = self.flush.valid_range(upto.min(flushed));
        self.damage
            .check(retry_if_corrupt(|| export(&self.flush.db, valid, after, max_bytes)).await)
    }

    async fn begin_import(&self, all: bool) -> Result<(), StoreError> {
        self.received.begin(all);
        self.flush.begin_import(&self.importing, all).await
    }

    async fn import(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        self.received.add(&changes_in_rows(&rows)?);
        let bytes = rows.iter().map(|row| row.value.len() as u64).sum();
        self.space.send_modify(|space| space.take(bytes));
        self.flush.import(&self.importing, &rows).await
    }

    async fn install(&self, checkpoint: Checkpoint, state: Vec<Row>) -> Result<(), StoreError> {
        let _rewriting = self.upkeep.install().await;
        let cleared = self.received.finish(self, &state).await?;
        self.clear(&cleared).await?;
        self.flush.install(&self.importing, checkpoint, &state).await
    }
}

/// See [`SnapshotStore::export`].
pub(super) async fn export(
    db: &Db,
    valid: ValidRange,
    after: Option<ExportKey>,
    max_bytes: usize,
) -> Result<Option<SnapshotPage>, StoreError> {
    let (messages, end) = entries(db, valid, MESSAGES, after, max_bytes, |document| {
        let position = messages::position_of(document)?;
        Ok((
            ExportKey { index: position.entry, conversation: position.conversation },
            body_bytes(document) + MESSAGE_BYTES,
        ))
    })
    .await?;
    let (exported, exported_end) = entries(db, valid, EXPORTS, after, max_bytes, |document| {
        let position = exports::position_of(document)?;
        Ok((
            ExportKey { index: position.entry, conversation: position.conversation() },
            export_bytes(document),
        ))
    })
    .await?;
    // Only entries that are complete in both collections.
    pages(db, messages, exported, after, end.min(exported_end)).await
}

/// Documents by log index.
type Entries = BTreeMap<LogIndex, Vec<Document>>;

/// Reads about `max_bytes` of a collection's documents, in log order, starting with the entry of
/// `after`. Also returns the last entry that is complete.
async fn entries(
    db: &Db,
    valid: ValidRange,
    collection: &str,
    after: Option<ExportKey>,
    max_bytes: usize,
    key_and_size: impl Fn(&Document) -> Result<(ExportKey, usize), StoreError> + Send + Sync + Copy,
) -> Result<(Entries, LogIndex), StoreError> {
    let from = after.map_or(LogIndex::ZERO, |key| key.index);
    let filter = doc! { "entry": { "$gte": int(from.0), "$lte": int(valid.upto.0) } };
    let mut budget = PageBudget::new(max_bytes);
    let mut entry = None;
    // Stops at the first document of a new entry after the page is full.
    let until = |document: &Document| {
        // Ignored here: the error is reported when the rows are built.
        let Ok((key, size)) = key_and_size(document) else { return false };
        let next = entry.replace(key.index).is_some_and(|before| before != key.index);
        let full = budget.is_full();
        if Some(key) > after {
            budget.add(size);
        }
        next && full
    };
    let (found, cut) = valid.find(db, collection, filter, "entry", until).await?;
    let mut all = Entries::new();
    for document in found {
        all.entry(key_and_size(&document)?.0.index).or_default().push(document);
    }
    let end = match all.last_key_value() {
        Some((entry, _)) if cut => *entry,
        _ => LogIndex::MAX,
    };
    Ok((all, end))
}

async fn pages(
    db: &Db,
    mut messages: Entries,
    exported: Entries,
    after: Option<ExportKey>,
    end: LogIndex,
) -> Result<Option<SnapshotPage>, StoreError> {
    let mut all: BTreeMap<ExportKey, Vec<Row>> = BTreeMap::new();
    messages.retain(|entry, _| *entry <= end);
    for (entry, documents) in messages {
        for (conversation, documents) in messages::by_conversation(documents)? {
            let key = ExportKey { index: entry, conversation };
            if Some(key) > after {
                let rows = messages::rows(&documents, entry);
                let is_gone = rows.is_err() && may_be_partial(db, &documents).await?;
                all.insert(key, if is_gone { Vec::new() } else { rows? });
            }
        }
    }
    for (entry, documents) in exported.into_iter().take_while(|(entry, _)| *entry <= end) {
        for (conversation, documents) in exports::by_link(documents)? {
            let key = ExportKey { index: entry, conversation };
            if Some(key) > after {
                all.insert(key, exports::rows(&documents)?);
            }
        }
    }
    let last = all.last_key_value().map(|(key, _)| *key);
    Ok(last.map(|last| SnapshotPage { rows: all.into_values().flatten().collect(), last }))
}

/// Matches documents of a snapshot that is not installed yet.
fn imported() -> Document {
    doc! { "imported": true }
}

fn ids(documents: &[Document]) -> Vec<Bson> {
    documents.iter().filter_map(|document| document.get("_id").cloned()).collect()
}

impl Flush {
    /// Deletes all documents written before this call.
    async fn empty(&self, collection: &str) -> Result<(), StoreError> {
        fence::sweep(&self.db, collection, doc! {}, self.lease.number()).await
    }

    /// Deletes the documents of history that `filter` matches.
    async fn forget(&self, filter: &Document) -> Result<(), StoreError> {
        let number = self.lease.number();
        for collection in [MESSAGES, EXPORTS] {
            let forget = |found: Vec<Document>| async move {
                let mut left = filter.clone();
                left.extend(doc! { "_id": { "$in": ids(&found) }, WRITTEN: fence::before(number) });
                self.db.delete(collection, vec![left]).await
            };
            fence::consume(&self.db, collection, filter, &doc! { "_id": 1 }, forget).await?;
        }
        Ok(())
    }

    /// Deletes what an unfinished snapshot left.
    pub(super) async fn forget_import(&self) -> Result<(), StoreError> {
        self.forget(&imported()).await?;
        self.empty_incoming().await
    }

    /// Deletes the copies of a snapshot's history, which no deletion would reach.
    pub(super) async fn empty_incoming(&self) -> Result<(), StoreError> {
        self.empty(INCOMING).await?;
        self.empty(INCOMING_EXPORTS).await
    }

    /// See [`SnapshotStore::begin_import`].
    pub(super) async fn begin_import(
        &self,
        importing: &Importing,
        all: bool,
    ) -> Result<(), StoreError> {
        let _quiet = self.settled().await?;
        applied::set(&self.db, &self.lease, doc! { "importing": true }).await?;
        self.forget_import().await?;
        // An interrupted flush leaves documents that no deletion in the snapshot would find, and
        // that its checkpoint would make valid.
        let next = self.state.flushed().map_or(LogIndex::ZERO, |index| index + 1);
        self.forget(&doc! { "entry": { "$gte": int(next.0) } }).await?;
        let empty = self.db.one(MESSAGES, doc! {}, doc! {}).await?.is_none()
            && self.db.one(EXPORTS, doc! {}, doc! {}).await?.is_none();
        let how = if all && !empty { Install::Replace } else { Install::InPlace };
        importing.set(Import { how, since: self.lease.number(), replaces_all: all });
        Ok(())
    }

    /// See [`SnapshotStore::import`].
    pub(super) async fn import(
        &self,
        importing: &Importing,
        rows: &[Row],
    ) -> Result<(), StoreError> {
        let how = importing.get().how;
        // The names arrive with the state, at the end.
        let mut batches = MessageBatches::of(rows.iter(), None);
        while let Some(mut documents) = batches.next()? {
            documents.iter_mut().for_each(|document| drop(document.insert("imported", true)));
            match how {
                Install::InPlace => self.put_messages(documents).await?,
                Install::Replace => fence::put(&self.db, &self.lease, INCOMING, documents).await?,
            }
        }
        let mut exported = exports::documents_in(rows.iter())?;
        exported.iter_mut().for_each(|document| drop(document.insert("imported", true)));
        let exports = match how {
            Install::InPlace => EXPORTS,
            Install::Replace => INCOMING_EXPORTS,
        };
        fence::put(&self.db, &self.lease, exports, exported).await
    }

    /// See [`SnapshotStore::install`].
    pub(super) async fn install(
        &self,
        importing: &Importing,
        checkpoint: Checkpoint,
        state: &[Row],
    ) -> Result<(), StoreError> {
        let mut names = self.settled().await?;
        let Import { how, since, replaces_all } = importing.get();
        self.empty(INCOMING_STATE).await?;
        let staged = self.lease.number();
        fence::put(&self.db, &self.lease, INCOMING_STATE, applied::numbered(state)).await?;
        let installing = Installing { how, imported: since, staged };
        let mut fields = applied::install_fields(&checkpoint, &installing);
        if replaces_all {
            fields.insert(applied::SINCE, int(since));
        }
        applied::set(&self.db, &self.lease, fields).await?;
        if replaces_all {
            self.since.store(since, Ordering::Relaxed);
        }
        *names = self.finish_install(&installing, &checkpoint).await?;
        importing.set(Import { how: Install::InPlace, since, replaces_all: false });
        self.state.replaced(checkpoint);
        Ok(())
    }

    /// Completes the installation of a valid snapshot, from its first step.
    pub(super) async fn finish_install(
        &self,
        installing: &Installing,
        checkpoint: &Checkpoint,
    ) -> Result<Directory, StoreError> {
        let mut staged = self.db.find(INCOMING_STATE, doc! {}).await?;
        staged.retain(|row| fence::written(row) >= installing.staged);
        let rows = applied::rows(INCOMING_STATE, &staged)?;
        let mut names = Directory::default();
        let mut cursors = Vec::new();
        for row in &rows {
            let write = stored::write_of(row).map_err(unreadable)?;
            names.learn(&write);
            if matches!(write, Write::Mark(_)) {
                cursors.push(write);
            }
        }
        let before = self.lease.number();
        let entry = checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index);
        self.write_small(&rows, entry, &doc! {}, &mut names).await?;
        for collection in SMALL {
            fence::sweep(&self.db, collection, doc! {}, before).await?;
        }
        match installing.how {
            Install::Replace => self.replace_messages(installing, &names).await?,
            Install::InPlace => self.publish_imported(&names).await?,
        }
        // Only now are all messages in their collection, so they are marked as read again.
        names.forget_marked();
        self.mark_read(&cursors, &mut names).await?;
        let hash = flush::hash_document(checkpoint).into_iter().collect();
        fence::put(&self.db, &self.lease, HASHES, hash).await?;
        applied::set(&self.db, &self.lease, doc! { "install": Bson::Null }).await?;
        for collection in [INCOMING, INCOMING_EXPORTS, INCOMING_STATE] {
            self.empty(collection).await?;
        }
        Ok(names)
    }

    /// Adds the names to imported messages, and removes the field `imported` from messages and
    /// exports.
    async fn publish_imported(&self, names: &Directory) -> Result<(), StoreError> {
        let mut fields = doc! { "conversation": 1, "from_id": 1, "seq": 1, "entry": 1, "first": 1 };
        fields.insert(WRITTEN, 1);
        let name = |found: Vec<Document>| async move {
            let statement = |document: &Document| {
                let position = messages::position_of(document)?;
                let mut fields = Document::new();
                messages::address(&mut fields, position.conversation, position.sender, names);
                Ok(published(document, fields))
            };
            let found = self.without_stale(MESSAGES, found).await?;
            let statements: Result<Vec<Document>, StoreError> =
                found.iter().map(statement).collect();
            fence::update(&self.db, &self.lease, MESSAGES, statements?).await.map(drop)
        };
        fence::consume(&self.db, MESSAGES, &imported(), &fields, name).await?;
        let publish = |found: Vec<Document>| async move {
            let found = self.without_stale(EXPORTS, found).await?;
            let statements = found.iter().map(|document| published(document, doc! {})).collect();
            fence::update(&self.db, &self.lease, EXPORTS, statements).await.map(drop)
        };
        fence::consume(&self.db, EXPORTS, &imported(), &doc! { "_id": 1, WRITTEN: 1 }, publish)
            .await
    }

    /// Deletes documents of a replaced history that arrived late; returns the others.
    async fn without_stale(
        &self,
        collection: &str,
        found: Vec<Document>,
    ) -> Result<Vec<Document>, StoreError> {
        let since = self.since.load(Ordering::Relaxed);
        let (valid, stale): (Vec<_>, Vec<_>) =
            found.into_iter().partition(|document| fence::written(document) >= since);
        if !stale.is_empty() {
            let late = doc! { "_id": { "$in": ids(&stale) }, WRITTEN: fence::before(since) };
            self.db.delete(collection, vec![late]).await?;
        }
        Ok(valid)
    }

    /// Replaces all messages and exports with those of the snapshot. This also deletes rows that
    /// were copied from other servers while the snapshot was being received.
    async fn replace_messages(
        &self,
        installing: &Installing,
        names: &Directory,
    ) -> Result<(), StoreError> {
        let since = installing.imported;
        for collection in [MESSAGES, EXPORTS, HASHES] {
            fence::sweep(&self.db, collection, doc! {}, installing.staged).await?;
        }
        let put = |page: Vec<Document>| async move {
            let named = page.into_iter().map(|document| named(document, names));
            self.put_messages(named.collect::<Result<_, _>>()?).await
        };
        self.copy(INCOMING, since, put).await?;
        let put = |mut page: Vec<Document>| async move {
            page.iter_mut().for_each(|document| drop(document.remove("imported")));
            fence::put(&self.db, &self.lease, EXPORTS, page).await
        };
        self.copy(INCOMING_EXPORTS, since, put).await
    }

    /// Passes the documents of a collection that were written since `since` to `put`, page by page.
    async fn copy<F>(
        &self,
        from: &str,
        since: u64,
        put: impl Fn(Vec<Document>) -> F + Send + Sync,
    ) -> Result<(), StoreError>
    where
        F: Future<Output = Result<(), StoreError>> + Send,
    {
        let mut filter = doc! {};
        loop {
            let mut page = self.db.page(from, filter, COPY).await?;
            let Some(last) = page.last() else { return Ok(()) };
            filter = doc! { "_id": { "$gt": last.get("_id").cloned() } };
            page.retain(|document| fence::written(document) >= since);
            put(page).await?;
        }
    }
}

/// The statement that turns an imported document into a regular one.
fn published(document: &Document, fields: Document) -> Document {
    let change = doc! { "$set": fields, "$unset": { "imported": "" } };
    doc! { "q": { "_id": document.get("_id").cloned() }, "u": change }
}

fn named(mut document: Document, names: &Directory) -> Result<Document, StoreError> {
    let position = messages::position_of(&document)?;
    document.remove("imported");
    messages::address(&mut document, position.conversation, position.sender, names);
    Ok(document)
}
