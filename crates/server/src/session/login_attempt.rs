//! The result of a login, as an entry of the audit trail.

use crate::audit::Entry;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::refusal::Refusal;
use std::net::IpAddr;

#[derive(Clone, Copy, Debug)]
pub(super) enum LoginResult {
    Registered,
    WithPassword,
    WithToken,
    WithLink,
    ChosePassword,
    ReadOnly,
    Refused(Refusal),
    /// The password was not checked.
    Deferred,
}

#[derive(Debug)]
pub(crate) struct LoginAttempt {
    /// Empty unless the account exists: people type passwords in place of names.
    pub(super) user: String,
    /// Set if the login succeeded.
    pub(super) device: Option<DeviceId>,
    /// The login set up a second factor.
    pub(super) has_enrolled: bool,
    pub(super) result: LoginResult,
}

impl LoginAttempt {
    pub(crate) fn entry(self, from: IpAddr, via: &'static str) -> Entry {
        let what = match self.result {
            LoginResult::Registered => "registered",
            LoginResult::WithPassword => "logged in with the password",
            LoginResult::WithToken => "logged in with a token",
            LoginResult::WithLink => "logged in with the link of another device",
            LoginResult::ChosePassword => "chose a password with a link, and logged in",
            LoginResult::ReadOnly => "logged in with a token, to read without a majority",
            LoginResult::Refused(why) => return Entry::refused(self.user, from, via, why),
            LoginResult::Deferred => {
                return Entry::refused(self.user, from, via, "too many attempts");
            }
        };
        let enrolment = if self.has_enrolled { ", and set up a second factor" } else { "" };
        let entry = Entry::login(self.user, from, via).with_device(self.device);
        entry.with_text(format!("{what}{enrolment}"))
    }
}
