//! The updates that wait to be written to a client, and the client's view of its rooms.

use crate::line::Line;
use crate::query::Selection;
use rustchat_chat::event::{ProfileText, Rename};
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::name::RoomName;
use rustchat_wire::message::Reply;
use std::collections::BTreeSet;

pub(crate) enum Update {
    Session(Box<Reply>),
    Welcome,
    /// A room or the user's role in it may have changed.
    Room(ConversationId),
    /// New or missed messages, and how many of them are written.
    Messages(Run, usize),
    /// Messages that were left out while their room was hidden.
    Skipped(ConversationId, SeqRange),
    /// Deletes the user's reactions with this text to a message of a target.
    Unreact(String, MessageId, String),
    /// The user's read marker may have moved.
    Marker(ConversationId),
    /// The answer to `MARKREAD` for a target, with the time to set.
    MarkRead(ConversationId, String, Option<u64>),
    /// The answer to `CHATHISTORY` for a target.
    History(Box<Selection>, String),
    /// A message of that answer, and its batch.
    Fetched(Run, Option<u64>),
    Line(Line),
    Rooms(RoomListing),
    Who(WhoListing),
    /// The answer to `NAMES` for a list of channels, and how many of them are written.
    Names(String, usize),
    /// These users came online or went offline.
    Presence(BTreeSet<UserId>),
    Profile(UserId, ProfileText),
    Renamed(Box<Rename>),
    /// Changes of profiles may have been dropped.
    MissedProfiles,
    /// Urgent messages from or to the user may have changed.
    Calls,
    /// Monitored users may have come or gone.
    Monitored {
        is_reply: bool,
    },
}

/// The client's view of a room.
pub(crate) enum Channel {
    /// The client is in the channel. It has the topic and the members as of `seq`.
    Shown {
        name: String,
        seq: Seq,
    },
    /// A private room that the client has parted, and its messages since then.
    Hidden(Option<SeqRange>),
    Invited,
}

/// An unfinished answer to `LIST`.
pub(crate) struct RoomListing {
    pub filter: String,
    pub after: Option<RoomName>,
}

/// An unfinished answer to `WHO`.
pub(crate) struct WhoListing {
    pub mask: String,
    /// The text after the `%` of a WHOX request.
    pub fields: Option<String>,
    pub room: Option<ConversationId>,
    pub users: BTreeSet<UserId>,
}
