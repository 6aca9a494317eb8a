//! Warnings about the user's account: new devices, wrong codes, a reset password, and a removed or
//! missing factor.

use super::Model;
use rustchat_wire::message::DeviceSummary;

/// A warning that stays on the screen until the user has dealt with it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SecurityAlert {
    pub text: String,
    /// The command that deals with it.
    pub action: &'static str,
}

impl Model {
    /// The most important first.
    pub(crate) fn security_alerts(&self) -> Vec<SecurityAlert> {
        let security = &self.security;
        let mut alerts = Vec::new();
        if let Some(newest) = security.new_devices.iter().max_by_key(|it| it.added_at_ms) {
            let text = match security.new_devices.len() {
                1 => format!("New on your account: {}", self.device_text(newest)),
                count => format!("{count} new on your account, last {}", self.device_text(newest)),
            };
            alerts.push(SecurityAlert { text, action: "/devices" });
        }
        if security.factor_reset_at_ms.is_some() {
            let text = "An administrator removed your second factor".to_owned();
            alerts.push(SecurityAlert { text, action: "/devices" });
        }
        if security.password_reset_at_ms.is_some() {
            let text = "An administrator reset your password".to_owned();
            alerts.push(SecurityAlert { text, action: "/devices" });
        }
        if security.wrong_codes > 0 {
            let count = security.wrong_codes;
            let text = format!("{count} wrong codes: somebody may have your password");
            alerts.push(SecurityAlert { text, action: "run rustchat passwd" });
        }
        if security.is_required && !security.is_enrolled {
            let text = "This cluster requires a second factor".to_owned();
            alerts.push(SecurityAlert { text, action: "/factor sets it up" });
        }
        alerts
    }

    /// Such as `device "laptop", 5 Jan 14:02`.
    pub(crate) fn device_text(&self, device: &DeviceSummary) -> String {
        let kind = if device.is_token { "token" } else { "device" };
        let name =
            if device.name.is_empty() { String::new() } else { format!(" {:?}", device.name) };
        let at = self.local(device.added_at_ms);
        let time = self.settings.clock.text(&at);
        let state = if device.is_revoked { ", revoked" } else { "" };
        format!("{kind}{name}, {} {}{state}", at.strftime("%-d %b"), time.trim_start())
    }
}
