//! Upkeep of the store in memory.

use super::space::bytes_of;
use super::{Memory, put};
use crate::record::Row;
use crate::{Remains, Removal, StateStore as _, StoreError, Upkeep, UpkeepStore, tables};
use async_trait::async_trait;
use rustchat_chat::ids::{ConversationId, Seq};

#[async_trait]
impl UpkeepStore for Memory {
    fn upkeep(&self) -> &Upkeep {
        &self.upkeep
    }

    async fn adopt(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        let mut inner = self.sync_file().await?;
        inner.space.take(bytes_of(&rows), 0)?;
        put(&mut inner.state.durably().data.tables, rows);
        Ok(())
    }

    async fn remove(&self, removal: Removal) -> Result<(), StoreError> {
        if removal.keys.is_empty() && removal.cleared.is_empty() {
            return self.writable().map(drop);
        }
        let mut inner = self.sync_file().await?;
        let tables = &mut inner.state.durably().data.tables;
        put(tables, removal.cleared.into_iter().map(|cleared| cleared.row).collect());
        for (table, key) in removal.keys {
            tables.entry(table).or_default().remove(&key);
        }
        inner.recount_space();
        Ok(())
    }

    async fn remains(
        &self,
        conversation: ConversationId,
        upto: Seq,
    ) -> Result<Remains, StoreError> {
        self.damage.check(tables::remains(&*self.lock(), conversation, upto))
    }

    async fn scrub(&self) -> Result<bool, StoreError> {
        if let Some(kind) = self.lock().faults.scrub {
            return Err(StoreError::Io(kind.into()));
        }
        self.persist().await?;
        self.sync_log().await.map(|()| true)
    }
}
