//! Sets attributes on the servers: pins, unread marks, favourites, and entries of the directory.

use super::{Outcome, intent};
use crate::chat::effect::Effect;
use crate::chat::effects::requests::SetAttribute;
use crate::chat::model::{At, ChatKey, Model};
use rustchat_chat::command::Attribute;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{Pin, UnreadMark};
use rustchat_client_core::ClientError;

/// Asks the servers to set an attribute. Unlike a message, that is not queued. `done` is the status
/// text on success.
pub(super) fn set(
    model: &Model,
    attribute: Attribute,
    done: impl Into<String>,
    effects: &mut Vec<Effect>,
) -> Outcome {
    model.check_ready()?;
    let done = done.into();
    effects.push(Effect::request(SetAttribute(attribute), |model, result, _| {
        model.show_outcome(result.map(|()| done).map_err(|why| format!("Not changed: {why}")));
    }));
    Ok(())
}

/// Pins a message of the open room, or unpins it.
pub(super) fn pin(model: &Model, at: At, on: bool, effects: &mut Vec<Effect>) -> Outcome {
    let (chat, message) = intent::committed_text(model, at)?;
    let (Some(room), Some(_), At::Committed(seq)) = (chat.id, &chat.room, at) else {
        return Err("Only messages of rooms can be pinned".to_owned());
    };
    match (on, chat.pins.has(seq)) {
        (true, true) => Err("That message is pinned already. /unpin undoes that".to_owned()),
        (true, false) if chat.pins.len() >= limits::ROOM_PINS => Err(format!(
            "A room has at most {} pins. /pins numbers them, /unpin NUMBER removes one",
            limits::ROOM_PINS
        )),
        _ => {
            let attribute = Attribute::Pin { room, pin: Pin { message: message.id, seq }, on };
            set(model, attribute, if on { "Pinned" } else { "Unpinned" }, effects)
        }
    }
}

/// Sends the unread marks and the favourites that were changed here.
pub(super) fn send_changes(model: &mut Model) -> Vec<Effect> {
    let mut effects = Vec::new();
    if !model.ready() {
        return effects;
    }
    for chat in model.chats.iter_mut().filter(|chat| chat.attention.has_details) {
        let Some(conversation) = chat.id else { continue };
        let key = chat.key;
        if let Some(again) = chat.read.mark.send(model.now_ms) {
            let mark = UnreadMark { conversation, first: again.first, count: again.count };
            let request = SetAttribute(Attribute::UnreadMark(mark));
            effects.push(Effect::request(request, move |model, result, _| {
                on_marked(model, key, &result)
            }));
        }
        if let Some(on) = chat.listing.favourite.send(model.now_ms) {
            let request = SetAttribute(Attribute::Favourite { conversation, on });
            effects.push(Effect::request(request, move |model, result, _| {
                on_favourite_set(model, key, &result)
            }));
        }
    }
    effects
}

pub(super) fn too_many_favourites() -> String {
    format!("You can have {} favourites. /unfavourite removes one", limits::FAVOURITES)
}

/// With old servers, the choice stays on this device until they are upgraded.
fn on_favourite_set(model: &mut Model, key: ChatKey, result: &Result<(), ClientError>) {
    let is_full = matches!(result, Err(ClientError::Refused(Refusal::RoomFull)));
    let is_gone = matches!(
        result,
        Err(ClientError::Refused(Refusal::NotMember | Refusal::NoSuchConversation))
    );
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    chat.listing.favourite.on_answered(result.is_ok() || is_full || is_gone, model.now_ms);
    if is_full || is_gone {
        chat.listing.favourite.on_reported(false, model.now_ms);
    }
    if is_full {
        model.show_error(too_many_favourites());
    }
    model.mark_unsaved();
}

fn on_marked(model: &mut Model, key: ChatKey, result: &Result<(), ClientError>) {
    let is_settled = matches!(
        result,
        Ok(()) | Err(ClientError::Refused(Refusal::NoSuchMessage | Refusal::NotMember))
    );
    if let Some(chat) = model.chats.by_key_mut(key) {
        chat.read.mark.on_answered(is_settled, model.now_ms);
    }
    model.mark_unsaved();
}
