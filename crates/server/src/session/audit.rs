//! Collects a session's logins and account changes for the audit trail.

use super::Session;
use super::audit_note::AuditNote;
use super::change_audit::describe;
use super::login_attempt::{FactorUse, LoginAttempt, LoginResult};
use rustchat_chat::command::Command;
use rustchat_chat::ids::ChangeId;
use rustchat_chat::name::UserName;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::Request;

impl Session {
    /// Takes the notes since the last call.
    pub(crate) fn take_audit_notes(&mut self) -> Vec<AuditNote> {
        std::mem::take(&mut self.audit_notes)
    }

    pub(super) fn record_requested_change(&mut self, id: ChangeId, command: &Command) {
        let Some(own) = self.phase.account() else { return };
        let note = self.context.state.read(|r| {
            let what = describe(&r.state, own.user, command)?;
            let user = r.state.name_of(own.user);
            Some(AuditNote::ChangeRequested { id, user, device: own.device, what })
        });
        self.audit_notes.extend(note);
    }

    /// Records a change that this server rejects without submitting it.
    pub(super) fn record_refused_change(&mut self, command: &Command, refusal: Refusal) {
        let id = ChangeId(self.unique());
        self.record_requested_change(id, command);
        self.audit_notes.push(AuditNote::ChangeSettled { id, result: Err(refusal) });
    }

    pub(super) fn record_claimed_name(&mut self, message: &Request) {
        let name = match message {
            Request::Register(credentials) | Request::Login(credentials) => &credentials.name,
            Request::Token { name, .. } => name,
            _ => return,
        };
        self.claimed_name = UserName::fold(name).ok();
    }

    pub(super) fn record_login(&mut self, user: String, result: LoginResult, factor: FactorUse) {
        self.claimed_name = None;
        let device = self.phase.account().map(|own| own.device);
        self.audit_notes.push(AuditNote::Login(LoginAttempt { user, device, factor, result }));
    }

    pub(super) fn record_failed_login(&mut self, result: LoginResult) {
        let exists =
            |name: &&UserName| self.context.state.read(|r| r.state.user_named(name).is_some());
        let user = self.claimed_name.as_ref().filter(exists).map(ToString::to_string);
        self.record_login(user.unwrap_or_default(), result, FactorUse::None);
    }
}
