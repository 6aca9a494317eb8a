//! The result of asking one node for its status.

use crate::Failure;
use rustchat_chat::ids::NodeId;
use rustchat_wire::status::Status;
use std::time::Duration;

/// A status older than this says nothing about the present.
pub const STALE: Duration = Duration::from_millis(2500);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeReport {
    /// The node's address for clients, as `host:port`.
    pub addr: String,
    /// Known if the node or another one has reported it.
    pub node_id: Option<NodeId>,
    /// The last status received.
    pub status: Option<Box<Status>>,
    /// The age of `status`.
    pub age: Duration,
    /// Time that the last request took.
    pub round_trip: Option<Duration>,
    /// The node's clock minus the local clock, in milliseconds, corrected by half the round trip.
    pub skew_ms: Option<i64>,
    /// Why the last request failed.
    pub error: Option<Failure>,
    /// How long the node has been failing to answer. Zero if it answers, or if that is not tracked.
    pub silent_for: Duration,
}

impl NodeReport {
    /// The current status: the last one received, if it is recent and the last request succeeded.
    pub fn fresh(&self) -> Option<&Status> {
        if self.error.is_some() || self.age > STALE { None } else { self.status.as_deref() }
    }

    /// `n3` for node ID 3, or the address if the ID is unknown.
    pub fn name(&self) -> String {
        self.node_id.map_or_else(|| self.addr.clone(), |node_id| format!("n{node_id}"))
    }
}
