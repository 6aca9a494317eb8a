//! Commands that change how the chat looks, and the reloading of settings.

use super::named;
use crate::chat::effect::{DisplayChange, Effect};
use crate::chat::input::Outcome;
use crate::chat::model::Model;
use crate::chat::model::memory::presence_settings;
use crate::chat::settings::Settings;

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

pub(super) fn star(model: &mut Model, name: &str) -> Outcome {
    let chat = named::chat_mut(model, name)?;
    chat.listing.is_starred = !chat.listing.is_starred;
    let text = match chat.listing.is_starred {
        true => format!("{} is starred; /star again removes the star", chat.title),
        false => format!("{} is no longer starred", chat.title),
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
