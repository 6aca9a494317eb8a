//! Commands that change how the chat looks, and the reloading of settings.

use super::display::Change;
use super::model::Model;
use super::presence;
use super::settings::Settings;
use super::update::Effect;
use crate::theme::Theme;

/// Applies reloaded settings.
pub(super) fn on_settings(
    model: &mut Model,
    result: Result<Settings, String>,
    effects: &mut Vec<Effect>,
) {
    match result {
        Ok(settings) => {
            let changes = [Change::Theme(settings.theme.clone()), Change::Mouse(settings.mouse)];
            effects.extend(changes.map(Effect::Display));
            settings.presence.apply(&mut model.memory);
            effects.push(Effect::SetPresence(presence::settings(&model.memory)));
            model.use_settings(settings);
            if model.flash.is_none() {
                model.show_info("Settings reloaded");
            }
        }
        Err(why) => model.show_error(why),
    }
}

impl Model {
    /// Uses these settings, and shows their warnings.
    pub(crate) fn use_settings(&mut self, settings: Settings) {
        self.flash = None;
        if !settings.warnings.is_empty() {
            self.show_error(settings.warnings.join("; "));
        }
        self.settings = settings;
    }
}

pub(super) fn reload(_: &mut Model, _: &str, effects: &mut Vec<Effect>) -> Result<(), String> {
    effects.push(Effect::Display(Change::Reload));
    Ok(())
}

pub(super) fn theme(
    model: &mut Model,
    name: &str,
    effects: &mut Vec<Effect>,
) -> Result<(), String> {
    Theme::choose(Some(name), |_| None).map_err(|why| why.to_string())?;
    model.settings.theme = Some(name.to_owned());
    effects.push(Effect::Display(Change::Theme(Some(name.to_owned()))));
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
        true => "The mouse scrolls and opens conversations. With Shift it selects text",
        false => "The mouse selects text",
    });
    effects.push(Effect::Display(Change::Mouse(on)));
    Ok(())
}
