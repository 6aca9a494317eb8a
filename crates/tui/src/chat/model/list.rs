//! The list of conversations, and lists to choose from: rooms to join, members to write to,
//! conversations, or queued messages.

use super::conversation::ChatKey;
use super::filter::Filter;
use crate::chat::text::names::rank;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::rooms::Switch;
use rustchat_chat::rooms::note::role_word;
use rustchat_chat::rows::RoomRole;
use rustchat_client_core::LocalId;
use rustchat_wire::message::{ConversationInfo, FoundRoom, Member};
use std::cmp::Reverse;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    /// Name of a room, with the `#`, or of a user.
    pub name: String,
    pub detail: String,
    /// `None` for a room.
    pub user: Option<UserId>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ListKind {
    /// Rooms whose names contain this text.
    Rooms(String),
    /// The members of a room.
    Members(ConversationId),
    /// Conversations whose names match the filter, and matching users without a conversation.
    Switcher { keys: Vec<Option<ChatKey>> },
    /// Own messages that wait.
    Waiting(Vec<QueuedMessage>),
    /// Messages from all over the history.
    Messages { of: Collection, targets: Vec<ListedMessage> },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct List {
    pub kind: ListKind,
    pub title: String,
    /// `None` until the server has answered.
    pub entries: Option<Vec<Entry>>,
    /// Why there are no entries.
    pub failure: Option<String>,
    pub filter: Filter,
    /// A position among the entries that are shown.
    pub selected: usize,
    /// The rooms on offer that the user is not in; `None` until they were requested.
    pub unjoined: Option<Vec<FoundRoom>>,
}

impl List {
    pub(crate) fn new(kind: ListKind, title: String) -> Self {
        let filter = Filter::default();
        Self { kind, title, entries: None, failure: None, filter, selected: 0, unjoined: None }
    }

    /// The selected entry, if it is a room that the user is not in.
    pub(crate) fn chosen_unjoined(&self) -> Option<&FoundRoom> {
        let name = self.entries.as_ref()?.get(self.chosen()?)?.name.strip_prefix('#')?;
        self.unjoined.iter().flatten().find(|room| room.name == name)
    }

    /// The entries that pass the filter, with their indexes. Matching names come first, and
    /// messages keep their order.
    pub(crate) fn shown(&self) -> Vec<(usize, &Entry)> {
        let all = self.entries.iter().flatten().enumerate();
        let search = self.filter.text();
        let has_words = |entry: &Entry| self.filter.matches([&entry.name, &entry.detail]);
        match self.kind {
            _ if search.is_empty() => all.collect(),
            ListKind::Switcher { .. } => all.collect(),
            ListKind::Waiting(_) | ListKind::Messages { .. } => {
                all.filter(|(_, entry)| has_words(entry)).collect()
            }
            ListKind::Rooms(_) | ListKind::Members(_) => {
                let rank = |entry: &Entry| rank(search, &entry.name, "");
                let mut shown: Vec<_> =
                    all.filter(|(_, entry)| rank(entry).is_some() || has_words(entry)).collect();
                shown.sort_by_cached_key(|(_, entry)| Reverse(rank(entry)));
                shown
            }
        }
    }

    /// The index of the selected entry.
    pub(crate) fn chosen(&self) -> Option<usize> {
        self.shown().get(self.selected).map(|(index, _)| *index)
    }

    pub(crate) fn select(&mut self, position: usize) {
        self.selected = position.min(self.shown().len().saturating_sub(1));
    }
}

impl Entry {
    pub(crate) fn of_room(info: &ConversationInfo) -> Self {
        let room = info.room.clone().unwrap_or_default();
        let role = match room.role {
            RoomRole::Member | RoomRole::Moderator | RoomRole::Owner => "joined",
            RoomRole::Invited => "invited",
            RoomRole::Banned => "banned",
            RoomRole::None => "",
        };
        let members = members_text(room.members);
        let archived = if is_archived(info) { "archived" } else { "" };
        let parts = [archived, members.as_str(), role, room.topic.as_str()];
        let parts = parts.into_iter().filter(|part| !part.is_empty());
        let detail = parts.collect::<Vec<_>>().join(" · ");
        Self { name: format!("#{}", info.title), detail, user: None }
    }

    /// `about` is from the directory, and `last` is the user's last message in the room.
    pub(crate) fn of_member(member: &Member, about: &[String], last: Option<Seq>) -> Self {
        let state = match last {
            Some(seq) if member.has_read(seq) => " · has read your last message",
            Some(seq) if member.has_received(seq) => " · has received your last message",
            _ => "",
        };
        let role = role_word(member.role);
        let name = member.name.clone();
        let about: String = about.iter().flat_map(|fact| [" · ", fact]).collect();
        let detail = format!("{role}{about}{state}");
        Self { name, detail, user: Some(member.user) }
    }
}

pub(crate) fn is_archived(info: &ConversationInfo) -> bool {
    info.room.as_ref().is_some_and(|room| room.switches.contains(Switch::Archived))
}

/// The listed rooms whose messages the servers do not push to the user.
pub(crate) fn unjoined_rooms(infos: &[ConversationInfo]) -> Vec<FoundRoom> {
    let is_unjoined = |info: &&ConversationInfo| {
        info.room.as_ref().is_some_and(|room| !room.is_readable() && !room.is_group)
    };
    let found = |info: &ConversationInfo| FoundRoom {
        id: info.id,
        name: info.title.clone(),
        is_archived: is_archived(info),
    };
    infos.iter().filter(is_unjoined).map(found).collect()
}

/// The number of members in words.
pub(crate) fn members_text(count: u32) -> String {
    if count == 1 { "1 member".to_owned() } else { format!("{count} members") }
}

/// Which messages a list has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Collection {
    Mentions,
    Pins(ConversationId),
}

/// The message to which an entry of such a list leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ListedMessage {
    pub chat: ChatKey,
    /// `None` for an invitation.
    pub seq: Option<Seq>,
}

/// An own message that is not committed yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct QueuedMessage {
    pub chat: ChatKey,
    pub id: LocalId,
}
