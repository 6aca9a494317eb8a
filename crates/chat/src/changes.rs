//! Collects the changes of one entry: rows by key, so that each is written once and in key order,
//! and events in the order in which they happened.

use super::event::Event;
use super::ids::{ConversationId, DeviceId, Group, UserId};
use super::link::{Export, Exported, LinkNumber};
use super::message::Run;

use super::write::{SentIndex, Write};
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
    pub(super) shelves: BTreeSet<ConversationId>,
    /// For each cluster: the export progress before this entry, and the new exports.
    pub(super) exports: BTreeMap<LinkNumber, (Exported, Vec<Export>)>,
    pub(super) runs: BTreeMap<ConversationId, Vec<Run>>,
    /// See [`Event::DetailsChanged`].
    pub(super) details: BTreeSet<(ConversationId, Option<UserId>)>,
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
    pub(super) fn link(&mut self, number: LinkNumber) {
        if self.links.insert(number) {
            self.events.push(Event::Linked { number });
        }
    }
}
