//! The result of asking one server for its status.

use super::server::Status;
use crate::connection::ConnError;
use crate::convert::{Convert, convert};
use rustchat_net as net;
use rustchat_report as report;
use std::io;
use std::time::Duration;

/// The answer of one node.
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

convert!(struct Row <- report::NodeReport {
    addr, seat = node_id, status, seen = age, round_trip, skew_ms, error,
});

impl Row {
    /// The current status: the last one received, if it is recent and the last request succeeded.
    #[must_use]
    pub fn fresh(&self) -> Option<&Status> {
        if self.error.is_some() || self.seen > report::STALE {
            None
        } else {
            self.status.as_deref()
        }
    }

    /// `n3` for node ID 3, or the address if the ID is unknown.
    #[must_use]
    pub fn name(&self) -> String {
        self.seat.map_or_else(|| self.addr.clone(), |node_id| format!("n{node_id}"))
    }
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

impl Convert<(FailureCause, String)> for report::Failure {
    fn convert(self) -> (FailureCause, String) {
        (FailureCause::of(self.cause.code()), self.text)
    }
}

/// Why the status of a server is unknown.
#[derive(Debug, thiserror::Error)]
pub enum StatusError {
    /// The server cannot be reached in time.
    #[error(transparent)]
    Unreachable(#[from] ConnError),
    /// The server is too busy to answer.
    #[error("the server is busy")]
    Busy,
    /// The server gave another answer.
    #[error("{0}")]
    NoStatus(String),
}

convert!(enum StatusError = net::status::StatusError {
    Unreachable(value), Busy, NoStatus(value),
} from {
    other => StatusError::NoStatus(other.to_string()),
});

impl StatusError {
    /// The reason as a stable code, for programs.
    #[must_use]
    pub fn cause(&self) -> FailureCause {
        let error = match self {
            Self::Unreachable(ConnError::Io(error)) => error,
            Self::Unreachable(ConnError::Truncated) => return FailureCause::Closed,
            Self::Unreachable(ConnError::Wire(_) | ConnError::Encrypted | ConnError::Early)
            | Self::NoStatus(_) => {
                return FailureCause::Protocol;
            }
            Self::Busy => return FailureCause::Busy,
        };
        match error.kind() {
            io::ErrorKind::ConnectionRefused => FailureCause::Refused,
            io::ErrorKind::TimedOut => FailureCause::Timeout,
            io::ErrorKind::UnexpectedEof
            | io::ErrorKind::ConnectionReset
            | io::ErrorKind::ConnectionAborted
            | io::ErrorKind::BrokenPipe => FailureCause::Closed,
            io::ErrorKind::HostUnreachable | io::ErrorKind::NetworkUnreachable => {
                FailureCause::NoRoute
            }
            _ => FailureCause::Other,
        }
    }
}
