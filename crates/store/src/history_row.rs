//! A decoded row of the history, and the index rows that are written and removed with it.

use super::change_index::{self, DELETION, EDIT};
use super::record::{Row, Table};
use super::tables::unreadable;
use super::{StoreError, deletions};
use bytes::Bytes;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::message::{KIND_DELETION, KIND_REACTION, Run};
use rustchat_chat::shards::Slots;
use rustchat_chat::write::{SentIndex, Write};
use rustchat_wire::{WireError, stored};

/// The messages of one log entry in one conversation.
#[derive(Debug)]
pub(super) struct HistoryRow {
    pub index: u64,
    pub conversation: ConversationId,
    pub first: u64,
    pub last: u64,
    pub runs: Vec<Run>,
}

/// First and last seq of consecutive runs.
pub(super) fn seqs_of(runs: &[Run]) -> (u64, u64) {
    (runs.first().map_or(1, |run| run.first_seq), runs.last().map_or(0, Run::last_seq))
}

impl HistoryRow {
    pub(super) fn decode(value: Bytes) -> Result<Self, StoreError> {
        let (runs, index) = stored::decode_runs(value).map_err(unreadable)?;
        let run = runs.first().ok_or_else(|| unreadable(WireError::Field("history value")))?;
        let (first, last) = seqs_of(&runs);
        Ok(Self { index, conversation: run.conversation, first, last, runs })
    }

    /// Decodes a page of [`super::Store::history`].
    pub(super) fn decode_all(page: Vec<(u64, Bytes)>) -> Result<Vec<Self>, StoreError> {
        page.into_iter().map(|(_, value)| Self::decode(value)).collect()
    }

    pub(super) fn touches(&self, slots: Slots) -> bool {
        slots.touches(self.conversation, (self.first, self.last))
    }

    /// The keys of the row and of its index rows: by log entry, by send numbers, and by the
    /// messages that it changes.
    pub(super) fn keys(&self) -> Vec<(Table, Bytes)> {
        let mut keys = vec![
            (Table::History, stored::history_key(self.conversation, self.first)),
            (Table::HistoryIndex, stored::history_index_key(self.index, self.conversation)),
        ];
        for run in &self.runs {
            let last = SentIndex::of(run).last_number;
            keys.push((Table::SentIndex, stored::sent_index_key(run.device, run.group, last)));
            for (body, seq) in run.bodies.iter().zip(run.first_seq..) {
                let Some(message) = body.refers_to.filter(|_| body.is_change()) else { continue };
                let kind = if body.kind == KIND_DELETION { DELETION } else { EDIT };
                let rows = change_index::rows(kind, &message, (run.conversation, seq));
                keys.extend(rows.map(|row| (row.table, row.key)));
                // A tombstone may have been a reaction.
                if body.kind == KIND_REACTION || body.is_deleted() {
                    let row = change_index::reaction_row(&message, (run.conversation, seq));
                    keys.push((row.table, row.key));
                }
            }
        }
        keys
    }

    /// The row and its index rows. The row of the history index comes last, because its presence
    /// implies that of the others.
    pub(super) fn encode(self) -> Vec<Row> {
        let Self { index, conversation, runs, .. } = self;
        let mut rows: Vec<Row> = deletions::index_rows(&deletions::changes(&runs)).collect();
        rows.extend(change_index::reaction_rows(&runs));
        for run in &runs {
            rows.extend(stored::rows(index, &Write::SentIndex(SentIndex::of(run))));
        }
        rows.extend(stored::rows(index, &Write::History { conversation, runs }));
        rows
    }
}
