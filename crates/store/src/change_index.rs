//! The indexes by which table-based stores find edits, deletions and reactions, and the lookups in
//! them.
//!
//! [`Table::Edits`] has everything that refers to a message under one prefix. Version 0.2.0 reads
//! only that table, so it also gets the deletions. Reactions are only in [`Table::Changes`].

use super::history_row::HistoryRow;
use super::record::{Row, Table};
use super::tables::{self, Tables, unreadable};
use super::{EditPlace, Lookup, Position, StoreError};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::message::{KIND_REACTION, Run};
use rustchat_chat::write::SentIndex;
use rustchat_wire::{history_filter, stored};
use std::ops::{Bound, ControlFlow};

/// The kind of an index row, and its value: an edit or an export, a deletion, or a reaction.
pub(super) const EDIT: &[u8] = &[1];
pub(super) const DELETION: &[u8] = &[2];
const REACTION: &[u8] = &[3];

/// Bytes of the position at the end of a key.
const POSITION_BYTES: usize = 16;
const FIRST: Position = (ConversationId(0), 0);
const LAST: Position = (ConversationId(u64::MAX), u64::MAX);

/// The rows of one kind in one of the two tables.
#[derive(Clone, Copy)]
struct Index {
    table: Table,
    kind: &'static [u8],
}

const EDITS_AND_EXPORTS: Index = Index { table: Table::Edits, kind: EDIT };
const EDITS: Index = Index { table: Table::Changes, kind: EDIT };
const DELETIONS: Index = Index { table: Table::Changes, kind: DELETION };
const REACTIONS: Index = Index { table: Table::Changes, kind: REACTION };

impl Index {
    fn key(self, message: &MessageId, (conversation, seq): Position) -> Bytes {
        let key = stored::edits_key(message, conversation, seq);
        match self.table {
            Table::Edits => key,
            _ => [self.kind, &message.origin.0[..], &key[..]].concat().into(),
        }
    }

    /// Finds the rows of consecutive messages, from a position of the first to one of the last.
    fn scan(
        self,
        tables: &dyn Tables,
        ids: &[MessageId],
        (from, to): (Position, Position),
        found: &mut Vec<EditPlace>,
    ) -> Result<(), StoreError> {
        let Some((first, last)) = ids.first().zip(ids.last()) else { return Ok(()) };
        let range = (Bound::Included(self.key(first, from)), Bound::Included(self.key(last, to)));
        tables.scan(self.table, range, &mut |key, value| {
            let (conversation, seq) = position_in(&key)?;
            let at = ids.partition_point(|id| self.key(id, (conversation, seq)) < key);
            let message = ids.get(at).filter(|_| value == self.kind);
            found.extend(message.map(|&message| EditPlace { message, conversation, seq }));
            Ok(ControlFlow::Continue(()))
        })
    }

    fn all(self, tables: &dyn Tables, ids: &[MessageId]) -> Result<Vec<EditPlace>, StoreError> {
        let follows = |a: &MessageId, b: &MessageId| {
            a.number.checked_add(1).is_some_and(|number| *b == MessageId { number, ..*a })
        };
        let mut found = Vec::new();
        for ids in ids.chunk_by(follows) {
            self.scan(tables, ids, (FIRST, LAST), &mut found)?;
        }
        Ok(found)
    }
}

pub(super) fn position_in(key: &[u8]) -> Result<Position, StoreError> {
    let (_, position) = key.split_at(key.len().saturating_sub(POSITION_BYTES));
    stored::parse_history_key(position).map_err(unreadable)
}

/// The index rows of an edit or a deletion of `message`.
pub(super) fn rows(kind: &'static [u8], message: &MessageId, position: Position) -> [Row; 2] {
    [Table::Edits, Table::Changes].map(|table| Row {
        table,
        key: Index { table, kind }.key(message, position),
        value: Bytes::from_static(kind),
    })
}

/// The index row of a reaction to `message`.
pub(super) fn reaction_row(message: &MessageId, position: Position) -> Row {
    let key = REACTIONS.key(message, position);
    Row { table: REACTIONS.table, key, value: Bytes::from_static(REACTION) }
}

/// The index rows of the reactions in these runs.
pub(super) fn reaction_rows(runs: &[Run]) -> impl Iterator<Item = Row> + '_ {
    runs.iter().flat_map(|run| {
        run.bodies.iter().zip(run.first_seq..).filter_map(move |(body, seq)| {
            let message = body.refers_to.filter(|_| body.kind == KIND_REACTION)?;
            Some(reaction_row(&message, (run.conversation, seq)))
        })
    })
}

/// Like [`reaction_rows`], for encoded rows of history.
pub(super) fn reactions_in_rows(rows: &[Row]) -> Result<Vec<Row>, StoreError> {
    let mut all = Vec::new();
    for row in rows {
        if row.table == Table::History && history_filter::may_have_subjects(&row.value) {
            all.extend(reaction_rows(&HistoryRow::decode(row.value.clone())?.runs));
        }
    }
    Ok(all)
}

/// See [`super::Store::edits`].
pub(super) fn edits(tables: &dyn Tables, ids: &[MessageId]) -> Result<Vec<EditPlace>, StoreError> {
    EDITS_AND_EXPORTS.all(tables, ids)
}

/// See [`super::Store::deletions`].
pub(super) fn deletions(
    tables: &dyn Tables,
    ids: &[MessageId],
) -> Result<Vec<EditPlace>, StoreError> {
    DELETIONS.all(tables, ids)
}

/// See [`super::Store::look_up`].
pub(super) fn look_up(tables: &dyn Tables, lookup: &Lookup) -> Result<Vec<EditPlace>, StoreError> {
    let mut found = Vec::new();
    match lookup {
        Lookup::Messages(ids) => return messages(tables, ids),
        Lookup::Reactions(ids) => return REACTIONS.all(tables, ids),
        Lookup::EditsAfter(places) => {
            for &EditPlace { message, conversation, seq } in places {
                let later = ((conversation, seq.saturating_add(1)), (conversation, u64::MAX));
                EDITS.scan(tables, &[message], later, &mut found)?;
            }
        }
        Lookup::DeletionBefore(places) => {
            for place in places {
                let key = |seq| DELETIONS.key(&place.message, (place.conversation, seq));
                let last = tables.last(Table::Changes, key(0), key(place.seq.saturating_sub(1)))?;
                if let Some((key, _)) = last {
                    found.push(EditPlace { seq: position_in(&key)?.1, ..*place });
                }
            }
        }
        Lookup::Written(ids) => {
            if tables::has_exports(tables)? {
                // The IDs that stand for other clusters sort after those of conversations.
                let links = ((ConversationId::of_link(0), 0), LAST);
                for id in ids {
                    EDITS_AND_EXPORTS.scan(tables, &[*id], links, &mut found)?;
                }
            }
        }
    }
    Ok(found)
}

fn messages(tables: &dyn Tables, ids: &[MessageId]) -> Result<Vec<EditPlace>, StoreError> {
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
            found.push(EditPlace { message, conversation: run.conversation, seq });
        }
    }
    Ok(found)
}

/// See [`super::Store::outlines`].
pub(super) fn outlines(
    tables: &dyn Tables,
    positions: &[Position],
) -> Result<Vec<Bytes>, StoreError> {
    let mut values = Vec::new();
    let mut read_upto = FIRST;
    for &(conversation, seq) in positions {
        if (conversation, seq) <= read_upto {
            continue;
        }
        let key = |seq| stored::history_key(conversation, seq);
        let Some((_, value)) = tables.last(Table::History, key(0), key(seq))? else { continue };
        let last = HistoryRow::decode(value.clone())?.last;
        if last >= seq {
            read_upto = (conversation, last);
            values.push(value);
        }
    }
    Ok(values)
}
