//! Asks the servers for their status.

use futures::future::join_all;
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_wire::status::Status;
use std::time::Duration;

/// Deadline for a server's status.
pub(super) const STATUS_TIME: Duration = Duration::from_secs(2);

/// The status of each of these servers that answers, in order.
pub(super) async fn statuses_of(servers: &[String], security: Security) -> Vec<Status> {
    let all = join_all(servers.iter().map(|server| status(server, STATUS_TIME, security))).await;
    all.into_iter().filter_map(Result::ok).collect()
}

/// The status of each server of the cluster, ordered by node ID. `server` provides the list.
pub(super) async fn statuses(server: &str, security: Security) -> Vec<Status> {
    let Ok(one) = status(server, STATUS_TIME, security).await else { return Vec::new() };
    let servers: Vec<_> = one.servers.iter().map(|node| node.for_clients()).collect();
    statuses_of(&servers, security).await
}
