//! The HTTP routes, and the handlers of probes, metrics, status and events.

use crate::caller::Caller;
use crate::users::{self, invitations, registration};
use crate::{
    access, audit, backup, backup_job, backup_notes, drills, hook_test, hooks, links, metrics,
    orders, peers, preflight, progress, push, retention, rooms, teams, verify,
};
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Extension, Router};
use rustchat_admin_api as api;
use rustchat_chat::limits;
use rustchat_os::clock::now_ms;
use rustchat_report::health::{self, Check};
use rustchat_report::{document, judge};
use rustchat_server::administration::AdminState;
use serde::Deserialize;
use serde_json::json;

/// All routes, for one connection.
pub(crate) fn routes(state: AdminState, caller: Caller) -> Router {
    let unrecorded = from_fn_with_state(state.clone(), access::unrecorded);
    Router::new()
        .route("/livez", get(livez))
        .route("/readyz", get(readyz))
        .route(api::METRICS, get(metrics))
        .route(api::STATUS, get(status))
        .route("/v1/events", get(events))
        .route(api::AUDIT, get(audit::page).route_layer(unrecorded.clone()))
        .route(
            api::PREFLIGHT,
            get(preflight::read).post(preflight::write).route_layer(unrecorded.clone()),
        )
        .route(api::DRILL_PROGRESS, get(drills::progress).route_layer(unrecorded))
        .route(
            api::PAGING,
            get(push::paging).route_layer(from_fn_with_state(state.clone(), access::optional)),
        )
        .merge(commands().route_layer(from_fn_with_state(state.clone(), access::command)))
        .layer(from_fn(progress::stream))
        .layer(Extension(caller))
        .with_state(state)
}

/// The routes for another server of the cluster.
pub(crate) fn for_servers(state: AdminState, caller: Caller) -> Router {
    Router::new()
        .route(api::AUDIT, get(audit::page))
        .route(api::DIGESTS, post(verify::digests))
        .route(api::LAST_BACKUP, post(backup_notes::receive))
        .route(api::PUSH_PROBES, get(push::probes))
        .layer(axum::extract::DefaultBodyLimit::max(limits::ADMIN_BODY))
        .layer(from_fn(progress::stream))
        .layer(Extension(caller))
        .with_state(state)
}

/// The routes for administrators only.
fn commands() -> Router<AdminState> {
    Router::new()
        .route(api::BACKUP, get(backup::send).post(backup_notes::confirm))
        .route(api::BACKUP_JOB, post(backup_job::receive))
        .route(api::ORDERS, post(orders::handle))
        .route(
            api::REGISTRATION,
            get(registration::show_registration).post(registration::set_registration),
        )
        .route(api::INVITATIONS, get(invitations::list).post(invitations::add))
        .route(api::REVOKE_INVITATION, post(invitations::revoke))
        .route(api::USERS, get(users::lists::list).post(users::orders::handle))
        .route(api::ADD_USERS, post(users::adding::add))
        .route(api::DISABLE_USERS, post(users::leavers::disable))
        .route(api::IDENTITIES, post(users::identities::set))
        .route(api::PASSWORD_LINKS, post(users::password_links::make))
        .route(api::HOOK_TEST, post(hook_test::run))
        .route(api::HOOKS, get(hooks::list).post(hooks::handle))
        .route(api::PUSH, get(push::overview).post(push::set_paused))
        .route(api::DRILLS, post(drills::handle))
        .route(api::TEAMS, get(teams::list).post(teams::handle))
        .route(api::LINKS, post(links::handle))
        .route(api::ROOMS, get(rooms::list).post(rooms::handle))
        .route(api::RETENTION, get(retention::show_retention).post(retention::set_retention))
        .route(api::SCRUB, post(retention::scrub))
        .route(api::QUOTAS, get(retention::show_quotas).post(retention::set_quota))
        .route(api::VERIFY, post(verify::run))
}

#[derive(Deserialize)]
struct ProbeQuery {
    /// Checks to leave out, separated by commas.
    #[serde(default)]
    exclude: String,
    /// Leave out checks that fail on all nodes at once, so that a load balancer does not remove
    /// them all.
    local: Option<String>,
    /// Also fail while copies of the history are missing.
    copies: Option<String>,
}

async fn livez(State(state): State<AdminState>) -> Response {
    probe(&health::live(state.silence()))
}

async fn readyz(State(state): State<AdminState>, Query(query): Query<ProbeQuery>) -> Response {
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

async fn metrics(State(state): State<AdminState>) -> Response {
    let kind = [(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")];
    match metrics::text(&state) {
        Some(text) => (kind, text).into_response(),
        None => (StatusCode::NOT_FOUND, "this process keeps no metrics\n").into_response(),
    }
}

/// The status of the whole cluster. Every node is asked directly.
async fn status(State(state): State<AdminState>) -> Response {
    let rows = peers::survey(&state).await;
    let judgement = judge::judge(&rows);
    let from = state.current_status(None).map(|status| status.node_id);
    api::document(&document::document(&rows, &judgement, now_ms(), from))
}

#[derive(Deserialize)]
struct EventsQuery {
    /// The ID of the last event that the caller has.
    #[serde(default)]
    after: u64,
}

/// This node's events, oldest first.
async fn events(State(state): State<AdminState>, Query(after): Query<EventsQuery>) -> Response {
    let events =
        state.current_status(Some(after.after)).map(|status| status.events).unwrap_or_default();
    let events: Vec<_> = events.iter().map(document::event).collect();
    api::document(&json!({ "events": events, "schema": 1 }))
}
