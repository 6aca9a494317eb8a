//! Delivered and read markers: a pair for each user and conversation, which only moves forward.

use crate::changes::Changes;
use crate::command::Advance;
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::{ConversationId, Seq, UserId};
use crate::rooms::RoomState;
use crate::rows::{MarkerPair, RoomMember};
use crate::state::State;

/// Maximum number of read times per user. They are in the user's row, which each update rewrites.
const READ_TIMES: usize = 256;

/// A user's markers in a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Markers {
    pub delivered: Seq,
    pub read: Seq,
    /// Seq of the last message: the upper bound of both markers.
    pub last: Seq,
    /// Whether the other members see these markers.
    pub is_shared: bool,
}

impl RoomState {
    /// The number of notes up to a member's new read marker. Each note too many would count as an
    /// unread message, so an estimate is limited to what keeps the unread count from rising.
    fn notes_read_at(&self, member: &RoomMember, read: Seq, counted: Option<u64>) -> u64 {
        let estimate = self.notes_upto(read);
        if self.knows_notes_upto(read) {
            return estimate;
        }
        let notes_read = counted.unwrap_or(estimate).min(estimate);
        let moved = RoomMember { read, notes_read, ..member.clone() };
        notes_read.saturating_sub(self.unread(&moved).saturating_sub(self.unread(member)))
    }
}

impl State {
    /// The markers of a member of a conversation or room; `None` for anybody else.
    pub fn markers(&self, user: UserId, id: ConversationId) -> Option<Markers> {
        if let Some(room) = self.rooms.get(&id) {
            let member = room.reader(user)?;
            let delivered = member.delivered;
            let read = member.read;
            let last = room.row.last_seq;
            return Some(Markers { delivered, read, last, is_shared: room.shares_markers() });
        }
        let direct = self.conversations.get(&id)?;
        direct.row.members.binary_search(&user).ok()?;
        let MarkerPair { delivered, read } = direct.marks.get(&user).copied().unwrap_or_default();
        Some(Markers { delivered, read, last: direct.row.last_seq, is_shared: true })
    }

    /// The time up to which a user has read, if an IRC client has reported it recently. The read
    /// marker may be further ahead.
    pub fn read_time(&self, user: UserId, id: ConversationId) -> Option<u64> {
        let times = &self.user(user)?.account.read_times;
        times.iter().find(|(conversation, _)| *conversation == id).map(|(_, at_ms)| *at_ms)
    }

    pub(crate) fn set_read_time(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        conversation: ConversationId,
        at_ms: u64,
    ) {
        let moves = self.active_user(user).is_ok()
            && self.markers(user, conversation).is_some()
            && self.read_time(user, conversation) < Some(at_ms);
        if !moves {
            return;
        }
        let Some(row) = self.users.get_mut(&user) else { return };
        let times = &mut row.account.read_times;
        times.retain(|(other, _)| *other != conversation);
        times.push((conversation, at_ms));
        times.drain(..times.len().saturating_sub(READ_TIMES));
        changes.users.insert(user);
        changes.events.push(Event::ReadTime { conversation, user, at_ms });
    }

    pub(crate) fn advance(&mut self, changes: &mut Changes, marks: &[Advance]) {
        for advance in marks {
            let Some(direct) = self.conversations.get_mut(&advance.conversation) else {
                self.advance_in_room(changes, advance);
                continue;
            };
            if direct.row.members.binary_search(&advance.user).is_err() {
                continue;
            }
            let before = direct.marks.get(&advance.user).copied().unwrap_or_default();
            let read = before.read.max(advance.read.min(direct.row.last_seq));
            let delivered =
                before.delivered.max(advance.delivered.min(direct.row.last_seq)).max(read);
            let after = MarkerPair { delivered, read };
            if after == before {
                continue;
            }
            direct.marks.insert(advance.user, after);
            changes.marks.insert((advance.conversation, advance.user));
            let conversation = advance.conversation;
            let user = advance.user;
            changes.events.push(Event::Marked { conversation, user, delivered, read });
            self.export_marks(changes, conversation, user, before);
        }
    }

    fn advance_in_room(&mut self, changes: &mut Changes, advance: &Advance) {
        let Some(room) = self.rooms.get_mut(&advance.conversation) else { return };
        let last = room.row.last_seq;
        let read = advance.read.min(last);
        let Some(member) = room.reader(advance.user) else { return };
        let notes_read = match self.meta.format.supports(Feature::SeenMentions) {
            true => room.notes_read_at(member, read, advance.notes),
            false => room.notes_upto(read),
        };
        let Some(member) = room.member_mut(advance.user) else { return };
        let before = (member.delivered, member.read);
        if read > member.read {
            member.read = read;
            member.notes_read = notes_read;
            member.forget_read_mentions(self.meta.format);
        }
        member.delivered = member.delivered.max(advance.delivered.min(last)).max(member.read);
        let delivered = member.delivered;
        let read = member.read;
        if (delivered, read) != before {
            let conversation = advance.conversation;
            let user = advance.user;
            changes.room_members.insert((conversation, user));
            changes.events.push(Event::Marked { conversation, user, delivered, read });
        }
    }
}
