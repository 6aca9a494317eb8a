//! Sets who may register, and creates invitations. Each change goes through the log, and is
//! answered once this server has applied it.

use super::api::Answer;
use super::api::users::{InviteRequest, PolicyName, PolicyRequest};
use super::caller::Operator;
use super::propose::{commit, current_node, noting_no_change};
use super::reply::{AdminError, Reply};
use super::state::AdminState;
use crate::readiness::span;
use axum::Json;
use axum::extract::State;
use axum::response::Response;
use rustchat_chat::command::Command;
use rustchat_chat::limits;
use rustchat_chat::state::State as Chat;
use rustchat_chat::write::{Invitation, Registration};
use std::time::Duration;

/// The name of a policy, and its meaning.
const fn policy_text(policy: PolicyName) -> (&'static str, &'static str) {
    match policy {
        PolicyName::Open => ("open", "anybody may register"),
        PolicyName::Invite => ("invite", "new users need an invitation"),
        PolicyName::Closed => ("closed", "nobody may register"),
    }
}

/// Reports who may register, as far as this server knows.
pub(super) async fn show_registration(
    State(state): State<AdminState>,
    operator: Operator,
) -> Result<Response, AdminError> {
    let registration = match state.ready()?.server.state.read(|r| r.state.meta().registration) {
        Registration::Open => PolicyName::Open,
        Registration::Invite => PolicyName::Invite,
        Registration::Closed => PolicyName::Closed,
    };
    let (word, text) = policy_text(registration);
    let answer = Answer::done(format!("{word}: {text}")).with(PolicyRequest { registration });
    Ok(operator.audited_as("registration", answer))
}

pub(super) async fn set_registration(
    State(state): State<AdminState>,
    operator: Operator,
    Json(policy): Json<PolicyRequest>,
) -> Response {
    let registration = match policy.registration {
        PolicyName::Open => Registration::Open,
        PolicyName::Invite => Registration::Invite,
        PolicyName::Closed => Registration::Closed,
    };
    let (word, text) = policy_text(policy.registration);
    operator.audited_as(&format!("registration {word}"), set(&state, registration, text).await)
}

async fn set(state: &AdminState, registration: Registration, text: &str) -> Reply {
    let server = &current_node(state).await?.server;
    let is_applied = |chat: &Chat| (chat.meta().registration == registration).then_some(Ok(()));
    let is_unchanged = server.state.read(|r| is_applied(&r.state)).is_some();
    commit(server, &[Command::SetRegistration(registration)], is_applied).await?;
    Ok(Answer::done(noting_no_change(text.to_owned(), is_unchanged)))
}

/// Creates an invitation. Its code is not logged.
pub(super) async fn invite(
    State(state): State<AdminState>,
    operator: Operator,
    Json(request): Json<InviteRequest>,
) -> Response {
    let command = format!("invite --valid {}s", request.valid_s);
    operator.audited_as(&command, add_invitation(&state, &request).await)
}

async fn add_invitation(state: &AdminState, request: &InviteRequest) -> Reply {
    let hash = blake3::Hash::from_hex(&request.code_hash).map(|hash| *hash.as_bytes());
    let valid = Duration::from_secs(request.valid_s);
    let is_valid = !valid.is_zero() && valid <= limits::INVITATION_TIME;
    let (Ok(code_hash), true) = (hash, is_valid) else {
        let text = "an invitation needs a hash, and a validity from 1 s to 365 days";
        return Err(AdminError::malformed(text));
    };
    let admin = current_node(state).await?;
    let expires_at_ms = admin.server.node.now_ms() + request.valid_s * 1000;
    let invitation = Invitation { code_hash, expires_at_ms, used: false };
    // Apply uses the log's time. If that is too far ahead, the invitation is already expired.
    let ahead_s =
        admin.server.node_status().log_ahead_s.filter(|ahead_s| *ahead_s >= request.valid_s);
    if let Some(ahead_s) = ahead_s {
        let text = format!(
            "a server's clock was wrong: the last message has a time {} in the future, when the \
             invitation would have expired. Make it valid for longer (--valid)",
            span(ahead_s)
        );
        return Err(AdminError::refused(text));
    }
    let outcome = move |chat: &Chat| {
        let all = &chat.meta().invitations;
        if all.iter().any(|other| other.code_hash == code_hash) {
            return Some(Ok(()));
        }
        let open = all.iter().filter(|other| !other.used).count();
        (open >= limits::INVITATIONS).then(|| {
            Err(AdminError::refused(format!(
                "the limit of {} unused invitations is reached",
                limits::INVITATIONS
            )))
        })
    };
    let text = match admin.server.state.read(|r| r.state.meta().registration) {
        Registration::Closed => {
            "registration is closed: the invitation works only after `rustchat registration \
             invite`"
        }
        Registration::Open => {
            "registration is open: nobody needs an invitation until `rustchat registration invite`"
        }
        Registration::Invite => "the invitation is valid",
    };
    commit(&admin.server, &[Command::Invite(invitation)], outcome).await?;
    Ok(Answer::done(text))
}
