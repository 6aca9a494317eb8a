//! Presence updates (who is online, who is writing) for clients, other servers and other clusters.
//! None of it is stored.

use crate::convert::conversion;
use crate::pb;
use rustchat_chat::ids::{ConversationId, UserId};
use std::collections::{BTreeMap, BTreeSet};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// A user who is writing a message, by conversation.
pub type Writer = (ConversationId, UserId);

/// A presence update for a client.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PresenceNews {
    /// Whether these users are online now.
    pub users: BTreeMap<UserId, bool>,
    /// In larger rooms: how many members are online.
    pub rooms: BTreeMap<ConversationId, u32>,
    pub writing: BTreeSet<Writer>,
}

impl PresenceNews {
    /// Merges a later update into this one.
    pub fn merge(&mut self, later: Self) {
        self.users.extend(later.users);
        self.rooms.extend(later.rooms);
        self.writing.extend(later.writing);
    }

    /// Removes and returns the part for one frame: at most `users` users, and everything else.
    pub fn take(&mut self, users: usize) -> Self {
        let next = self.users.keys().nth(users).copied();
        let rest = next.map(|next| self.users.split_off(&next)).unwrap_or_default();
        std::mem::replace(self, Self { users: rest, ..Self::default() })
    }

    pub fn is_empty(&self) -> bool {
        self.users.is_empty() && self.rooms.is_empty() && self.writing.is_empty()
    }
}

/// A presence update for another server of the cluster: the users who are online at the sender.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerPresence {
    /// True if this message starts the full list, false if it has changes.
    pub all: bool,
    pub online: BTreeSet<UserId>,
    pub offline: BTreeSet<UserId>,
    /// The XOR of [`checksum`] over the whole list; `None` if the next message continues this one.
    pub check: Option<u64>,
    /// The receiver must send its whole list.
    pub resend: bool,
    pub writing: BTreeSet<Writer>,
}

/// The presence of another cluster's users who have a conversation with a user of this one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkPresence {
    pub online: BTreeSet<UserId>,
    /// Its users who are writing, and to whom.
    pub writing: BTreeSet<(UserId, UserId)>,
}

/// A user's part of the checksum of a list.
pub fn checksum(user: UserId) -> u64 {
    xxh3_64_with_seed(&user.cluster.0, user.number)
}

conversion!(bytes PeerPresence = pb::PeerPresence);

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::ClusterId;
    use rustchat_chat::limits;

    fn user(number: u64) -> UserId {
        UserId { cluster: ClusterId([7; 16]), number }
    }

    #[test]
    fn a_user_more_costs_a_byte_between_servers() {
        let size = |count| {
            let online = (1..=count).map(|n| user(3 * n)).collect();
            PeerPresence { online, ..PeerPresence::default() }.encode().len()
        };
        assert_eq!(size(1_000) - size(900), 100);
        assert!(size(limits::PRESENCE_USERS as u64) < limits::PEER_FRAGMENT);
    }

    #[test]
    fn a_frame_takes_a_part_of_the_users_and_all_the_rest() {
        let users = (1..=5).map(|n| (user(n), n % 2 == 0)).collect();
        let rooms = [(ConversationId(1), 3)].into();
        let writing = [(ConversationId(1), user(1))];
        let mut update = PresenceNews { users, rooms, writing: writing.into() };
        let first = update.take(3);
        assert_eq!((first.users.len(), first.rooms.len(), first.writing.len()), (3, 1, 1));
        assert_eq!(update.users.keys().copied().collect::<Vec<_>>(), [user(4), user(5)]);
        assert_eq!(update.take(3).users.len(), 2);
        assert!(update.is_empty());
    }
}
