//! Asks servers for their status. Works without a leader.

use super::security::Security;
use super::server_finder::to_choose_from;
use super::{ClientError, dial, survey};
use crate::chat::ids::ClusterId;
use crate::discovery::ask::{self as discovery, AnswerUse, ResponseTimeout, broadcast_addresses};
use crate::report::{FailureCause, Row};
use crate::wire::client::decode_with_details;
use crate::wire::connection::ConnError;
use crate::wire::discovery::{Answer, Purpose as Why};
use crate::wire::message::{Hello, Purpose, ServerAddress, ServerMsg};
use crate::wire::statement::Status;
use crate::wire::status_details::StatusDetails;
use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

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
    let (status, _) = status_and_details(address, timeout, events_after, security).await?;
    Ok(status)
}

pub(crate) async fn status_and_details(
    address: &str,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Result<(Status, StatusDetails), StatusError> {
    let mut conn = dial::dial(address, timeout, security).await.map_err(ConnError::Io)?;
    let hello = Hello { purpose: Purpose::Status, events_after, ..dial::hello() };
    let payload = dial::send_hello(&mut conn, hello, timeout).await?;
    let (answer, details) = decode_with_details(payload).map_err(ConnError::Wire)?;
    match answer {
        ServerMsg::Status(status) => Ok((*status, details)),
        ServerMsg::Busy { .. } => Err(StatusError::Busy),
        ServerMsg::GoAway { text, .. } | ServerMsg::Refused { text, .. } => {
            Err(StatusError::NoStatus(text))
        }
        _ => Err(StatusError::NoStatus("the server gave an unexpected answer".into())),
    }
}

/// Asks one server. The row contains its status, or the error.
pub async fn ask(
    addr: String,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Row {
    survey::ask(addr, timeout, events_after, security).await.into()
}

/// Asks these servers, then the other members that they report, each group concurrently. Sorted by
/// node ID.
pub async fn ask_all(
    targets: Vec<String>,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Vec<Row> {
    let reports = survey::ask_all(targets, timeout, events_after, security).await;
    reports.into_iter().map(Row::from).collect()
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
    let trusted = |answer: &Answer| security.plain || answer.signer.is_some();
    let id = cluster.and_then(ClusterId::parse);
    let named = |answer: &Answer| match id {
        Some(id) => answer.cluster == id,
        None => cluster.is_none_or(|name| answer.cluster_name == name),
    };
    let meant = |answer: &Answer| {
        security.expected.is_none_or(|key| answer.signer == Some(key)) && named(answer)
    };
    let judge = |answer: &Answer| match (trusted(answer) && meant(answer), id) {
        (false, _) => AnswerUse::Ignore,
        // Several clusters may have the same name.
        (true, None) => AnswerUse::Keep,
        (true, Some(_)) => AnswerUse::Take,
    };
    let Ok(places) = broadcast_addresses(port) else { return Ok(Vec::new()) };
    let answers = discovery::ask(&places, Why::Client, ResponseTimeout::default(), judge).await;
    // Without a network, no cluster can answer.
    let answers = answers.unwrap_or_default();
    let clusters: BTreeSet<_> = answers.iter().map(|answer| answer.cluster).collect();
    if clusters.len() > 1 {
        let all = answers.iter().map(|a| (a.cluster_name.clone(), a.cluster, &a.leader));
        return Err(ClientError::ChooseCluster(to_choose_from(all)));
    }
    let servers = answers.iter().flat_map(|answer| answer.members.iter().chain([&answer.leader]));
    let servers: BTreeSet<_> = servers.map(ServerAddress::for_clients).collect();
    Ok(servers.into_iter().collect())
}
