//! The tables of the store in memory, which can undo the commits that are not synced.

use crate::record::{Checkpoint, LogId, Row, Table};
use bytes::Bytes;
use rustchat_chat::ids::LogIndex;
use std::collections::{BTreeMap, VecDeque};

pub(super) type Rows = BTreeMap<Bytes, Bytes>;

#[derive(Clone, Default)]
pub(super) struct TableData {
    pub(super) tables: BTreeMap<Table, Rows>,
    pub(super) hashes: BTreeMap<LogIndex, [u8; 32]>,
}

impl TableData {
    pub(super) fn bytes(&self) -> u64 {
        self.tables.values().flatten().map(|(key, value)| (key.len() + value.len()) as u64).sum()
    }
}

#[derive(Default)]
pub(super) struct MemoryState {
    pub(super) checkpoint: Checkpoint,
    pub(super) data: TableData,
    /// The last entry of the most recently installed snapshot.
    pub(super) installed: Option<LogId>,
    /// Oldest first.
    unsynced: VecDeque<CommitUndo>,
}

/// Takes one commit back.
struct CommitUndo {
    before: Checkpoint,
    /// The keys that it wrote, each with its earlier value.
    rows: Vec<(Table, Bytes, Option<Bytes>)>,
}

impl MemoryState {
    /// Whether a commit up to `id` is not durable.
    pub(super) fn lags(&self, id: LogId) -> bool {
        self.unsynced.front().is_some_and(|undo| undo.before.applied < Some(id))
    }

    /// Records that the commits up to `applied` are durable.
    pub(super) fn synced(&mut self, applied: Option<LogId>) {
        self.unsynced.retain(|undo| undo.before.applied >= applied);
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

    pub(super) fn commit(&mut self, checkpoint: Checkpoint, rows: Vec<Row>) {
        let put = |Row { table, key, value }| {
            let before = self.data.tables.entry(table).or_default().insert(key.clone(), value);
            (table, key, before)
        };
        let rows = rows.into_iter().map(put).collect();
        self.unsynced.push_back(CommitUndo { before: self.checkpoint.clone(), rows });
        self.set_checkpoint(checkpoint);
    }
}
