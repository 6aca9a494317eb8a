//! The report about one node as the client library returns it. Its fields are frozen; the program
//! itself uses [`NodeReport`].

use crate::node_report::{if_current, node_name};
use crate::{FailureCause, NodeReport};
use rustchat_chat::ids::NodeId;
use rustchat_wire::status::Status;
use std::time::Duration;

/// What is known about one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Row {
    /// The node's address for clients, as `host:port`.
    pub addr: String,
    /// Its node ID, if the node or another one has reported it.
    pub seat: Option<u32>,
    /// The last status received.
    pub status: Option<Box<Status>>,
    /// The age of `status`.
    pub seen: Duration,
    /// Time that the last request took.
    pub round_trip: Option<Duration>,
    /// The node's clock minus the local clock, in milliseconds, corrected by half the round trip.
    pub skew_ms: Option<i64>,
    /// Why the last request failed: a code and a text for people.
    pub error: Option<(FailureCause, String)>,
}

impl Row {
    /// The current status: the last one received, if it is recent and the last request succeeded.
    pub fn fresh(&self) -> Option<&Status> {
        if_current(self.status.as_deref(), self.error.is_some(), self.seen)
    }

    /// `n3` for node ID 3, or the address if the ID is unknown.
    pub fn name(&self) -> String {
        node_name(self.seat.map(NodeId), &self.addr)
    }
}

impl From<NodeReport> for Row {
    fn from(report: NodeReport) -> Self {
        let NodeReport { addr, node_id, status, age, round_trip, skew_ms, error, .. } = report;
        Self { addr, seat: node_id.map(|id| id.0), status, seen: age, round_trip, skew_ms, error }
    }
}
