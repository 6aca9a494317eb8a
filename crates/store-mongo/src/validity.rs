//! Tells the valid documents of history from those of later entries, of replaced histories, and of
//! incomplete rows.

use super::db::Db;
use super::documents::{FieldReader, messages, shards};
use super::fields::{CONVERSATIONS, FILES, NODE, NODE_KEY, ROOMS, SHARDS, WRITTEN, int};
use super::{fence, owner};
use mongodb::bson::{Document, doc};
use rustchat_chat::files::Shelf;
use rustchat_chat::ids::{LogIndex, SeqRange};
use rustchat_chat::shards::{ShardMap, Slots};
use rustchat_chat::space::HistorySpace;
use rustchat_store::StoreError;

/// Selects the valid documents of history.
#[derive(Clone, Copy, Debug)]
pub(super) struct ValidRange {
    /// Log index of the last valid entry.
    pub(super) upto: LogIndex,
    /// Number of the first valid write: earlier ones belong to a history that was replaced.
    pub(super) since: u64,
}

impl ValidRange {
    pub(super) fn includes(&self, document: &Document) -> bool {
        fence::written(document) >= self.since
    }

    /// Restricts a filter to the valid documents.
    pub(super) fn only(&self, mut filter: Document) -> Document {
        filter.insert("entry", doc! { "$lte": int(self.upto.0) });
        if self.since > 0 {
            filter.insert(WRITTEN, doc! { "$gte": int(self.since) });
        }
        filter
    }

    /// Returns valid documents that `filter` matches, ordered by the field `by`, until `until`
    /// returns true for one, which is left out. Also returns whether it did.
    pub(super) async fn find(
        &self,
        db: &Db,
        collection: &str,
        filter: Document,
        by: &str,
        mut until: impl FnMut(&Document) -> bool + Send,
    ) -> Result<(Vec<Document>, bool), StoreError> {
        let until = |document: &Document| self.includes(document) && until(document);
        let (mut found, cut) = db.find_until(collection, filter, by, until).await?;
        if cut {
            found.pop();
        }
        found.retain(|document| self.includes(document));
        Ok((db.with_chunks(collection, found).await?, cut))
    }
}

/// Whether the row of these messages, which are in order of seq, may lack some: it was removed by
/// retention, or is outside the complete slots. Neither deleting nor copying a row's documents is
/// atomic, and a late write can restore some of them.
pub(super) async fn may_be_partial(db: &Db, documents: &[Document]) -> Result<bool, StoreError> {
    let Some(last) = documents.last().map(messages::position_of).transpose()? else {
        return Ok(false);
    };
    let seqs = SeqRange::new(last.first, last.seq);
    if !complete_slots(db).await?.overlaps(last.conversation, seqs) {
        return Ok(true);
    }
    for collection in [CONVERSATIONS, ROOMS, FILES] {
        let id = doc! { "_id": last.conversation.to_string() };
        if let Some(document) = &db.one(collection, id, doc! {}).await? {
            let read = FieldReader { collection, document };
            let removed_upto = match collection {
                FILES => read.all::<Shelf>()?.removed_upto,
                _ => read.get::<Option<HistorySpace>>("space")?.unwrap_or_default().removed_upto,
            };
            return Ok(last.seq <= removed_upto);
        }
    }
    Ok(false)
}

/// The slots of which the database must have every message.
async fn complete_slots(db: &Db) -> Result<Slots, StoreError> {
    let Some(document) = &db.one(SHARDS, doc! { "_id": shards::ID }, doc! {}).await? else {
        return Ok(Slots::ALL);
    };
    let map: ShardMap = FieldReader { collection: SHARDS, document }.all()?;
    let node = db.one(NODE, doc! { "_id": NODE_KEY }, doc! {}).await?.unwrap_or_default();
    Ok(map.held_by(owner::identity(&node)?.raft_id) - map.incomplete)
}

/// Retries a read once if it reports damage: it may have seen a partly copied row, in a slot that
/// became complete meanwhile.
pub(super) async fn retry_if_corrupt<T, F>(read: impl Fn() -> F) -> Result<T, StoreError>
where
    F: Future<Output = Result<T, StoreError>>,
{
    match read().await {
        Err(StoreError::Corrupt(_)) => read().await,
        result => result,
    }
}
