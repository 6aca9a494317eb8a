//! Snapshots of the embedded store.

use super::failure::{corrupt_state, failed};
use super::history_tables::{History, key_of};
use super::layered::OpenTables;
use super::state_tables::{CHECKPOINT, GENERATION, INSTALLED, StateTables, drop_stale, hash_key};
use super::store::Embedded;
use super::write_buffer::number;
use crate::record::{Checkpoint, Row};
use crate::tables::{self, is_small};
use crate::{SnapshotPage, SnapshotStore, StoreError, change_index, changes};
use async_trait::async_trait;
use fjall::PersistMode;
use rustchat_chat::ids::LogIndex;
use rustchat_wire::peer::export::ExportKey;
use rustchat_wire::stored;
use std::collections::{BTreeSet, HashSet};

#[async_trait]
impl SnapshotStore for Embedded {
    async fn export(
        &self,
        after: Option<ExportKey>,
        upto: LogIndex,
        max_bytes: usize,
    ) -> Result<Option<SnapshotPage>, StoreError> {
        self.query_history(move |tables| tables::export(tables, after, upto, max_bytes)).await
    }

    async fn begin_import(&self, all: bool) -> Result<(), StoreError> {
        self.inner.received.begin(all);
        self.blocking(move |inner| inner.state.begin_import(all)).await
    }

    async fn import(&self, mut rows: Vec<Row>) -> Result<(), StoreError> {
        self.blocking(move |inner| {
            let changes = changes::changes_in_rows(&rows)?;
            inner.received.add(&changes);
            let written = change_index::written_in_rows(&rows)?;
            rows.extend(change_index::index_rows(&changes).chain(written));
            inner.state.import(&rows).inspect(|()| inner.gauge.refresh(&inner.dir))
        })
        .await
    }

    async fn install(&self, checkpoint: Checkpoint, state: Vec<Row>) -> Result<(), StoreError> {
        let _rewriting = self.inner.upkeep.install().await;
        let cleared = self.inner.received.finish(self, &state).await?;
        let cleared: Vec<Row> = cleared.into_iter().map(|cleared| cleared.row).collect();
        self.blocking(move |inner| inner.state.install(checkpoint, &state, &cleared)).await
    }
}

impl StateTables {
    fn begin_import(&self, all: bool) -> Result<(), StoreError> {
        let begin = |open: &mut OpenTables| {
            if let Some(unfinished) = open.import.take() {
                unfinished.delete(&open.db)?;
            }
            if all {
                let history = History::open(&open.db, open.next_generation)?;
                history.index_deletions(&open.db, false)?;
                history.mark_reactions_indexed()?;
                open.import = Some(history);
                open.next_generation += 1;
            }
            Ok(())
        };
        self.shared.exclusively(|| self.shared.with_mut(begin))
    }

    fn import(&self, rows: &[Row]) -> Result<(), StoreError> {
        self.shared.change(|open| {
            let history = open.import.as_ref().unwrap_or(&open.history);
            let mut batch = open.db.batch();
            for row in change_index::references_in_rows(rows)? {
                history.put(&mut batch, &row);
            }
            for row in newest(rows) {
                if is_small(row.table) {
                    return Err(corrupt_state("cannot import rows that are not history"));
                }
                history.put(&mut batch, row);
            }
            batch.commit().map_err(failed)
        })
    }

    /// `cleared` are rows of the earlier history that change.
    fn install(
        &self,
        checkpoint: Checkpoint,
        state: &[Row],
        cleared: &[Row],
    ) -> Result<(), StoreError> {
        let shared = &self.shared;
        shared.buffer.flush()?;
        let install = |open: &mut OpenTables| {
            let history = open.import.clone().unwrap_or_else(|| open.history.clone());
            let mut batch = open.db.batch();
            let mut new_keys: BTreeSet<Vec<u8>> =
                [CHECKPOINT.to_vec(), GENERATION.to_vec(), INSTALLED.to_vec()].into();
            for row in newest(state) {
                let key = key_of(number(row.table), &row.key);
                batch.insert(&open.state, key.clone(), row.value.as_ref());
                new_keys.insert(key);
            }
            for row in open.state.iter() {
                let key = row.key().map_err(failed)?;
                if !new_keys.contains(key.as_ref()) {
                    batch.remove(&open.state, key);
                }
            }
            cleared.iter().for_each(|row| history.put(&mut batch, row));
            if let Some(applied) = checkpoint.applied {
                batch.insert(&history.index, hash_key(applied.index), checkpoint.hash);
            }
            history.put_upto(&mut batch, &checkpoint);
            let encoded = stored::encode_checkpoint(&checkpoint);
            batch.insert(&open.state, GENERATION, history.generation.to_be_bytes());
            batch.insert(&open.state, INSTALLED, encoded.as_ref());
            batch.insert(&open.state, CHECKPOINT, encoded.as_ref());
            batch.durability(Some(PersistMode::SyncAll)).commit().map_err(failed)?;
            open.installed = checkpoint.applied;
            open.history = history;
            *shared.synced() = checkpoint.applied;
            shared.buffer.replaced(checkpoint.clone());
            Ok(open.import.take().is_some())
        };
        let has_replaced = shared.exclusively(|| shared.with_mut(install))?;
        if has_replaced {
            let _compacting = shared.compacting.lock();
            shared.with(|open| {
                drop_stale(&open.db, |generation| generation < open.history.generation)
            })?;
        }
        Ok(())
    }
}

/// Keeps the last of several rows with the same key: all rows of a batch have the same sequence
/// number, so it may hold each key only once.
fn newest(rows: &[Row]) -> impl Iterator<Item = &Row> {
    let mut seen = HashSet::new();
    rows.iter().rev().filter(move |row| seen.insert((row.table as u32, row.key.as_ref())))
}

#[cfg(test)]
mod tests {
    use crate::prelude::*;
    use rustchat_chat::ids::NodeId;

    #[tokio::test]
    async fn the_disk_is_measured_after_each_page_of_copied_history() {
        let dir = tempfile::tempdir().unwrap();
        let store = crate::embedded::open(dir.path(), NodeId(1), None).unwrap();
        store.inner.gauge.forget();
        assert!(store.disk().is_none());
        store.begin_import(false).await.unwrap();
        store.import(Vec::new()).await.unwrap();
        assert!(store.disk().is_some(), "after a page of a snapshot");
        store.inner.gauge.forget();
        store.adopt(Vec::new()).await.unwrap();
        assert!(store.disk().is_some(), "after a page of a shard");
        store.close().await.unwrap();
    }
}
