//! The applied state of the embedded store.

use super::store::Embedded;
use crate::record::{Checkpoint, Row};
use crate::{StateStore, StoreError, changes, deletions, tables};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;

#[async_trait]
impl StateStore for Embedded {
    fn checkpoint(&self) -> Checkpoint {
        self.inner.state.checkpoint()
    }

    async fn commit(
        &self,
        checkpoint: Checkpoint,
        writes: Vec<Write>,
        rows: Vec<Row>,
    ) -> Result<(), StoreError> {
        // Other nodes can commit an entry before it is on this disk. The state waits for it: a
        // state ahead of its log then always means that the log has lost entries.
        if let Some(applied) = checkpoint.applied {
            self.inner.log.wait_durable(applied.index).await?;
        }
        let changes = changes::changes_in(&writes);
        let _rewriting = self.inner.upkeep.commit(&changes).await;
        let rows = deletions::table_rows(self, &writes, &changes, rows).await?;
        if !self.inner.state.has_capacity() {
            self.blocking(|inner| {
                inner.state.wait_for_capacity();
                Ok(())
            })
            .await?;
        }
        self.inner.state.commit(checkpoint, rows)
    }

    async fn persist(&self) -> Result<(), StoreError> {
        self.blocking(|inner| inner.state.persist()).await
    }

    async fn load(&self) -> Result<Vec<Write>, StoreError> {
        self.blocking(|inner| inner.state.query(tables::load)).await
    }

    async fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError> {
        self.blocking(move |inner| inner.state.hash_at(index)).await
    }
}
