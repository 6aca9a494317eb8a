//! Fixes the targets of a command when it is begun, so that a message that arrives meanwhile is
//! never hit.

use super::Outcome;
use crate::chat::model::commands::{self, Call};
use crate::chat::model::{Chat, Model};
use crate::chat::view::hints::command_summary;
use rustchat_chat::ids::Seq;

/// Time to begin a line, and to type each of its characters, for a slow typist.
const LINE_MS: u64 = 2_000;
const CHARACTER_MS: u64 = 500;

/// Fixes the targets when the input has become a command, and releases them afterwards.
pub(super) fn fix(model: &mut Model) {
    let open = model.chats.open_key();
    if model.editor().is_empty() || model.banner.input_chat() != open {
        model.banner.begin_input(open, model.now_ms);
    }
    let Some(chat) = model.chats.current_mut() else { return };
    if !chat.draft.editor.is_command() {
        chat.draft.targets_upto = None;
        chat.draft.selected_before = chat.selected().map(|selection| selection.at);
    } else if chat.draft.targets_upto.is_none() {
        chat.draft.targets_upto = Some(last_shown(chat));
        // An earlier error would cover the target.
        if !model.terminal.is_plain {
            model.flash = None;
        }
    }
}

fn last_shown(chat: &Chat) -> Seq {
    chat.messages.last_seq().unwrap_or(chat.last_seq)
}

/// Plain mode gets a line only when it is complete. So if a message arrived while a command that
/// others would notice may have been typed, this asks before the command runs. `previous_ms` is the
/// time of the line before.
pub(super) fn confirm_line(model: &mut Model, previous_ms: u64) -> Outcome {
    let typed = model.editor().as_typed();
    let acts_at_once = match commands::call(&typed) {
        Some(Call::Open { .. } | Call::Pin { .. } | Call::EndUrgent) => true,
        Some(Call::Reply { text, .. } | Call::React { emoji: text, .. }) => !text.is_empty(),
        _ => false,
    };
    let typing_ms = LINE_MS + CHARACTER_MS * typed.chars().count() as u64;
    let begun_ms = previous_ms.max(model.now_ms.saturating_sub(typing_ms));
    model.banner.begin_input(model.chats.open_key(), begun_ms);
    let is_in_doubt =
        |chat: &Chat| chat.attention.arrived_ms > begun_ms && chat.targets(false).nth(1).is_some();
    if !acts_at_once || !model.chats.current().is_some_and(is_in_doubt) {
        return Ok(());
    }
    let Some(action) = command_summary(model, &typed) else { return Ok(()) };
    Err(format!("A message has just arrived. {action}"))
}
