//! Deletes a room for an administrator. The room ends at once, and retention removes its messages.

use super::changes::Changes;
use super::ids::{ChangeId, ConversationId, DeviceId};
use super::note::Note;
use super::refusal::Refusal;
use super::room_changes::Author;
use super::space::Retention;
use super::state::State;
use super::write::{RoomMember, RoomRole};
use crate::limits;

/// No message is within these limits. The size also reaches those with a time in the future.
const KEEP_NOTHING: Retention = Retention { max_age_s: 1, max_bytes: 1 };

impl State {
    /// The result of deleting a room, derived from the state; `None` while the room is there.
    #[must_use]
    pub fn room_deletion_outcome(
        &self,
        id: ConversationId,
        created_by: ChangeId,
    ) -> Option<Result<(), Refusal>> {
        match self.room(id).map(|room| &room.row) {
            Some(row) if row.original.is_some() => Some(Err(Refusal::LocalOnly)),
            Some(row) if row.name.is_some() && row.created_by == created_by => {
                self.check_safeguards_format().err().map(Err)
            }
            _ => Some(Ok(())),
        }
    }

    pub(super) fn delete_room(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        created_by: ChangeId,
    ) {
        let (None, Some(room)) = (self.room_deletion_outcome(id, created_by), self.room(id)) else {
            return;
        };
        let mut reserved = Vec::new();
        if room.row.private {
            // A client that still uses the name must not create a public room with it.
            reserved.extend(room.row.former_names.iter().chain(&room.row.name).cloned());
            reserved.drain(..reserved.len().saturating_sub(limits::FORMER_NAMES));
        }
        let present = room.members().iter().filter(|member| member.role.is_present());
        let present: Vec<_> = present.cloned().collect();
        let hooks = self.room_hooks.range((id, DeviceId([0; 16]))..=(id, DeviceId([u8::MAX; 16])));
        for hook in hooks.map(|(_, hook)| *hook).collect::<Vec<_>>() {
            self.revoke(changes, hook);
        }
        let author = Author { user: None, change: ChangeId::default() };
        self.add_note(changes, author, id, &Note::Set("deleted".to_owned(), true));
        for member in present {
            self.put_member(changes, RoomMember { role: RoomRole::None, voiced: false, ..member });
        }
        self.end_room(changes, id);
        self.edit_room(changes, id, |row| {
            row.former_names = reserved;
            // Without a creator, no new room continues this one's history.
            row.creator = None;
            row.default = false;
            row.topic = String::new();
            row.pins = Vec::new();
            row.space.retention = KEEP_NOTHING;
        });
        self.meta.space.settings += 1;
        self.meta.space.version += 1;
    }
}
