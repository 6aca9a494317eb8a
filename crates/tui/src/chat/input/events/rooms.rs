//! Applies what a server reports about a room and the user's role in it.

use super::members::find_user;
use crate::chat::input::previews::{self, Denial};
use crate::chat::input::{groups, navigation};
use crate::chat::model::conversation::room;
use crate::chat::model::notices::notice;
use crate::chat::model::unread::update_unread_line;
use crate::chat::model::{Chat, ChatKey, Model, Room};
use crate::chat::view::hints::invitation_offer;
use rustchat_chat::ids::{Seq, UserId};
use rustchat_chat::rows::RoomRole;
use rustchat_client_core::Connection;
use rustchat_wire::message::{ConversationInfo, RoomInfo};

impl Chat {
    /// Applies the server's description of the room.
    fn describe(&mut self, me: Option<UserId>, info: ConversationInfo, room: RoomInfo) {
        let last_seq = info.last_seq;
        let before = self.room.take();
        let mut room = Room::new(room, last_seq);
        room.asked = before.is_some_and(|b| b.asked && b.info.members == room.info.members);
        if !info.members.is_empty() || room.shares_markers() {
            self.roster.set_members(info.members);
        }
        let read = room::read_to(&room.info);
        if room.info.is_readable() && self.preview.take().is_some() {
            // A preview has no read marker, and has missed the messages since its last poll.
            self.read.upto = Seq::ZERO;
            self.reload_threads();
        }
        let ahead = self.read.upto;
        self.room = Some(room);
        // Retention removes messages, and after joining again, earlier ones are hidden.
        self.unload_hidden();
        self.last_seq = self.last_seq.max(last_seq);
        self.read.upto = read;
        self.recount(me);
        self.set_read(me, ahead);
    }
}

/// Handles what a server says about a room: at login, and when it or the user's role changes.
pub(super) fn on_room(model: &mut Model, mut info: ConversationInfo) {
    find_user(model, &info.members);
    let room = info.room.take().unwrap_or_default();
    let name = format!("#{}", info.title);
    let existing = model.chats.by_id(info.id).map(|chat| chat.key);
    let role = room.role;
    if role <= RoomRole::None {
        if let Some(key) = existing {
            if info.title.is_empty() {
                on_ended(model, key);
            }
            on_left(model, key, role);
        }
        return;
    }
    let named = |c: &&Chat| c.id.is_none() && c.is_unresolved_as(&name);
    let unresolved = model.chats.iter().find(named).map(|chat| chat.key);
    let key = existing.or(unresolved).unwrap_or_else(|| model.chats.add(name.clone()).key);
    let is_ready = model.ready();
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    let before = chat.room.as_ref().map_or(RoomRole::None, |room| room.info.role);
    chat.id = Some(info.id);
    chat.unresolved = None;
    chat.listing.is_untitled = false;
    chat.title.clone_from(&name);
    chat.listing.latest_ms = chat.listing.latest_ms.max(info.last_at_ms);
    if is_ready && (before <= RoomRole::None || before.is_present() != role.is_present()) {
        chat.listing.latest_ms = model.now_ms;
    }
    let is_group = room.is_group;
    chat.describe(model.me, info, room);
    chat.listing.group_room = is_group.then(|| name.clone());
    if is_group {
        let others = chat.roster.readers().filter(|member| Some(member.user) != model.me);
        chat.title = groups::title(others.map(|member| member.name.as_str())).unwrap_or(name);
    }
    if is_ready
        && before != role
        && let Some(offer) = invitation_offer(chat)
    {
        model.show_info(offer);
    }
    if let Some(unresolved) = unresolved {
        model.chats.merge(unresolved, key);
    }
    model.recall(key);
    model.chats.apply_details(key, model.now_ms);
    update_unread_line(model, key);
}

fn on_ended(model: &mut Model, key: ChatKey) {
    if let Some(chat) = model.chats.by_key_mut(key) {
        let room = chat.room.get_or_insert_default();
        room.has_ended = true;
        room.info.members = 0;
        chat.unload(chat.last_seq.next());
    }
}

/// The user has left a room or was removed from it, or an invitation has ended. An open room stays
/// until another conversation is opened.
fn on_left(model: &mut Model, key: ChatKey, role: RoomRole) {
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    let has_ended = chat.room.as_ref().is_some_and(|room| room.has_ended);
    if chat.is_preview() && (has_ended || role == RoomRole::Banned) {
        let denial = if has_ended { Denial::Hidden } else { Denial::Banned };
        return previews::revoke(model, key, denial);
    }
    let last_seq = chat.last_seq;
    let room = chat.room.get_or_insert_default();
    let before = std::mem::replace(&mut room.info.role, role);
    room.info.invitation = None;
    room.listed = true;
    chat.set_read(model.me, last_seq);
    chat.read.line = None;
    if before != role {
        let name = &chat.title;
        let text = if has_ended {
            format!("{name} no longer exists")
        } else if role == RoomRole::Banned {
            format!("you are banned from {name}")
        } else if before == RoomRole::Invited {
            format!("the invitation to {name} has ended")
        } else {
            format!("you are no longer in {name}; /join rejoins it")
        };
        notice(chat, model.now_ms, &text, false);
    }
    if !model.chats.is_open(key) {
        navigation::forget_blank(model, key);
    }
}

/// A server lists all rooms of the user before it is ready. The user has left any unlisted room on
/// another device, unless the server has no leader: it may not know the room yet.
pub(super) fn on_connection(model: &mut Model, connection: &Connection) {
    let is_ready = matches!(connection, Connection::Ready { .. });
    if is_ready && model.network.cluster.is_some_and(|state| state.leader.is_none()) {
        return;
    }
    let mut gone = Vec::new();
    for chat in model.chats.iter_mut() {
        let Some(room) = &mut chat.room else { continue };
        if !is_ready {
            room.listed = false;
        } else if !room.listed && room.info.role > RoomRole::None {
            gone.push(chat.key);
        }
    }
    gone.into_iter().for_each(|key| on_left(model, key, RoomRole::None));
    if is_ready {
        previews::restore_drafts(model);
    }
}
