//! Slash commands for reading and copying messages.

use crate::chat::effect::{Destination, Effect};
use crate::chat::input::{downloads, inspect, jump, message_keys, navigation, selection, sending};
use crate::chat::model::targets::{self, Openable, Usual};
use crate::chat::model::{At, Chat, Model, bundles};
use rustchat_chat::ids::Seq;

/// The message that a command's argument selects.
pub(super) fn message(model: &Model, rest: &str) -> Result<At, String> {
    targets::number(rest)?;
    Ok(targets::find(model, rest, Usual::Last)?.0)
}

pub(super) fn copy(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let at = message(model, rest)?;
    let text = model.current().and_then(|chat| bundles::text(chat, at));
    let text = text.ok_or("There is no such message here")?;
    message_keys::copy_text(model, &text, effects);
    Ok(())
}

pub(super) fn url(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let link = targets::link(model, rest)?;
    message_keys::copy_text(model, &link, effects);
    Ok(())
}

pub(super) fn open(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    match targets::openable(model, rest)? {
        Openable::Link(link) => message_keys::open(model, link, effects),
        Openable::File(file) => downloads::save(model, file, Destination::Desktop, effects)?,
    }
    Ok(())
}

/// Goes to a message by the reference that its details show, such as `#ops/812`.
pub(super) fn go(model: &mut Model, rest: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    let (name, seq) = rest.rsplit_once('/').unwrap_or(("", rest));
    let seq: Seq = seq.parse().map_err(|_| "/go NAME/NUMBER, as a message's details show it")?;
    let named = |chat: &&Chat| match name {
        "" => Some(chat.key) == model.open,
        name => chat.title.eq_ignore_ascii_case(name.strip_prefix('@').unwrap_or(name)),
    };
    let found = model.chats.iter().find(named).and_then(|chat| chat.id);
    jump::to_message(model, found.ok_or(format!("No conversation {name:?}"))?, seq)
}

/// Selects a message and shows what is known about it.
pub(super) fn inspect(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let at = message(model, rest)?;
    selection::point_out(model, at);
    inspect::ask(model, at, effects);
    Ok(())
}

pub(super) fn editor(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    if rest.is_empty() {
        // In plain mode, the draft was set aside for the command.
        sending::restore_draft(model);
    } else {
        model.editor_mut().set_pasted(rest);
    }
    sending::compose(model, effects);
    Ok(())
}

pub(super) fn bare(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    navigation::toggle_bare(model);
    Ok(())
}

pub(super) fn raw(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    let reading = &mut model.settings.reading;
    let is_raw = reading.markdown || reading.folds;
    reading.markdown = !is_raw;
    reading.folds = !is_raw;
    model.show_info(if is_raw {
        "Messages are shown as written and in full"
    } else {
        "Markdown is applied, and long messages are folded"
    });
    Ok(())
}

pub(super) fn emoji(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    let names = !model.settings.reading.emoji_names;
    model.settings.reading.emoji_names = names;
    model.show_info(if names { "Emoji are shown by name" } else { "Emoji are shown as pictures" });
    Ok(())
}
