//! Stores the digests by which an import recognizes the owners of existing accounts.

use super::changes::{change_all, named};
use crate::caller::Operator;
use crate::propose::current_node;
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::users::{IdentitiesRequest, NewIdentity};
use rustchat_admin_api::{Answer, Empty};
use rustchat_chat::command::{ChangeUser, UserAction};
use rustchat_chat::state::State as Chat;
use rustchat_server::administration::AdminState;

pub(crate) async fn set(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<IdentitiesRequest>,
) -> Reply<Empty> {
    let admin = current_node(&state).await?;
    let orders = admin.server.state.read(|r| {
        request.users.iter().map(|new| order(&r.state, new)).collect::<Result<Vec<_>, _>>()
    })?;
    change_all(&admin.server, &orders).await?;
    Ok(Answer::done(format!("identities stored: {}", orders.len())))
}

fn order(chat: &Chat, new: &NewIdentity) -> Result<ChangeUser, AdminError> {
    let user = named(chat, &new.name)?;
    let action = UserAction::SetIdentity(new.identity.clone());
    Ok(ChangeUser { user: user.id, version: user.account.version, action })
}
