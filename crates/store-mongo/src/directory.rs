//! The names that documents show beside IDs.

use rustchat_chat::ids::{ClusterId, ConversationId, Seq, UserId};
use rustchat_chat::rows::{Mark, Room, Write};
use std::collections::{BTreeMap, BTreeSet};

/// Names that documents show beside IDs. Grows with users and conversations.
#[derive(Debug, Default)]
pub(super) struct Directory {
    users: BTreeMap<UserId, String>,
    /// The members of direct conversations.
    direct: BTreeMap<ConversationId, Vec<UserId>>,
    /// The names of rooms, with the `#`. A room that has ended keeps its last one.
    rooms: BTreeMap<ConversationId, String>,
    /// Rooms whose members' documents still have the old room name.
    renamed: BTreeSet<ConversationId>,
    /// The names of clusters, by each of their current and former IDs.
    clusters: BTreeMap<ClusterId, String>,
    /// The seq up to which messages are known to be marked as read, by conversation and reader.
    marked: BTreeMap<(ConversationId, UserId), Seq>,
}

impl Directory {
    /// Records the names and members in a row.
    pub(super) fn learn(&mut self, write: &Write) {
        match write {
            Write::User(user) => {
                self.users.insert(user.id, user.name.as_str().to_owned());
            }
            Write::Conversation(direct) => {
                self.direct.insert(direct.id, direct.members.clone());
            }
            Write::Room(room) => self.learn_room(room),
            Write::Link(link) => {
                for id in std::iter::once(&link.cluster).chain(&link.former) {
                    self.clusters.insert(*id, link.alias.clone());
                }
            }
            _ => {}
        }
    }

    fn learn_room(&mut self, room: &Room) {
        let Some(name) = room.name.as_ref().map(ToString::to_string) else { return };
        let before = self.rooms.insert(room.id, name.clone());
        if before.is_some_and(|before| before != name) {
            self.renamed.insert(room.id);
        }
    }

    /// Returns each renamed room once, with its new name.
    pub(super) fn take_renamed(&mut self) -> Vec<(ConversationId, String)> {
        let renamed = std::mem::take(&mut self.renamed).into_iter();
        renamed.filter_map(|id| Some((id, self.rooms.get(&id)?.clone()))).collect()
    }

    /// The seq up to which messages to the cursor's user are marked as read.
    pub(super) fn marked(&self, cursor: &Mark) -> Seq {
        self.marked.get(&(cursor.conversation, cursor.user)).copied().unwrap_or_default()
    }

    /// Whether a message in a direct conversation is among those marked as read.
    pub(super) fn is_read(&self, direct: ConversationId, sender: UserId, seq: Seq) -> bool {
        let reader = self.other(direct, sender);
        reader.and_then(|user| self.marked.get(&(direct, user))).is_some_and(|read| seq <= *read)
    }

    /// Records that messages are marked as read up to the cursor.
    pub(super) fn set_marked(&mut self, cursor: &Mark) {
        self.marked.insert((cursor.conversation, cursor.user), cursor.read);
    }

    /// Forgets which messages to the cursor's user are marked as read.
    pub(super) fn forget_marked_of(&mut self, cursor: &Mark) {
        self.marked.remove(&(cursor.conversation, cursor.user));
    }

    /// Forgets which messages are marked as read, because messages were imported.
    pub(super) fn forget_marked(&mut self) {
        self.marked.clear();
    }

    /// A user's name, with `@cluster` for users of other clusters; the ID if the user is unknown.
    pub(super) fn name(&self, user: UserId) -> String {
        let Some(name) = self.users.get(&user) else { return user.to_string() };
        match self.clusters.get(&user.cluster) {
            Some(cluster) => format!("{name}@{cluster}"),
            None => name.clone(),
        }
    }

    /// A room's name, with the `#`.
    pub(super) fn room(&self, id: ConversationId) -> Option<&str> {
        self.rooms.get(&id).map(String::as_str)
    }

    /// The other member of a direct conversation, which is the same user where people write to
    /// themselves. `None` for rooms.
    pub(super) fn other(&self, direct: ConversationId, user: UserId) -> Option<UserId> {
        let members = self.direct.get(&direct)?;
        Some(members.iter().find(|member| **member != user).copied().unwrap_or(user))
    }
}
