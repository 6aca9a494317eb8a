//! Indexes and counts that are derived from the rows, so that no command has to visit all rooms or
//! all devices of a user.

use crate::ids::{ConversationId, DeviceId, UserId};
use crate::links::LinkNumber;
use crate::name::RoomName;
use std::collections::{BTreeMap, BTreeSet};

/// The devices of one user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UserDevices {
    pub all: BTreeSet<DeviceId>,
    /// Those that are not revoked.
    pub valid: BTreeSet<DeviceId>,
    /// Those that are revoked and have never logged in.
    pub unused: BTreeSet<DeviceId>,
    /// Tokens and hooks that are not revoked.
    pub tokens: usize,
    /// Tokens and hooks, also revoked ones.
    pub tokens_ever: usize,
    /// Bytes of the devices' messages. Wide enough for the sum to be exact.
    pub bytes: u128,
}

impl UserDevices {
    /// Follows a change of one device's bytes.
    pub(crate) fn recount(&mut self, before: u64, after: u64) {
        self.bytes = self.bytes.saturating_sub(before.into()).saturating_add(after.into());
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct RoomIndex {
    /// See [`crate::rows::Room::former_names`].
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
    /// Rooms with [`crate::rows::Room::unresolved_deletions`].
    pub unresolved: BTreeSet<ConversationId>,
    /// Rows of members in all rooms.
    pub rows: usize,
    /// Those among them that are in ended rooms.
    pub ended_rows: usize,
    /// Rows by [`crate::rows::RoomMember::added_by`].
    pub added: Counts<u32>,
}

/// Has no entries for 0, so that equal counts are equal values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Counts<K>(BTreeMap<K, usize>);

impl<K> Default for Counts<K> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Copy + Ord> Counts<K> {
    pub(crate) fn of(&self, key: K) -> usize {
        self.0.get(&key).copied().unwrap_or(0)
    }

    pub(crate) fn count(&mut self, key: K, step: Step) {
        match step.count(self.of(key), 1) {
            0 => self.0.remove(&key),
            count => self.0.insert(key, count),
        };
    }
}

/// A row is taken out of the indexes before it changes, and added again afterwards.
#[derive(Clone, Copy)]
pub(crate) enum Step {
    Add,
    Remove,
}

impl Step {
    pub(crate) const fn count(self, before: usize, by: usize) -> usize {
        match self {
            Self::Add => before.saturating_add(by),
            Self::Remove => before.saturating_sub(by),
        }
    }

    /// Wraps, so that a removal always undoes its addition.
    pub(crate) const fn sum(self, sum: &mut u64, by: u64) {
        *sum = match self {
            Self::Add => sum.wrapping_add(by),
            Self::Remove => sum.wrapping_sub(by),
        };
    }

    pub(crate) fn set<T: Ord>(self, set: &mut BTreeSet<T>, item: T) {
        match self {
            Self::Add => set.insert(item),
            Self::Remove => set.remove(&item),
        };
    }

    pub(crate) fn map<K: Ord, V>(self, map: &mut BTreeMap<K, V>, key: K, value: V) {
        match self {
            Self::Add => map.insert(key, value),
            Self::Remove => map.remove(&key),
        };
    }
}
