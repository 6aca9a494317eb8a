//! Sets attributes on the servers: pins, unread marks, and entries of the directory.

use super::{Outcome, intent};
use crate::chat::effect::Effect;
use crate::chat::model::{At, ChatKey, Model};
use rustchat_chat::command::Attribute;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Pin;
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
    effects.push(Effect::SetAttribute { attribute, done: done.into() });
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

/// Sends the unread marks that were changed here.
pub(super) fn send_marks(model: &mut Model) -> Vec<Effect> {
    if !model.ready() {
        return Vec::new();
    }
    let chats = model.chats.iter_mut().filter(|chat| chat.attention.has_details);
    let marks = chats.filter_map(|chat| {
        let mark = chat.read.mark.send(chat.id?, model.now_ms)?;
        Some(Effect::MarkUnread { chat: chat.key, mark })
    });
    marks.collect()
}

/// Handles the answer to [`Effect::MarkUnread`].
pub(super) fn on_marked(model: &mut Model, key: ChatKey, result: &Result<(), ClientError>) {
    let is_settled = matches!(
        result,
        Ok(()) | Err(ClientError::Refused(Refusal::NoSuchMessage | Refusal::NotMember))
    );
    if let Some(chat) = model.chats.by_key_mut(key) {
        chat.read.mark.on_answered(is_settled, model.now_ms);
    }
    model.mark_unsaved();
}
