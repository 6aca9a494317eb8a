//! Slash commands for pins.

use super::named;
use crate::chat::effect::Effect;
use crate::chat::input::{Outcome, attributes, catch_up};
use crate::chat::model::Model;
use crate::chat::model::list::Collection;
use crate::chat::model::targets::{self, Usual};
use rustchat_chat::command::Attribute;

pub(super) fn pins(model: &mut Model, effects: &mut Vec<Effect>) -> Outcome {
    let room = named::room(model, "")?.id;
    catch_up::open_list(model, Collection::Pins(room), effects);
    Ok(())
}

pub(super) fn pin(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> Outcome {
    attributes::pin(model, targets::find(model, number, Usual::Last)?, true, effects)
}

/// Counts the pins, the newest first: their messages may not be loaded.
pub(super) fn unpin(model: &mut Model, number: &str, effects: &mut Vec<Effect>) -> Outcome {
    let room = named::room(model, "")?.id;
    let number = targets::number(number)?;
    let pin = model.chats.current().and_then(|chat| chat.pins.numbered(number));
    let pin = pin.ok_or("There is no such pin. /pins numbers them")?;
    attributes::set(model, Attribute::Pin { room, pin, on: false }, "Unpinned", effects)
}
