//! Shows and sets who may register.

use crate::caller::Operator;
use crate::propose::{commit, current_node, noting_no_change};
use crate::reply::Reply;
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_admin_api::users::{PolicyName, PolicyRequest};
use rustchat_chat::command::Command;
use rustchat_chat::rows::Registration;
use rustchat_chat::state::State as Chat;
use rustchat_server::administration::{AdminServices, AdminState};

/// Reports who may register, as far as this server knows.
pub(crate) async fn show_registration(
    State(state): State<AdminState>,
    _: Operator,
) -> Reply<PolicyRequest> {
    let services = state.ready()?;
    let registration = match services.server.state.read(|r| r.state.meta().registration) {
        Registration::Open => PolicyName::Open,
        Registration::Invite => PolicyName::Invite,
        Registration::Closed => PolicyName::Closed,
    };
    let text = format!("{}: {}", registration.word(), registration.meaning());
    let text = with_warning(text, &services);
    Ok(Answer::done(text).with(PolicyRequest { registration }))
}

pub(crate) async fn set_registration(
    State(state): State<AdminState>,
    _: Operator,
    Json(policy): Json<PolicyRequest>,
) -> Reply {
    let registration = match policy.registration {
        PolicyName::Open => Registration::Open,
        PolicyName::Invite => Registration::Invite,
        PolicyName::Closed => Registration::Closed,
    };
    let services = current_node(&state).await?;
    let server = &services.server;
    let is_applied = |chat: &Chat| (chat.meta().registration == registration).then_some(Ok(()));
    let is_unchanged = server.state.read(|r| is_applied(&r.state)).is_some();
    commit(server, &[Command::SetRegistration(registration)], is_applied).await?;
    let text = noting_no_change(policy.registration.meaning().to_owned(), is_unchanged);
    Ok(Answer::done(with_warning(text, &services)))
}

fn with_warning(text: String, services: &AdminServices) -> String {
    match services.open_registration_warning() {
        Some(warning) => format!("{text}\nwarning: {warning}"),
        None => text,
    }
}
