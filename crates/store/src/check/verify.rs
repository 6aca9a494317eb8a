//! Checks that a stopped server's data is consistent: the log, the checkpoint, the history and the
//! rolling hash.

use super::deletions::Deletions;
use super::exports::Exports;
use super::{Decode, Replay, Seqs, StoreSummary};
use crate::history_row::HistoryRow;
use crate::record::{LogBounds, LogEntry, Row, Table};
use crate::shards::has_changes;
use crate::{Removals, StoreError, unreadable};
use rustchat_chat::ids::LogIndex;
use rustchat_chat::shards::Slots;
use rustchat_chat::state::State;
use rustchat_wire::stored;
use std::collections::BTreeMap;

/// The first inconsistency between the log, its bounds and the checkpoint.
pub(super) fn log(head: &StoreSummary, entries: &BTreeMap<LogIndex, LogEntry>) -> Option<String> {
    let LogBounds { purged, last } = head.bounds;
    let mut next = purged.map_or(LogIndex::ZERO, |id| id.index + 1);
    let mut term = purged.map_or(0, |id| id.term);
    for (index, entry) in entries {
        if *index != next || entry.id.index != *index {
            return Some(format!("the log has no entry {next}"));
        }
        if entry.id.term < term {
            return Some(format!("entry {index} of the log has an older term than the one before"));
        }
        next = *index + 1;
        term = entry.id.term;
    }
    let end = last.map_or(LogIndex::ZERO, |id| id.index + 1);
    if next != end {
        return Some(format!("the log ends before entry {next}, but was written up to {end}"));
    }
    if let Some(applied) = head.checkpoint.applied {
        if Some(applied) > last {
            return Some(format!(
                "the state has applied entry {}, which the log lacks",
                applied.index
            ));
        }
        if purged.is_some_and(|purged| purged.index > applied.index) {
            return Some(format!("the log begins after entry {}, the last applied", applied.index));
        }
        if entries.get(&applied.index).is_some_and(|entry| entry.id != applied) {
            return Some(format!("entry {} of the log is not the one applied", applied.index));
        }
    }
    None
}

/// Checks the history of every conversation for missing seqs.
#[derive(Default)]
pub(super) struct HistoryCheck {
    pub seqs: Seqs,
    exports: Exports,
    digest: Digest,
    removals: Removals,
    /// The slots whose messages must all be present.
    complete: Slots,
}

/// A hash of history rows, ordered by entry and conversation.
#[derive(Default)]
struct Digest(blake3::Hasher);

impl Digest {
    /// Adds a row, if the server must have it.
    fn take(&mut self, row: Row, removals: &Removals, complete: Slots) -> Result<(), StoreError> {
        let Some(row) = removals.comparable(row)? else { return Ok(()) };
        if complete != Slots::ALL && row.table == Table::History {
            let row = HistoryRow::decode(row.value.clone())?;
            if !row.touches(complete) && !has_changes(&row.runs) {
                return Ok(());
            }
        }
        for part in [&row.key, &row.value] {
            self.0.update(&(part.len() as u64).to_be_bytes());
            self.0.update(part);
        }
        Ok(())
    }
}

impl HistoryCheck {
    pub(super) fn new(state: &State, held_slots: Slots) -> Self {
        let complete = held_slots - state.shards().incomplete;
        Self { removals: Removals::of(state), complete, ..Self::default() }
    }

    /// Adds the next row, in export order.
    pub(super) fn row(&mut self, row: &Row) -> Result<(), StoreError> {
        self.digest.take(row.clone(), &self.removals, self.complete)
    }

    /// Adds the next row of exports to another cluster, in export order.
    ///
    /// # Errors
    /// If the row cannot be decoded.
    pub(super) fn add_exports(&mut self, row: &Row) -> Result<(), StoreError> {
        self.row(row)?;
        self.exports.take(row).map_err(unreadable)
    }

    /// The first inconsistency within the history, or between it and the state.
    pub(super) fn end(&self, state: &State) -> Option<String> {
        self.seqs.end(state, self.complete).or_else(|| self.exports.end(state))
    }
}

/// Applies the log from its first entry on, if it was never purged, and compares the results.
///
/// # Errors
/// If an entry cannot be decoded.
pub(super) fn replay(
    head: &StoreSummary,
    entries: &BTreeMap<LogIndex, LogEntry>,
    small: &State,
    history: &HistoryCheck,
    decode: Decode<'_>,
) -> Result<(Replay, Option<String>), StoreError> {
    let Some(applied) = head.checkpoint.applied else { return Ok((Replay::Whole, None)) };
    if head.bounds.purged.is_some() {
        return Ok((Replay::Recorded, None));
    }
    let mut state = State::default();
    let mut hash = [0; 32];
    let mut replayed = Vec::new();
    let mut deletions = Deletions::default();
    for (index, entry) in entries.range(..=applied.index) {
        let (at_ms, commands) = decode(entry)?;
        let mut rows: Vec<Row> = Vec::new();
        // Raft's own entries change nothing, not even the state's time.
        if !commands.is_empty() {
            let writes = state.apply(at_ms, &commands).writes;
            deletions.take(&writes);
            rows.extend(writes.iter().flat_map(|write| stored::rows(*index, write)));
        }
        hash = stored::next_hash(&hash, &rows);
        rows.retain(|row| matches!(row.table, Table::History | Table::Exports));
        // The order in which a store exports rows.
        rows.sort_by_key(|row| row.table);
        replayed.append(&mut rows);
    }
    let mut digest = Digest::default();
    for row in replayed {
        digest.take(deletions.carried_out(row)?, &history.removals, history.complete)?;
    }
    let broken = if hash != head.checkpoint.hash {
        Some(format!(
            "the rolling hash at entry {} differs from a replay of the log",
            applied.index
        ))
    } else if !state.rows().eq(small.rows()) {
        Some(format!("the state at entry {} differs from a replay of the log", applied.index))
    } else if digest.0.finalize() != history.digest.0.finalize() {
        Some("the messages, or the exports to other clusters, differ from the log".to_owned())
    } else {
        None
    };
    Ok((Replay::Whole, broken))
}
