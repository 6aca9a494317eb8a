//! Finds the users and rooms that are known only by name.

use super::{navigation, unsent};
use crate::chat::effect::Effect;
use crate::chat::effects::requests::{Join, Lookup};
use crate::chat::model::{Chat, ChatKey, Model};
use rustchat_chat::ids::ConversationId;
use rustchat_chat::refusal::Refusal;
use rustchat_client_core::{ClientError, FoundUser};

/// Says that there is no such room, and what to do.
pub(super) fn no_room(name: &str) -> String {
    if name.contains('@') {
        // Rooms of other clusters cannot be created from here.
        return format!("No room {name}. /rooms lists all");
    }
    format!("No room {name}. /create {name} makes one, /rooms lists all")
}

/// Looks up the users and joins the rooms that are known only by name.
pub(super) fn look_up(model: &mut Model) -> Vec<Effect> {
    if !model.ready() {
        // A lookup is lost with the connection, and repeated on the next one.
        model.chats.iter_mut().filter_map(|c| c.unresolved.as_mut()).for_each(|w| w.asked = false);
        return Vec::new();
    }
    let unasked = model.chats.iter_mut().filter_map(|chat| {
        let unresolved = chat
            .unresolved
            .as_mut()
            .filter(|unresolved| !unresolved.asked && !unresolved.missing)?;
        unresolved.asked = true;
        let chat = chat.key;
        let name = unresolved.name.clone();
        Some(if name.starts_with('#') { join(chat, name) } else { find_user(chat, name) })
    });
    unasked.collect()
}

/// Joins the room with this name, for the conversation `key`.
pub(super) fn join(key: ChatKey, name: String) -> Effect {
    Effect::request(Join(name), move |model, result, effects| {
        on_joined(model, key, result, effects)
    })
}

/// Handles the outcome of joining or creating a room. The room itself follows as an event.
pub(super) fn on_joined(
    model: &mut Model,
    key: ChatKey,
    result: Result<ConversationId, ClientError>,
    effects: &mut Vec<Effect>,
) {
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    let name = chat.title.clone();
    let is_unresolved = chat.unresolved.is_some();
    let why = match result {
        Ok(id) => {
            let existing = model.chats.by_id(id).map(|chat| chat.key);
            if let Some(other) = existing.filter(|other| *other != key) {
                model.chats.merge(key, other);
            } else if let Some(chat) = model.chats.by_key_mut(key) {
                chat.id = Some(id);
                chat.unresolved = None;
            }
            return;
        }
        // Repeated on the next connection.
        Err(ClientError::Closed | ClientError::Timeout) if is_unresolved => return,
        Err(error @ ClientError::Refused(Refusal::NotUpgraded)) => {
            return model.show_error(format!("{name}: {error}"));
        }
        Err(ClientError::Refused(Refusal::NoSuchConversation)) => no_room(&name),
        Err(ClientError::Refused(Refusal::Archived)) if is_unresolved => {
            format!("{name} is archived and cannot be joined. /go {name} opens it for reading")
        }
        Err(ClientError::Refused(Refusal::RoomNameTaken)) => {
            format!("{name} exists already: /join {name}")
        }
        Err(error) => format!("{name}: {error}"),
    };
    missing(model, key, &why, effects);
}

fn find_user(key: ChatKey, name: String) -> Effect {
    Effect::request(Lookup(name), move |model, result, effects| {
        on_found(model, key, result, effects)
    })
}

fn on_found(
    model: &mut Model,
    key: ChatKey,
    result: Result<FoundUser, ClientError>,
    effects: &mut Vec<Effect>,
) {
    let unresolved = model.chats.by_key_mut(key).and_then(|chat| chat.unresolved.as_ref());
    // No pending lookup: the conversation arrived before the answer.
    let Some(name) = unresolved.map(|unresolved| unresolved.name.clone()) else { return };
    let user = match result {
        Ok(user) => user,
        Err(ClientError::Refused(Refusal::NoSuchUser)) => {
            return missing(model, key, &format!("No user {name}"), effects);
        }
        // No error to show: the lookup is repeated on the next connection.
        Err(ClientError::Closed | ClientError::Timeout) => return,
        Err(error) => return model.show_error(error.to_string()),
    };
    let same = |c: &&Chat| {
        c.key != key && (c.peer == Some(user.user) || c.id.is_some() && c.id == user.conversation)
    };
    if let Some(other) = model.chats.iter().find(same).map(|chat| chat.key) {
        model.chats.merge(key, other);
        return;
    }
    if let Some(chat) = model.chats.by_key_mut(key) {
        chat.peer = Some(user.user);
        chat.id = chat.id.or(user.conversation);
        chat.title = user.name;
        chat.unresolved = None;
    }
    model.recall(key);
}

/// Handles an unknown recipient, or a room that cannot be joined. Returns the text to the input,
/// where the name can be corrected.
pub(super) fn missing(model: &mut Model, key: ChatKey, why: &str, effects: &mut Vec<Effect>) {
    let open = model.chats.open_key();
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    // The input cannot take a file back, and the outbox may have its only copy.
    let has_file = chat.own.pending.keys().any(|id| model.transfers.upload(*id).is_some());
    let Some(unresolved) = &mut chat.unresolved else { return model.show_error(why) };
    if std::mem::replace(&mut unresolved.missing, true) {
        return;
    }
    let name = unresolved.name.clone();
    let texts: Vec<_> = chat.own.pending.values().map(|pending| pending.text.to_string()).collect();
    if open == Some(key) && chat.draft.editor.is_empty() && texts.len() < 2 && !has_file {
        chat.draft.editor.set(&match texts.first() {
            None if name.starts_with('#') => format!("/join {name}"),
            text => format!("/msg {name} {}", text.map_or("", String::as_str)),
        });
        let ids: Vec<_> = std::mem::take(&mut chat.own.pending).into_keys().collect();
        effects.extend((!ids.is_empty()).then(|| unsent::discard(ids)));
    }
    model.show_error(why);
    if open != Some(key) {
        navigation::forget_blank(model, key);
    }
}
