//! A client's messages, and their acknowledgements.

use rustchat_chat::command::Target;
use rustchat_chat::ids::{Group, LogIndex};
use rustchat_chat::messages::Body;

/// Messages of one device with consecutive numbers, all to one target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SendRun {
    /// The Raft group to which the send numbers belong.
    pub group: Group,
    /// Number of the first body.
    pub first_number: u64,
    pub to: Target,
    pub bodies: Vec<Body>,
}

/// Consecutive numbers with the same outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutcomeRun {
    pub first_number: u64,
    pub count: u32,
    pub outcome: rustchat_chat::event::Outcome,
}

/// Acknowledges sent messages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ack {
    pub group: Group,
    /// Every number up to this one has an outcome.
    pub upto: u64,
    /// The latest outcomes.
    pub outcomes: Vec<OutcomeRun>,
    /// The client must send again from this number.
    pub expected: Option<u64>,
    /// The log index that decided the outcomes.
    pub index: LogIndex,
}

/// All of a device's accepted messages that are not in their rooms: the cluster that owns the room
/// has rejected them, or has yet to order them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Unplaced {
    pub outcomes: Vec<OutcomeRun>,
}
