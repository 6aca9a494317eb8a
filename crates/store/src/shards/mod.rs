//! Lets a store hold a part of the history: the rows that touch its slots, and the common rows,
//! which every server stores. Outside its complete slots, a store may also have rows that a late
//! write has restored with deleted content: see [`super::clear_deleted`].

mod adoption;
mod common;
mod shedding;

pub use adoption::Adoption;
pub(super) use common::has_changes;
pub use shedding::{Shed, shed};

use super::history_row::{HistoryRow, seqs_of};
use super::record::{Row, Table};
use super::{HistoryStore, StoreError};
use bytes::Bytes;
use common::ExportedRuns;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::rows::Write;
use rustchat_chat::shards::Slots;
use rustchat_wire::stored;
use std::collections::BTreeSet;

/// Leaves out the history of one log entry that is neither in these slots nor common.
pub fn retain_slots(slots: Slots, writes: &mut Vec<Write>, rows: &mut Vec<Row>) {
    if slots == Slots::ALL {
        return;
    }
    let exported = ExportedRuns::of_entry(writes);
    let dropped = writes.iter().filter_map(|write| {
        let Write::History { conversation, runs } = write else { return None };
        let stays = slots.overlaps(*conversation, seqs_of(runs)) || exported.is_common(runs);
        (!stays).then_some(*conversation)
    });
    let dropped: BTreeSet<ConversationId> = dropped.collect();
    if dropped.is_empty() {
        return;
    }
    writes.retain(|write| match write {
        Write::History { conversation, .. } => !dropped.contains(conversation),
        Write::SentIndex(sent) => !dropped.contains(&sent.conversation),
        _ => true,
    });
    rows.retain(|row| conversation_of(row).is_none_or(|id| !dropped.contains(&id)));
}

/// The rows in a page of [`crate::SnapshotStore::export`] that touch these slots, in their order.
/// `with_common` adds the common rows and the exports.
///
/// # Errors
/// The store or a row cannot be read.
pub async fn filter_page(
    store: &dyn HistoryStore,
    slots: Slots,
    with_common: bool,
    mut rows: Vec<Row>,
) -> Result<Vec<Row>, StoreError> {
    if !with_common {
        rows.retain(|row| conversation_of(row).is_some_and(|id| id.link().is_none()));
    }
    let mut dropped = outside(slots, &rows)?;
    if with_common {
        let exported = ExportedRuns::of_stored(store, &dropped).await?;
        dropped.retain(|row| !exported.is_common(&row.runs));
    }
    Ok(without(&dropped, rows))
}

/// The rows in a page of [`crate::SnapshotStore::export`] that every holder of these slots has.
///
/// # Errors
/// The store or a row cannot be read.
pub async fn required_rows(
    store: &dyn HistoryStore,
    slots: Slots,
    rows: Vec<Row>,
) -> Result<Vec<Row>, StoreError> {
    let mut dropped = outside(slots, &rows)?;
    let exported = ExportedRuns::of_stored(store, &dropped).await?;
    dropped.retain(|row| !exported.is_on_every_server(&row.runs));
    Ok(without(&dropped, rows))
}

/// The history among these rows that touches none of the slots.
fn outside(slots: Slots, rows: &[Row]) -> Result<Vec<HistoryRow>, StoreError> {
    if slots == Slots::ALL {
        return Ok(Vec::new());
    }
    let mut outside = HistoryRow::among(rows)?;
    outside.retain(|row| !row.touches(slots));
    Ok(outside)
}

pub(super) fn without(dropped: &[HistoryRow], mut rows: Vec<Row>) -> Vec<Row> {
    let keys: BTreeSet<_> = dropped.iter().flat_map(HistoryRow::keys).collect();
    if !keys.is_empty() {
        rows.retain(|row| !keys.contains(&(row.table, row.key.clone())));
    }
    rows
}

/// The values of the history among these rows.
pub fn history_values(rows: &mut [Row]) -> Vec<&mut Bytes> {
    rows.iter_mut().filter(|row| row.table == Table::History).map(|row| &mut row.value).collect()
}

/// The conversation of a row of the history or its indexes.
pub fn conversation_of(row: &Row) -> Option<ConversationId> {
    Some(match row.table {
        Table::History => stored::parse_history_key(&row.key).ok()?.0,
        Table::HistoryIndex => stored::parse_history_index_key(&row.key).ok()?.1,
        Table::SentIndex => {
            stored::decode_sent_index(&row.key, row.value.clone()).ok()?.conversation
        }
        _ => return None,
    })
}
