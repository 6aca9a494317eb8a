//! Slash commands for reading and copying messages.

use crate::chat::effect::{Destination, Effect};
use crate::chat::input::{
    Outcome, downloads, inspect, message_actions, message_links, previews, selection, sending,
};
use crate::chat::model::conversation::bundles;
use crate::chat::model::targets::{self, Openable, Usual};
use crate::chat::model::{Chat, Model};
use rustchat_chat::ids::Seq;
use rustchat_chat::text::message_link::MessageLink;

pub(super) fn copy(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> Outcome {
    let at = targets::find(model, number, Usual::Last)?;
    let text = model.chats.current().and_then(|chat| bundles::text(chat, at));
    let text = text.ok_or("There is no such message here")?;
    message_actions::copy_text(model, &text, effects);
    Ok(())
}

pub(super) fn link(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> Outcome {
    message_links::copy(model, targets::find(model, number, Usual::Last)?, effects)
}

pub(super) fn url(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> Outcome {
    let link = targets::link(model, number)?;
    message_actions::copy_text(model, &link, effects);
    Ok(())
}

pub(super) fn open(
    model: &mut Model,
    file: &str,
    number: &str,
    effects: &mut Vec<Effect>,
) -> Outcome {
    match targets::openable(model, file, number)? {
        Openable::Link(link) => message_actions::open(model, link, effects),
        Openable::File(file) => downloads::save(model, file, Destination::Desktop, effects)?,
    }
    Ok(())
}

/// Goes to a message by its link, its ID, or the reference in its details, such as `#ops/812`.
/// A room that the user is not in opens without being joined, at its end if the number is missing.
pub(super) fn go(model: &mut Model, position: &str, effects: &mut Vec<Effect>) -> Outcome {
    if let Some(link) = MessageLink::parse_or_id(position) {
        return message_links::follow(model, link, effects);
    }
    if position.contains("://") {
        return Err("That is no link to a message, or a part of it is missing".to_owned());
    }
    if position.starts_with('#') && !position.contains('/') {
        return previews::open_named(model, position, None, effects);
    }
    let (name, seq) = position.rsplit_once('/').unwrap_or(("", position));
    let seq: Seq = seq.parse().map_err(|_| "/go NAME/NUMBER, as a message's details show it")?;
    let named = |chat: &&Chat| match name {
        "" => model.chats.is_open(chat.key),
        name => chat.title.eq_ignore_ascii_case(name.strip_prefix('@').unwrap_or(name)),
    };
    let found = model.chats.iter().find(named).and_then(|chat| chat.id);
    match found {
        Some(id) => previews::go_to_message(model, id, seq, effects),
        None if name.starts_with('#') => previews::open_named(model, name, Some(seq), effects),
        None => Err(format!("No conversation {name:?}")),
    }
}

/// Selects a message and shows what is known about it.
pub(super) fn inspect(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> Outcome {
    let at = targets::find(model, number, Usual::Last)?;
    selection::point_out(model, at);
    inspect::ask(model, at, effects);
    Ok(())
}

pub(super) fn editor(model: &mut Model, text: &str, effects: &mut Vec<Effect>) {
    if text.is_empty() {
        // In plain mode, the draft was set aside for the command.
        model.input.restore_draft(&mut model.chats);
    } else {
        model.editor_mut().set_pasted(text);
    }
    sending::compose(model, effects);
}

pub(super) fn raw(model: &mut Model) {
    let reading = &mut model.settings.reading;
    let is_raw = reading.markdown || reading.folds;
    reading.markdown = !is_raw;
    reading.folds = !is_raw;
    model.show_info(if is_raw {
        "Messages are shown as written and in full"
    } else {
        "Markdown is applied, and long messages are folded"
    });
}

pub(super) fn emoji(model: &mut Model) {
    let names = !model.settings.reading.emoji_names;
    model.settings.reading.emoji_names = names;
    model.show_info(if names { "Emoji are shown by name" } else { "Emoji are shown as pictures" });
}
