//! Asks servers for their status. Works without a leader.

mod code;
mod row;
mod server;
mod shards;

pub use crate::connection::{ConnError, WireError};
pub use code::{Cause, Code, EventKind, KnownCode, LinkConnection, LinkTrust, Role};
pub use row::{FailureCause, Row, StatusError};
pub use server::{
    Elections, Event, LastLeader, LinkView, Load, MemberView, PeerView, SpaceStatus, Status,
};
pub use shards::{HolderView, ShardStatus, Slot, Slots};

use crate::convert::Convert;
use crate::error::ClientError;
use crate::security::Security;
use rustchat_client_core as inner;
use rustchat_net as net;
use std::time::Duration;

/// Asks the server at `address` (`host:port` for clients) for its status, within `timeout`.
///
/// # Errors
/// See [`StatusError`].
pub async fn status(
    address: &str,
    timeout: Duration,
    security: Security,
) -> Result<Status, StatusError> {
    net::status::status(address, timeout, security.convert()).await.convert()
}

/// Like [`status`], with the server's events after the one with the ID `events_after`: as many as
/// fit into one answer, oldest first.
///
/// # Errors
/// See [`StatusError`].
pub async fn status_and_events(
    address: &str,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Result<Status, StatusError> {
    net::status::status_and_events(address, timeout, events_after, security.convert())
        .await
        .convert()
}

/// Asks one server. The row contains its status, or the error.
pub async fn ask(
    addr: String,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Row {
    net::survey::ask(addr, timeout, events_after, security.convert()).await.convert()
}

/// Asks these servers, then the other members that they report, each group concurrently. Sorted by
/// node ID.
pub async fn ask_all(
    targets: Vec<String>,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Vec<Row> {
    net::survey::ask_all(targets, timeout, events_after, security.convert()).await.convert()
}

/// Finds the servers (`host:port` for clients) of the cluster that answers on the network: the one
/// with this name or ID, or the only one. Empty if there is no answer, because only leaders answer.
///
/// # Errors
/// [`ClientError::ChooseCluster`] if several clusters answer.
pub async fn discover(
    port: u16,
    cluster: Option<&str>,
    security: Security,
) -> Result<Vec<String>, ClientError> {
    inner::discover_servers(port, cluster, security.convert()).await.convert()
}
