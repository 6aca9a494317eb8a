//! The applied state of the store in memory.

use super::space::bytes_of;
use super::{Data, Inner, Memory, failed};
use crate::record::{Checkpoint, LogId, Row, Table};
use crate::{StateStore, StoreError, changes, deletions, tables};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;
use std::collections::VecDeque;

#[derive(Default)]
pub(super) struct State {
    pub(super) checkpoint: Checkpoint,
    pub(super) data: Data,
    /// The last entry of the most recently installed snapshot.
    pub(super) installed: Option<LogId>,
    /// Oldest first.
    unsynced: VecDeque<Undo>,
}

/// Takes one commit back.
struct Undo {
    before: Checkpoint,
    /// The keys that it wrote, each with its earlier value.
    rows: Vec<(Table, Bytes, Option<Bytes>)>,
}

impl State {
    /// Whether a commit up to `id` is not durable.
    pub(super) fn lags(&self, id: LogId) -> bool {
        self.unsynced.front().is_some_and(|undo| undo.before.applied < Some(id))
    }

    /// For a change that is durable at once, as everything before it then is.
    pub(super) fn durably(&mut self) -> &mut Self {
        self.unsynced.clear();
        self
    }

    pub(super) fn set_checkpoint(&mut self, checkpoint: Checkpoint) {
        if let Some(applied) = checkpoint.applied {
            self.data.hashes.insert(applied.index, checkpoint.hash);
        }
        self.checkpoint = checkpoint;
    }

    /// A copy without the last `lost(unsynced commits)`.
    pub(super) fn recovered(&self, lost: impl FnOnce(usize) -> usize) -> Self {
        let mut data = self.data.clone();
        let mut checkpoint = &self.checkpoint;
        for undo in self.unsynced.iter().rev().take(lost(self.unsynced.len())) {
            if let Some(applied) = checkpoint.applied {
                data.hashes.remove(&applied.index);
            }
            checkpoint = &undo.before;
            for (table, key, before) in undo.rows.iter().rev() {
                let rows = data.tables.entry(*table).or_default();
                match before {
                    Some(value) => rows.insert(key.clone(), value.clone()),
                    None => rows.remove(key),
                };
            }
        }
        Self { checkpoint: checkpoint.clone(), data, installed: self.installed, ..Self::default() }
    }

    fn commit(&mut self, checkpoint: Checkpoint, rows: Vec<Row>) {
        let put = |Row { table, key, value }| {
            let before = self.data.tables.entry(table).or_default().insert(key.clone(), value);
            (table, key, before)
        };
        let rows = rows.into_iter().map(put).collect();
        self.unsynced.push_back(Undo { before: self.checkpoint.clone(), rows });
        self.set_checkpoint(checkpoint);
    }
}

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
        inner.state.unsynced.retain(|undo| undo.before.applied >= applied);
        inner.space.flush()
    }

    async fn load(&self) -> Result<Vec<Write>, StoreError> {
        tables::load(&*self.lock())
    }

    async fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError> {
        Ok(self.lock().state.data.hashes.get(&index).copied())
    }
}
