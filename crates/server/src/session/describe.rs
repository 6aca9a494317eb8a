//! Conversations and their members, as a client is told about them.

use rustchat_chat::ids::{Seq, UserId};
use rustchat_chat::rooms::RoomState;
use rustchat_chat::rows::{Kind, RoomMember, RoomRole};
use rustchat_chat::state::{ConversationState, State};
use rustchat_wire::message::{ConversationInfo, Member, RoomInfo};

/// A conversation as its members are told about it.
pub(crate) fn info(state: &State, direct: &ConversationState) -> ConversationInfo {
    let member = |user: &UserId| {
        let marks = direct.marks.get(user).copied().unwrap_or_default();
        let role = RoomRole::None;
        Member {
            user: *user,
            name: state.name_of(*user),
            delivered: marks.delivered.0,
            read: marks.read.0,
            role,
        }
    };
    ConversationInfo {
        id: direct.row.id,
        kind: Kind::Direct,
        members: direct.row.members.iter().map(member).collect(),
        last_seq: direct.row.last_seq.0,
        title: String::new(),
        last_at_ms: direct.row.last_at_ms,
        room: None,
    }
}

pub(super) fn member(state: &State, m: &RoomMember) -> Member {
    let name = state.name_of(m.user);
    Member { user: m.user, name, delivered: m.delivered.0, read: m.read.0, role: m.role }
}

/// A room as a user sees it; `with_members` adds the members of small rooms.
pub(super) fn describe(
    state: &State,
    room: &RoomState,
    user: UserId,
    with_members: bool,
) -> ConversationInfo {
    let row = &room.row;
    let own = room.member(user);
    let counts = own.filter(|own| own.role.is_present());
    let members = room.members().iter().filter(|m| m.role.is_present());
    // In a copy of another cluster's room, only local members are known. A user who was removed
    // from a private room learns of the removal, but gets no member list.
    let is_whole = room.shares_markers() && row.original.is_none();
    let is_shown = with_members && is_whole && room.is_visible_to(user);
    let members = if is_shown { members.map(|m| member(state, m)).collect() } else { Vec::new() };
    let mut visible_from = own.map_or(row.shared_from.unwrap_or_default(), |own| own.visible_from);
    if row.space.removed_upto > Seq::ZERO {
        visible_from = visible_from.max(row.space.removed_upto + 1);
    }
    ConversationInfo {
        id: row.id,
        kind: rustchat_chat::rows::Kind::Room,
        members,
        last_seq: row.last_seq.0,
        title: row.name.as_ref().map_or_else(String::new, |name| name.as_str().to_owned()),
        last_at_ms: row.last_at_ms,
        room: Some(RoomInfo {
            topic: row.topic.clone(),
            private: row.private,
            moderated: row.moderated,
            archived: row.archived,
            default: row.default,
            shared_history: row.shared_from.is_some(),
            members: u32::try_from(room.size()).unwrap_or(u32::MAX),
            version: row.version,
            role: room.role(user),
            notify: own.map_or_else(Default::default, |own| own.notify),
            visible_from: visible_from.0,
            pushed_from: row.last_seq.next().0,
            read: counts.map_or(0, |own| own.read.0),
            unread: counts.map_or(0, |own| room.unread(own)),
            mentions: own.map_or(0, |own| u32::try_from(room.mentions(own)).unwrap_or(0)),
            since: counts.map_or(0, |own| own.since.0),
        }),
    }
}

/// Sets the first seq that is pushed.
pub(super) fn with_start(mut info: ConversationInfo, pushed_from: Seq) -> ConversationInfo {
    if let Some(room) = &mut info.room {
        room.pushed_from = pushed_from.0;
    }
    info
}
