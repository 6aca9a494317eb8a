//! Takes deleted messages out of the unread counts of rooms. A deletion names its message by ID,
//! and only the history has that message's seq. So apply records where deletions are, and the
//! leader looks their messages up and proposes the seqs.

use crate::changes::Changes;
use crate::command::ResolveDeletions;
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ConversationId, Seq, SeqRange};
use crate::limits;
use crate::state::State;

impl State {
    /// The rooms with deletions whose messages still count, and the seqs among which these are.
    pub fn unresolved_deletions(&self) -> impl Iterator<Item = (ConversationId, SeqRange)> {
        let rooms = self.room_index.unresolved.iter().filter_map(|id| self.room(*id));
        rooms.filter_map(|room| Some((room.row.id, room.row.unresolved_deletions?)))
    }

    /// Records that the message with this seq is a deletion.
    pub(crate) fn add_deletion(&mut self, id: ConversationId, seq: Seq) {
        let Some(room) = self.rooms.get_mut(&id) else { return };
        room.row.unresolved_deletions.get_or_insert(SeqRange::new(seq, seq)).to = seq;
        self.room_index.unresolved.insert(id);
    }

    pub(crate) fn resolve_deletions(&mut self, changes: &mut Changes, found: &ResolveDeletions) {
        if !self.supports(Feature::StrictChanges) {
            return;
        }
        let Some(row) = self.room(found.room).map(|room| &room.row) else { return };
        let Some(open) = row.unresolved_deletions.filter(|open| open.from <= found.upto) else {
            return;
        };
        let is_valid = |seqs: &&SeqRange| seqs.from >= Seq::FIRST && seqs.to <= row.last_seq;
        let deleted = merged(row.deleted.iter().chain(found.deleted.iter().filter(is_valid)));
        if deleted != row.deleted {
            changes.events.push(Event::RoomChanged { room: found.room });
        }
        self.edit_room(changes, found.room, |row| {
            row.deleted = deleted;
            let rest = SeqRange::new(found.upto.saturating_add(1), open.to);
            row.unresolved_deletions = (found.upto < open.to).then_some(rest);
        });
    }
}

/// The seqs as ranges that do not touch, in order; only the last [`limits::ROOM_DELETED`].
pub fn merged<'a>(ranges: impl Iterator<Item = &'a SeqRange>) -> Vec<SeqRange> {
    let mut all: Vec<SeqRange> = ranges.copied().filter(|seqs| !seqs.is_empty()).collect();
    all.sort_by_key(|seqs| seqs.from);
    all.dedup_by(|next, last| {
        let touches = next.from <= last.to.saturating_add(1);
        if touches {
            last.to = last.to.max(next.to);
        }
        touches
    });
    all.split_off(all.len().saturating_sub(limits::ROOM_DELETED))
}
