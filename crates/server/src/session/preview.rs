//! Lets a client read public rooms that its user has not joined.

use super::Session;
use super::describe::{Viewer, describe};
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_wire::message::{ClientFeatures, Reply, RoomPreview, is_request_number};

impl Session {
    /// Released clients rely on a rejection to learn that the user is no longer in a room.
    pub(super) fn read_access(&self, user: UserId) -> ReadAccess {
        ReadAccess { user, public_rooms: self.knows(ClientFeatures::PUBLIC_ROOMS) }
    }

    pub(super) fn on_preview_room(&mut self, user: UserId, request: u32, id: ConversationId) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        let access = self.read_access(user);
        match self.context.state.read(|r| preview(&r.state, access, request, id)) {
            Ok(preview) => self.send(Reply::RoomPreview(preview)),
            Err(refusal) => self.refuse(request, refusal, ""),
        }
    }
}

fn preview(
    state: &State,
    access: ReadAccess,
    request: u32,
    id: ConversationId,
) -> Result<RoomPreview, Refusal> {
    let first = access.visibility(state, id)?.first_seq().max(state.removed_upto(id).next());
    let room = state.room(id).ok_or(Refusal::NoSuchConversation)?;
    let mut info =
        describe(state, room, Viewer { user: access.user, with_invitations: true }, false);
    if let Some(room) = &mut info.room {
        // A former member's row may still have the position from their time in the room.
        room.visible_from = first;
    }
    let pins = room.row.pins.iter().copied().filter(|pin| pin.seq >= first).collect();
    Ok(RoomPreview { request, room: info, pins })
}
