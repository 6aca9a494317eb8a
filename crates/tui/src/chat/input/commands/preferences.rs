//! Commands that change how the chat looks, and the reloading of settings.

use super::named;
use crate::chat::effect::{DisplayChange, Effect};
use crate::chat::input::{Outcome, attributes};
use crate::chat::model::Model;
use crate::chat::model::memory::presence_settings;
use crate::chat::settings::Settings;
use rustchat_chat::limits;

/// Applies reloaded settings.
pub(crate) fn on_settings(
    model: &mut Model,
    result: Result<Settings, String>,
    effects: &mut Vec<Effect>,
) {
    match result {
        Ok(settings) => {
            let changes = [
                DisplayChange::Theme(settings.theme.clone()),
                DisplayChange::Mouse(settings.mouse),
            ];
            effects.extend(changes.map(Effect::Display));
            settings.presence.apply(&mut model.saved.memory);
            effects.push(Effect::SetPresence(presence_settings(&model.saved.memory)));
            model.use_settings(settings);
            if model.flash.is_none() {
                model.show_info("Settings reloaded");
            }
        }
        Err(why) => model.show_error(why),
    }
}

/// Without `on`, it toggles.
pub(super) fn favourite(model: &mut Model, name: &str, on: Option<bool>) -> Outcome {
    let count = model.chats.iter().filter(|chat| chat.listing.favourite.get()).count();
    let chat = named::chat_mut(model, name)?;
    let was_on = chat.listing.favourite.get();
    let on = on.unwrap_or(!was_on);
    if on && !chat.is_joined() {
        return Err(format!("You are not in {}. /join it first", chat.title));
    }
    if on && !was_on && count >= limits::FAVOURITES {
        return Err(attributes::too_many_favourites());
    }
    chat.listing.favourite.set(on);
    let text = match on {
        true => format!("{} is a favourite; /unfavourite undoes that", chat.title),
        false => format!("{} is not a favourite", chat.title),
    };
    model.show_info(text);
    model.mark_unsaved();
    Ok(())
}

pub(super) fn theme(model: &mut Model, name: &str, effects: &mut Vec<Effect>) {
    model.settings.theme = Some(name.to_owned());
    effects.push(Effect::Display(DisplayChange::Theme(Some(name.to_owned()))));
}

pub(super) fn mouse(model: &mut Model, switch: &str, effects: &mut Vec<Effect>) {
    let on = if switch.is_empty() { !model.settings.mouse } else { switch == "on" };
    model.settings.mouse = on;
    model.show_info(match on {
        true => "The mouse scrolls and opens conversations and links. Shift selects text",
        false => "The mouse selects text",
    });
    effects.push(Effect::Display(DisplayChange::Mouse(on)));
}
