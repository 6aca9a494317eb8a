//! The indexes by which table-based stores find edits, deletions, reactions and replies, and the
//! lookups in them.
//!
//! [`Table::Edits`] has everything that refers to a message under one prefix. Version 0.2.0 reads
//! only that table, so it also gets the deletions. Reactions and replies are only in
//! [`Table::Changes`].

use super::changes::{self, Change, ChangeKind};
use super::history_row::HistoryRow;
use super::record::{Row, Table};
use super::tables::{self, Tables};
use super::{ChangePosition, HistoryPosition, Lookup, StoreError, unreadable};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::links::{Export, LinkNumber};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::rows::{SentIndex, Write};
use rustchat_wire::{history_filter, stored};
use std::ops::{Bound, ControlFlow};

/// The kind of an index row, and its value: an edit or an export, a deletion, a reaction or a
/// reply.
pub(super) const EDIT: &[u8] = &[1];
pub(super) const DELETION: &[u8] = &[2];
const REACTION: &[u8] = &[3];
const REPLY: &[u8] = &[4];

/// Bytes of the position at the end of a key.
const POSITION_BYTES: usize = 16;
const FIRST: HistoryPosition = HistoryPosition { conversation: ConversationId(0), seq: Seq::ZERO };
const LAST: HistoryPosition =
    HistoryPosition { conversation: ConversationId(u64::MAX), seq: Seq::MAX };

/// The rows of one kind in one of the two tables.
#[derive(Clone, Copy)]
struct ChangeIndex {
    table: Table,
    kind: &'static [u8],
}

const EDITS_AND_EXPORTS: ChangeIndex = ChangeIndex { table: Table::Edits, kind: EDIT };
const EDITS: ChangeIndex = ChangeIndex { table: Table::Changes, kind: EDIT };
const DELETIONS: ChangeIndex = ChangeIndex { table: Table::Changes, kind: DELETION };
const REACTIONS: ChangeIndex = ChangeIndex { table: Table::Changes, kind: REACTION };
const REPLIES: ChangeIndex = ChangeIndex { table: Table::Changes, kind: REPLY };

impl ChangeIndex {
    fn key(self, message: &MessageId, position: HistoryPosition) -> Bytes {
        let key = stored::edits_key(message, position.conversation, position.seq);
        match self.table {
            Table::Edits => key,
            _ => [self.kind, &message.origin.0[..], &key[..]].concat().into(),
        }
    }

    fn row(self, message: &MessageId, position: HistoryPosition) -> Row {
        Row {
            table: self.table,
            key: self.key(message, position),
            value: Bytes::from_static(self.kind),
        }
    }

    /// Finds the rows of consecutive messages, from a position of the first to one of the last.
    fn scan(
        self,
        tables: &dyn Tables,
        ids: &[MessageId],
        from: HistoryPosition,
        to: HistoryPosition,
        found: &mut Vec<ChangePosition>,
    ) -> Result<(), StoreError> {
        let Some((first, last)) = ids.first().zip(ids.last()) else { return Ok(()) };
        let range = (Bound::Included(self.key(first, from)), Bound::Included(self.key(last, to)));
        tables.scan(self.table, range, &mut |key, value| {
            let position @ HistoryPosition { conversation, seq } = position_in(&key)?;
            let at = ids.partition_point(|id| self.key(id, position) < key);
            if let Some(&message) = ids.get(at)
                && value == self.kind
            {
                found.push(ChangePosition { message, conversation, seq });
            }
            Ok(ControlFlow::Continue(()))
        })
    }

    fn all(
        self,
        tables: &dyn Tables,
        ids: &[MessageId],
    ) -> Result<Vec<ChangePosition>, StoreError> {
        let follows = |a: &MessageId, b: &MessageId| {
            a.number.checked_add(1).is_some_and(|number| *b == MessageId { number, ..*a })
        };
        let mut found = Vec::new();
        for ids in ids.chunk_by(follows) {
            self.scan(tables, ids, FIRST, LAST, &mut found)?;
        }
        Ok(found)
    }
}

pub(super) fn position_in(key: &[u8]) -> Result<HistoryPosition, StoreError> {
    let (_, position) = key.split_at(key.len().saturating_sub(POSITION_BYTES));
    let (conversation, seq) = stored::parse_history_key(position).map_err(unreadable)?;
    Ok(HistoryPosition { conversation, seq })
}

/// The index rows of an edit or a deletion of `message`.
pub(super) fn rows(
    kind: &'static [u8],
    message: &MessageId,
    position: HistoryPosition,
) -> [Row; 2] {
    [Table::Edits, Table::Changes].map(|table| ChangeIndex { table, kind }.row(message, position))
}

/// The index rows of the reactions and replies in these runs.
pub(super) fn reference_rows(runs: &[Run]) -> impl Iterator<Item = Row> + '_ {
    runs.iter().flat_map(|run| {
        run.messages().filter_map(|(seq, body)| {
            let position = HistoryPosition { conversation: run.conversation, seq };
            Some(match body.kind {
                BodyKind::Reaction => REACTIONS.row(&body.refers_to?, position),
                _ => REPLIES.row(&body.thread_parent()?, position),
            })
        })
    })
}

/// Like [`reference_rows`], for encoded rows of history.
pub(super) fn references_in_rows(rows: &[Row]) -> Result<Vec<Row>, StoreError> {
    let mut all = Vec::new();
    for row in rows {
        if row.table == Table::History && history_filter::may_have_references(&row.value) {
            all.extend(reference_rows(&HistoryRow::decode(row.value.clone())?.runs));
        }
    }
    Ok(all)
}

/// See [`crate::HistoryStore::edits`].
pub(super) fn edits(
    tables: &dyn Tables,
    ids: &[MessageId],
) -> Result<Vec<ChangePosition>, StoreError> {
    EDITS_AND_EXPORTS.all(tables, ids)
}

/// See [`crate::HistoryStore::deletions`].
pub(super) fn deletions(
    tables: &dyn Tables,
    ids: &[MessageId],
) -> Result<Vec<ChangePosition>, StoreError> {
    DELETIONS.all(tables, ids)
}

/// See [`crate::HistoryStore::look_up`].
pub(super) fn look_up(
    tables: &dyn Tables,
    lookup: &Lookup,
) -> Result<Vec<ChangePosition>, StoreError> {
    let mut found = Vec::new();
    match lookup {
        Lookup::Messages(ids) => return messages(tables, ids),
        Lookup::Reactions(ids) => return REACTIONS.all(tables, ids),
        Lookup::Replies(ids) => return REPLIES.all(tables, ids),
        Lookup::EditsAfter(positions) => {
            for &ChangePosition { message, conversation, seq } in positions {
                let from = HistoryPosition { conversation, seq: seq.next() };
                let to = HistoryPosition { conversation, seq: Seq::MAX };
                EDITS.scan(tables, &[message], from, to, &mut found)?;
            }
        }
        Lookup::DeletionBefore(positions) => {
            for change in positions {
                let key = |seq| {
                    DELETIONS.key(
                        &change.message,
                        HistoryPosition { conversation: change.conversation, seq },
                    )
                };
                let last =
                    tables.last(Table::Changes, key(Seq::ZERO), key(change.seq.previous()))?;
                if let Some((key, _)) = last {
                    found.push(ChangePosition { seq: position_in(&key)?.seq, ..*change });
                }
            }
        }
        Lookup::Written(ids) => {
            if tables::has_exports(tables)? {
                // The IDs that stand for other clusters sort after those of conversations.
                let links =
                    HistoryPosition { conversation: LinkNumber::ZERO.conversation(), ..FIRST };
                for id in ids {
                    EDITS_AND_EXPORTS.scan(tables, &[*id], links, LAST, &mut found)?;
                }
            }
        }
    }
    Ok(found)
}

fn messages(tables: &dyn Tables, ids: &[MessageId]) -> Result<Vec<ChangePosition>, StoreError> {
    let mut found = Vec::new();
    let mut run: Option<SentIndex> = None;
    for &message in ids {
        let MessageId { device, group, number, .. } = message;
        let is_in_run = run.is_some_and(|run| {
            (run.device, run.group) == (device, group)
                && (run.first_number..=run.last_number).contains(&number)
        });
        if !is_in_run {
            run = tables::sent_index(tables, device, group, number)?;
        }
        if let Some(run) = run {
            let seq = run.first_seq + (number - run.first_number);
            found.push(ChangePosition { message, conversation: run.conversation, seq });
        }
    }
    Ok(found)
}

/// See [`crate::HistoryStore::outlines`].
pub(super) fn outlines(
    tables: &dyn Tables,
    positions: &[HistoryPosition],
) -> Result<Vec<Bytes>, StoreError> {
    let mut values = Vec::new();
    let mut read_upto = FIRST;
    for &position in positions {
        let HistoryPosition { conversation, seq } = position;
        if position <= read_upto {
            continue;
        }
        let key = |seq| stored::history_key(conversation, seq);
        let Some((_, value)) = tables.last(Table::History, key(Seq::ZERO), key(seq))? else {
            continue;
        };
        let last = HistoryRow::decode(value.clone())?.last;
        if last >= seq {
            read_upto = HistoryPosition { conversation, seq: last };
            values.push(value);
        }
    }
    Ok(values)
}

/// The index rows by which table-based stores find these edits and deletions.
pub(super) fn index_rows(changes: &[Change]) -> impl Iterator<Item = Row> + '_ {
    let rows = changes.iter().filter_map(|change| {
        let kind = match change.kind {
            ChangeKind::Edit => EDIT,
            ChangeKind::Deletion => DELETION,
            ChangeKind::Deleted => return None,
        };
        let position = HistoryPosition { conversation: change.conversation, seq: change.seq };
        Some(rows(kind, &change.message, position))
    });
    rows.flatten()
}

/// The index rows by which table-based stores find the exports of messages that were written for
/// rooms of another cluster.
pub(crate) fn written_rows(link: LinkNumber, first: u64, items: &[Export]) -> Vec<Row> {
    let conversation = link.conversation();
    let mut rows = Vec::new();
    for (item, position) in items.iter().zip(first..) {
        let Some(run) = item.written() else { continue };
        rows.extend((0..run.count()).map(|offset| Row {
            table: Table::Edits,
            key: stored::edits_key(&run.id(offset), conversation, Seq(position)),
            value: Bytes::from_static(EDIT),
        }));
    }
    rows
}

/// Like [`written_rows`], for encoded rows of exports.
///
/// # Errors
/// `Corrupt` if a row cannot be read.
pub(super) fn written_in_rows(rows: &[Row]) -> Result<Vec<Row>, StoreError> {
    let mut all = Vec::new();
    for row in rows.iter().filter(|row| row.table == Table::Exports) {
        let (link, first) = stored::parse_exports_key(&row.key).map_err(unreadable)?;
        let (_, items) = stored::decode_exports(row.value.clone()).map_err(unreadable)?;
        all.append(&mut written_rows(link, first, &items));
    }
    Ok(all)
}

impl HistoryRow {
    /// The keys of the row and of its index rows: by log entry, by send numbers, and by the
    /// messages that it changes.
    pub(super) fn keys(&self) -> Vec<(Table, Bytes)> {
        let mut keys = vec![
            (Table::History, self.key()),
            (Table::HistoryIndex, stored::history_index_key(self.index, self.conversation)),
        ];
        for run in &self.runs {
            let last = SentIndex::of(run).last_number;
            keys.push((Table::SentIndex, stored::sent_index_key(run.device, run.group, last)));
            for (seq, body) in run.messages().filter(|(_, body)| body.is_change()) {
                let Some(message) = body.refers_to else { continue };
                let position = HistoryPosition { conversation: run.conversation, seq };
                let kind = if body.kind == BodyKind::Deletion { DELETION } else { EDIT };
                let rows = rows(kind, &message, position);
                keys.extend(rows.map(|row| (row.table, row.key)));
                // A tombstone may have been a reaction.
                if body.is_deleted() {
                    let row = REACTIONS.row(&message, position);
                    keys.push((row.table, row.key));
                }
            }
        }
        keys.extend(reference_rows(&self.runs).map(|row| (row.table, row.key)));
        keys
    }

    /// The row and its index rows. The row of the history index comes last, because its presence
    /// implies that of the others.
    pub(super) fn encode(self) -> Vec<Row> {
        let Self { index, conversation, runs, .. } = self;
        let mut rows: Vec<Row> = index_rows(&changes::changes(&runs)).collect();
        rows.extend(reference_rows(&runs));
        for run in &runs {
            rows.extend(stored::rows(index, &Write::SentIndex(SentIndex::of(run))));
        }
        rows.extend(stored::rows(index, &Write::History { conversation, runs }));
        rows
    }
}
