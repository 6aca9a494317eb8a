//! The routes for monitoring, which need no permission: metrics, cluster status and events.

use crate::{metrics, peers};
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use rustchat_admin_api as api;
use rustchat_os::clock::now_ms;
use rustchat_report::{document, judge};
use rustchat_server::administration::AdminState;
use serde::Deserialize;
use serde_json::json;

pub(crate) async fn metrics(State(state): State<AdminState>) -> Response {
    let kind = [(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")];
    match metrics::text(&state) {
        Some(text) => (kind, text).into_response(),
        None => (StatusCode::NOT_FOUND, "this process keeps no metrics\n").into_response(),
    }
}

/// The status of the whole cluster. Every node is asked directly.
pub(crate) async fn status(State(state): State<AdminState>) -> Response {
    let rows = peers::survey(&state).await;
    let judgement = judge::judge(&rows);
    let from = state.current_status(None).map(|status| status.node_id);
    api::document(&document::document(&rows, &judgement, now_ms(), from))
}

#[derive(Deserialize)]
pub(crate) struct EventsQuery {
    /// The ID of the last event that the caller has.
    #[serde(default)]
    after: u64,
}

/// This node's events, oldest first.
pub(crate) async fn events(
    State(state): State<AdminState>,
    Query(after): Query<EventsQuery>,
) -> Response {
    let events =
        state.current_status(Some(after.after)).map(|status| status.events).unwrap_or_default();
    let events: Vec<_> = events.iter().map(document::event).collect();
    api::document(&json!({ "events": events, "schema": 1 }))
}
