//! Conversations and their members, as a client is told about them.

use rustchat_chat::ids::{Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::rooms::RoomState;
use rustchat_chat::rows::{Kind, RoomMember, RoomRole};
use rustchat_chat::state::{ConversationState, State};
use rustchat_wire::message::{ConversationInfo, Member, RoomInfo};

/// The user of a session, and what their client supports.
#[derive(Clone, Copy, Debug)]
pub(super) struct Viewer {
    pub user: UserId,
    pub with_invitations: bool,
}

impl Viewer {
    /// Whether the client gets the messages of the room in which the user has this row.
    pub(super) fn reads(self, own: &RoomMember) -> bool {
        if self.with_invitations { own.is_reader() } else { own.role.is_present() }
    }
}

/// A conversation as its members are told about it.
pub(crate) fn info(state: &State, direct: &ConversationState) -> ConversationInfo {
    let member = |user: &UserId| {
        let marks = direct.marks.get(user).copied().unwrap_or_default();
        Member {
            user: *user,
            name: state.name_of(*user),
            delivered: marks.delivered,
            read: marks.read,
            role: RoomRole::None,
            since: Seq::ZERO,
        }
    };
    ConversationInfo {
        id: direct.row.id,
        kind: Kind::Direct,
        members: direct.row.members.iter().map(member).collect(),
        last_seq: direct.row.last_seq,
        title: String::new(),
        last_at_ms: direct.row.last_at_ms,
        removed_upto: direct.row.space.removed_upto,
        room: None,
    }
}

pub(super) fn member(state: &State, m: &RoomMember) -> Member {
    let name = state.name_of(m.user);
    Member {
        user: m.user,
        name,
        delivered: m.delivered,
        read: m.read,
        role: m.role,
        since: m.start(),
    }
}

/// A room as a user sees it; `with_members` adds the members of small rooms.
pub(super) fn describe(
    state: &State,
    room: &RoomState,
    viewer: Viewer,
    with_members: bool,
) -> ConversationInfo {
    let user = viewer.user;
    let row = &room.row;
    let own = room.member(user);
    let present = own.filter(|own| viewer.reads(own));
    let invitation = present.and_then(RoomMember::open_invitation).cloned();
    ConversationInfo {
        id: row.id,
        kind: Kind::Room,
        members: if with_members { visible_members(state, room, viewer) } else { Vec::new() },
        last_seq: row.last_seq,
        title: row.name.as_ref().map_or_else(String::new, |name| name.as_str().to_owned()),
        last_at_ms: row.last_at_ms,
        removed_upto: row.space.removed_upto,
        room: Some(RoomInfo {
            topic: row.topic.clone(),
            switches: row.all_switches(),
            members: u32::try_from(room.size()).unwrap_or(u32::MAX),
            version: row.version,
            role: room.role(user),
            notify: own.map_or_else(Default::default, |own| own.notify),
            visible_from: visible_from(room, own),
            pushed_from: row.last_seq.next(),
            read: present.map_or(Seq::ZERO, |own| own.read),
            unread: present.map_or(0, |own| room.unread(own)),
            mentions: own.map_or(0, |own| u32::try_from(room.mentions(own)).unwrap_or(0)),
            since: present.map_or(Seq::ZERO, RoomMember::start),
            invitation,
            is_group: room.is_group(),
            may_write: Some(room.may_write(user).is_ok()),
            may_pin: Some(room.may_pin(user)),
        }),
    }
}

fn visible_members(state: &State, room: &RoomState, viewer: Viewer) -> Vec<Member> {
    // In a copy of another cluster's room, only local members are known.
    let is_whole = room.shares_markers() && room.row.original.is_none();
    // A user who was removed from a private room learns of the removal, but gets no member list.
    if !is_whole || !room.is_visible_to(viewer.user) {
        return Vec::new();
    }
    // Invitees count among those who have not read a message yet. User 0 stands for a whole cluster.
    let is_invitee = |row: &&RoomMember| row.role == RoomRole::Invited && row.user.number != 0;
    let invitees = room.members().iter().filter(|row| viewer.with_invitations && is_invitee(row));
    let present = room.members().iter().filter(|row| row.role.is_present());
    let listed = present.chain(invitees.take(limits::ROOM_SHARED_MARKERS));
    listed.map(|row| member(state, row)).collect()
}

/// The first seq that a user may read, or could after joining, and that retention has kept.
fn visible_from(room: &RoomState, own: Option<&RoomMember>) -> Seq {
    let allowed = own.map_or(room.row.shared_from.unwrap_or_default(), |own| own.visible_from);
    match room.row.space.removed_upto {
        Seq::ZERO => allowed,
        removed => allowed.max(removed.next()),
    }
}

/// Sets the first seq that is pushed.
pub(super) fn with_start(mut info: ConversationInfo, pushed_from: Seq) -> ConversationInfo {
    if let Some(room) = &mut info.room {
        room.pushed_from = pushed_from;
    }
    info
}
