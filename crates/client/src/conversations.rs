//! Conversations as a member sees them.

use crate::convert::{Convert, convert};
use crate::rooms::{RoomInfo, RoomRole};
use crate::shared::{ConversationId, MessageId, Seq, UserId};
use rustchat_chat as chat;
use rustchat_chat::rooms::Switch;
use rustchat_wire as wire;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// Between two users, permanently; the two may be the same.
    Direct,
    /// With a name and changing members.
    Room,
}

convert!(enum Kind = chat::rows::Kind { Direct, Room });

/// A conversation as a member sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConversationInfo {
    pub id: ConversationId,
    pub kind: Kind,
    /// Empty for a room with more than `limits::ROOM_SHARED_MARKERS` members.
    pub members: Vec<Member>,
    /// Seq of the last message.
    pub last_seq: u64,
    /// Rooms only: the name without the `#`.
    pub title: String,
    /// Commit time of the last message, in milliseconds of UNIX time; 0 if unknown.
    pub last_at_ms: u64,
    /// `None` for a direct conversation.
    pub room: Option<RoomInfo>,
}

convert!(struct ConversationInfo = wire::message::ConversationInfo {
    id, kind, members, last_seq, title, last_at_ms, room,
} and { removed_upto: Seq::ZERO });

impl ConversationInfo {
    #[must_use]
    pub const fn newest_seq(&self) -> Seq {
        Seq(self.last_seq)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub user: UserId,
    /// `name`, or `name@cluster` for a user of another cluster.
    pub name: String,
    /// Highest seq that one of the user's devices has stored.
    pub delivered: u64,
    /// Highest seq that the user has read.
    pub read: u64,
    /// Has a meaning only in rooms.
    pub role: RoomRole,
}

convert!(struct Member = wire::message::Member { user, name, delivered, read, role } and {
    since: rustchat_chat::ids::Seq::ZERO
});

impl Member {
    #[must_use]
    pub const fn delivered_seq(&self) -> Seq {
        Seq(self.delivered)
    }

    #[must_use]
    pub const fn read_seq(&self) -> Seq {
        Seq(self.read)
    }
}

/// A member's markers in a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MarkEntry {
    pub conversation: ConversationId,
    /// `None` from a client, which can move only its own user's markers.
    pub user: Option<UserId>,
    /// Highest seq that one of the user's devices has stored.
    pub delivered: u64,
    /// Highest seq that the user has read.
    pub read: u64,
}

convert!(struct MarkEntry = wire::message::MarkEntry { conversation, user, delivered, read });

impl MarkEntry {
    #[must_use]
    pub const fn delivered_seq(&self) -> Seq {
        Seq(self.delivered)
    }

    #[must_use]
    pub const fn read_seq(&self) -> Seq {
        Seq(self.read)
    }
}

/// A pinned message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pin {
    pub message: MessageId,
    /// Decides who is told of the pin, and when retention ends it. Not checked against the ID, so
    /// readers fetch the message by its ID.
    pub seq: Seq,
}

convert!(struct Pin = chat::rows::Pin { message, seq });

/// Messages that their reader has marked as unread. Read markers never move back, since others see
/// them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnreadMark {
    pub conversation: ConversationId,
    /// Seq of the first one.
    pub first: Seq,
    /// 0 removes the mark.
    pub count: u64,
}

convert!(struct UnreadMark = chat::rows::UnreadMark { conversation, first, count });

/// One user's mentions, pins and marks in a conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Details {
    pub conversation: ConversationId,
    /// Seqs of the last messages that mention the user or answer them, in order, also read ones.
    pub mentions: Vec<Seq>,
    /// The newest last.
    pub pins: Vec<Pin>,
    /// Messages that the user has marked as unread.
    pub unread_mark: Option<UnreadMark>,
    /// All members may use `@all`, however many they are.
    pub open_mentions: bool,
}

impl Convert<Details> for wire::message::Details {
    fn convert(self) -> Details {
        Details {
            conversation: self.conversation,
            mentions: self.mentions,
            pins: self.pins.convert(),
            unread_mark: self.unread_mark.convert(),
            open_mentions: self.switches.contains(Switch::MentionAll),
        }
    }
}

impl Details {
    /// Leaves out those that have nothing that the library reports.
    pub(crate) fn all(
        inner: BTreeMap<ConversationId, wire::message::Details>,
    ) -> BTreeMap<ConversationId, Self> {
        let mut all: BTreeMap<_, Self> = inner.convert();
        all.retain(|_, details| !details.is_empty());
        all
    }

    /// Whether nothing concerns the user.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self { conversation: self.conversation, ..Self::default() }
    }
}
