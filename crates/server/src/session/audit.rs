//! A session's login attempts, for the audit trail. Its driver adds the client's address.

use super::Session;
use crate::audit::Entry;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::ClientMsg;
use std::net::IpAddr;

#[derive(Clone, Copy, Debug)]
pub(super) enum LoginResult {
    Registered,
    WithPassword,
    WithToken,
    Refused(Refusal),
    /// The password was not checked.
    Deferred,
}

#[derive(Debug)]
pub(crate) struct LoginAttempt {
    /// Empty unless the account exists: people type passwords in place of names.
    user: String,
    result: LoginResult,
}

impl LoginAttempt {
    pub fn entry(self, from: IpAddr, via: &'static str) -> Entry {
        let what = match self.result {
            LoginResult::Registered => "registered",
            LoginResult::WithPassword => "logged in with the password",
            LoginResult::WithToken => "logged in with a token",
            LoginResult::Refused(why) => return Entry::refused(self.user, from, via, why),
            LoginResult::Deferred => {
                return Entry::refused(self.user, from, via, "too many attempts");
            }
        };
        Entry::login(self.user, from, via).with_text(what)
    }
}

impl Session {
    /// Takes the attempts to log in that have ended since the last call.
    pub(crate) fn take_logins(&mut self) -> Vec<LoginAttempt> {
        std::mem::take(&mut self.logins)
    }

    pub(super) fn note_claimed_name(&mut self, message: &ClientMsg) {
        let name = match message {
            ClientMsg::Register(credentials) | ClientMsg::Login(credentials) => &credentials.name,
            ClientMsg::Token { name, .. } => name,
            _ => return,
        };
        self.claimed_name = UserName::fold(name).ok();
    }

    pub(super) fn note_login(&mut self, user: String, result: LoginResult) {
        self.claimed_name = None;
        self.logins.push(LoginAttempt { user, result });
    }

    pub(super) fn note_failed_login(&mut self, result: LoginResult) {
        let exists =
            |name: &&UserName| self.setup.state.read(|r| r.state.user_named(name).is_some());
        let user = self.claimed_name.as_ref().filter(exists).map(ToString::to_string);
        self.note_login(user.unwrap_or_default(), result);
    }
}
