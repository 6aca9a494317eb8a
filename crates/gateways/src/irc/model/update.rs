//! What waits to be written to a client, and what the client knows of its rooms.

use crate::irc::line::Line;
use crate::irc::query::Selection;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::message::Run;
use rustchat_chat::name::RoomName;
use rustchat_wire::message::ServerMsg;
use std::collections::BTreeSet;

pub(crate) enum Update {
    Session(Box<ServerMsg>),
    Welcome,
    /// A room or the user's role in it may have changed.
    Room(ConversationId),
    /// New or missed messages, and how many of them are written.
    Messages(Run, usize),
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
}

/// What the client knows of a room.
pub(crate) enum Channel {
    /// The client is in the channel. It has the topic and the members as of `seq`.
    Shown {
        name: String,
        seq: Seq,
    },
    /// A private room that the client has parted.
    Hidden,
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
    /// What follows the `%` of a WHOX request.
    pub fields: Option<String>,
    pub room: Option<ConversationId>,
    pub users: BTreeSet<UserId>,
}
