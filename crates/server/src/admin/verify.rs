//! `POST /v1/verify`, and the requests that the verifying server sends to the others.

use super::caller::{Caller, Operator};
use super::peers;
use super::propose::current_node;
use super::reply::{AdminError, document};
use super::state::AdminState;
use crate::context::ServerContext;
use crate::integrity::compare::{Servers, compare};
use crate::integrity::digest::{self, DigestRequest, Digests};
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use axum::{Extension, Json};
use serde_json::json;
use std::io;
use std::time::Duration;

/// Time limit for reading one range of a large history.
const TIMEOUT: Duration = Duration::from_secs(600);

pub(super) async fn run(State(state): State<AdminState>, operator: Operator) -> Response {
    operator.mark_long();
    let answer = match current_node(&state).await {
        Ok(ctx) => verify(&ctx).await,
        Err(answer) => answer,
    };
    operator.audited_as("verify", answer)
}

async fn verify(ctx: &ServerContext) -> Response {
    let Some(index) = digest::mark_log(ctx).await else {
        return AdminError::unavailable("no majority answered in time").into();
    };
    let node_ids: Vec<u32> = ctx.servers().iter().map(|server| server.seat).collect();
    let found = compare(ctx, &node_ids, index).await;
    let answer = json!({ "result": "done", "text": found.to_string(), "verification": found });
    document(StatusCode::OK, &answer)
}

impl Servers for ServerContext {
    async fn ask(&self, node_id: u32, question: DigestRequest) -> io::Result<Digests> {
        if node_id == self.setup.node_id {
            return digest::answer(self, question).await;
        }
        peers::ask(self, node_id, ("/v1/digests", Some(&json!(question))), TIMEOUT).await
    }
}

pub(super) async fn digests(
    State(state): State<AdminState>,
    Extension(caller): Extension<Caller>,
    Json(question): Json<DigestRequest>,
) -> Response {
    let Some(ctx) = state.node() else {
        return AdminError::unavailable("this server is not ready yet").into();
    };
    caller.mark_long();
    match digest::answer(&ctx, question).await {
        Ok(digests) => document(StatusCode::OK, &json!(digests)),
        Err(error) => AdminError::unavailable(error.to_string()).into(),
    }
}
