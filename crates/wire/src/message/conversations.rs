//! Conversations and rooms as one user sees them.

use super::push::UrgentInfo;
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::rooms::{RoomInvitation, Switch, Switches};
use rustchat_chat::rows::{Kind, Notify, Pin, RoomRole, UnreadMark};
use rustchat_chat::state::{Listed, State};

/// A conversation as a member sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConversationInfo {
    pub id: ConversationId,
    pub kind: Kind,
    /// Empty for a room with more than `limits::ROOM_SHARED_MARKERS` members.
    pub members: Vec<Member>,
    /// Seq of the last message.
    pub last_seq: Seq,
    /// Rooms only: the name without the `#`.
    pub title: String,
    /// Commit time of the last message, in milliseconds of UNIX time; 0 if unknown.
    pub last_at_ms: u64,
    /// Retention has removed the messages up to this seq. Always 0 from a server up to version 0.4.0.
    pub removed_upto: Seq,
    /// `None` for a direct conversation.
    pub room: Option<RoomInfo>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub user: UserId,
    /// `name`, or `name@cluster` for a user of another cluster.
    pub name: String,
    /// Highest seq that one of the user's devices has stored.
    pub delivered: Seq,
    /// Highest seq that the user has read.
    pub read: Seq,
    /// Has a meaning only in rooms.
    pub role: RoomRole,
    /// See [`RoomInfo::since`]. Zero in direct conversations, and from servers before version 0.5.0.
    pub since: Seq,
}

impl Member {
    /// A join moves the markers past the earlier messages, which the member may never have seen.
    pub fn has_read(&self, seq: Seq) -> bool {
        (self.since..=self.read).contains(&seq)
    }

    pub fn has_received(&self, seq: Seq) -> bool {
        (self.since..=self.delivered.max(self.read)).contains(&seq)
    }
}

/// A member's markers in a conversation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MarkEntry {
    pub conversation: ConversationId,
    /// `None` from a client, which can move only its own user's markers.
    pub user: Option<UserId>,
    /// Highest seq that one of the user's devices has stored.
    pub delivered: Seq,
    /// Highest seq that the user has read.
    pub read: Seq,
}

/// A room as one user sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoomInfo {
    pub topic: String,
    /// A client gets `MentionAll` only in [`Details`], and never `OpenTopic`.
    pub switches: Switches,
    /// Number of members.
    pub members: u32,
    /// Version of these settings, on which a change is based.
    pub version: u64,
    /// The user's role.
    pub role: RoomRole,
    /// The user's notification setting.
    pub notify: Notify,
    /// Seq of the first message that the user may see.
    pub visible_from: Seq,
    /// The server pushes messages from this seq on. Earlier ones can be fetched.
    pub pushed_from: Seq,
    /// Highest seq that the user has read.
    pub read: Seq,
    /// Number of messages after `read`, without notes.
    pub unread: u64,
    /// How many of them mention the user, at most `limits::ROOM_MENTIONS`.
    pub mentions: u32,
    /// Seq at which the user joined, or from which their invitation let them read.
    pub since: Seq,
    /// Set while the user is invited and can read the room.
    pub invitation: Option<RoomInvitation>,
    /// A group conversation, which is listed by the names of its members.
    pub is_group: bool,
    /// Whether the user may write now. `None` from servers before version 0.5.0, like the next one.
    pub may_write: Option<bool>,
    /// Whether the user may pin messages and set the topic.
    pub may_pin: Option<bool>,
}

impl RoomInfo {
    /// Whether the user gets the room's messages: as a member, or as an invitee.
    pub const fn is_readable(&self) -> bool {
        self.role.is_present() || self.invitation.is_some()
    }
}

/// One user's mentions, pins and marks in a conversation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Details {
    pub conversation: ConversationId,
    /// Seqs of the last messages that mention the user or answer them, in order, also read ones.
    pub mentions: Vec<Seq>,
    /// Those of them after the read marker that the user has seen.
    pub seen_mentions: Vec<Seq>,
    /// There are too many unread ones, so the oldest may be missing from `mentions`.
    pub has_unlisted_mentions: bool,
    /// The newest last.
    pub pins: Vec<Pin>,
    /// Messages that the user has marked as unread.
    pub unread_mark: Option<UnreadMark>,
    pub is_favourite: bool,
    /// Adds `MentionAll` to [`RoomInfo::switches`].
    pub switches: Switches,
    /// The open and the last ended ones, in order of seq.
    pub urgent: Vec<UrgentInfo>,
    /// The end of the user's mute. It may have passed.
    pub muted_until_ms: Option<u64>,
}

impl Details {
    /// Without urgent messages.
    pub fn of(state: &State, user: UserId, conversation: ConversationId) -> Self {
        let unread_mark = state.unread_mark(user, conversation);
        let is_favourite = state.is_favourite(user, conversation);
        let muted_until_ms = state.muted_until(user, conversation);
        let mut details =
            Self { conversation, unread_mark, is_favourite, muted_until_ms, ..Self::default() };
        if let Some(Listed::Room(own)) = state.listed(user, conversation)
            && own.member.is_reader()
        {
            details.mentions = own.room.mentioned(own.member);
            details.seen_mentions.clone_from(&own.member.attention().seen);
            details.has_unlisted_mentions = own.room.has_unlisted_mentions(own.member);
            details.pins = own.room.pins(own.member).collect();
            details.switches.set(Switch::MentionAll, own.room.row.is(Switch::MentionAll));
        }
        details
    }

    /// Adds the urgent messages that the user may see.
    pub fn with_urgent(self, state: &State, user: UserId) -> Self {
        Self { urgent: UrgentInfo::all_in(state, user, self.conversation), ..self }
    }

    /// Like [`Self::with_urgent`], but without other people, so it is cheap however many there are.
    pub fn with_own_urgent(self, state: &State, user: UserId) -> Self {
        let visible = state.urgent_in(user, self.conversation).into_iter();
        Self {
            urgent: visible.map(|urgent| UrgentInfo::own_part(state, urgent, user)).collect(),
            ..self
        }
    }

    /// Whether nothing concerns the user.
    pub fn is_empty(&self) -> bool {
        *self == Self { conversation: self.conversation, ..Self::default() }
    }
}
