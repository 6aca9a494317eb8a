//! Tells a user of new devices on their account, of wrong codes, of a reset of their password or
//! second factor, and of what a revocation leaves.

use super::phase::{Account, Phase};
use super::{Output, Session};
use rustchat_chat::command::{Attribute, Command, RemoveDevice};
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Device;
use rustchat_chat::state::State;
use rustchat_chat::text::time::rfc3339;
use rustchat_wire::message::{ClientFeatures, DeviceSummary, Reply, Security, is_request_number};
use std::collections::BTreeSet;
use std::mem::{replace, take};

/// Devices that a warning names. It counts the others.
const NAMED: usize = 5;

fn security_of(state: &State, own: Account) -> Option<Security> {
    let user = state.user(own.user)?;
    let device = &state.device(own.device)?.row;
    let factor = user.account.factor.as_deref();
    let recovery_codes = factor.map_or(0, |factor| factor.recovery_hashes.len());
    let wrong_codes = factor.and_then(|factor| factor.wrong).map_or(0, |wrong| wrong.count);
    let unseen = state.unseen_devices(device).into_iter().take(limits::NEW_DEVICES_LISTED);
    let is_device_confirmed = state.is_confirmed(device);
    let is_unseen = |at_ms: &u64| Some(*at_ms) > device.access.told_upto_ms;
    // A device that has given a code of the new factor knows that the old one is gone.
    let factor_reset_at_ms =
        if is_device_confirmed { None } else { user.account.factor_reset_at_ms };
    Some(Security {
        request: 0,
        is_enrolled: factor.is_some(),
        is_required: state.is_factor_required(user),
        recovery_codes: u32::try_from(recovery_codes).unwrap_or(u32::MAX),
        is_device_confirmed,
        min_password_chars: state.meta().login_policy.min_password_chars,
        wrong_codes: if wrong_codes < limits::FREE_CODES { 0 } else { wrong_codes },
        new_devices: unseen.map(DeviceSummary::of).collect(),
        factor_reset_at_ms: factor_reset_at_ms.filter(is_unseen),
        password_reset_at_ms: user.account.password_reset_at_ms.filter(is_unseen),
        has_left_access: false,
    })
}

fn named(devices: &[&DeviceSummary]) -> String {
    let describe = |device: &&DeviceSummary| {
        let name =
            if device.name.is_empty() { String::new() } else { format!(" {:?}", device.name) };
        format!("{}{name}, added {}", device.id.short(), rfc3339(device.added_at_ms))
    };
    let mut names: Vec<_> = devices.iter().take(NAMED).map(describe).collect();
    names.extend((devices.len() > NAMED).then(|| format!("and {} more", devices.len() - NAMED)));
    names.join("; ")
}

/// The warning about the first change from `told` to `current`. Updates `told` up to that change.
fn next_warning(told: &mut Security, current: &Security) -> Option<String> {
    let told_devices = replace(&mut told.new_devices, current.new_devices.clone());
    let is_told = |device: &DeviceSummary| {
        told_devices.iter().any(|it| (it.id, it.added_at_ms) == (device.id, device.added_at_ms))
    };
    let untold: Vec<_> = current.new_devices.iter().filter(|it| !is_told(it)).collect();
    if !untold.is_empty() {
        return Some(format!(
            "new on your account: device {}. If that was not you, change your password and tell an \
             administrator",
            named(&untold)
        ));
    }
    let new_time = |told: &mut Option<u64>, current: Option<u64>| {
        if replace(told, current) == current { None } else { current }
    };
    if let Some(at_ms) = new_time(&mut told.factor_reset_at_ms, current.factor_reset_at_ms) {
        let since = if current.is_enrolled { ", and somebody has set up a new one" } else { "" };
        return Some(format!(
            "an administrator removed your second factor at {}{since}. If you did not ask for \
             that, report it",
            rfc3339(at_ms)
        ));
    }
    if let Some(at_ms) = new_time(&mut told.password_reset_at_ms, current.password_reset_at_ms) {
        return Some(format!(
            "an administrator reset your password at {}. If you did not ask for that, report it",
            rfc3339(at_ms)
        ));
    }
    if replace(&mut told.wrong_codes, current.wrong_codes) < current.wrong_codes {
        return Some(format!(
            "{} wrong codes were entered for your account. If that was not you, somebody has your \
             password or one of your devices: change your password",
            current.wrong_codes
        ));
    }
    let must_enrol = |security: &Security| security.is_required && !security.is_enrolled;
    let last = replace(told, current.clone());
    (must_enrol(current) && !must_enrol(&last)).then(|| {
        "this cluster requires a second factor: set it up in the web UI, or with \
         `rustchat factor setup` (0.5.0 or later)"
            .to_owned()
    })
}

impl Session {
    fn security(&self, own: Account) -> Security {
        self.context.state.read(|r| security_of(&r.state, own)).unwrap_or_default()
    }

    pub(super) fn on_security(&mut self, own: Account, request: u32) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        let has_left_access = self.has_left_access(own.user);
        self.send(Reply::Security(Security { request, has_left_access, ..self.security(own) }));
    }

    /// Only an administrator can revoke that access, since it belongs to other accounts.
    fn has_left_access(&self, user: UserId) -> bool {
        let now_ms = self.context.clock.now_ms();
        self.context.state.read(|r| {
            let keys = r.state.valid_devices(user).map(|row| &row.key);
            let keys: BTreeSet<_> = keys.filter(|key| !key.is_empty()).collect();
            // A device that has only changed its ID is not revoked.
            let is_revoked = |row: &Device| row.revoked && !keys.contains(&row.key);
            r.state.user(user).is_some_and(|it| it.account.operator || it.account.was_operator)
                && r.state.has_added_to_others(user, is_revoked, now_ms)
        })
    }

    /// Whether the client shows warnings to a person, but does not know [`Reply::Security`]: an IRC
    /// client, or an interactive one of an earlier release. Only those ask for presence.
    const fn needs_security_warnings(&self) -> bool {
        !self.knows(ClientFeatures::SECOND_FACTOR)
            && self.knows(ClientFeatures::WARNINGS)
            && (self.knows(ClientFeatures::SECURITY_FEED) || self.knows(ClientFeatures::PRESENCE))
    }

    /// Tells an interactive client what has changed since the last call.
    pub(super) fn send_security(&mut self) {
        let Phase::Live(live) = &self.phase else { return };
        let own = live.account;
        if !self.knows(ClientFeatures::SECURITY_FEED) && !self.needs_security_warnings() {
            return;
        }
        let current = self.security(own);
        if self.needs_security_warnings() {
            self.warn_about_security(&current);
        } else if current != self.feeds.security {
            self.feeds.security = current.clone();
            self.send(Reply::Security(current));
        }
    }

    /// Handles a ping, which shows that the warnings so far have arrived. They count as seen once
    /// no other is due. If the connection breaks first, the next login repeats them.
    pub(super) fn confirm_security_warnings(&mut self) {
        let Phase::Live(live) = &self.phase else { return };
        let own = live.account;
        let was_unconfirmed = take(&mut self.feeds.has_unconfirmed_warning);
        // A change of the policy has no event, because it concerns every session.
        self.send_security();
        if !was_unconfirmed || self.feeds.has_unconfirmed_warning {
            return;
        }
        let told = &self.feeds.security;
        let added = told.new_devices.iter().map(|device| device.added_at_ms).max();
        if let Some(upto_ms) = added.max(told.factor_reset_at_ms).max(told.password_reset_at_ms) {
            let command = self.attribute_command(own, Attribute::DevicesSeen { upto_ms });
            self.out.push(Output::Submit(Command::SetAttribute(command)));
        }
    }

    fn warn_about_security(&mut self, current: &Security) {
        // A client of an earlier release may show only its last warning, so it gets one per ping.
        let shows_all = self.knows(ClientFeatures::SECURITY_FEED);
        while (shows_all || !self.feeds.has_unconfirmed_warning)
            && let Some(text) = next_warning(&mut self.feeds.security, current)
        {
            self.feeds.has_unconfirmed_warning = true;
            self.warn(text);
        }
    }

    fn warn(&mut self, text: String) {
        self.send(Reply::Warning { cause: Refusal::NotAllowed, text });
    }

    fn descendants(&self, own: DeviceId, device: DeviceId) -> Vec<DeviceSummary> {
        self.context.state.read(|r| {
            let listed = r.state.descendants_for(own, device).into_iter();
            listed.take(limits::DEVICES_LISTED).map(DeviceSummary::of).collect()
        })
    }

    pub(super) fn on_descendants(&mut self, own: Account, request: u32, device: DeviceId) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        let devices = self.descendants(own.device, device);
        self.send(Reply::Descendants { request, devices });
    }

    /// Tells a user who has revoked devices of servers that may not know of it, and of access to
    /// other accounts that is left.
    pub(super) fn warn_after_revocation(&mut self, user: UserId) {
        if !self.knows(ClientFeatures::WARNINGS) {
            return;
        }
        if let Some(warning) = self.cluster.revocation_warning() {
            self.warn(warning);
        }
        if self.has_left_access(user) {
            self.warn(Security::LEFT_ACCESS.to_owned());
        }
    }

    /// Tells a client that cannot ask for descendants which ones its revocation has left.
    pub(super) fn warn_of_descendants(&mut self, remove: &RemoveDevice) {
        if self.knows(ClientFeatures::SECOND_FACTOR) || !self.knows(ClientFeatures::WARNINGS) {
            return;
        }
        let left = self.descendants(remove.by.device, remove.device);
        if !left.is_empty() {
            self.warn(format!(
                "the revoked device has added devices that still have access: {}. Revoke those \
                 that you do not know",
                named(&left.iter().collect::<Vec<_>>())
            ));
        }
    }
}
