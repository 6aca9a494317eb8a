//! The applied state of the store in memory.

use super::space::bytes_of;
use super::{Inner, Memory, failed};
use crate::record::{Checkpoint, LogId, Row};
use crate::{StateStore, StoreError, changes, deletions, tables};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;

#[async_trait]
impl StateStore for Memory {
    fn checkpoint(&self) -> Checkpoint {
        self.lock().state.checkpoint.clone()
    }

    async fn commit(
        &self,
        checkpoint: Checkpoint,
        writes: Vec<Write>,
        rows: Vec<Row>,
    ) -> Result<(), StoreError> {
        // As in the embedded store, the state is never ahead of the durable log.
        if let Some(LogId { index, .. }) = checkpoint.applied {
            self.until(|Inner { log, syncs, faults, .. }| {
                !log.lags(index) || syncs.commits_run_ahead || faults.check().is_err()
            })
            .await;
        }
        let changes = changes::changes_in(&writes);
        let _rewriting = self.upkeep.commit(&changes).await;
        let rows = deletions::table_rows(self, &writes, &changes, rows).await?;
        let mut inner = self.writable()?;
        if std::mem::take(&mut inner.faults.next_commit) {
            inner.faults.broken = true;
            return Err(failed());
        }
        if checkpoint.applied > inner.state.checkpoint.applied {
            let bytes = bytes_of(&rows);
            inner.space.take(bytes, bytes)?;
            inner.state.commit(checkpoint, rows);
        }
        Ok(())
    }

    async fn persist(&self) -> Result<(), StoreError> {
        let applied = self.checkpoint().applied;
        let mut inner = self.sync_file().await?;
        inner.state.synced(applied);
        inner.space.flush()
    }

    async fn load(&self) -> Result<Vec<Write>, StoreError> {
        tables::load(&*self.lock())
    }

    async fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError> {
        Ok(self.lock().state.data.hashes.get(&index).copied())
    }
}
