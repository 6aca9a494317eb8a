//! Slash commands for catching up: mentions, threads and pins.

use super::named::{self, NamedRoom};
use crate::chat::effect::Effect;
use crate::chat::input::{attributes, catch_up};
use crate::chat::model::Model;
use crate::chat::model::list::Collection;
use crate::chat::model::targets::{self, Usual};
use rustchat_chat::command::Attribute;
use rustchat_chat::limits::ROOM_SHARED_MARKERS;

type CommandResult = Result<(), String>;

pub(super) fn thread(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> CommandResult {
    catch_up::open_thread(model, targets::find(model, number, Usual::Last)?, effects)
}

pub(super) fn pins(model: &mut Model, effects: &mut Vec<Effect>) -> CommandResult {
    let room = named::room(model, "")?.id;
    catch_up::open_list(model, Collection::Pins(room), effects);
    Ok(())
}

pub(super) fn pin(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> CommandResult {
    attributes::pin(model, targets::find(model, number, Usual::Last)?, true, effects)
}

/// Counts the pins, the newest first: their messages may not be loaded.
pub(super) fn unpin(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> CommandResult {
    let room = named::room(model, "")?.id;
    let number = targets::number(number)?;
    let pin = model.current().and_then(|chat| chat.pins.iter().rev().nth(number - 1));
    let pin = *pin.ok_or("There is no such pin. /pins numbers them")?;
    attributes::set(model, Attribute::Pin { room, pin, on: false }, "Unpinned", effects)
}

pub(super) fn mention_all(
    model: &mut Model,
    switch: &str,
    effects: &mut Vec<Effect>,
) -> CommandResult {
    let NamedRoom { id: room, info, name } = named::room(model, "")?;
    let on = match switch {
        "on" => true,
        "off" => false,
        _ => {
            let who = match model.current().is_some_and(|chat| chat.has_open_mentions) {
                true => "every member may use @all".to_owned(),
                false => format!("@all is for moderators above {ROOM_SHARED_MARKERS} members"),
            };
            model.show_info(format!("In {name}, {who}. Owners change that: /mentionall on or off"));
            return Ok(());
        }
    };
    attributes::set(model, Attribute::OpenMentions { room, on, version: info.version }, "", effects)
}
