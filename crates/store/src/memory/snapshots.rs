//! Snapshots of the store in memory.

use super::space::bytes_of;
use super::state_tables::TableData;
use super::{Memory, put};
use crate::record::{Checkpoint, Row};
use crate::{SnapshotPage, SnapshotStore, StoreError, change_index, changes, tables};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use rustchat_wire::peer::export::ExportKey;

#[async_trait]
impl SnapshotStore for Memory {
    async fn export(
        &self,
        after: Option<ExportKey>,
        upto: LogIndex,
        max_bytes: usize,
    ) -> Result<Option<SnapshotPage>, StoreError> {
        self.damage.check(tables::export(&*self.lock(), after, upto, max_bytes))
    }

    async fn begin_import(&self, all: bool) -> Result<(), StoreError> {
        self.writable()?.import = Some((TableData::default(), all));
        self.lock().recount_space();
        self.received.begin(all);
        Ok(())
    }

    async fn import(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        let changes = changes::changes_in_rows(&rows)?;
        let written = change_index::written_in_rows(&rows)?;
        let references = change_index::references_in_rows(&rows)?;
        self.received.add(&changes);
        let mut inner = self.writable()?;
        inner.space.take(bytes_of(&rows), 0)?;
        let (data, _) = inner.import.get_or_insert_default();
        put(&mut data.tables, rows);
        put(
            &mut data.tables,
            change_index::index_rows(&changes).chain(written).chain(references).collect(),
        );
        Ok(())
    }

    async fn install(&self, checkpoint: Checkpoint, state: Vec<Row>) -> Result<(), StoreError> {
        let _rewriting = self.upkeep.install().await;
        let cleared = self.received.finish(self, &state).await?;
        let mut inner = self.sync_file().await?;
        let import = inner.import.take();
        let ours = inner.state.durably();
        let data = &mut ours.data;
        put(&mut data.tables, cleared.into_iter().map(|cleared| cleared.row).collect());
        match import {
            Some((history, true)) => *data = history,
            Some((history, false)) => {
                for (table, rows) in history.tables {
                    data.tables.entry(table).or_default().extend(rows);
                }
            }
            None => {}
        }
        data.tables.retain(|table, _| !tables::is_small(*table));
        put(&mut data.tables, state);
        ours.installed = checkpoint.applied;
        ours.set_checkpoint(checkpoint);
        inner.recount_space();
        Ok(())
    }
}
