//! Sends pages of the audit trail: this server's, or that of another one.

use crate::peers;
use crate::reply::AdminError;
use axum::extract::{Query, State};
use axum::response::Response;
use rustchat_admin_api::cluster::AuditQuery;
use rustchat_admin_api::{AUDIT, Request, document};
use rustchat_report::audit::Page;
use rustchat_server::administration::AdminState;
use std::time::Duration;

/// Time limit for another server's page.
const TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) async fn page(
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
