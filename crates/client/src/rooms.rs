//! Rooms: their settings, roles and changes.

use crate::convert::{Convert, convert};
use crate::shared::UserId;
use rustchat_chat as chat;
use rustchat_chat::rooms::{Switch, Switches};
use rustchat_wire as wire;

/// A user's role in a room. Higher roles may do more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum RoomRole {
    /// Barred from joining until a moderator allows it again.
    Banned,
    /// Has left, or never joined.
    #[default]
    None,
    Invited,
    Member,
    Moderator,
    Owner,
}

convert!(enum RoomRole = chat::rows::RoomRole { Banned, None, Invited, Member, Moderator, Owner });

impl RoomRole {
    /// Whether the user is in the room and gets its messages.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_present(self) -> bool {
        matches!(self, Self::Member | Self::Moderator | Self::Owner)
    }
}

/// A member's notification level for a room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Notify {
    All,
    #[default]
    Mentions,
    Nothing,
}

convert!(enum Notify = chat::rows::Notify { All, Mentions, Nothing });

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoomAction {
    /// Creates a room, with the requester as its owner.
    Create {
        /// In lower case.
        name: String,
        topic: String,
        private: bool,
    },
    Set {
        setting: RoomSetting,
        /// The room's [`RoomInfo::version`] when this was proposed. If it has changed
        /// since, the command is refused.
        version: u64,
    },
    /// Joining, leaving, inviting, removing, banning, promoting: all give a user a role.
    SetRole { user: UserId, role: RoomRole },
    /// Sets the requester's notification level.
    SetNotify(Notify),
    /// Leaves the room or removes a user, with a reason in the note. The reason has the same limits
    /// as a topic.
    Remove { user: UserId, reason: String },
    /// Lets a member write although the room is moderated.
    SetVoice { user: UserId, on: bool },
}

convert!(partial RoomAction = chat::command::RoomAction {
    Create { name, topic, private },
    SetRole { user, role },
    SetNotify(value),
    Remove { user, reason },
    SetVoice { user, on },
} from {
    Self::Set { setting, version } => RoomAction::Set { setting: setting.convert()?, version },
    _ => return None,
} into {
    Self::Set { setting, version } => Inner::Set { setting: setting.convert(), version },
});

impl RoomAction {
    /// Whether the action may be proposed only once all servers have version 0.2.0.
    #[must_use]
    pub const fn needs_admin_format(&self) -> bool {
        matches!(
            self,
            Self::Remove { .. }
                | Self::SetVoice { .. }
                | Self::Set { setting: RoomSetting::OpenTopic(_), .. }
        )
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoomSetting {
    /// Already folded to lower case.
    Name(String),
    Topic(String),
    Private(bool),
    Moderated(bool),
    /// Whether new members see the messages from before they joined. Turning it on shares only the
    /// messages that are posted afterwards.
    SharedHistory(bool),
    /// Only administrators may set this.
    Default(bool),
    Archived(bool),
    /// Whether all members may set the topic.
    OpenTopic(bool),
}

convert!(partial RoomSetting = chat::command::RoomSetting {
    Name(value), Topic(value),
} from {
    Self::Switch(Switch::Private, on) => RoomSetting::Private(on),
    Self::Switch(Switch::Moderated, on) => RoomSetting::Moderated(on),
    Self::Switch(Switch::Archived, on) => RoomSetting::Archived(on),
    Self::Switch(Switch::Default, on) => RoomSetting::Default(on),
    Self::Switch(Switch::SharedHistory, on) => RoomSetting::SharedHistory(on),
    Self::Switch(Switch::OpenTopic, on) => RoomSetting::OpenTopic(on),
    _ => return None,
} into {
    Self::Private(on) => Inner::Switch(Switch::Private, on),
    Self::Moderated(on) => Inner::Switch(Switch::Moderated, on),
    Self::Archived(on) => Inner::Switch(Switch::Archived, on),
    Self::Default(on) => Inner::Switch(Switch::Default, on),
    Self::SharedHistory(on) => Inner::Switch(Switch::SharedHistory, on),
    Self::OpenTopic(on) => Inner::Switch(Switch::OpenTopic, on),
});

/// A room as one user sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoomInfo {
    pub topic: String,
    /// Only invited users may join.
    pub private: bool,
    /// Only moderators and owners may write.
    pub moderated: bool,
    /// Nobody may write.
    pub archived: bool,
    /// New users join automatically.
    pub default: bool,
    /// New members see earlier messages, too.
    pub shared_history: bool,
    /// Number of members.
    pub members: u32,
    /// Version of these settings, on which a change is based.
    pub version: u64,
    /// The user's role.
    pub role: RoomRole,
    /// The user's notification setting.
    pub notify: Notify,
    /// Seq of the first message that the user may see.
    pub visible_from: u64,
    /// The server pushes messages from this seq on. Earlier ones can be fetched.
    pub pushed_from: u64,
    /// Highest seq that the user has read.
    pub read: u64,
    /// Number of messages after `read`, without notes.
    pub unread: u64,
    /// How many of them mention the user, at most `limits::ROOM_MENTIONS`.
    pub mentions: u32,
    /// Seq at which the user joined, or from which their invitation let them read.
    pub since: u64,
}

impl Convert<RoomInfo> for wire::message::RoomInfo {
    fn convert(self) -> RoomInfo {
        RoomInfo {
            private: self.switches.contains(Switch::Private),
            moderated: self.switches.contains(Switch::Moderated),
            archived: self.switches.contains(Switch::Archived),
            default: self.switches.contains(Switch::Default),
            shared_history: self.switches.contains(Switch::SharedHistory),
            topic: self.topic.convert(),
            members: self.members.convert(),
            version: self.version.convert(),
            role: self.role.convert(),
            notify: self.notify.convert(),
            visible_from: self.visible_from.convert(),
            pushed_from: self.pushed_from.convert(),
            read: self.read.convert(),
            unread: self.unread.convert(),
            mentions: self.mentions.convert(),
            since: self.since.convert(),
        }
    }
}

impl Convert<wire::message::RoomInfo> for RoomInfo {
    fn convert(self) -> wire::message::RoomInfo {
        #![allow(clippy::needless_update, reason = "the inner type may get more fields")]
        wire::message::RoomInfo {
            switches: Switches::default()
                .with(Switch::Private, self.private)
                .with(Switch::Moderated, self.moderated)
                .with(Switch::Archived, self.archived)
                .with(Switch::Default, self.default)
                .with(Switch::SharedHistory, self.shared_history),
            topic: self.topic.convert(),
            members: self.members.convert(),
            version: self.version.convert(),
            role: self.role.convert(),
            notify: self.notify.convert(),
            visible_from: self.visible_from.convert(),
            pushed_from: self.pushed_from.convert(),
            read: self.read.convert(),
            unread: self.unread.convert(),
            mentions: self.mentions.convert(),
            since: self.since.convert(),
            ..Default::default()
        }
    }
}
