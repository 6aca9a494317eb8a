//! Deletes the documents of messages that retention has removed.

use super::db::Db;
use super::fields::{CONVERSATIONS, FieldReader, MESSAGES, ROOMS};
use super::flush::Flush;
use super::{fence, messages, space};
use crate::store::{Removal, StoreError};
use mongodb::bson::{Document, doc};

impl Flush {
    /// See [`crate::store::Store::remove`]. Exports are found by their messages, so these go last.
    pub(super) async fn remove(&self, removal: &Removal) -> Result<(), StoreError> {
        // The conversation's document must have the cut first, see `are_removed`.
        drop(self.names.lock().await);
        self.clear(&removal.cleared).await?;
        let (id, upto) = removal.range;
        let range = doc! { "$gte": messages::key(id, 0), "$lte": messages::key(id, upto) };
        fence::sweep(&self.db, MESSAGES, doc! { "_id": range }, self.lease.number()).await
    }
}

/// Whether retention has removed these messages of a conversation, which are in order of seq. Some
/// may be missing then: their deletion is not atomic, and a late write can restore a part.
pub(super) async fn are_removed(db: &Db, documents: &[Document]) -> Result<bool, StoreError> {
    let Some(last) = documents.last().map(messages::place).transpose()? else { return Ok(false) };
    for collection in [CONVERSATIONS, ROOMS] {
        let id = doc! { "_id": last.conversation.to_string() };
        if let Some(document) = &db.one(collection, id, doc! {}).await? {
            let space = space::read_history(&FieldReader { collection, document })?;
            return Ok(last.seq <= space.removed_upto);
        }
    }
    Ok(false)
}
