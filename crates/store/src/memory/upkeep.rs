//! Upkeep of the store in memory.

use super::{Memory, put};
use crate::record::Row;
use crate::{Removal, StoreError, Upkeep, UpkeepStore};
use async_trait::async_trait;

#[async_trait]
impl UpkeepStore for Memory {
    fn upkeep(&self) -> &Upkeep {
        &self.upkeep
    }

    async fn adopt(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        put(&mut self.writable()?.data.tables, rows);
        Ok(())
    }

    async fn remove(&self, removal: Removal) -> Result<(), StoreError> {
        let tables = &mut self.writable()?.data.tables;
        put(tables, removal.cleared.into_iter().map(|cleared| cleared.row).collect());
        for (table, key) in removal.keys {
            tables.entry(table).or_default().remove(&key);
        }
        Ok(())
    }

    async fn scrub(&self) -> Result<bool, StoreError> {
        self.lock().fail_scrub.map_or(Ok(true), |kind| Err(StoreError::Io(kind.into())))
    }
}
