//! The log of the store in memory, which can undo what is not synced.

use crate::record::{LogBounds, LogEntry, LogId, Vote};
use rustchat_chat::ids::LogIndex;
use std::collections::{BTreeMap, VecDeque};

pub(super) type Entries = BTreeMap<LogIndex, LogEntry>;

#[derive(Default)]
pub(super) struct MemoryLog {
    pub(super) entries: Entries,
    pub(super) marks: LogMarks,
    /// Oldest first.
    unsynced: VecDeque<LogUndo>,
    /// The number of changes before those.
    pub(super) synced: u64,
    pub(super) bytes: u64,
}

/// Everything in a log besides its entries.
#[derive(Clone, Copy, Default)]
pub(super) struct LogMarks {
    pub(super) bounds: LogBounds,
    pub(super) vote: Option<Vote>,
    pub(super) committed: Option<LogId>,
}

/// Takes one change back.
struct LogUndo {
    before: LogMarks,
    added: Option<LogIndex>,
    removed: Entries,
}

impl MemoryLog {
    pub(super) const fn bounds(&self) -> LogBounds {
        self.marks.bounds
    }

    pub(super) fn next_index(&self) -> LogIndex {
        self.bounds().last.map_or(LogIndex::ZERO, |last| last.index + 1)
    }

    pub(super) fn id_at(&self, index: LogIndex) -> Option<LogId> {
        self.entries.get(&index).map(|entry| entry.id)
    }

    pub(super) fn stored_bytes(&self) -> u64 {
        self.entries.values().map(|entry| entry.payload.len() as u64).sum()
    }

    /// The number of changes so far.
    pub(super) fn changes(&self) -> u64 {
        self.synced + self.unsynced.len() as u64
    }

    /// Records that the first `changes` are durable.
    pub(super) fn synced(&mut self, changes: u64) {
        while self.synced < changes && self.unsynced.pop_front().is_some() {
            self.synced += 1;
        }
    }

    /// Whether an entry up to `index` waits for its sync.
    pub(super) fn lags(&self, index: LogIndex) -> bool {
        self.unsynced.iter().any(|undo| undo.added.is_some_and(|added| added <= index))
    }

    /// A copy without the last `lost(unsynced changes)`.
    pub(super) fn recovered(&self, lost: impl FnOnce(usize) -> usize) -> Self {
        let mut log = Self { entries: self.entries.clone(), marks: self.marks, ..Self::default() };
        for undo in self.unsynced.iter().rev().take(lost(self.unsynced.len())) {
            log.marks = undo.before;
            if let Some(added) = undo.added {
                log.entries.remove(&added);
            }
            log.entries.extend(undo.removed.clone());
        }
        log.bytes = log.stored_bytes();
        log
    }

    /// Records a change; the caller makes its part in the returned marks.
    pub(super) fn change(&mut self, added: Option<LogIndex>, removed: Entries) -> &mut LogMarks {
        self.unsynced.push_back(LogUndo { before: self.marks, added, removed });
        &mut self.marks
    }

    fn last_entry(&self) -> Option<LogId> {
        self.entries.last_key_value().map(|(_, entry)| entry.id)
    }

    /// Returns false if there was nothing to remove.
    pub(super) fn truncate(&mut self, from: LogIndex) -> bool {
        let removed = self.entries.split_off(&from);
        if removed.is_empty() {
            return false;
        }
        let last = self.last_entry().or(self.bounds().purged);
        self.change(None, removed).bounds.last = last;
        true
    }

    pub(super) fn purge(&mut self, upto: LogId) {
        if self.bounds().purged.is_some_and(|purged| purged.index >= upto.index) {
            return;
        }
        // If the entry at this index is not `upto`, the entries after it belong to another history.
        if self.id_at(upto.index).is_some_and(|ours| ours != upto) {
            self.truncate(LogIndex::ZERO);
        }
        let rest = self.entries.split_off(&(upto.index + 1));
        let removed = std::mem::replace(&mut self.entries, rest);
        let last = self.last_entry().or(Some(upto));
        self.change(None, removed).bounds = LogBounds { purged: Some(upto), last };
        self.bytes = 0;
    }
}
