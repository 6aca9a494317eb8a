//! Slash commands for reading and copying messages.

use super::model::{Chat, Model};
use super::selection::At;
use super::targets::{self, Usual};
use super::update::Effect;
use super::{bundle, inspect, jump, keys, links, selection};

/// The number after a command, which counts from the end; without one, 1.
pub(super) fn number(rest: &str) -> Result<usize, String> {
    match rest.parse() {
        _ if rest.is_empty() => Ok(1),
        Ok(number @ 1..) => Ok(number),
        _ => Err(format!("{rest:?} is not a number: 1 is the last, 2 the one before it")),
    }
}

/// The message that a command's argument selects.
fn message(model: &Model, rest: &str) -> Result<At, String> {
    number(rest)?;
    Ok(targets::find(model, rest, Usual::Last)?.0)
}

pub(super) fn copy(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let at = message(model, rest)?;
    let text = model.current().and_then(|chat| bundle::text(chat, at));
    let text = text.ok_or("There is no such message here")?;
    selection::copy_text(model, &text, effects);
    Ok(())
}

/// The link that a command's argument selects.
pub(super) fn link(model: &Model, rest: &str) -> Result<String, String> {
    let number = number(rest)?;
    let link = model.current().and_then(|chat| links::nth_last(chat, number));
    Ok(link.ok_or("There is no such link among the loaded messages")?.to_owned())
}

pub(super) fn url(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let link = link(model, rest)?;
    selection::copy_text(model, &link, effects);
    Ok(())
}

pub(super) fn open(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let link = link(model, rest)?;
    selection::open(model, link, effects);
    Ok(())
}

/// Goes to a message by the reference that its details show, such as `#ops/812`.
pub(super) fn go(model: &mut Model, rest: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    let (name, seq) = rest.rsplit_once('/').unwrap_or(("", rest));
    let seq: u64 = seq.parse().map_err(|_| "/go NAME/NUMBER, as a message's details show it")?;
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
        keys::restore_draft(model);
    } else {
        model.editor_mut().0.set_pasted(rest);
    }
    keys::compose(model, effects);
    Ok(())
}

pub(super) fn bare(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    keys::toggle_bare(model);
    Ok(())
}

pub(super) fn raw(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    let reading = &mut model.settings.reading;
    let is_raw = reading.markdown || reading.folds;
    (reading.markdown, reading.folds) = (!is_raw, !is_raw);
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
