//! A decoded row of the history.

use super::record::{Row, Table};
use super::{StoreError, unreadable};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, LogIndex, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::shards::Slots;
use rustchat_wire::{WireError, stored};

/// The messages of one log entry in one conversation.
#[derive(Debug)]
pub(super) struct HistoryRow {
    pub index: LogIndex,
    pub conversation: ConversationId,
    pub first: Seq,
    pub last: Seq,
    pub runs: Vec<Run>,
}

/// First and last seq of consecutive runs.
pub(super) fn seqs_of(runs: &[Run]) -> SeqRange {
    let from = runs.first().map_or(Seq::FIRST, |run| run.first_seq);
    SeqRange::new(from, runs.last().map_or(Seq::ZERO, Run::last_seq))
}

impl HistoryRow {
    pub(super) fn decode(value: Bytes) -> Result<Self, StoreError> {
        let (runs, index) = stored::decode_runs(value).map_err(unreadable)?;
        let run = runs.first().ok_or_else(|| unreadable(WireError::Field("history value")))?;
        let SeqRange { from: first, to: last } = seqs_of(&runs);
        Ok(Self { index, conversation: run.conversation, first, last, runs })
    }

    /// Decodes a page of [`crate::HistoryStore::history`].
    pub(super) fn decode_all(page: Vec<(Seq, Bytes)>) -> Result<Vec<Self>, StoreError> {
        page.into_iter().map(|(_, value)| Self::decode(value)).collect()
    }

    /// Decodes the history among these rows.
    pub(super) fn among(rows: &[Row]) -> Result<Vec<Self>, StoreError> {
        let history = rows.iter().filter(|row| row.table == Table::History);
        history.map(|row| Self::decode(row.value.clone())).collect()
    }

    pub(super) fn key(&self) -> Bytes {
        stored::history_key(self.conversation, self.first)
    }

    pub(super) fn to_row(&self) -> Row {
        let value = stored::encode_runs(&self.runs, self.index);
        Row { table: Table::History, key: self.key(), value }
    }

    pub(super) fn touches(&self, slots: Slots) -> bool {
        slots.overlaps(self.conversation, SeqRange::new(self.first, self.last))
    }
}
