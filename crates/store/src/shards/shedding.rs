//! Drops the rows of slots that a server no longer keeps.

use super::common::ExportedRuns;
use crate::history_row::HistoryRow;
use crate::{Extent, Removal, StoreError, UpkeepStore, deletions};
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::shards::{Slots, range_of, slot_of};

/// Messages and bytes that are dropped at a time: edits and deletions wait meanwhile.
const STEP_MESSAGES: u64 = 4096;
const STEP_BYTES: usize = 512 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shed {
    /// A snapshot, a backup or retention uses the history: try again later.
    Pinned,
    /// `bytes` of history were dropped. The next step begins at the seq `next`.
    Step { next: Seq, bytes: u64 },
}

/// Drops the first rows with these seqs that neither touch one of `slots` nor are common. The
/// state that has released their slots must be durable. A row that stays loses the deleted content
/// that a late write has restored.
///
/// # Errors
/// The store failed.
pub async fn shed(
    store: &dyn UpkeepStore,
    conversation: ConversationId,
    seqs: SeqRange,
    slots: Slots,
) -> Result<Shed, StoreError> {
    let from = seqs.from;
    let to = seqs.to.min(range_of(from).to);
    if from > to || slots.contains(slot_of(conversation, from)) {
        return Ok(Shed::Step { next: from.max(to.next()), bytes: 0 });
    }
    store.reclaim_if_due().await?;
    let Some(_removing) = store.upkeep().remove().await else { return Ok(Shed::Pinned) };
    let applied = store.checkpoint_index();
    let mut page = store.history(conversation, SeqRange::new(from, to), 1).await?;
    if let Some(&(first, _)) = page.first() {
        let end = to.min(first.max(from).saturating_add(STEP_MESSAGES - 1));
        page = store.history(conversation, SeqRange::new(from, end), STEP_BYTES).await?;
    }
    let sizes: Vec<u64> = page.iter().map(|(_, value)| value.len() as u64).collect();
    let mut rows = HistoryRow::decode_all(page)?;
    let mut cleared = deletions::clear_copies(store, &mut rows, Seq::MAX).await?;
    let exported = ExportedRuns::of_stored(store, &rows).await?;
    let mut begin = rows.first().map_or(from, |row| row.first.min(from));
    let end = rows.last().map_or(to, |row| row.last);
    let mut spans = Vec::new();
    let mut keys = Vec::new();
    let mut bytes = 0;
    for (row, size) in rows.iter().zip(sizes) {
        // Such a row belongs to a snapshot, or is being committed.
        let is_of_later_entry = row.index > applied;
        if is_of_later_entry || row.touches(slots) || exported.is_common(&row.runs) {
            spans.push(SeqRange::new(begin, row.first.previous()));
            begin = row.last + 1;
        } else {
            let key = row.key();
            cleared.retain(|one| one.row.key != key);
            keys.extend(row.keys());
            bytes += size;
        }
    }
    spans.push(SeqRange::new(begin, end));
    spans.retain(|span| !span.is_empty());
    let extent = Extent::Spans { conversation, spans, applied };
    store.remove(Removal { extent, keys, cleared }).await?;
    Ok(Shed::Step { next: end.next(), bytes })
}
