//! Indexes and counts that are derived from the rows of rooms and members, so that no command has
//! to visit all rooms.

use super::changes::Changes;
use super::ids::{ConversationId, UserId};
use super::link::LinkNumber;
use super::name::RoomName;
use super::rooms::RoomState;
use super::state::State;
use super::write::{Room, RoomMember, RoomRole};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct RoomIndex {
    /// See [`Room::former_names`].
    pub former_names: BTreeMap<RoomName, ConversationId>,
    /// Rooms that have not ended, by their creator.
    pub created: Counts<UserId>,
    /// Rooms that have ended, by their creator and the time of their creation.
    pub ended: BTreeSet<(UserId, u64, ConversationId)>,
    pub ended_counts: Counts<UserId>,
    /// This cluster's rooms of which another cluster has a copy.
    pub shared: BTreeSet<(LinkNumber, ConversationId)>,
    /// Copies of each cluster's rooms.
    pub copies: Counts<LinkNumber>,
    /// Those among them that have not ended.
    pub open_copies: Counts<LinkNumber>,
    /// Rows of members in all rooms.
    pub rows: usize,
    /// Those among them that are in ended rooms.
    pub ended_rows: usize,
    /// Rows by [`RoomMember::added_by`].
    pub added: Counts<u32>,
}

/// Has no entries for 0, so that equal counts are equal values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Counts<K>(BTreeMap<K, usize>);

impl<K> Default for Counts<K> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Copy + Ord> Counts<K> {
    pub(super) fn of(&self, key: K) -> usize {
        self.0.get(&key).copied().unwrap_or(0)
    }

    fn count(&mut self, key: K, step: Step) {
        match step.count(self.of(key), 1) {
            0 => self.0.remove(&key),
            count => self.0.insert(key, count),
        };
    }
}

/// A row is taken out of the indexes before it changes, and added again afterwards.
#[derive(Clone, Copy)]
pub(super) enum Step {
    Add,
    Remove,
}

impl Step {
    pub(super) const fn count(self, before: usize, by: usize) -> usize {
        match self {
            Self::Add => before.saturating_add(by),
            Self::Remove => before.saturating_sub(by),
        }
    }

    pub(super) fn set<T: Ord>(self, set: &mut BTreeSet<T>, item: T) {
        match self {
            Self::Add => set.insert(item),
            Self::Remove => set.remove(&item),
        };
    }

    fn map<K: Ord, V>(self, map: &mut BTreeMap<K, V>, key: K, value: V) {
        match self {
            Self::Add => map.insert(key, value),
            Self::Remove => map.remove(&key),
        };
    }
}

impl State {
    /// Adds a room without its members, or replaces its row.
    pub(super) fn add_room(&mut self, row: Room) {
        let id = row.id;
        self.index_room(id, Step::Remove);
        match self.rooms.get_mut(&id) {
            Some(room) => *room.row = row,
            None => drop(self.rooms.insert(id, RoomState::new(row))),
        }
        self.index_room(id, Step::Add);
    }

    /// Changes and writes a room's row, and keeps the indexes up to date.
    pub(super) fn edit_room<T>(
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
        if row.default && !row.archived && !has_ended {
            step.set(&mut self.default_rooms, id);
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
    pub(super) fn index_member(&mut self, row: RoomMember) {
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
    pub(super) fn shared_with(&self, number: LinkNumber) -> impl Iterator<Item = &RoomState> {
        let all = (number, ConversationId(0))..=(number, ConversationId(u64::MAX));
        self.room_index.shared.range(all).filter_map(|(_, id)| self.rooms.get(id))
    }
}
