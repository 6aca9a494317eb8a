//! Deletes the documents of messages that retention has removed, or that other servers hold now.

use super::db::Db;
use super::fields::{CONVERSATIONS, FieldReader, MESSAGES, ROOMS, WRITTEN, int};
use super::flush::Flush;
use super::{fence, messages, shards, space};
use mongodb::bson::{Document, doc};
use rustchat_store::retention::Extent;
use rustchat_store::{Removal, StoreError};

impl Flush {
    /// See [`rustchat_store::Store::remove`]. The messages are deleted last, because their exports
    /// are found through them.
    pub(super) async fn remove(&self, removal: &Removal) -> Result<(), StoreError> {
        // The state's documents must record the removal or the released slots first; see
        // `may_be_partial`.
        self.state.persist().await?;
        drop(self.names.lock().await);
        self.clear(&removal.cleared).await?;
        let number = self.lease.number();
        match removal.extent {
            Extent::Upto(id, upto) => {
                let filter = doc! { "_id": messages::keys(id, (0, upto)) };
                fence::sweep(&self.db, MESSAGES, filter, number).await
            }
            Extent::Spans { conversation, ref spans, applied } => {
                let filter = |seqs: &(u64, u64)| {
                    doc! {
                        "_id": messages::keys(conversation, *seqs),
                        "entry": { "$lte": int(applied) }, WRITTEN: fence::before(number),
                    }
                };
                self.db.delete(MESSAGES, spans.iter().map(filter).collect()).await
            }
        }
    }
}

/// Whether the row of these messages, which are in order of seq, may lack some: it was removed by
/// retention, or is outside the complete slots. Neither deleting nor copying a row's documents is
/// atomic, and a late write can restore some of them.
pub(super) async fn may_be_partial(db: &Db, documents: &[Document]) -> Result<bool, StoreError> {
    let Some(last) = documents.last().map(messages::place).transpose()? else { return Ok(false) };
    if !shards::complete_slots(db).await?.touches(last.conversation, (last.first, last.seq)) {
        return Ok(true);
    }
    for collection in [CONVERSATIONS, ROOMS] {
        let id = doc! { "_id": last.conversation.to_string() };
        if let Some(document) = &db.one(collection, id, doc! {}).await? {
            let space = space::read_history(&FieldReader { collection, document })?;
            return Ok(last.seq <= space.removed_upto);
        }
    }
    Ok(false)
}
