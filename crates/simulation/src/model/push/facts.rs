//! The facts about push and urgent messages that the observer gives the model.

use crate::model::names::Person;
use std::collections::{BTreeMap, BTreeSet};

/// The conversation and seq of a message.
pub(crate) type Place = (u64, u64);
pub(crate) type Device = [u8; 16];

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
    /// The granted requests of users, each with the ID by which a repeated one is recognised.
    pub requests: Vec<([u8; 16], Change)>,
    pub changes: Vec<Change>,
    pub markers: Vec<(Person, u64, Marker)>,
    /// The servers' records, which the model judges.
    pub records: BTreeMap<Place, Record>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Subscribe {
        device: Device,
        person: Person,
        topic: Topic,
        with_text: bool,
    },
    /// A logout has this effect, too.
    Unsubscribe(Device),
    Test(Device),
    Pause(bool),
    Acknowledge(Place, Person),
    CallOff(Place),
}

/// How far a person has got in a conversation, and what they want to be told of.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Marker {
    pub read: u64,
    pub level: Level,
    /// Used only in copies of rooms, where users join and leave before the owner announces it.
    pub is_member: bool,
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
    pub is_open: bool,
    pub round: u32,
    pub last_round: u32,
    /// How often each recipient was rung.
    pub rings: BTreeMap<Person, u32>,
    pub acknowledged: BTreeSet<Person>,
}
