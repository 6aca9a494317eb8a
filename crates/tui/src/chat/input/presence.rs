//! Whether the user shares being online and writing.

use super::Outcome;
use crate::chat::effect::Effect;
use crate::chat::model::memory::presence_settings;
use crate::chat::model::{ChatKey, Model};
use rustchat_client_core::PresenceSettings;

const USAGE: &str = "/presence on|off [me|others]: me shares yours, others shows theirs";

/// The command `/presence`.
pub(super) fn command(
    model: &mut Model,
    switch: &str,
    whose: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let is_off = match switch {
        "on" => false,
        "off" => true,
        "" if whose.is_empty() => {
            model.show_info(sentence(presence_settings(&model.saved.memory)));
            return Ok(());
        }
        _ => return Err(USAGE.to_owned()),
    };
    if whose != "others" {
        model.saved.memory.hides_presence = is_off;
    }
    if whose != "me" {
        model.saved.memory.ignores_presence = is_off;
    }
    model.mark_unsaved();
    let settings = presence_settings(&model.saved.memory);
    effects.push(Effect::SetPresence(settings));
    model.show_info(sentence(settings));
    Ok(())
}

const fn sentence(settings: PresenceSettings) -> &'static str {
    match (settings.visible, settings.others) {
        (true, true) => "You see who is online and who is writing, and others see you",
        (true, false) => "Others see you online and writing. You do not see them",
        (false, true) => "You see who is online and who is writing. Others do not see you",
        (false, false) => "Others do not see you online or writing, and you do not see them",
    }
}

/// Bytes of the message that is being written in the open conversation.
pub(super) fn draft_length(model: &Model) -> usize {
    model.chats.current().map_or(0, |chat| chat.draft.editor.text().len())
}

/// Reports that the user is writing if a key has changed the draft, rather than a search query.
/// `before` is the length of the draft in the conversation `open` before the key, in bytes.
pub(super) fn on_key(model: &Model, open: Option<ChatKey>, before: usize) -> Option<Effect> {
    let chat = model.chats.current().filter(|chat| Some(chat.key) == open && !chat.is_preview())?;
    let text = chat.draft.editor.text();
    let is_command = chat.draft.editor.is_command();
    if text.len() == before || text.is_empty() || is_command || model.saved.memory.hides_presence {
        return None;
    }
    chat.id.map(Effect::Writing)
}
