//! The commands `/reply`, `/edit`, `/delete` and `/react`.

use super::model::{Chat, Model};
use super::selection::At;
use super::update::{Effect, write};
use super::{intent, keys};
use crate::client::LocalId;

/// Splits `[N] [TEXT]` into the N-th last message and the text. Without a number, `usual` picks the
/// message.
fn target<'a>(
    model: &Model,
    rest: &'a str,
    usual: impl Fn(&Chat) -> Option<At>,
) -> Result<(At, &'a str), String> {
    let chat = model.current().ok_or("No conversation is open")?;
    let (word, text) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
    // `+1` is a reaction.
    let number = word.parse().ok().filter(|_| !word.starts_with('+'));
    let (at, text) = match number {
        Some(number) => (chat.nth_last(number), text.trim()),
        None => (usual(chat), rest),
    };
    Ok((at.ok_or("There is no such message here")?, text))
}

/// The last message of somebody else, or else of the user.
fn of_others(model: &Model, chat: &Chat) -> Option<At> {
    chat.last_where(|at| !chat.is_by(model.me, at)).or_else(|| chat.nth_last(1))
}

/// Runs `/reply [N] [TEXT]`.
pub(super) fn reply(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let (at, text) = target(model, rest, |chat| of_others(model, chat))?;
    if text.is_empty() {
        return intent::reply(model, at);
    }
    let (chat, message) = intent::here(model, at)?;
    let (key, id) = (chat.key, message.id);
    let bodies = intent::answers(keys::parts(model, text)?, Some(id));
    model.confirmation = None;
    write(model, key, bodies, effects);
    Ok(())
}

/// Runs `/edit [N]`. A message that still waits is withdrawn first.
pub(super) fn edit(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    let own = |chat: &Chat| chat.last_where(|at| chat.is_by(model.me, at));
    let (at, text) = target(model, rest, own)?;
    if !text.is_empty() {
        return Err("/edit [N] takes no text: it puts the message into the input".to_owned());
    }
    match at {
        At::Unsent(id) => withdraw(model, id, effects),
        At::Committed(_) => intent::edit(model, at)?,
    }
    Ok(())
}

fn withdraw(model: &Model, id: LocalId, effects: &mut Vec<Effect>) {
    effects.push(Effect::Withdraw { ids: vec![id], edit: model.open });
}

/// Runs `/delete [N]`.
pub(super) fn delete(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let own = |chat: &Chat| {
        chat.last_where(|at| matches!(at, At::Committed(_)) && chat.is_by(model.me, at))
    };
    let (at, text) = target(model, rest, own)?;
    if !text.is_empty() {
        return Err("/delete [N]: 1 is the last message, 2 the one before it".to_owned());
    }
    let again = if model.is_plain { "an empty line deletes it" } else { "Enter again deletes it" };
    intent::delete(model, at, again, effects)
}

/// Runs `/react [N] [EMOJI]`.
pub(super) fn react(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let (at, text) = target(model, rest, |chat| of_others(model, chat))?;
    if text.is_empty() {
        let usage = "/react [N] EMOJI: the emoji is missing, such as :thumbsup:";
        return if model.is_plain { Err(usage.to_owned()) } else { intent::react(model, at) };
    }
    let (chat, message) = intent::here(model, at)?;
    let (key, id) = (chat.key, message.id);
    intent::send_reaction(model, key, id, text, effects)
}
