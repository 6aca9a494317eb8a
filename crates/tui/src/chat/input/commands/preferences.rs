//! Commands that change how the chat looks, and the reloading of settings.

use crate::chat::effect::{DisplayChange, Effect};
use crate::chat::input::navigation;
use crate::chat::model::Model;
use crate::chat::model::memory::presence_settings;
use crate::chat::settings::Settings;
use crate::theme::Theme;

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
            settings.presence.apply(&mut model.memory);
            effects.push(Effect::SetPresence(presence_settings(&model.memory)));
            model.use_settings(settings);
            if model.flash.is_none() {
                model.show_info("Settings reloaded");
            }
        }
        Err(why) => model.show_error(why),
    }
}

pub(super) fn reload(_: &mut Model, _: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    effects.push(Effect::Display(DisplayChange::Reload));
    Ok(())
}

pub(super) fn star(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    let chat = model.current_mut().ok_or("No conversation is open")?;
    chat.is_starred = !chat.is_starred;
    let text = match chat.is_starred {
        true => format!("{} is starred; /star again removes the star", chat.title),
        false => format!("{} is no longer starred", chat.title),
    };
    model.show_info(text);
    model.mark_unsaved();
    Ok(())
}

pub(super) fn members(model: &mut Model, _: &str, _: &mut Vec<Effect>) -> Result<(), String> {
    navigation::toggle_members(model);
    Ok(())
}

pub(super) fn theme(
    model: &mut Model,
    name: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    Theme::choose(Some(name), |_| None).map_err(|why| why.to_string())?;
    model.settings.theme = Some(name.to_owned());
    effects.push(Effect::Display(DisplayChange::Theme(Some(name.to_owned()))));
    Ok(())
}

pub(super) fn mouse(
    model: &mut Model,
    rest: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    let on = match rest {
        "" => !model.settings.mouse,
        "on" => true,
        "off" => false,
        _ => return Err("/mouse on or off".to_owned()),
    };
    model.settings.mouse = on;
    model.show_info(match on {
        true => "The mouse scrolls and opens conversations and links. Shift selects text",
        false => "The mouse selects text",
    });
    effects.push(Effect::Display(DisplayChange::Mouse(on)));
    Ok(())
}
