//! The applied state of the store in memory.

use super::{Memory, failed, put};
use crate::record::{Checkpoint, Row};
use crate::{StateStore, StoreError, changes, deletions, tables};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::write::Write;

#[async_trait]
impl StateStore for Memory {
    fn checkpoint(&self) -> Checkpoint {
        self.lock().checkpoint.clone()
    }

    async fn commit(
        &self,
        checkpoint: Checkpoint,
        writes: Vec<Write>,
        rows: Vec<Row>,
    ) -> Result<(), StoreError> {
        let changes = changes::changes_in(&writes);
        let _rewriting = self.upkeep.commit(&changes).await;
        let rows = deletions::table_rows(self, &writes, &changes, rows).await?;
        let mut inner = self.writable()?;
        if std::mem::take(&mut inner.fail_commit) {
            inner.broken = true;
            return Err(failed());
        }
        if checkpoint.applied <= inner.checkpoint.applied {
            return Ok(());
        }
        put(&mut inner.data.tables, rows);
        if let Some(applied) = checkpoint.applied {
            inner.data.hashes.insert(applied.index, checkpoint.hash);
        }
        inner.checkpoint = checkpoint;
        Ok(())
    }

    async fn persist(&self) -> Result<(), StoreError> {
        self.writable().map(drop)
    }

    async fn load(&self) -> Result<Vec<Write>, StoreError> {
        tables::load(&*self.lock())
    }

    async fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError> {
        Ok(self.lock().data.hashes.get(&index).copied())
    }
}
