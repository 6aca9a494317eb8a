//! Notifies the user of new devices and wrong codes, and runs `/devices` and `/factor`.

use super::Outcome;
use crate::chat::effect::{DisplayChange, Effect, Notification, NotificationKind};
use crate::chat::effects::requests::SetAttribute;
use crate::chat::model::Model;
use crate::chat::model::notices::answer_lines;
use rustchat_chat::command::Attribute;
use rustchat_chat::text::printable;
use rustchat_wire::message::Security;

const DEVICE_ADVICE: &str =
    "If one of these is not yours, run `rustchat passwd`, which logs out all other devices";

pub(super) fn on_security(model: &mut Model, security: Security, effects: &mut Vec<Effect>) {
    let before = std::mem::replace(&mut model.security, security);
    let now = &model.security;
    // Servers repeat the state at each login, and when a device is renamed or used.
    let is_known =
        |id, at_ms| before.new_devices.iter().any(|it| (it.id, it.added_at_ms) == (id, at_ms));
    let lacks_factor = |security: &Security| security.is_required && !security.is_enrolled;
    let has_news = now.new_devices.iter().any(|it| !is_known(it.id, it.added_at_ms))
        || now.factor_reset_at_ms > before.factor_reset_at_ms
        || now.password_reset_at_ms > before.password_reset_at_ms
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

/// Runs `/devices`: shows the new devices and any reset of the password or the second factor, and
/// tells the cluster that the user has seen them.
pub(super) fn devices(model: &mut Model, effects: &mut Vec<Effect>) {
    let security = &model.security;
    let Some(upto_ms) = security.newest_notice_ms() else {
        return model.show_info("No new devices. `rustchat devices` lists all of them");
    };
    let mut lines = Vec::new();
    if security.factor_reset_at_ms.is_some() {
        let since = match security.is_enrolled {
            true => "Somebody has set up a new one since",
            false => "/factor sets up a new one",
        };
        lines.push(format!("An administrator removed your second factor. {since}"));
    }
    if security.password_reset_at_ms.is_some() {
        lines.push("An administrator reset your password".to_owned());
    }
    if !lines.is_empty() {
        lines.push("If you did not ask for that, report it".to_owned());
    }
    if !security.new_devices.is_empty() {
        lines.push(DEVICE_ADVICE.to_owned());
    }
    for device in &security.new_devices {
        lines.push(format!("New: {} {}", device.id.short(), model.device_text(device)));
    }
    answer_lines(model, lines);
    let seen = SetAttribute(Attribute::DevicesSeen { upto_ms });
    effects.push(Effect::request(seen, move |model, result, _| match result {
        Ok(()) => {
            model.security.new_devices.retain(|it| it.added_at_ms > upto_ms);
            model.security.factor_reset_at_ms.take_if(|at_ms| *at_ms <= upto_ms);
            model.security.password_reset_at_ms.take_if(|at_ms| *at_ms <= upto_ms);
        }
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
