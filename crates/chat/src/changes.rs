//! Collects the changes of one entry: rows by key, so that each is written once and in key order,
//! and events in the order in which they happened.

use crate::event::Event;
use crate::ids::{ConversationId, DeviceId, Group, Seq, UserId};
use crate::links::{Export, Exported, LinkNumber};
use crate::messages::Run;

use crate::rows::{SentIndex, Write};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub struct Changes {
    pub(crate) meta: bool,
    pub(crate) shards: bool,
    pub(crate) teams: bool,
    /// The urgent messages that the current command has changed.
    pub(crate) urgent: BTreeSet<(ConversationId, Seq)>,
    pub(crate) users: BTreeSet<UserId>,
    pub(crate) devices: BTreeSet<DeviceId>,
    pub(crate) conversations: BTreeSet<ConversationId>,
    pub(crate) marks: BTreeSet<(ConversationId, UserId)>,
    pub(crate) sent: BTreeSet<(DeviceId, Group)>,
    pub(crate) index: Vec<SentIndex>,
    pub(crate) links: BTreeSet<LinkNumber>,
    pub(crate) rooms: BTreeSet<ConversationId>,
    pub(crate) room_members: BTreeSet<(ConversationId, UserId)>,
    pub(crate) shelves: BTreeSet<ConversationId>,
    /// For each cluster: the export progress before this entry, and the new exports.
    pub(crate) exports: BTreeMap<LinkNumber, (Exported, Vec<Export>)>,
    pub(crate) runs: BTreeMap<ConversationId, Vec<Run>>,
    /// See [`Event::DetailsChanged`].
    pub(crate) details: BTreeSet<(ConversationId, Option<UserId>)>,
    pub(crate) events: Vec<Event>,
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
    pub(crate) fn link(&mut self, number: LinkNumber) {
        if self.links.insert(number) {
            self.events.push(Event::Linked { number });
        }
    }
}
