//! Sends pages of the audit trail: this server's, or that of another one.

use super::peers;
use super::reply::{AdminError, document};
use super::state::AdminState;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use rustchat_chat::ids::NodeId;
use rustchat_report::audit::Page;
use serde::Deserialize;
use serde_json::json;
use std::time::Duration;

/// Time limit for another server's page.
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Deserialize)]
pub(super) struct AuditQuery {
    /// The node ID of the server; by default this one.
    node: Option<NodeId>,
    /// The ID of the last record that the caller has.
    #[serde(default)]
    after: u64,
}

pub(super) async fn page(
    State(state): State<AdminState>,
    Query(AuditQuery { node, after }): Query<AuditQuery>,
) -> Response {
    let Some(admin) = state.node() else {
        return AdminError::unavailable("this server is not ready yet").into();
    };
    let page = match node.filter(|node_id| *node_id != admin.server.node_id) {
        Some(node_id) => {
            peers::ask(&admin.server, node_id, &format!("/v1/audit?after={after}"), None, TIMEOUT)
                .await
        }
        None => {
            let cluster = admin.server.state.identity().unwrap_or_default().0.to_string();
            admin.audit.page(after).await.map(|(records, more)| Page { cluster, records, more })
        }
    };
    match page {
        Ok(page) => document(StatusCode::OK, &json!(page)),
        Err(error) => AdminError::unavailable(error.to_string()).into(),
    }
}
