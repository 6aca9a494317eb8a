//! Slash commands for catching up: mentions, threads and pins.

use super::rooms::open_room;
use super::text::message;
use crate::chat::effect::Effect;
use crate::chat::input::{attributes, catch_up};
use crate::chat::model::Model;
use crate::chat::model::list::Collection;
use crate::chat::model::targets::number;
use rustchat_chat::command::Attribute;
use rustchat_chat::limits::ROOM_SHARED_MARKERS;

type CommandResult = Result<(), String>;

pub(super) fn mentions(model: &mut Model, _: &str, effects: &mut Vec<Effect>) -> CommandResult {
    catch_up::open_list(model, Collection::Mentions, effects);
    Ok(())
}

pub(super) fn thread(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    catch_up::open_thread(model, message(model, rest)?, effects)
}

pub(super) fn pins(model: &mut Model, _: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let (room, ..) = open_room(model)?;
    catch_up::open_list(model, Collection::Pins(room), effects);
    Ok(())
}

pub(super) fn pin(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    attributes::pin(model, message(model, rest)?, true, effects)
}

/// Counts the pins, the newest first: their messages may not be loaded.
pub(super) fn unpin(model: &mut Model, rest: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let (room, ..) = open_room(model)?;
    let number = number(rest)?;
    let pin = model.current().and_then(|chat| chat.pins.iter().rev().nth(number - 1));
    let pin = *pin.ok_or("There is no such pin. /pins numbers them")?;
    attributes::set(model, Attribute::Pin { room, pin, on: false }, "Unpinned", effects)
}

pub(super) fn mention_all(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> CommandResult {
    let (room, info, name) = open_room(model)?;
    let on = match rest {
        "on" => true,
        "off" => false,
        _ => {
            let who = match model.current().is_some_and(|chat| chat.has_open_mentions) {
                true => "every member may use @all".to_owned(),
                false => format!("@all is for moderators above {ROOM_SHARED_MARKERS} members"),
            };
            return Err(format!("In {name}, {who}. Owners change that: /mentionall on or off"));
        }
    };
    attributes::set(model, Attribute::OpenMentions { room, on, version: info.version }, "", effects)
}
