//! Sends pages of the audit trail: this server's, or that of another one.

use super::api::cluster::AuditQuery;
use super::api::{AUDIT, Request};
use super::peers;
use super::reply::{AdminError, document};
use super::state::AdminState;
use axum::extract::{Query, State};
use axum::response::Response;
use rustchat_report::audit::Page;
use std::time::Duration;

/// Time limit for another server's page.
const TIMEOUT: Duration = Duration::from_secs(10);

pub(super) async fn page(
    State(state): State<AdminState>,
    Query(AuditQuery { node, after }): Query<AuditQuery>,
) -> Result<Response, AdminError> {
    let admin = state.ready()?;
    let page = match node.filter(|node_id| *node_id != admin.server.node_id) {
        Some(node_id) => {
            let request = Request::get(AUDIT, &AuditQuery { node: None, after });
            peers::ask(&admin.server, node_id, request, TIMEOUT).await
        }
        None => {
            let cluster = admin.server.state.identity().unwrap_or_default().0.to_string();
            admin.audit.page(after).await.map(|(records, more)| Page { cluster, records, more })
        }
    };
    Ok(document(&page.map_err(|error| AdminError::unavailable(error.to_string()))?))
}
