//! Sends the input's text, sets it aside, or hands it to the user's editor.

use super::rooms;
use crate::chat::effect::Effect;
use crate::chat::model::overlay::{Confirmation, Overlay};
use crate::chat::model::{ChatKey, Model, Scroll};
use crate::chat::text::long;
use crate::editor::{is_command, unescaped};
use rustchat_chat::messages::Body;

/// Sends messages to a conversation, in order.
pub(super) fn write(model: &mut Model, key: ChatKey, bodies: Vec<Body>, out: &mut Vec<Effect>) {
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    if bodies.is_empty() {
        return;
    }
    if let Some(why) = rooms::why_closed(chat).filter(|_| chat.is_preview()) {
        return model.show_error(why);
    }
    if let Some(to) = chat.recipient() {
        // A change is displayed at its target message, so it does not scroll.
        if !bodies.iter().all(Body::is_change) {
            chat.viewport.scroll = Scroll::Bottom;
        }
        out.push(Effect::Write { chat: key, to, bodies });
    }
}

/// Sets the draft aside for a command. Also cancels an edit, or text typed much later would replace
/// the message.
pub(super) fn set_aside(model: &mut Model) {
    if let Some(chat) = model.chats.current_mut() {
        chat.draft.cancel_change();
    }
    let draft = model.editor().as_typed();
    if draft.is_empty() || is_command(&draft) {
        return;
    }
    model.editor_mut().clear();
    model.input.set_aside(draft, &mut model.chats);
}

/// Opens the input in the user's editor.
pub(super) fn compose(model: &mut Model, effects: &mut Vec<Effect>) {
    model.terminal.is_composing = true;
    effects.push(Effect::Compose(unescaped(&model.editor().as_typed()).to_owned()));
}

/// Returns the text as messages. Text too long for one message is split only after a second Enter.
pub(super) fn parts(model: &mut Model, text: &str) -> Result<Vec<String>, String> {
    if long::fits(text) {
        return Ok(Some(text.to_owned()).filter(|text| !text.is_empty()).into_iter().collect());
    }
    if is_bundle_offered(model, text) {
        return Ok(long::split(text));
    }
    model.overlays.open(Overlay::Confirmation(Confirmation::Long(text.to_owned())));
    Err(long::too_long(text))
}

/// Whether the user was already asked how to send this overlong text.
pub(super) fn is_bundle_offered(model: &Model, text: &str) -> bool {
    matches!(model.overlays.confirmation(), Some(Confirmation::Long(asked)) if asked == text)
}
