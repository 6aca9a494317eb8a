//! `POST /v1/verify`, and the requests that the verifying server sends to the others.

use super::caller::{Caller, Operator};
use super::peers;
use super::propose::current_node;
use super::reply::{AdminError, document};
use super::state::AdminState;
use crate::handle::ServerHandle;
use crate::integrity::compare::{Servers, compare};
use crate::integrity::digest::{self, DigestRequest};
use crate::integrity::findings::Digests;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use axum::{Extension, Json};
use rustchat_chat::ids::NodeId;
use serde_json::json;
use std::io;
use std::time::Duration;

/// Time limit for reading one range of a large history.
const TIMEOUT: Duration = Duration::from_secs(600);

pub(super) async fn run(State(state): State<AdminState>, operator: Operator) -> Response {
    operator.mark_long();
    let answer = match current_node(&state).await {
        Ok(admin) => verify(&admin.server).await,
        Err(answer) => answer,
    };
    operator.audited_as("verify", answer)
}

async fn verify(server: &ServerHandle) -> Response {
    let Some(index) = digest::mark_log(server).await else {
        return AdminError::unavailable("no majority answered in time").into();
    };
    let node_ids: Vec<NodeId> = server.servers().iter().map(|member| member.node_id()).collect();
    let found = compare(server, &node_ids, index).await;
    let answer = json!({ "result": "done", "text": found.to_string(), "verification": found });
    document(StatusCode::OK, &answer)
}

impl Servers for ServerHandle {
    async fn ask(&self, node_id: NodeId, question: DigestRequest) -> io::Result<Digests> {
        if node_id == self.node_id {
            return digest::answer(self, question).await;
        }
        peers::ask(self, node_id, "/v1/digests", Some(&json!(question)), TIMEOUT).await
    }
}

pub(super) async fn digests(
    State(state): State<AdminState>,
    Extension(caller): Extension<Caller>,
    Json(question): Json<DigestRequest>,
) -> Response {
    let Some(admin) = state.node() else {
        return AdminError::unavailable("this server is not ready yet").into();
    };
    caller.mark_long();
    match digest::answer(&admin.server, question).await {
        Ok(digests) => document(StatusCode::OK, &json!(digests)),
        Err(error) => AdminError::unavailable(error.to_string()).into(),
    }
}
