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
use rustchat_admin_api::progress::Progress;
use rustchat_admin_api::{Answer, DIGESTS, Request, document};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_server::ServerHandle;
use rustchat_server::administration::AdminState;
use rustchat_server::integrity::Digests;
use rustchat_server::integrity::digest::{self, DigestRequest};
use std::io;
use std::time::Duration;

/// Time for which another server may make no progress. Servers up to 0.4 report none within a range.
const TIMEOUT: Duration = Duration::from_secs(600);

pub(crate) async fn run(
    State(state): State<AdminState>,
    Operator(caller): Operator,
) -> Reply<Verified> {
    caller.report(Progress::step("comparing users and rooms"));
    let server = &current_node(&state).await?.server;
    let index = digest::mark_log(server).await.ok_or_else(AdminError::no_majority)?;
    let node_ids: Vec<NodeId> = server.servers().iter().map(|member| member.node_id).collect();
    let verification = compare(&Cluster { server, caller, last: index }, &node_ids, index).await;
    Ok(Answer::done(verification.to_string()).with(Verified { verification }))
}

/// The servers of one verification.
struct Cluster<'a> {
    server: &'a ServerHandle,
    caller: Caller,
    /// The marked entry, at which the verification ends.
    last: LogIndex,
}

impl Servers for Cluster<'_> {
    async fn ask(&self, node_id: NodeId, question: DigestRequest) -> io::Result<Digests> {
        let caller = self.caller.clone();
        let last = self.last;
        // The servers read at different speeds, and the fastest one counts.
        let report = move |reached: LogIndex| {
            let shown = caller.progress().map_or(0, |progress| progress.done);
            caller.report(Progress::part("comparing messages", reached.0.max(shown), last.0));
        };
        if node_id == self.server.node_id {
            return digest::answer(self.server, question, report).await;
        }
        let request = Request::post(DIGESTS, &question);
        let on_progress = |progress: &Progress| report(LogIndex(progress.done));
        peers::ask_long(self.server, node_id, request, TIMEOUT, on_progress).await
    }
}

pub(crate) async fn digests(
    State(state): State<AdminState>,
    Extension(caller): Extension<Caller>,
    Json(question): Json<DigestRequest>,
) -> Result<Response, AdminError> {
    let admin = state.ready()?;
    let report = move |reached: LogIndex| {
        caller.report(Progress { done: reached.0, ..Progress::step("hashing messages") });
    };
    let digests = digest::answer(&admin.server, question, report).await;
    Ok(document(&digests.map_err(|error| AdminError::unavailable(error.to_string()))?))
}
