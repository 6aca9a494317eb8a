//! Collects the changes of one entry: rows by key, so that each is written once and in key order,
//! and events in the order in which they happened.

use super::event::Event;
use super::ids::{ConversationId, DeviceId, Group, UserId};
use super::link::{Export, Exported, LinkNumber};
use super::message::Run;
use super::state::State;
use super::write::{Room, SentIndex, Write};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub struct Changes {
    pub(super) meta: bool,
    pub(super) shards: bool,
    pub(super) users: BTreeSet<UserId>,
    pub(super) devices: BTreeSet<DeviceId>,
    pub(super) conversations: BTreeSet<ConversationId>,
    pub(super) marks: BTreeSet<(ConversationId, UserId)>,
    pub(super) sent: BTreeSet<(DeviceId, Group)>,
    pub(super) index: Vec<SentIndex>,
    pub(super) links: BTreeSet<LinkNumber>,
    pub(super) rooms: BTreeSet<ConversationId>,
    pub(super) room_members: BTreeSet<(ConversationId, UserId)>,
    /// For each cluster: the export progress before this entry, and the new exports.
    pub(super) exports: BTreeMap<LinkNumber, (Exported, Vec<Export>)>,
    pub(super) runs: BTreeMap<ConversationId, Vec<Run>>,
    pub(super) events: Vec<Event>,
}

/// The effects of one entry: rows for the store, events for the sessions.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Applied {
    /// Each row once, in a fixed order.
    pub writes: Vec<Write>,
    /// In the order in which they happened, with `Posted` events last.
    pub events: Vec<Event>,
}

impl Changes {
    /// Returns the rows as they are after the entry.
    pub(super) fn finish(mut self, state: &State) -> Applied {
        let mut writes = Vec::new();
        if self.meta {
            writes.push(Write::Meta(state.meta.clone()));
        }
        writes.extend(
            self.users.iter().filter_map(|id| state.users.get(id)).cloned().map(Write::User),
        );
        let devices = self.devices.iter().filter_map(|id| state.devices.get(id));
        writes.extend(devices.map(|d| Write::Device(d.row.clone())));
        let conversations = self.conversations.iter().filter_map(|id| state.conversations.get(id));
        writes.extend(conversations.map(|c| Write::Conversation(c.row.clone())));
        writes.extend(self.marks.iter().filter_map(|(c, u)| state.mark(*c, *u)).map(Write::Mark));
        let sent = self.sent.iter().filter_map(|(d, g)| state.sent(*d, *g));
        writes.extend(sent.cloned().map(Write::Sent));
        let links = self.links.iter().filter_map(|number| state.links.get(number));
        writes.extend(links.cloned().map(Write::Link));
        let rooms = self.rooms.iter().filter_map(|id| state.room(*id));
        writes.extend(rooms.map(|room| Write::Room(Room::clone(&room.row))));
        let members = self.room_members.iter();
        let members = members.filter_map(|(room, user)| state.room(*room)?.member(*user));
        writes.extend(members.cloned().map(Write::RoomMember));
        writes.extend(self.shards.then(|| Write::Shards(state.shards.clone())));
        writes.extend(self.index.into_iter().map(Write::SentIndex));
        for (link, (before, items)) in self.exports {
            let first = before.position + 1;
            writes.push(Write::Exports { link, first, before: before.hash, items });
        }
        for (conversation, runs) in self.runs {
            self.events.push(Event::Posted { conversation, runs: runs.clone() });
            writes.push(Write::History { conversation, runs });
        }
        Applied { writes, events: self.events }
    }
}
