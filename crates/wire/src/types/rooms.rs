//! Rooms: rows, commands and messages to clients.

use crate::convert::with::{fixed_or_zero, or_none, required, unless_default};
use crate::convert::{Convert, array, conversion};
use crate::message::{Details, RoomInfo};
use crate::pb::room_action::Action;
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::command::{ChangeRoom, Requester, RoomAction, RoomSetting, SessionRef};
use rustchat_chat::ids::{ChangeId, ConversationId, UserId};
use rustchat_chat::rooms::{
    Attention, MessageKey, MissedMention, RoomInvitation, Switch, Switches,
};
use rustchat_chat::rows::{Notify, OriginalRoom, Room, RoomMember, RoomRole};

conversion!(numbers RoomRole, "role" {
    None = 0,
    Invited = 1,
    Member = 2,
    Moderator = 3,
    Owner = 4,
    Banned = 5,
});
conversion!(numbers Notify, "notify" { Mentions = 0, All = 1, Nothing = 2 });

conversion!(struct Room = pb::RoomRow {
    id: _,
    name: or_none,
    created_by: _,
    topic_seq: _,
    creator: _,
    former_names: _,
    topic,
    shared_from: or_none,
    version,
    last_seq: _,
    last_at_ms,
    notes,
    recent_notes: _,
    all_mentions: _,
    pins: _,
    deleted: _,
    unresolved_deletions: _,
    shared: _,
    original: _,
    created_at_ms,
    topic_set as topic_by + topic_at_ms: _,
    is_group,
    missed_mentions: _,
    space: unless_default,
} plus switches = Switches::default(), flags {
    private: Switch::Private,
    moderated: Switch::Moderated,
    default: Switch::Default,
    archived: Switch::Archived,
    open_topic: Switch::OpenTopic,
    open_mentions: Switch::MentionAll,
});
conversion!(struct OriginalRoom = pb::OriginalRow { link: _, id: _, members });

/// Who set the topic, and when.
impl Convert<(Option<pb::UserId>, u64)> for Option<(UserId, u64)> {
    fn to_pb(&self) -> (Option<pb::UserId>, u64) {
        self.map_or((None, 0), |(by, at_ms)| (by.to_pb(), at_ms))
    }

    fn from_pb((by, at_ms): (Option<pb::UserId>, u64)) -> Result<Self, WireError> {
        Ok(by.map(UserId::from_pb).transpose()?.map(|by| (by, at_ms)))
    }
}

conversion!(struct RoomMember = pb::RoomMemberRow {
    changes: _,
    room: _,
    user: _,
    role: _,
    notify: _,
    since: _,
    visible_from: _,
    delivered: _,
    read: _,
    notes_read,
    voiced,
    mentions: _,
    added_by,
    is_unconfirmed as unconfirmed,
    attention: _,
});
conversion!(struct Attention = pb::AttentionRow {
    invitation: _,
    replies: _,
    seen: _,
    followed: _,
    subscribed: _,
    unfollowed: _,
});
conversion!(struct RoomInvitation = pb::RoomInvitation { by, seq: _, from: _ });
conversion!(newtype MessageKey = u64);
conversion!(struct MissedMention = pb::MissedMentionRow {
    user: _,
    sender: _,
    message: _,
    seq: _,
    notes,
    at_ms,
});

impl Convert<Bytes> for [ChangeId; 2] {
    fn to_pb(&self) -> Bytes {
        fixed_or_zero::to_pb(self.map(|change| change.0).as_flattened())
    }

    fn from_pb(bytes: Bytes) -> Result<Self, WireError> {
        let changes: [u8; 32] = fixed_or_zero::from_pb(bytes, "changes")?;
        let (latest, before) = changes.split_at(16);
        Ok([ChangeId(array(latest, "change")?), ChangeId(array(before, "change")?)])
    }
}

impl Convert<pb::RoomAction> for RoomAction {
    fn to_pb(&self) -> pb::RoomAction {
        let action = match self {
            Self::Create { name, topic, private } => Action::Create(pb::CreateRoom {
                name: name.clone(),
                topic: topic.clone(),
                private: *private,
            }),
            Self::Set { setting, version } => {
                return pb::RoomAction { action: setting_to_pb(setting), version: *version };
            }
            Self::SetRole { user, role } => {
                let user = unless_default::to_pb(user);
                Action::Role(pb::RoleChange { user, role: role.to_pb() })
            }
            Self::Remove { user, reason } => {
                Action::Remove(pb::RoomRemoval { user: user.to_pb(), reason: reason.clone() })
            }
            Self::SetVoice { user, on } => {
                Action::Voice(pb::VoiceChange { user: user.to_pb(), on: *on })
            }
            Self::CreateGroup(users) => {
                Action::CreateGroup(pb::CreateGroup { users: users.to_pb() })
            }
            Self::SetNotify(notify) => Action::Notify(notify.to_pb()),
        };
        pb::RoomAction { action: Some(action), version: 0 }
    }

    fn from_pb(a: pb::RoomAction) -> Result<Self, WireError> {
        let version = a.version;
        let setting = match a.action.ok_or(WireError::Unknown("change of a room"))? {
            Action::Create(c) => {
                return Ok(Self::Create { name: c.name, topic: c.topic, private: c.private });
            }
            Action::Role(r) => {
                let user = unless_default::from_pb(r.user)?;
                return Ok(Self::SetRole { user, role: RoomRole::from_pb(r.role)? });
            }
            Action::Notify(number) => return Ok(Self::SetNotify(Notify::from_pb(number)?)),
            Action::CreateGroup(group) => return Ok(Self::CreateGroup(Vec::from_pb(group.users)?)),
            Action::Name(name) => RoomSetting::Name(name),
            Action::Topic(topic) => RoomSetting::Topic(topic),
            Action::Private(on) => RoomSetting::Switch(Switch::Private, on),
            Action::Moderated(on) => RoomSetting::Switch(Switch::Moderated, on),
            Action::SharedHistory(on) => RoomSetting::Switch(Switch::SharedHistory, on),
            Action::Default(on) => RoomSetting::Switch(Switch::Default, on),
            Action::Archived(on) => RoomSetting::Switch(Switch::Archived, on),
            Action::OpenTopic(on) => RoomSetting::Switch(Switch::OpenTopic, on),
            Action::Remove(r) => {
                return Ok(Self::Remove { user: UserId::from_pb(r.user)?, reason: r.reason });
            }
            Action::Voice(v) => {
                return Ok(Self::SetVoice { user: UserId::from_pb(v.user)?, on: v.on });
            }
        };
        Ok(Self::Set { setting, version })
    }
}

/// `None` for the setting that travels as a [`mention_all_attribute`].
fn setting_to_pb(setting: &RoomSetting) -> Option<Action> {
    Some(match setting {
        RoomSetting::Name(name) => Action::Name(name.clone()),
        RoomSetting::Topic(topic) => Action::Topic(topic.clone()),
        RoomSetting::Switch(Switch::Private, on) => Action::Private(*on),
        RoomSetting::Switch(Switch::Moderated, on) => Action::Moderated(*on),
        RoomSetting::Switch(Switch::SharedHistory, on) => Action::SharedHistory(*on),
        RoomSetting::Switch(Switch::Default, on) => Action::Default(*on),
        RoomSetting::Switch(Switch::Archived, on) => Action::Archived(*on),
        RoomSetting::Switch(Switch::OpenTopic, on) => Action::OpenTopic(*on),
        RoomSetting::Switch(Switch::MentionAll, _) => return None,
    })
}

/// Requests and commands set [`Switch::MentionAll`] as an attribute, which version 0.3.0 expects.
pub(crate) const fn mention_all_attribute(
    room: ConversationId,
    on: bool,
    version: u64,
) -> pb::Attribute {
    let change = pb::OpenMentions { room: room.0, on, version };
    pb::Attribute { attribute: Some(pb::attribute::Attribute::OpenMentions(change)) }
}

impl From<pb::OpenMentions> for RoomAction {
    fn from(pb::OpenMentions { on, version, room: _ }: pb::OpenMentions) -> Self {
        Self::Set { setting: RoomSetting::Switch(Switch::MentionAll, on), version }
    }
}

/// Both fields are unset for an administrator.
impl Convert<(Option<pb::Speaker>, Option<pb::UserId>)> for Requester {
    fn to_pb(&self) -> (Option<pb::Speaker>, Option<pb::UserId>) {
        match self {
            Self::User { user, by } => (Some(by.to_pb()), user.to_pb()),
            Self::Operator => (None, None),
        }
    }

    fn from_pb(fields: (Option<pb::Speaker>, Option<pb::UserId>)) -> Result<Self, WireError> {
        match fields {
            (Some(by), Some(user)) => {
                Ok(Self::User { user: UserId::from_pb(user)?, by: SessionRef::from_pb(by)? })
            }
            (None, None) => Ok(Self::Operator),
            _ => Err(WireError::Field("speaker")),
        }
    }
}

conversion!(struct ChangeRoom = pb::ChangeRoomAs {
    by + user: _,
    change: _,
    room: _,
    action: required("change of a room"),
});

conversion!(struct RoomInfo = pb::RoomInfo {
    topic,
    members,
    version,
    role: _,
    notify: _,
    visible_from: _,
    pushed_from: _,
    read: _,
    unread,
    mentions,
    since: _,
    invitation: _,
    is_group,
    may_write,
    may_pin,
} plus switches = Switches::default(), flags {
    private: Switch::Private,
    moderated: Switch::Moderated,
    archived: Switch::Archived,
    default: Switch::Default,
    shared_history: Switch::SharedHistory,
});
conversion!(struct Details = pb::Details {
    conversation: _,
    mentions: _,
    pins: _,
    unread_mark: _,
    is_favourite as favourite,
    muted_until_ms,
    urgent: _,
    seen_mentions: _,
    has_unlisted_mentions,
} plus switches = Switches::default(), flags {
    open_mentions: Switch::MentionAll,
});
