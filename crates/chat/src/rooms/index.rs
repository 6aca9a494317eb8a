//! Changes the rows of rooms and members, and keeps their indexes up to date.

use crate::changes::Changes;
use crate::ids::ConversationId;
use crate::indexes::Step;
use crate::links::LinkNumber;
use crate::rooms::{RoomState, Switch};
use crate::rows::{Room, RoomMember, RoomRole};
use crate::state::State;

impl State {
    /// Adds a room without its members, or replaces its row.
    pub(crate) fn add_room(&mut self, row: Room) {
        let id = row.id;
        self.index_room(id, Step::Remove);
        match self.rooms.get_mut(&id) {
            Some(room) => *room.row = row,
            None => drop(self.rooms.insert(id, RoomState::new(row))),
        }
        self.index_room(id, Step::Add);
    }

    /// Changes and writes a room's row, and keeps the indexes up to date.
    pub(crate) fn edit_room<T>(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        edit: impl FnOnce(&mut Room) -> T,
    ) -> Option<T> {
        self.index_room(id, Step::Remove);
        let result = edit(&mut self.rooms.get_mut(&id)?.row);
        self.index_room(id, Step::Add);
        changes.rooms.insert(id);
        Some(result)
    }

    fn index_room(&mut self, id: ConversationId, step: Step) {
        let Some(room) = self.rooms.get(&id) else { return };
        let row = &room.row;
        let index = &mut self.room_index;
        let has_ended = row.name.is_none();
        match &row.name {
            Some(name) => step.map(&mut self.room_names, name.clone(), id),
            None => index.ended_rows = step.count(index.ended_rows, room.members().len()),
        }
        for name in &row.former_names {
            step.map(&mut index.former_names, name.clone(), id);
        }
        if row.is(Switch::Default) && !row.is(Switch::Archived) && !has_ended {
            step.set(&mut self.default_rooms, id);
        }
        if row.unresolved_deletions.is_some() {
            step.set(&mut index.unresolved, id);
        }
        match row.creator {
            Some(creator) if has_ended => {
                step.set(&mut index.ended, (creator, row.created_at_ms, id));
                index.ended_counts.count(creator, step);
            }
            Some(creator) => index.created.count(creator, step),
            None => {}
        }
        for link in &row.shared {
            step.set(&mut index.shared, (*link, id));
        }
        if let Some(original) = row.original {
            step.map(&mut self.copies, (original.link, original.id), id);
            index.copies.count(original.link, step);
            if !has_ended {
                index.open_copies.count(original.link, step);
            }
        }
    }

    /// Adds a member's row to the state, or replaces it.
    pub(crate) fn index_member(&mut self, row: RoomMember) {
        let Some(room) = self.rooms.get_mut(&row.room) else { return };
        let index = &mut self.room_index;
        match room.member(row.user) {
            Some(before) => index.added.count(before.added_by, Step::Remove),
            None => {
                index.rows += 1;
                index.ended_rows += usize::from(room.row.name.is_none());
            }
        }
        index.added.count(row.added_by, Step::Add);
        let listed = self.memberships.entry(row.user).or_default();
        if row.role > RoomRole::None {
            listed.insert(row.room);
        } else {
            listed.remove(&row.room);
        }
        if listed.is_empty() {
            self.memberships.remove(&row.user);
        }
        room.put(row);
    }

    /// The rooms of which this other cluster has a copy, in order of their IDs.
    pub fn shared_with(&self, number: LinkNumber) -> impl Iterator<Item = &RoomState> {
        let all = (number, ConversationId(0))..=(number, ConversationId(u64::MAX));
        self.room_index.shared.range(all).filter_map(|(_, id)| self.rooms.get(id))
    }
}
