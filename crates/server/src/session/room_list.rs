//! Lists the rooms that a user may see.

use super::describe::{Viewer, describe};
use rustchat_chat::limits;
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::name::RoomName;
use rustchat_chat::rooms::{RoomState, Switch};
use rustchat_chat::state::State;
use rustchat_wire::message::Reply;
use std::ops::Bound;

/// A user's request for a page of the rooms whose names contain `search`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RoomListRequest {
    pub request: u32,
    pub access: ReadAccess,
    pub search: String,
    pub after: Option<RoomName>,
}

impl RoomListRequest {
    pub(super) fn answer(&self, state: &State) -> Reply {
        let ReadAccess { user, public_rooms } = self.access;
        let from = self.after.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
        let shown = |room: &&RoomState| {
            let is_open = room.is_visible_to(user) && !room.row.is(Switch::Archived);
            let is_readable = || public_rooms && state.readable(user, room.row.id).is_ok();
            let name = room.row.name.as_ref().map_or("", RoomName::as_str);
            let is_reader = room.member(user).is_some_and(|member| member.is_reader());
            name.contains(&self.search) && (is_open || is_reader || is_readable())
        };
        let rooms = state.rooms_from(from).filter(shown).take(limits::ROOM_PAGE + 1);
        let mut rooms: Vec<_> = rooms
            .map(|room| describe(state, room, Viewer { user, with_invitations: false }, false))
            .collect();
        let more = rooms.len() > limits::ROOM_PAGE;
        rooms.truncate(limits::ROOM_PAGE);
        Reply::RoomList { request: self.request, rooms, more }
    }

    /// Whether the search is a name that no room in the answer has.
    pub(super) fn misses_name(&self, answer: &Reply) -> bool {
        let Reply::RoomList { rooms, .. } = answer else { return false };
        RoomName::fold(&self.search).is_ok() && rooms.iter().all(|room| room.title != self.search)
    }
}
