//! What the screen knows about its connection and the cluster.

use rustchat_chat::ids::NodeId;
use rustchat_client_core::{Connection, Via};
use rustchat_wire::message::ClusterState;

/// How long a new leader is news, in milliseconds.
const TAKEOVER_MS: u64 = 10_000;

#[derive(Debug)]
pub(crate) struct Network {
    pub connection: Connection,
    /// Why messages wait; `None` while they do not.
    pub outage: Option<Outage>,
    pub pending_outage: Option<PendingOutage>,
    /// When the connection was last up. Unix time in milliseconds.
    pub offline_ms: u64,
    /// When a server last reported the state of the cluster.
    pub cluster_reported_ms: u64,
    /// Why the last connection attempt failed, for `/status`.
    pub last_failure: String,
    /// The current or last server; `None` before the first login.
    pub node_id: Option<NodeId>,
    pub cluster_name: String,
    /// For a guest: the server of another cluster that relays the connection.
    pub via: Option<Via>,
    /// The last reported state of the cluster.
    pub cluster: Option<ClusterState>,
    /// When the connection or the leader was lost, to report how long the failover took.
    pub lost_at_ms: Option<u64>,
    /// When another server became the leader.
    pub takeover_ms: Option<u64>,
}

impl Network {
    pub(super) fn new(now_ms: u64) -> Self {
        Self {
            connection: Connection::Discovering,
            outage: Some(Outage::Looking),
            pending_outage: None,
            offline_ms: now_ms,
            cluster_reported_ms: 0,
            last_failure: String::new(),
            node_id: None,
            cluster_name: String::new(),
            via: None,
            cluster: None,
            lost_at_ms: None,
            takeover_ms: None,
        }
    }

    /// Whether the leader is so new that the status line still names it.
    pub(crate) fn recent_takeover(&self, now_ms: u64) -> bool {
        self.takeover_ms.is_some_and(|since| now_ms.saturating_sub(since) < TAKEOVER_MS)
    }
}

/// A reason for the outage that is shown once it has lasted long enough.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PendingOutage {
    pub outage: Option<Outage>,
    pub since_ms: u64,
}

/// Why messages wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outage {
    /// The connection was just lost, or there was none yet.
    Looking,
    /// Servers answer, but too few for a majority.
    NoMajority { live: u32, voters: u32 },
    /// A majority is up, but has no leader yet.
    NoLeader,
    /// No server answers.
    Silence,
}

/// Whether a majority of the servers is up, as far as known.
pub(crate) const fn quorum(state: ClusterState) -> bool {
    state.voters == 0 || state.live * 2 > state.voters
}
