//! The applied state of the MongoDB store.

use super::db::Db;
use super::documents::FieldReader;
use super::fields::{HASHES, int};
use super::store::Mongo;
use super::validity::ValidRange;
use async_trait::async_trait;
use mongodb::bson::doc;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;
use rustchat_store::changes::changes_in;
use rustchat_store::damage::unless_damaged;
use rustchat_store::deletions::carry_out;
use rustchat_store::record::{Checkpoint, Row};
use rustchat_store::{StateStore, StoreError};

#[async_trait]
impl StateStore for Mongo {
    fn checkpoint(&self) -> Checkpoint {
        self.flush.state.checkpoint()
    }

    /// A commit does not wait for this node's log, but the flush does.
    fn durably_applied(&self) -> LogIndex {
        self.flush.state.flushed().unwrap_or_default()
    }

    async fn commit(
        &self,
        checkpoint: Checkpoint,
        writes: Vec<Write>,
        rows: Vec<Row>,
    ) -> Result<(), StoreError> {
        let changes = changes_in(&writes);
        let _rewriting = self.upkeep.commit(&changes).await;
        let (rows, cleared) = carry_out(self, &changes, rows).await?;
        self.clear(&cleared).await?;
        self.flush.state.commit(checkpoint, writes, rows).await
    }

    async fn persist(&self) -> Result<(), StoreError> {
        self.flush.state.persist().await
    }

    async fn load(&self) -> Result<Vec<Write>, StoreError> {
        self.flush.load().await
    }

    async fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError> {
        match self.flush.state.hash_at(index) {
            Some(hash) => Ok(Some(hash)),
            None if self.flush.state.flushed() < Some(index) => Ok(None),
            None => {
                let hash = hash_at(&self.flush.db, self.flush.valid_range(index), index).await;
                Ok(unless_damaged(hash.map_err(StoreError::in_history))?.flatten())
            }
        }
    }
}

/// See [`StateStore::hash_at`].
pub(super) async fn hash_at(
    db: &Db,
    valid: ValidRange,
    index: LogIndex,
) -> Result<Option<[u8; 32]>, StoreError> {
    let found = db.one(HASHES, doc! { "_id": int(index.0) }, doc! {}).await?;
    let Some(document) = found.filter(|document| valid.includes(document)) else {
        return Ok(None);
    };
    FieldReader { collection: HASHES, document: &document }.get("hash").map(Some)
}
