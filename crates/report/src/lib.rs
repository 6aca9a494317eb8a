//! Derives a report from the status of each node: a verdict on the cluster, the reasons for it, and
//! a JSON document. Does no I/O; shared by `status`, `dash` and the health probes.

pub mod audit;
pub mod document;
pub mod event_text;
pub mod health;
pub mod judge;
pub mod links;
pub mod message_object;
pub mod reason;
mod row;
pub mod shards;
pub mod space;
mod summary;
pub mod table;
pub mod timeline;
pub mod transcript;
pub mod verification;

#[cfg(test)]
mod tests;
#[cfg(test)]
mod timeline_tests;

pub use FailureCause as Cause;
pub use row::Row;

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
    /// Its node ID, if the node or another one has reported it.
    pub seat: Option<u32>,
    /// The last status received.
    pub status: Option<Box<Status>>,
    /// The details that came with `status`.
    pub details: StatusDetails,
    /// The age of `status`.
    pub seen: Duration,
    /// Time that the last request took.
    pub round_trip: Option<Duration>,
    /// The node's clock minus the local clock, in milliseconds, corrected by half the round trip.
    pub skew_ms: Option<i64>,
    /// Why the last request failed: a [`FailureCause`] and a text for people.
    pub error: Option<(FailureCause, String)>,
}

impl NodeReport {
    /// The current status: the last one received, if it is recent and the last request succeeded.
    #[must_use]
    pub fn fresh(&self) -> Option<&Status> {
        if_current(self.status.as_deref(), self.error.is_some(), self.seen)
    }

    /// `n3` for node ID 3, or the address if the ID is unknown.
    #[must_use]
    pub fn name(&self) -> String {
        node_name(self.seat, &self.addr)
    }
}

fn if_current(status: Option<&Status>, has_failed: bool, age: Duration) -> Option<&Status> {
    if has_failed || age > STALE { None } else { status }
}

fn node_name(node_id: Option<u32>, address: &str) -> String {
    node_id.map_or_else(|| address.to_owned(), |node_id| format!("n{node_id}"))
}

/// Why a node does not answer. The codes are stable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureCause {
    /// The connection was refused: the process is down.
    Refused,
    /// No answer in time: the machine is down, suspended or disconnected.
    Timeout,
    /// The node closed the connection.
    Closed,
    /// There is no route to the host.
    NoRoute,
    /// The node has no capacity for the request.
    Busy,
    /// The answer is unreadable: another program, or an incompatible version.
    Protocol,
    Other,
}

impl FailureCause {
    pub const ALL: [Self; 7] = [
        Self::Refused,
        Self::Timeout,
        Self::Closed,
        Self::NoRoute,
        Self::Busy,
        Self::Protocol,
        Self::Other,
    ];

    /// Parses a code; unknown ones, from newer versions, become `Other`.
    #[must_use]
    pub fn of(code: &str) -> Self {
        Self::ALL.into_iter().find(|cause| cause.code() == code).unwrap_or(Self::Other)
    }

    /// The code, as displayed and in JSON.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::Refused => "conn_refused",
            Self::Timeout => "timeout",
            Self::Closed => "closed",
            Self::NoRoute => "no_route",
            Self::Busy => "busy",
            Self::Protocol => "protocol",
            Self::Other => "error",
        }
    }
}
