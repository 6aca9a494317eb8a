//! State that the tasks of a server share.

use super::audit::Audit;
use super::disk_full;
use super::gateway::{GatewayAddress, Gateways};
use super::history::History;
use super::hub::Hub;
use super::last_backup::LastBackup;
use super::liveness::Liveness;
use super::login_limits::PendingLogins;
use super::login_limits::passwords::{HashQueue, Throttle};
use super::old_data::OldData;
use super::placement::Placement;
use super::read_markers::ReadMarkers;
use super::search::Searches;
use super::session::SessionContext;
use super::shards::Shards;
use super::shares::Shares;
use rustchat_federation::LinkStatuses;
use rustchat_federation::guest_slots::GuestSlots;
use rustchat_net::security::Security;
use rustchat_net::tls::{self, Identity};
use rustchat_raft::NodeStatus;
use rustchat_raft::node::Node;
use rustchat_store::Store;
use rustchat_wire::message::{ClusterState, ServerAddress};
use rustchat_wire::status::MemberView;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;

pub(crate) struct ServerContext {
    /// The session setup with the servers from `nodes.conf`.
    pub setup: Arc<SessionContext>,
    /// The session setup with the current servers.
    pub current: Mutex<Arc<SessionContext>>,
    pub node: Node,
    pub store: Arc<dyn Store>,
    pub history: History,
    pub shards: Shards,
    pub hub: Hub,
    pub audit: Audit,
    pub liveness: watch::Receiver<Liveness>,
    pub passwords: HashQueue,
    pub throttle: Mutex<Throttle>,
    pub placement: Mutex<Placement>,
    /// Delivered and read markers on their way into the log, and the wake-up of their task.
    pub marks: (Mutex<ReadMarkers>, Notify),
    pub searches: Searches,
    /// Bytes of message bodies that all sessions hold.
    pub held: AtomicUsize,
    /// The same bytes, by user.
    pub held_by_user: Shares,
    /// Sessions that are logged in, by user.
    pub sessions_by_user: Shares,
    pub counts: MessageCounts,
    pub last_backup: LastBackup,
    pub old_data: OldData,
    /// When this process started.
    pub started: Instant,
    /// Devices that were told that the disks are full.
    pub disk_full: disk_full::DiskFullNotices,
    /// This server's keys, if connections are encrypted.
    pub keys: Option<Arc<Identity>>,
    /// TLS for client connections, if enabled.
    pub tls: Option<tls::Server>,
    pub gateways: Gateways<GatewayAddress>,
    /// The certificate in `tls_cert`.
    pub public_certificate: Option<Arc<tls::PublicCertificate>>,
    /// The leader, its term and the number of live voters. Notified only when they change.
    pub cluster: watch::Receiver<ClusterState>,
    /// Whether this server sends its clients elsewhere.
    pub draining: watch::Receiver<bool>,
    /// The status of this node's links to other clusters.
    pub link_statuses: LinkStatuses,
    /// Limits for clients that have not logged in.
    pub pending_logins: PendingLogins,
    /// Devices of other clusters' users that are guests here.
    pub guests: GuestSlots,
    /// Devices of local users that other clusters relay to this server.
    pub relayed: GuestSlots,
    /// Stops all tasks.
    pub stop: CancellationToken,
}

/// Message counts since the node started.
#[derive(Debug, Default)]
pub(crate) struct MessageCounts {
    /// Sent by clients of this server and committed.
    pub accepted: AtomicU64,
    /// Pushed to clients of this server.
    pub delivered: AtomicU64,
}

impl ServerContext {
    /// The members of the cluster or, before there are any, the servers from `nodes.conf`.
    #[must_use]
    pub fn servers(&self) -> Vec<ServerAddress> {
        let status = self.node.status();
        let status = status.borrow();
        servers(&self.setup.servers, &status.members, &status.said)
    }

    /// How the other servers prove their identity on their client ports.
    #[must_use]
    pub fn security(&self) -> Security {
        let key = self.keys.as_ref().map(|identity| identity.keys().fingerprint);
        key.map_or(Security::PLAIN, |key| Security::of(Some(key)))
    }

    /// The setup for a new session.
    #[must_use]
    pub(crate) fn current_setup(&self) -> Arc<SessionContext> {
        let servers = self.servers();
        let mut current = lock(&self.current);
        if current.servers != servers {
            *current = Arc::new(SessionContext { servers, ..SessionContext::clone(&current) });
        }
        Arc::clone(&current)
    }

    /// The address of the server with this node ID.
    #[must_use]
    pub fn address(&self, node_id: u32) -> Option<ServerAddress> {
        self.servers().into_iter().find(|server| server.seat == node_id)
    }

    #[must_use]
    pub fn status(&self) -> NodeStatus {
        self.node.status().borrow().clone()
    }
}

/// The members' addresses. The address that a connected server reports overrides the one in the
/// log, because a server that has moved knows its new address first.
fn servers(
    configured: &[ServerAddress],
    members: &[MemberView],
    said: &BTreeMap<u32, ServerAddress>,
) -> Vec<ServerAddress> {
    if members.is_empty() {
        return configured.to_vec();
    }
    let mut servers: Vec<ServerAddress> = Vec::new();
    for member in members {
        let node_id = member.server.seat;
        if servers.iter().all(|server| server.seat != node_id) {
            // The newest member with this node ID.
            let newest = members.iter().rfind(|other| other.server.seat == node_id);
            let noted = newest.map_or(&member.server, |newest| &newest.server);
            servers.push(said.get(&node_id).unwrap_or(noted).clone());
        }
    }
    servers.sort_by_key(|server| server.seat);
    servers
}

/// Locks a mutex even if it is poisoned: the values are never left half changed by a panic.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The part of a node's status that is sent to clients.
#[must_use]
pub(super) fn cluster_state(status: &NodeStatus) -> ClusterState {
    ClusterState {
        leader: status.leader,
        term: status.term,
        live: status.live,
        voters: status.voters,
    }
}
