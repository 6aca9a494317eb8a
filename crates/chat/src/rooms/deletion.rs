//! Deletes a room for an administrator. The room ends at once, and retention removes its messages,
//! also from its copies in other clusters.

use crate::changes::Changes;
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId};
use crate::limits;
use crate::links::{LinkFeatures, RoomUpdate, SharedSettings};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rooms::changes::Author;
use crate::rooms::note::Note;
use crate::rows::{RoomMember, RoomRole};
use crate::space::Retention;
use crate::state::State;
use std::collections::BTreeSet;

/// No message is within these limits. The size also reaches those with a time in the future.
const KEEP_NOTHING: Retention = Retention { max_age_s: 1, max_bytes: 1 };

impl State {
    /// The result of deleting a room, derived from the state; `None` while the room is there.
    pub fn room_deletion_outcome(
        &self,
        id: ConversationId,
        created_by: ChangeId,
    ) -> Option<Result<(), Refusal>> {
        match self.room(id).map(|room| &room.row) {
            Some(row) if row.original.is_some() => Some(Err(Refusal::LocalOnly)),
            Some(row) if row.name.is_some() && row.created_by == created_by => {
                self.require(Feature::RoomDeletion).err().map(Err)
            }
            _ => Some(Ok(())),
        }
    }

    pub(crate) fn delete_room(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        created_by: ChangeId,
    ) {
        let (None, Some(room)) = (self.room_deletion_outcome(id, created_by), self.room(id)) else {
            return;
        };
        let mut reserved = Vec::new();
        if room.row.is(Switch::Private) {
            // A client that still uses the name must not create a public room with it.
            reserved.extend(room.row.former_names.iter().chain(&room.row.name).cloned());
            reserved.drain(..reserved.len().saturating_sub(limits::FORMER_NAMES));
        }
        let present = room.members().iter().filter(|member| member.role.is_present());
        let present: Vec<_> = present.cloned().collect();
        for hook in self.hooks_in(id) {
            self.revoke(changes, hook);
        }
        let author = Author { user: None, change: ChangeId::default() };
        self.add_note(changes, author, id, &Note::Deleted);
        for member in present {
            self.put_member(changes, RoomMember { role: RoomRole::None, voiced: false, ..member });
        }
        self.end_room(changes, id);
        self.edit_room(changes, id, |row| {
            row.former_names = reserved;
            // Without a creator, no new room continues this one's history.
            row.creator = None;
            row.switches.set(Switch::Default, false);
            row.topic = String::new();
            row.pins = Vec::new();
        });
        self.put_retention(changes, id, KEEP_NOTHING);
        self.export_deletion(changes, id);
    }

    /// Tells all clusters that ever had a guest in the room, since an ended copy keeps its history.
    fn export_deletion(&mut self, changes: &mut Changes, id: ConversationId) {
        if !self.supports(Feature::FullDeletions) {
            return;
        }
        let members = self.room(id).into_iter().flat_map(|room| room.members());
        let homes = members.filter_map(|member| self.link_of(member.user));
        let homes = homes.filter(|link| link.knows(LinkFeatures::ALL_DELETIONS));
        for number in homes.map(|link| link.number).collect::<BTreeSet<_>>() {
            let deleted = SharedSettings { archived: true, ..SharedSettings::default() };
            self.export_update(changes, number, id, RoomUpdate::Settings(deleted));
        }
    }

    /// Lets retention remove the messages in the copy of a deleted room, and so their files.
    pub(crate) fn discard_copy(&mut self, changes: &mut Changes, id: ConversationId) {
        if self.supports(Feature::FullDeletions) {
            self.put_retention(changes, id, KEEP_NOTHING);
        }
    }

    /// A restore of the owner can bring a deleted room back.
    pub(crate) fn stop_discarding(&mut self, changes: &mut Changes, id: ConversationId) {
        let is_discarded =
            self.room(id).is_some_and(|room| room.row.space.retention == KEEP_NOTHING);
        if is_discarded && self.supports(Feature::FullDeletions) {
            self.put_retention(changes, id, Retention::default());
        }
    }

    fn put_retention(&mut self, changes: &mut Changes, id: ConversationId, retention: Retention) {
        self.edit_room(changes, id, |row| row.space.retention = retention);
        self.meta.space.settings += 1;
        self.meta.space.version += 1;
    }
}
