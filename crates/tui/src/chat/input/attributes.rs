//! Sets attributes on the servers, and follows the details that they report.

use super::intent;
use crate::chat::effect::Effect;
use crate::chat::model::unread::update_unread_line;
use crate::chat::model::{At, ChatKey, Model};
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Pin;
use rustchat_client_core::{ClientError, Details};
use std::collections::BTreeMap;

pub(super) fn on_details(model: &mut Model, all: Option<BTreeMap<ConversationId, Details>>) {
    let before = std::mem::replace(&mut model.details, all);
    let of = |all: &Option<BTreeMap<_, Details>>, id| all.as_ref().map(|all| all.get(&id).cloned());
    let changed = model
        .chats
        .iter()
        .filter(|chat| chat.id.is_some_and(|id| of(&before, id) != of(&model.details, id)));
    for key in changed.map(|chat| chat.key).collect::<Vec<_>>() {
        model.apply_details(key);
        update_unread_line(model, key);
    }
}

/// Asks the servers to set an attribute. Unlike a message, that is not queued. `done` is the status
/// text on success.
pub(super) fn set(
    model: &Model,
    attribute: Attribute,
    done: impl Into<String>,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    model.check_ready()?;
    effects.push(Effect::SetAttribute { attribute, done: done.into() });
    Ok(())
}

/// Pins a message of the open room, or unpins it.
pub(super) fn pin(
    model: &Model,
    at: At,
    on: bool,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let (chat, message) = intent::committed_text(model, at)?;
    let (Some(room), Some(_), At::Committed(seq)) = (chat.id, &chat.room, at) else {
        return Err("Only messages of rooms can be pinned".to_owned());
    };
    match (on, chat.is_pinned(seq)) {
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
    let now_ms = model.now_ms;
    if !model.ready() {
        return Vec::new();
    }
    model
        .chats
        .iter_mut()
        .filter_map(|chat| {
            Some(Effect::MarkUnread { chat: chat.key, mark: chat.mark_to_send(now_ms)? })
        })
        .collect()
}

/// Handles the answer to [`Effect::MarkUnread`].
pub(super) fn on_marked(model: &mut Model, key: ChatKey, result: &Result<(), ClientError>) {
    let now_ms = model.now_ms;
    let is_settled = matches!(
        result,
        Ok(()) | Err(ClientError::Refused(Refusal::NoSuchMessage | Refusal::NotMember))
    );
    if let Some(chat) = model.chat_mut(key) {
        chat.on_mark_answered(is_settled, now_ms);
    }
    model.mark_unsaved();
}
