//! Joins rooms, and reports invitations.

use super::lookups;
use super::navigation;
use crate::chat::effect::Effect;
use crate::chat::model::{Chat, Model, NewGroup};
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::RoomRole;

/// Opens a room, and joins it if the user is not in it.
pub(super) fn join(model: &mut Model, name: &str, effects: &mut Vec<Effect>) {
    let key = model.chat_named(name);
    navigation::open(model, key);
    let is_ready = model.ready();
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    if chat.room.is_some() && chat.is_joined() {
        return;
    }
    if let Some(unresolved) = &mut chat.unresolved {
        unresolved.missing = false;
        unresolved.asked = is_ready;
        if !is_ready {
            // The join is requested on the next connection.
            return;
        }
    }
    effects.push(lookups::join(key, name.to_owned()));
}

/// Reports the outcome of `/invite`. A name that failed does not return to the input, where
/// the next sentence would be read as more names.
pub(super) fn on_invited(model: &mut Model, outcomes: Vec<(String, Result<(), String>)>) {
    let mut invited = Vec::new();
    let mut parts = Vec::new();
    for (name, outcome) in outcomes {
        match outcome {
            Ok(()) => invited.push(name),
            Err(why) => parts.push(format!("{name} is not invited: {why}")),
        }
    }
    let has_failed = !parts.is_empty();
    if !invited.is_empty() {
        parts.push(format!("Invited {}", invited.join(", ")));
    }
    match has_failed {
        true => model.show_error(parts.join(". ")),
        false => model.show_info(parts.concat()),
    }
}

/// Why the user cannot write here; `None` if they can.
pub(super) fn why_closed(chat: &Chat) -> Option<String> {
    match chat.listing.new_group {
        Some(NewGroup::Failed) => {
            return Some("This group does not exist. /group NAME… creates it".to_owned());
        }
        Some(_) => return Some("The group is being created. Enter tries again".to_owned()),
        None => {}
    }
    let room = chat.room.as_ref()?;
    let name = &chat.title;
    match room.info.role {
        _ if room.has_ended => Some(format!("{name} no longer exists")),
        _ if chat.is_preview() && chat.is_archived() => {
            Some(format!("{name} is archived: it can only be read"))
        }
        _ if chat.is_preview() => Some(format!("You have not joined {name}: /join lets you write")),
        RoomRole::Invited if !chat.is_readable() => {
            Some(format!("You are only invited to {name}: /join accepts"))
        }
        RoomRole::Banned => Some(format!("You are banned from {name}: ask one of its moderators")),
        RoomRole::None => Some(format!("You are not in {name}: /join rejoins it")),
        _ if room.is(Switch::Archived) => Some(format!("{name} is archived: it can only be read")),
        RoomRole::Member | RoomRole::Invited
            if room.is(Switch::Moderated) && room.info.may_write != Some(true) =>
        {
            Some(format!("Only moderators write in {name}: /who lists them"))
        }
        // The client joins before it sends the message of an invitee.
        RoomRole::Invited | RoomRole::Member | RoomRole::Moderator | RoomRole::Owner => None,
    }
}
