//! The steps of a client's command, and what a step waits for.

use super::login::UserLine;
use crate::input::Message;
use rustchat_chat::command::RoomSetting;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::messages::Body;
use std::time::{Duration, Instant};

/// The longest wait for earlier outcomes: clients need their `PONG` in an outage, too.
pub(crate) const SETTLE_TIME: Duration = Duration::from_secs(1);

/// The number of every request to the session, since only one is open at a time.
pub(crate) const REQUEST: u32 = 1;

pub(crate) enum Step {
    /// Wait until the client has the outcomes of all earlier commands.
    Settle,
    Execute(Message),
    /// Make sure that the state knows the user with this nick, or end the command.
    Lookup(String),
    Post(Draft),
    Change(RoomRequest),
    Profile(ProfileChange),
    Quit,
}

pub(crate) enum Waiting {
    /// For the session's answer to a login, or until it is ready.
    Session,
    Lookup(String),
    Change(RoomRequest),
    Profile(ProfileChange),
    Push(PushRequest),
    /// See [`Step::Settle`].
    Outcomes(Instant),
    /// Until the state has this read time.
    ReadTime(ConversationId, u64, Instant),
}

impl Waiting {
    pub(crate) const fn deadline(&self) -> Option<Instant> {
        match self {
            Self::Outcomes(until) | Self::ReadTime(.., until) => Some(*until),
            Self::Session
            | Self::Lookup(_)
            | Self::Change(_)
            | Self::Profile(_)
            | Self::Push(_) => None,
        }
    }
}

/// A message of the client that has no outcome yet.
pub(crate) struct Draft {
    pub target: String,
    pub body: Body,
    /// IRC answers no `NOTICE` with an error, so that programs cannot answer each other forever.
    pub is_notice: bool,
}

/// The parameters of `WEBPUSH` that its answer repeats.
pub(crate) struct PushRequest {
    pub subcommand: String,
    pub url: String,
}

pub(crate) struct RoomRequest {
    pub channel: String,
    pub change: Change,
}

pub(crate) enum Change {
    Join {
        has_key: bool,
    },
    /// With the reason.
    Part(String),
    Set(RoomSetting),
    /// Of the user with this nick.
    Member(String, MemberChange),
}

pub(crate) enum MemberChange {
    Invite,
    /// With the reason.
    Kick(String),
    Moderator(bool),
    Voice(bool),
    Ban(bool),
}

/// A change of the user's own profile.
pub(crate) enum ProfileChange {
    /// The client's parameters of `NICK` and `USER`.
    Login(UserLine),
    /// Empty if the user is back.
    Away(String),
    FullName(String),
    Bot(bool),
}
