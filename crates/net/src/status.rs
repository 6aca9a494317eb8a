//! Asks one server for its status. Works without a leader.

use crate::connection::ConnError;
use crate::dial;
use crate::security::Security;
use rustchat_report::FailureCause;
use rustchat_wire::message::{Purpose, Reply};
use rustchat_wire::status::Status;
use std::future::ready;
use std::io;
use std::time::Duration;
use tokio::time::Instant;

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

impl StatusError {
    /// The reason as a stable code, for programs.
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

/// Asks the server at `address` (`host:port` for clients) for its status, within `timeout`.
///
/// # Errors
/// See [`StatusError`].
pub async fn status(
    address: &str,
    timeout: Duration,
    security: Security,
) -> Result<Status, StatusError> {
    status_and_events(address, timeout, None, security).await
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
    Ok(timed_status(address, timeout, events_after, security).await?.0)
}

/// Also returns the time from the request to its answer: one round trip, without the handshakes.
pub(crate) async fn timed_status(
    address: &str,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Result<(Status, Duration), StatusError> {
    let conn = ready(dial::dial(address, timeout, security).await);
    let asked = Instant::now();
    let (answer, _) = dial::ask_over(conn, Purpose::Status, timeout, events_after).await?;
    match answer {
        Reply::Status(status) => Ok((*status, asked.elapsed())),
        Reply::Busy { .. } => Err(StatusError::Busy),
        Reply::GoAway { text, .. } | Reply::SessionRefused { text, .. } => {
            Err(StatusError::NoStatus(text))
        }
        _ => Err(StatusError::NoStatus("the server gave an unexpected answer".into())),
    }
}
