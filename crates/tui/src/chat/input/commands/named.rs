//! Finds the conversation that a command names. Only a whole name counts: a guess could act on the
//! wrong one.

use crate::chat::model::{Chat, Model};
use crate::chat::text::names::{Rank, rank};
use rustchat_chat::ids::ConversationId;
use rustchat_chat::name::{RoomName, fold_guest};
use rustchat_wire::message::RoomInfo;

/// The conversation of this name, if there is one. `#` selects a room, and `@` a user.
pub(super) fn exact<'a>(model: &'a Model, name: &str) -> Result<Option<&'a Chat>, String> {
    let is_exact = |title: &str| rank(name, title, "").is_some_and(Rank::is_exact);
    let is_named = |chat: &&Chat| {
        is_exact(&chat.title)
            || is_exact(chat.name())
            || chat.peer.is_some_and(|peer| is_exact(&chat.roster.name_of(peer)))
    };
    let (rooms, users): (Vec<_>, Vec<_>) =
        model.chats.iter().filter(is_named).partition(|chat| chat.title.starts_with('#'));
    // A room that the user has left may have the name of a present one.
    let room = rooms.into_iter().min_by_key(|chat| !chat.is_joined());
    match (room, users.first().copied()) {
        (Some(_), Some(_)) => {
            Err(format!("A room and a user have this name: write #{name} or @{name}"))
        }
        (room, user) => Ok(room.or(user)),
    }
}

/// The conversation of this name; without a name, the open one.
pub(super) fn chat<'a>(model: &'a Model, name: &str) -> Result<&'a Chat, String> {
    if name.is_empty() {
        return Ok(model.chats.current().ok_or("No conversation is open")?);
    }
    exact(model, name)?.ok_or_else(|| match name.starts_with('#') {
        true => format!("You are not in {name}. /rooms lists the rooms"),
        false => format!("No conversation {name}. /switch lists them"),
    })
}

pub(super) fn chat_mut<'a>(model: &'a mut Model, name: &str) -> Result<&'a mut Chat, String> {
    let key = chat(model, name)?.key;
    Ok(model.chats.by_key_mut(key).ok_or("This conversation is gone")?)
}

pub(super) struct NamedRoom {
    pub id: ConversationId,
    pub info: RoomInfo,
    /// With the `#`.
    pub name: String,
}

/// The room of this name; without a name, the open one.
pub(super) fn room(model: &Model, name: &str) -> Result<NamedRoom, String> {
    let chat =
        if name.is_empty() { model.chats.current() } else { Some(chat(model, &room_name(name)?)?) };
    let Some(Chat { id: Some(id), room: Some(room), title, .. }) = chat else {
        return Err("This works only in a room. /join #ROOM opens one, /rooms lists them".into());
    };
    Ok(NamedRoom { id: *id, info: room.info.clone(), name: title.clone() })
}

pub(super) fn room_name(text: &str) -> Result<String, String> {
    if text.starts_with('@') {
        return Err(format!("{text} is a user; rooms begin with #. /msg {text} writes to them"));
    }
    RoomName::fold(text).map(|name| name.to_string()).map_err(|error| error.to_string())
}

pub(super) fn user_name(command: &str, text: &str) -> Result<String, String> {
    if text.starts_with('#') {
        return Err(format!("{text} is a room: {command} needs the name of a user"));
    }
    let name = text.trim_start_matches('@');
    if name.is_empty() {
        return Err(format!("{command} NAME: the name is missing. /who lists the members"));
    }
    fold_guest(name).map_err(|error| format!("{name}: {error}"))
}
