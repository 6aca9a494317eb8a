//! Rooms: rows, commands and messages to clients.

use crate::convert::{bytes, bytes_or_empty, change, fixed_or_zero, need, user};
use crate::log::space::{or_default, unless_default};
use crate::message::RoomInfo;
use crate::pb::room_action::Action;
use crate::{WireError, pb};
use rustchat_chat::command::{ChangeRoom, Requester, RoomAction, RoomSetting};
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::name::RoomName;
use rustchat_chat::write::{Notify, OriginalRoom, Room, RoomMember, RoomRole};

pub(crate) fn role_number(role: RoomRole) -> u32 {
    match role {
        RoomRole::None => 0,
        RoomRole::Invited => 1,
        RoomRole::Member => 2,
        RoomRole::Moderator => 3,
        RoomRole::Owner => 4,
        RoomRole::Banned => 5,
    }
}

pub(crate) fn role(number: u32) -> Result<RoomRole, WireError> {
    match number {
        0 => Ok(RoomRole::None),
        1 => Ok(RoomRole::Invited),
        2 => Ok(RoomRole::Member),
        3 => Ok(RoomRole::Moderator),
        4 => Ok(RoomRole::Owner),
        5 => Ok(RoomRole::Banned),
        _ => Err(WireError::Unknown("role")),
    }
}

fn notify_number(notify: Notify) -> u32 {
    match notify {
        Notify::Mentions => 0,
        Notify::All => 1,
        Notify::Nothing => 2,
    }
}

fn notify(number: u32) -> Result<Notify, WireError> {
    match number {
        0 => Ok(Notify::Mentions),
        1 => Ok(Notify::All),
        2 => Ok(Notify::Nothing),
        _ => Err(WireError::Unknown("notify")),
    }
}

fn seqs_to(seqs: &[Seq]) -> Vec<u64> {
    seqs.iter().map(|seq| seq.0).collect()
}

fn seqs_from(numbers: Vec<u64>) -> Vec<Seq> {
    numbers.into_iter().map(Seq).collect()
}

impl From<&Room> for pb::RoomRow {
    fn from(r: &Room) -> Self {
        Self {
            id: r.id.0,
            name: r.name.as_ref().map_or_else(String::new, |name| name.as_str().to_owned()),
            created_by: bytes(&r.created_by.0),
            topic_seq: r.topic_seq.0,
            creator: r.creator.as_ref().map(Into::into),
            former_names: r.former_names.iter().map(|name| name.as_str().to_owned()).collect(),
            topic: r.topic.clone(),
            private: r.private,
            moderated: r.moderated,
            default: r.default,
            archived: r.archived,
            shared_from: r.shared_from.map_or(0, |seq| seq.0),
            version: r.version,
            last_seq: r.last_seq.0,
            last_at_ms: r.last_at_ms,
            notes: r.notes,
            recent_notes: seqs_to(&r.recent_notes),
            all_mentions: seqs_to(&r.all_mentions),
            shared: r.shared.clone(),
            original: r.original.map(|o| pb::OriginalRow {
                link: o.link,
                id: o.id.0,
                members: o.members,
            }),
            open_topic: r.open_topic,
            created_at_ms: r.created_at_ms,
            topic_by: r.topic_set.map(|(user, _)| (&user).into()),
            topic_at_ms: r.topic_set.map_or(0, |(_, at_ms)| at_ms),
            space: unless_default(r.space),
        }
    }
}

impl TryFrom<pb::RoomRow> for Room {
    type Error = WireError;

    fn try_from(r: pb::RoomRow) -> Result<Self, WireError> {
        let name = |name: &str| RoomName::exact(name).map_err(|_| WireError::Field("room name"));
        Ok(Self {
            id: ConversationId(r.id),
            name: if r.name.is_empty() { None } else { Some(name(&r.name)?) },
            created_by: change(&r.created_by)?,
            topic_seq: Seq(r.topic_seq),
            creator: r.creator.map(UserId::try_from).transpose()?,
            former_names: r.former_names.iter().map(|one| name(one)).collect::<Result<_, _>>()?,
            topic: r.topic,
            private: r.private,
            moderated: r.moderated,
            default: r.default,
            archived: r.archived,
            shared_from: (r.shared_from != 0).then_some(Seq(r.shared_from)),
            version: r.version,
            last_seq: Seq(r.last_seq),
            last_at_ms: r.last_at_ms,
            notes: r.notes,
            recent_notes: seqs_from(r.recent_notes),
            all_mentions: seqs_from(r.all_mentions),
            shared: r.shared,
            original: r.original.map(|o| OriginalRoom {
                link: o.link,
                id: ConversationId(o.id),
                members: o.members,
            }),
            open_topic: r.open_topic,
            created_at_ms: r.created_at_ms,
            topic_set: r.topic_by.map(UserId::try_from).transpose()?.map(|by| (by, r.topic_at_ms)),
            space: or_default(r.space),
        })
    }
}

impl From<&RoomMember> for pb::RoomMemberRow {
    fn from(m: &RoomMember) -> Self {
        Self {
            room: m.room.0,
            user: Some((&m.user).into()),
            role: role_number(m.role),
            notify: notify_number(m.notify),
            since: m.since.0,
            visible_from: m.visible_from.0,
            delivered: m.delivered.0,
            read: m.read.0,
            notes_read: m.notes_read,
            voiced: m.voiced,
            mentions: seqs_to(&m.mentions),
            added_by: m.added_by,
            unconfirmed: m.is_unconfirmed,
            changes: bytes_or_empty(&m.changes.map(|change| change.0).concat()),
        }
    }
}

impl TryFrom<pb::RoomMemberRow> for RoomMember {
    type Error = WireError;

    fn try_from(m: pb::RoomMemberRow) -> Result<Self, WireError> {
        let changes: [u8; 32] = fixed_or_zero(&m.changes, "changes")?;
        let (latest, before) = changes.split_at(16);
        Ok(Self {
            room: ConversationId(m.room),
            user: user(m.user)?,
            role: role(m.role)?,
            notify: notify(m.notify)?,
            since: Seq(m.since),
            visible_from: Seq(m.visible_from),
            delivered: Seq(m.delivered),
            read: Seq(m.read),
            notes_read: m.notes_read,
            voiced: m.voiced,
            mentions: seqs_from(m.mentions).into(),
            added_by: m.added_by,
            is_unconfirmed: m.unconfirmed,
            changes: [change(latest)?, change(before)?],
        })
    }
}

impl From<&RoomAction> for pb::RoomAction {
    fn from(action: &RoomAction) -> Self {
        let mut version = 0;
        let action = match action {
            RoomAction::Create { name, topic, private } => Action::Create(pb::CreateRoom {
                name: name.clone(),
                topic: topic.clone(),
                private: *private,
            }),
            RoomAction::Set { setting, version: based_on } => {
                version = *based_on;
                match setting {
                    RoomSetting::Name(name) => Action::Name(name.clone()),
                    RoomSetting::Topic(topic) => Action::Topic(topic.clone()),
                    RoomSetting::Private(on) => Action::Private(*on),
                    RoomSetting::Moderated(on) => Action::Moderated(*on),
                    RoomSetting::SharedHistory(on) => Action::SharedHistory(*on),
                    RoomSetting::Default(on) => Action::Default(*on),
                    RoomSetting::Archived(on) => Action::Archived(*on),
                    RoomSetting::OpenTopic(on) => Action::OpenTopic(*on),
                }
            }
            RoomAction::SetRole { user, role } => {
                let user = (*user != UserId::default()).then(|| user.into());
                Action::Role(pb::RoleChange { user, role: role_number(*role) })
            }
            RoomAction::Remove { user, reason } => {
                Action::Remove(pb::RoomRemoval { user: Some(user.into()), reason: reason.clone() })
            }
            RoomAction::SetVoice { user, on } => {
                Action::Voice(pb::VoiceChange { user: Some(user.into()), on: *on })
            }
            RoomAction::SetNotify(notify) => Action::Notify(notify_number(*notify)),
        };
        Self { action: Some(action), version }
    }
}

impl TryFrom<pb::RoomAction> for RoomAction {
    type Error = WireError;

    fn try_from(a: pb::RoomAction) -> Result<Self, WireError> {
        let version = a.version;
        let setting = match a.action.ok_or(WireError::Unknown("change of a room"))? {
            Action::Create(c) => {
                return Ok(Self::Create { name: c.name, topic: c.topic, private: c.private });
            }
            Action::Role(r) => {
                let user = r.user.map(TryInto::try_into).transpose()?.unwrap_or_default();
                return Ok(Self::SetRole { user, role: role(r.role)? });
            }
            Action::Notify(number) => return Ok(Self::SetNotify(notify(number)?)),
            Action::Name(name) => RoomSetting::Name(name),
            Action::Topic(topic) => RoomSetting::Topic(topic),
            Action::Private(on) => RoomSetting::Private(on),
            Action::Moderated(on) => RoomSetting::Moderated(on),
            Action::SharedHistory(on) => RoomSetting::SharedHistory(on),
            Action::Default(on) => RoomSetting::Default(on),
            Action::Archived(on) => RoomSetting::Archived(on),
            Action::OpenTopic(on) => RoomSetting::OpenTopic(on),
            Action::Remove(r) => return Ok(Self::Remove { user: user(r.user)?, reason: r.reason }),
            Action::Voice(v) => return Ok(Self::SetVoice { user: user(v.user)?, on: v.on }),
        };
        Ok(Self::Set { setting, version })
    }
}

/// Both are unset for an administrator.
pub(crate) fn requester_fields(by: &Requester) -> (Option<pb::UserId>, Option<pb::Speaker>) {
    match by {
        Requester::User { user, by } => (Some(user.into()), Some(by.into())),
        Requester::Operator => (None, None),
    }
}

pub(crate) fn requester(
    user: Option<pb::UserId>,
    by: Option<pb::Speaker>,
) -> Result<Requester, WireError> {
    match (user, by) {
        (Some(user), Some(by)) => {
            Ok(Requester::User { user: UserId::try_from(user)?, by: by.try_into()? })
        }
        (None, None) => Ok(Requester::Operator),
        _ => Err(WireError::Field("speaker")),
    }
}

impl From<&ChangeRoom> for pb::ChangeRoomAs {
    fn from(c: &ChangeRoom) -> Self {
        let (user, by) = requester_fields(&c.by);
        Self {
            user,
            by,
            change: bytes(&c.change.0),
            room: c.room.0,
            action: Some((&c.action).into()),
        }
    }
}

impl TryFrom<pb::ChangeRoomAs> for ChangeRoom {
    type Error = WireError;

    fn try_from(c: pb::ChangeRoomAs) -> Result<Self, WireError> {
        Ok(Self {
            by: requester(c.user, c.by)?,
            change: change(&c.change)?,
            room: ConversationId(c.room),
            action: need(c.action, "change of a room")?.try_into()?,
        })
    }
}

impl From<&RoomInfo> for pb::RoomInfo {
    fn from(r: &RoomInfo) -> Self {
        Self {
            topic: r.topic.clone(),
            private: r.private,
            moderated: r.moderated,
            archived: r.archived,
            default: r.default,
            shared_history: r.shared_history,
            members: r.members,
            version: r.version,
            role: role_number(r.role),
            notify: notify_number(r.notify),
            visible_from: r.visible_from,
            pushed_from: r.pushed_from,
            read: r.read,
            unread: r.unread,
            mentions: r.mentions,
            since: r.since,
        }
    }
}

impl TryFrom<pb::RoomInfo> for RoomInfo {
    type Error = WireError;

    fn try_from(r: pb::RoomInfo) -> Result<Self, WireError> {
        Ok(Self {
            topic: r.topic,
            private: r.private,
            moderated: r.moderated,
            archived: r.archived,
            default: r.default,
            shared_history: r.shared_history,
            members: r.members,
            version: r.version,
            role: role(r.role)?,
            notify: notify(r.notify)?,
            visible_from: r.visible_from,
            pushed_from: r.pushed_from,
            read: r.read,
            unread: r.unread,
            mentions: r.mentions,
            since: r.since,
        })
    }
}
