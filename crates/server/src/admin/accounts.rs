//! Sets who may register, and creates invitations. Each change goes through the log, and is
//! answered once this server has applied it.

use super::caller::Operator;
use super::propose::{current_node, noting_no_change, propose};
use super::reply::{answer, document};
use super::state::AdminState;
use crate::readiness::span;
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use rustchat_chat::command::Command;
use rustchat_chat::limits;
use rustchat_chat::state::State as Chat;
use rustchat_chat::write::{Invitation, Registration};
use serde::Deserialize;
use serde_json::json;
use std::time::Duration;

/// The JSON body of a request to set who may register.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct PolicyRequest {
    registration: PolicyName,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
enum PolicyName {
    Open,
    Invite,
    Closed,
}

/// The JSON body of a request for an invitation. Its code stays with the administrator who made it.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct InviteRequest {
    /// BLAKE3 of the code, in hexadecimal.
    code_hash: String,
    valid_s: u64,
}

/// The name of a policy, and its meaning.
const fn policy_text(registration: Registration) -> (&'static str, &'static str) {
    match registration {
        Registration::Open => ("open", "anybody may register"),
        Registration::Invite => ("invite", "new users need an invitation"),
        Registration::Closed => ("closed", "nobody may register"),
    }
}

/// Reports who may register, as far as this server knows.
pub(super) async fn show_registration(
    State(state): State<AdminState>,
    operator: Operator,
) -> Response {
    let Some(admin) = state.node() else {
        let text = "this server is not ready yet";
        return answer(StatusCode::SERVICE_UNAVAILABLE, "not_now", text);
    };
    let (word, text) = policy_text(admin.server.state.read(|r| r.state.meta().registration));
    let text = format!("{word}: {text}");
    let shown = json!({ "registration": word, "result": "done", "text": text });
    operator.audited_as("registration", document(StatusCode::OK, &shown))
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
    let (word, text) = policy_text(registration);
    let is_applied =
        move |chat: &Chat| (chat.meta().registration == registration).then_some(Ok(()));
    let set = match current_node(&state).await {
        Ok(admin) => {
            let is_unchanged = admin.server.state.read(|r| is_applied(&r.state)).is_some();
            let text = noting_no_change(text.to_owned(), is_unchanged);
            propose(&admin.server, &[Command::SetRegistration(registration)], is_applied, &text)
                .await
        }
        Err(answer) => answer,
    };
    operator.audited_as(&format!("registration {word}"), set)
}

/// Creates an invitation. Its code is not logged.
pub(super) async fn invite(
    State(state): State<AdminState>,
    operator: Operator,
    Json(request): Json<InviteRequest>,
) -> Response {
    let command = format!("invite --valid {}s", request.valid_s);
    let made = add_invitation(&state, &request).await;
    operator.audited_as(&command, made)
}

async fn add_invitation(state: &AdminState, request: &InviteRequest) -> Response {
    let hash = blake3::Hash::from_hex(&request.code_hash).map(|hash| *hash.as_bytes());
    let valid = Duration::from_secs(request.valid_s);
    let malformed = || {
        let text = "an invitation needs a hash, and a validity from 1 s to 365 days";
        answer(StatusCode::BAD_REQUEST, "malformed", text)
    };
    let Ok(code_hash) = hash else { return malformed() };
    if valid.is_zero() || valid > limits::INVITATION_TIME {
        return malformed();
    }
    let admin = match current_node(state).await {
        Ok(admin) => admin,
        Err(answer) => return answer,
    };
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
        return answer(StatusCode::CONFLICT, "refused", &text);
    }
    let outcome = move |chat: &Chat| {
        let all = &chat.meta().invitations;
        if all.iter().any(|other| other.code_hash == code_hash) {
            return Some(Ok(()));
        }
        let open = all.iter().filter(|other| !other.used).count();
        (open >= limits::INVITATIONS).then(|| {
            Err(format!("the limit of {} unused invitations is reached", limits::INVITATIONS))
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
    propose(&admin.server, &[Command::Invite(invitation)], outcome, text).await
}
