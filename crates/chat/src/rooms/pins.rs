//! Pinned messages of rooms. A note pins or unpins, so that a copy of the room follows its owner.

use crate::changes::Changes;
use crate::ids::{ChangeId, ConversationId, Seq, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind};
use crate::refusal::Refusal;
use crate::rooms::RoomState;
use crate::rooms::changes::{Author, role_for_topic};
use crate::rooms::note::Note;
use crate::rows::{Pin, RoomMember};
use crate::state::State;

impl State {
    pub(crate) fn set_pin(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        id: ConversationId,
        pin: Pin,
        on: bool,
    ) -> Result<(), Refusal> {
        let author = Author { user: Some(user), change: ChangeId::default() };
        let room = self.room_to_change(author, id, role_for_topic)?;
        let member = room.present_member(user).ok_or(Refusal::NotMember)?;
        if !room.shows(member, pin.seq) {
            return Err(Refusal::NoSuchMessage);
        }
        if room.row.pins.iter().any(|other| other.message == pin.message) != on {
            let distance = room.row.last_seq.next().since(pin.seq);
            let note = if on { Note::Pinned(distance) } else { Note::Unpinned };
            let body = note.body().referring_to(Some(pin.message));
            self.add_note_body(changes, author, id, body);
        }
        Ok(())
    }
}

impl RoomState {
    /// The pins that a member may read, the newest last.
    pub fn pins(&self, member: &RoomMember) -> impl Iterator<Item = Pin> {
        self.row.pins.iter().copied().filter(|pin| self.shows(member, pin.seq))
    }

    /// Pins or unpins if the new body with this seq says so, or deletes a pinned message. Returns
    /// whether the pins have changed.
    pub(crate) fn follow_pins(&mut self, seq: Seq, body: &Body) -> bool {
        let Some(message) = body.refers_to else { return false };
        let pinned = match Note::of(body) {
            // In a copy, the message may be from before the room was shared.
            Some(Note::Pinned(distance)) if distance < seq.0 => Some(seq.saturating_sub(distance)),
            Some(Note::Unpinned) => None,
            _ if body.kind == BodyKind::Deletion => None,
            _ => return false,
        };
        let row = &mut self.row;
        let before = row.pins.len();
        row.pins.retain(|pin| pin.message != message && pin.seq > row.space.removed_upto);
        if let Some(seq) = pinned {
            limits::push(&mut row.pins, Pin { message, seq }, limits::ROOM_PINS);
        }
        pinned.is_some() || row.pins.len() != before
    }
}
