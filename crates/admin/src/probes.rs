//! The liveness and readiness probes. They never ask other servers.

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use rustchat_report::health::{self, Check};
use rustchat_server::administration::AdminState;
use serde::Deserialize;

#[derive(Deserialize)]
pub(crate) struct ProbeQuery {
    /// Checks to leave out, separated by commas.
    #[serde(default)]
    exclude: String,
    /// Leave out checks that fail on all nodes at once, so that a load balancer does not remove
    /// them all.
    local: Option<String>,
    /// Also fail while copies of the history are missing.
    copies: Option<String>,
}

pub(crate) async fn livez(State(state): State<AdminState>) -> Response {
    probe(&health::live(state.silence()))
}

pub(crate) async fn readyz(
    State(state): State<AdminState>,
    Query(query): Query<ProbeQuery>,
) -> Response {
    let mut checks = health::live(state.silence());
    match state.current_status(None) {
        Some(status) => {
            checks.extend(health::ready(&status));
            checks.extend(query.copies.is_some().then(|| health::copies(&status)));
        }
        None => checks.push(Check::new("storage", false, "it is being opened")),
    }
    let mut left_out: Vec<&str> = query.exclude.split(',').collect();
    if query.local.is_some() {
        left_out.push("leader");
    }
    checks.retain(|check| !left_out.contains(&check.name));
    probe(&checks)
}

fn probe(checks: &[Check]) -> Response {
    let ok = checks.iter().all(|check| check.ok);
    let code = if ok { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (code, health::lines(checks)).into_response()
}
