//! A session's notes for the audit trail. Its driver adds the client's address.

use super::login_attempt::LoginAttempt;
use rustchat_chat::ids::{ChangeId, DeviceId};
use rustchat_chat::refusal::Refusal;

#[derive(Debug)]
pub(crate) enum AuditNote {
    Login(LoginAttempt),
    ChangeRequested { id: ChangeId, user: String, device: DeviceId, what: String },
    ChangeSettled { id: ChangeId, result: Result<(), Refusal> },
}
