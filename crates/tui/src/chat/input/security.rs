//! Notifies the user of new devices and wrong codes, and runs `/devices` and `/factor`.

use super::Outcome;
use crate::chat::effect::{DisplayChange, Effect, Notification, NotificationKind};
use crate::chat::effects::requests::SetAttribute;
use crate::chat::model::Model;
use crate::chat::model::notices::answer_lines;
use rustchat_chat::command::Attribute;
use rustchat_chat::text::printable;
use rustchat_wire::message::Security;

/// Digits of a device ID that are shown, as in `rustchat devices`.
const ID_DIGITS: usize = 12;

pub(super) fn on_security(model: &mut Model, security: Security, effects: &mut Vec<Effect>) {
    let before = std::mem::replace(&mut model.security, security);
    let now = &model.security;
    // Servers repeat the state at each login, and when a device is renamed or used.
    let is_known =
        |id, at_ms| before.new_devices.iter().any(|it| (it.id, it.added_at_ms) == (id, at_ms));
    let lacks_factor = |security: &Security| security.is_required && !security.is_enrolled;
    let has_news = now.new_devices.iter().any(|it| !is_known(it.id, it.added_at_ms))
        || (now.wrong_codes > 0 && before.wrong_codes == 0)
        || (lacks_factor(now) && !lacks_factor(&before));
    if !has_news {
        return;
    }
    let alerts = model.security_alerts().into_iter();
    let texts: Vec<_> = alerts.map(|alert| format!("{} ({})", alert.text, alert.action)).collect();
    effects.push(Effect::Display(DisplayChange::Notify(Notification {
        title: "Security".to_owned(),
        text: printable(&texts.join(". ")).into_owned(),
        kind: NotificationKind::Security,
    })));
}

/// Runs `/devices`: lists the new devices, and tells the cluster that the user has seen them.
pub(super) fn devices(model: &mut Model, effects: &mut Vec<Effect>) {
    let new = &model.security.new_devices;
    let Some(upto_ms) = new.iter().map(|it| it.added_at_ms).max() else {
        return model.show_info("No new devices. `rustchat devices` lists all of them");
    };
    let mut lines = vec![
        "If one of these is not yours, run `rustchat passwd`, which logs out all other devices"
            .to_owned(),
    ];
    for device in new {
        let id: String = device.id.to_string().chars().take(ID_DIGITS).collect();
        lines.push(format!("New: {id} {}", model.device_text(device)));
    }
    answer_lines(model, lines);
    let seen = SetAttribute(Attribute::DevicesSeen { upto_ms });
    effects.push(Effect::request(seen, move |model, result, _| match result {
        Ok(()) => model.security.new_devices.retain(|it| it.added_at_ms > upto_ms),
        Err(why) => model.show_error(format!("The warning of new devices stays: {why}")),
    }));
}

/// Runs `/factor`. The dialog takes place outside the screen, so that no secret can get into a
/// draft or the input history.
pub(super) fn factor(model: &mut Model, effects: &mut Vec<Effect>) -> Outcome {
    if !model.terminal.offers_factor_setup {
        return Err("Not here: run `rustchat factor setup` in a shell".to_owned());
    }
    model.check_ready()?;
    model.terminal.wants_factor_setup = true;
    effects.push(Effect::Quit);
    Ok(())
}
