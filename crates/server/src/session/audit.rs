//! A session's login attempts, for the audit trail. Its driver adds the client's address.

use super::Session;
use super::login_attempt::{LoginAttempt, LoginResult};
use rustchat_chat::name::UserName;
use rustchat_wire::message::Request;

impl Session {
    /// Takes the attempts to log in that have ended since the last call.
    pub(crate) fn take_logins(&mut self) -> Vec<LoginAttempt> {
        std::mem::take(&mut self.logins)
    }

    pub(super) fn record_claimed_name(&mut self, message: &Request) {
        let name = match message {
            Request::Register(credentials) | Request::Login(credentials) => &credentials.name,
            Request::Token { name, .. } => name,
            _ => return,
        };
        self.claimed_name = UserName::fold(name).ok();
    }

    pub(super) fn record_login(&mut self, user: String, result: LoginResult) {
        self.claimed_name = None;
        self.logins.push(LoginAttempt { user, result });
    }

    pub(super) fn record_failed_login(&mut self, result: LoginResult) {
        let exists =
            |name: &&UserName| self.context.state.read(|r| r.state.user_named(name).is_some());
        let user = self.claimed_name.as_ref().filter(exists).map(ToString::to_string);
        self.record_login(user.unwrap_or_default(), result);
    }
}
