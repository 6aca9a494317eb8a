//! Finds what a snapshot deletes in the history and exports that its receiver has already.

use super::changes::{Change, ChangeKind};
use super::deletions::or_postpone;
use super::record::{Row, Table};
use super::{Cleared, HistoryStore, StoreError, deletions, format, unreadable};
use parking_lot::Mutex;
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_chat::rows::{Sent, Unplaced, Write};
use rustchat_chat::state::State;
use rustchat_wire::stored;
use std::ops::Range;

/// The deletions in a snapshot that is being received. Its own history has no deleted content.
#[derive(Debug, Default)]
pub struct Received(Mutex<Option<Vec<Change>>>);

impl Received {
    /// Begins a snapshot, which has `all` of the history or adds to the earlier one.
    pub fn begin(&self, all: bool) {
        *self.0.lock() = (!all).then(Vec::new);
    }

    pub fn add(&self, changes: &[Change]) {
        if let Some(deletions) = &mut *self.0.lock() {
            deletions.extend(changes.iter().filter(|change| change.kind != ChangeKind::Edit));
        }
    }

    /// Ends the snapshot, whose small state is not installed yet. Returns the rows that change.
    /// Refuses a state of a newer format.
    pub async fn finish(
        &self,
        store: &dyn HistoryStore,
        state: &[Row],
    ) -> Result<Vec<Cleared>, StoreError> {
        format::check_rows(state)?;
        let Some(changes) = self.0.lock().take() else { return Ok(Vec::new()) };
        let removed = sequenced_and_cut(store, state).await?;
        let cleared = deletions::cleared_by_snapshot(store, &changes, &removed).await;
        Ok(or_postpone(store, cleared).await?.unwrap_or_default())
    }
}

/// Messages for rooms of other clusters that still wait for their seq in the store, but not in the
/// new state, and that retention may have removed meanwhile. No history row would lead to their
/// exports.
async fn sequenced_and_cut(
    store: &dyn HistoryStore,
    state: &[Row],
) -> Result<Vec<MessageId>, StoreError> {
    let is_cut_copy = |row| {
        matches!(stored::write_of(row), Ok(Write::Room(room))
            if room.original.is_some() && room.space.removed_upto > Seq::ZERO)
    };
    let mut ids = Vec::new();
    if !state.iter().filter(|row| row.table == Table::Rooms).any(is_cut_copy) {
        return Ok(ids);
    }
    let mut old = State::default();
    let mut new = State::default();
    store.load().await?.into_iter().for_each(|write| old.load(write));
    for row in state {
        new.load(stored::write_of(row).map_err(unreadable)?);
    }
    for write in old.rows() {
        let Write::Sent(sent) = write else { continue };
        let Sent { device, group, .. } = sent;
        let origin = old.meta().cluster;
        for unplaced in sent.unplaced.iter().filter(|unplaced| unplaced.refusal.is_none()) {
            // The messages got their seqs behind the room's old end.
            let may_be_cut = Some(new.removed_upto(unplaced.room)) > old.last_seq(unplaced.room);
            if may_be_cut {
                let waiting =
                    numbers(unplaced).map(|number| MessageId { origin, device, group, number });
                ids.extend(waiting.filter(|id| !waits_for_seq(&new, id)));
            }
        }
    }
    Ok(ids)
}

fn waits_for_seq(state: &State, id: &MessageId) -> bool {
    let Some(sent) = state.sent(id.device, id.group) else { return false };
    sent.unplaced.iter().any(|unplaced| numbers(unplaced).contains(&id.number))
}

const fn numbers(unplaced: &Unplaced) -> Range<u64> {
    unplaced.first_number..unplaced.first_number + unplaced.count
}
