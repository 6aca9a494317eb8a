//! The result of asking one node for its status.

use crate::FailureCause;
use rustchat_chat::ids::NodeId;
use rustchat_wire::status::Status;
use rustchat_wire::status_details::StatusDetails;
use std::time::Duration;

/// A status older than this says nothing about the present.
pub const STALE: Duration = Duration::from_millis(2500);

/// What is known about one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeReport {
    /// The node's address for clients, as `host:port`.
    pub addr: String,
    /// Known if the node or another one has reported it.
    pub node_id: Option<NodeId>,
    /// The last status received.
    pub status: Option<Box<Status>>,
    /// The details that came with `status`.
    pub details: StatusDetails,
    /// The age of `status`.
    pub age: Duration,
    /// Time that the last request took.
    pub round_trip: Option<Duration>,
    /// The node's clock minus the local clock, in milliseconds, corrected by half the round trip.
    pub skew_ms: Option<i64>,
    /// Why the last request failed: a [`FailureCause`] and a text for people.
    pub error: Option<(FailureCause, String)>,
}

impl NodeReport {
    /// The current status: the last one received, if it is recent and the last request succeeded.
    pub fn fresh(&self) -> Option<&Status> {
        if_current(self.status.as_deref(), self.error.is_some(), self.age)
    }

    /// `n3` for node ID 3, or the address if the ID is unknown.
    pub fn name(&self) -> String {
        node_name(self.node_id, &self.addr)
    }
}

pub(crate) fn if_current(
    status: Option<&Status>,
    has_failed: bool,
    age: Duration,
) -> Option<&Status> {
    if has_failed || age > STALE { None } else { status }
}

pub(crate) fn node_name(node_id: Option<NodeId>, address: &str) -> String {
    node_id.map_or_else(|| address.to_owned(), |node_id| format!("n{node_id}"))
}
