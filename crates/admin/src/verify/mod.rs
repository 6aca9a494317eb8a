//! `POST /v1/verify`, and the requests that the verifying server sends to the others.

mod compare;

use crate::caller::{Caller, Operator};
use crate::peers;
use crate::propose::current_node;
use crate::reply::{AdminError, Reply};
use axum::extract::State;
use axum::response::Response;
use axum::{Extension, Json};
use compare::{Servers, compare};
use rustchat_admin_api::cluster::Verified;
use rustchat_admin_api::{Answer, DIGESTS, Request, document};
use rustchat_chat::ids::NodeId;
use rustchat_server::ServerHandle;
use rustchat_server::administration::AdminState;
use rustchat_server::integrity::Digests;
use rustchat_server::integrity::digest::{self, DigestRequest};
use std::io;
use std::time::Duration;

/// Time limit for reading one range of a large history.
const TIMEOUT: Duration = Duration::from_secs(600);

pub(crate) async fn run(State(state): State<AdminState>, operator: Operator) -> Reply<Verified> {
    operator.mark_long();
    let server = &current_node(&state).await?.server;
    let index = digest::mark_log(server).await.ok_or_else(AdminError::no_majority)?;
    let node_ids: Vec<NodeId> = server.servers().iter().map(|member| member.node_id).collect();
    let verification = compare(server, &node_ids, index).await;
    Ok(Answer::done(verification.to_string()).with(Verified { verification }))
}

impl Servers for ServerHandle {
    async fn ask(&self, node_id: NodeId, question: DigestRequest) -> io::Result<Digests> {
        if node_id == self.node_id {
            return digest::answer(self, question).await;
        }
        peers::ask(self, node_id, Request::post(DIGESTS, &question), TIMEOUT).await
    }
}

pub(crate) async fn digests(
    State(state): State<AdminState>,
    Extension(caller): Extension<Caller>,
    Json(question): Json<DigestRequest>,
) -> Result<Response, AdminError> {
    let admin = state.ready()?;
    caller.mark_long();
    let digests = digest::answer(&admin.server, question).await;
    Ok(document(&digests.map_err(|error| AdminError::unavailable(error.to_string()))?))
}
