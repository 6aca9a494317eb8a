//! The facts about push and urgent messages that the observer gives the model.

use crate::model::names::Person;
use std::collections::{BTreeMap, BTreeSet};

/// The conversation and seq of a message.
pub(crate) type Place = (u64, u64);
pub(crate) type Device = [u8; 16];
pub(crate) type Teams = BTreeMap<String, BTreeSet<Person>>;

/// The number in an endpoint's URL. Each subscription has its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Topic(pub u32);

/// The facts of one log entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Facts {
    /// A restore changes it.
    pub cluster: [u8; 16],
    /// A recovery raises it.
    pub generation: u64,
    pub at_ms: u64,
    pub commands: usize,
    /// The granted requests of users, each with the ID by which a repeated one is recognised.
    pub requests: Vec<([u8; 16], Change)>,
    pub changes: Vec<Change>,
    pub markers: Vec<(Person, u64, Marker)>,
    /// All teams, if one has changed.
    pub teams: Option<Teams>,
    /// The settings of the urgent webhooks that may have changed.
    pub hooks: BTreeMap<Device, Audience>,
    /// The records that the entry wrote. The model checks this field and the next two.
    pub records: BTreeMap<Place, Record>,
    /// All open records, each with the people whom it names as unreachable.
    pub open: BTreeMap<Place, BTreeSet<Person>>,
    /// For each of `hooks`, its firing alerts by number.
    pub alerts: BTreeMap<Device, BTreeMap<u32, Cover>>,
}

/// A webhook's configured recipients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Audience {
    pub room: u64,
    pub is_everybody: bool,
    pub people: BTreeSet<Person>,
    pub teams: Vec<String>,
}

/// The seqs of a firing alert's messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cover {
    /// The message with which it started paging.
    pub origin: u64,
    /// The message that pages for it now. `None` once the origin is deleted, taken or cancelled.
    pub page: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Subscribe {
        device: Device,
        person: Person,
        topic: Topic,
        with_text: bool,
    },
    Revoke(Device),
    /// After a restore, a device has taken a new ID. Its subscription must continue.
    Replace {
        old: Device,
        new: Device,
    },
    Unsubscribe(Device),
    Test(Device),
    Pause(bool),
    Acknowledge(Place, Person),
    Take(Place, Person),
    Cancel(Place),
    /// With a drill's code.
    Confirm(Person, u32),
    /// The person mutes a conversation, or without one, is away.
    Quiet {
        person: Person,
        conversation: Option<u64>,
        until_ms: u64,
    },
}

/// How far a person has got in a conversation, and what they want to be told of.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Marker {
    pub read: u64,
    pub level: Level,
    /// Used only in copies of rooms, where users join and leave before the owner announces it.
    pub is_member: bool,
    pub is_owner: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Level {
    #[default]
    All,
    Mentions,
    Nothing,
}

/// The state of an urgent message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Record {
    pub sender: String,
    pub began_ms: u64,
    pub ended_ms: u64,
    pub is_open: bool,
    pub round: u32,
    pub last_round: u32,
    /// The last round of each recipient.
    pub rounds: BTreeMap<Person, u32>,
    pub acknowledged: BTreeSet<Person>,
    /// Those who have passed it, if it is a drill.
    pub proven: BTreeSet<Person>,
}
