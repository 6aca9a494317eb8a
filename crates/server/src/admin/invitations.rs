//! Lists and revokes invitations. Servers have no codes, so an invitation's ID is the start of its
//! code's hash.

use super::api::users::{InvitationEntry, RevokeRequest};
use super::api::{Answer, List};
use super::caller::Operator;
use super::propose::current_node;
use super::reply::{AdminError, Reply};
use super::state::AdminState;
use super::user_changes::submit;
use super::user_lists::recent_node;
use super::users::is_prefix;
use axum::Json;
use axum::extract::State;
use axum::response::Response;
use rustchat_chat::command::AccountCommand;
use rustchat_chat::state::State as Chat;
use rustchat_chat::time::rfc3339;
use rustchat_chat::write::Invitation;
use rustchat_os::clock::now_ms;
use rustchat_wire::invitation::id;

/// The unused invitations that have not expired. The state drops expired ones only with the next
/// log entry.
fn open(chat: &Chat) -> impl Iterator<Item = &Invitation> {
    let now_ms = now_ms();
    chat.meta().invitations.iter().filter(move |one| !one.used && one.expires_at_ms > now_ms)
}

pub(super) async fn list(
    State(state): State<AdminState>,
    _: Operator,
) -> Reply<List<InvitationEntry>> {
    let entry = |one: &Invitation| InvitationEntry {
        id: id(one.code_hash),
        expires_at: rfc3339(one.expires_at_ms),
    };
    let server = &recent_node(&state).await?.server;
    Ok(Answer::of(List(server.state.read(|r| open(&r.state).map(entry).collect()))))
}

pub(super) async fn revoke(
    State(state): State<AdminState>,
    operator: Operator,
    Json(request): Json<RevokeRequest>,
) -> Response {
    let response = revoke_by_id(&state, &request.id).await;
    operator.audited_as(&format!("invite revoke {}", request.id), response)
}

async fn revoke_by_id(state: &AdminState, typed: &str) -> Reply {
    let server = &current_node(state).await?.server;
    let matching: Vec<_> = server.state.read(|r| {
        open(&r.state)
            .map(|one| one.code_hash)
            .filter(|hash| is_prefix(typed, &id(*hash)))
            .collect()
    });
    let [hash] = matching[..] else {
        let count = if matching.is_empty() { "no" } else { "more than one" };
        let text =
            format!("{count} open invitation has this ID or code; see `rustchat invite list`");
        return Err(AdminError::missing(text));
    };
    let is_gone = |chat: &Chat| open(chat).all(|one| one.code_hash != hash).then_some(Ok(()));
    submit(server, AccountCommand::RevokeInvitation(hash), is_gone).await?;
    Ok(Answer::done(format!("the invitation {} is revoked", id(hash))))
}
