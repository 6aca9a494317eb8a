//! The screen's view of its connection and the cluster.

use rustchat_chat::ids::NodeId;
use rustchat_client_core::{ClientError, Connection, Via};
use rustchat_wire::message::ClusterState;

/// How long a new leader is news, in milliseconds.
const TAKEOVER_MS: u64 = 10_000;
/// A lost connection is shown after this time: most are replaced sooner.
const GRACE_MS: u64 = 500;
/// A different reason for the outage is shown once it has lasted this long.
const STEADY_MS: u64 = 3_000;
/// Without an answer for this long, all servers count as unreachable.
const SILENCE_MS: u64 = 5_000;
/// How long a cluster state stays valid that a server reported while refusing the login.
const CLUSTER_STATE_VALID_MS: u64 = 15_000;

#[derive(Debug)]
pub(crate) struct Network {
    pub connection: Connection,
    /// Why messages wait; `None` while they do not.
    pub outage: Option<Outage>,
    pending_outage: Option<PendingOutage>,
    /// When the connection was last up. Unix time in milliseconds.
    offline_ms: u64,
    /// When a server last reported the state of the cluster.
    cluster_reported_ms: u64,
    /// Why the last connection attempt failed, for `/status`.
    pub last_failure: String,
    /// The current or last server; `None` before the first login.
    pub node_id: Option<NodeId>,
    /// The device has never logged in, and needs a majority to do so.
    pub is_new_device: bool,
    pub cluster_name: String,
    /// For a guest: the server of another cluster that relays the connection.
    pub via: Option<Via>,
    /// The last reported state of the cluster.
    pub cluster: Option<ClusterState>,
    /// When the connection or the leader was lost, to report how long the failover took.
    lost_at_ms: Option<u64>,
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
            is_new_device: false,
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

    /// The advice for a connected chat that has lost its login. Any other chat ends by itself.
    pub(crate) fn login_hint(&self, error: &ClientError) -> Option<&'static str> {
        self.node_id?;
        match error {
            ClientError::PasswordNeeded => Some("logged out: /quit, then log in with the password"),
            _ if error.wants_code() => Some("logged out: /quit, then log in with a code"),
            _ => None,
        }
    }

    pub(super) const fn is_ready(&self) -> bool {
        matches!(self.connection, Connection::Ready { .. })
    }

    /// Whether the time alone may change the status line.
    pub(super) fn is_changing(&self, now_ms: u64) -> bool {
        self.pending_outage.is_some()
            || !self.is_ready() && self.outage != Some(Outage::Silence)
            || self.recent_takeover(now_ms)
    }

    /// Returns the state before.
    pub(crate) fn set_cluster(&mut self, state: ClusterState, now_ms: u64) -> Option<ClusterState> {
        self.cluster_reported_ms = now_ms;
        self.cluster.replace(state)
    }

    pub(crate) fn begin_loss(&mut self, now_ms: u64) {
        self.lost_at_ms.get_or_insert(now_ms);
    }

    /// Updates the reason for the outage. A new connection shows at once. Without one, the reason
    /// may change with every attempt, so it must last before it is shown.
    pub(crate) fn watch_outage(&mut self, now_ms: u64) {
        if self.is_ready() {
            self.offline_ms = now_ms;
        }
        let seen = self.present_outage(now_ms);
        if seen == self.outage {
            self.pending_outage = None;
            return;
        }
        let since = match self.pending_outage {
            Some(pending) if pending.outage == seen => pending.since_ms,
            _ => now_ms,
        };
        let time_limit = match (self.outage, seen) {
            (_, None) => 0,
            (None | Some(Outage::Looking), Some(Outage::NoMajority { .. })) => 0,
            (None | Some(Outage::Looking), Some(_)) => GRACE_MS,
            (Some(_), Some(_)) => STEADY_MS,
        };
        if now_ms.saturating_sub(since) >= time_limit {
            self.outage = seen;
            self.pending_outage = None;
        } else {
            self.pending_outage = Some(PendingOutage { outage: seen, since_ms: since });
        }
    }

    fn present_outage(&self, now_ms: u64) -> Option<Outage> {
        if self.is_ready() {
            return None;
        }
        let is_recent = now_ms.saturating_sub(self.cluster_reported_ms) < CLUSTER_STATE_VALID_MS;
        let cluster = if is_recent { self.cluster } else { None };
        match cluster {
            Some(state) if !quorum(state) => {
                Some(Outage::NoMajority { live: state.live, voters: state.voters })
            }
            Some(ClusterState { leader: None, voters: 1.., .. }) => Some(Outage::NoLeader),
            _ if now_ms.saturating_sub(self.offline_ms) < SILENCE_MS => Some(Outage::Looking),
            _ => Some(Outage::Silence),
        }
    }

    /// Clears the start time of the outage, and returns its duration as text.
    pub(crate) fn end_loss(&mut self, now_ms: u64, after: &str) -> String {
        let Some(since) = self.lost_at_ms.take() else { return String::new() };
        let ms = now_ms.saturating_sub(since);
        if ms < 100 {
            return String::new();
        }
        format!(" {after} {}.{}s", ms / 1000, ms % 1000 / 100)
    }
}

/// A reason for the outage that is shown once it has lasted long enough.
#[derive(Clone, Copy, Debug)]
struct PendingOutage {
    outage: Option<Outage>,
    since_ms: u64,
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
