//! Asks servers for their status. Works without a leader.

use super::security::Security;
use super::server_finder::to_choose_from;
use super::{ClientError, dial};
use crate::chat::ids::ClusterId;
use crate::discovery::ask::{self as discovery, AnswerUse, ResponseTimeout, broadcast_addresses};
use crate::report::timeline::Timeline;
use crate::report::{FailureCause, NodeReport};
use crate::wire::connection::ConnError;
use crate::wire::discovery::{Answer, Purpose as Why};
use crate::wire::message::{Purpose, ServerAddress, ServerMsg};
use crate::wire::statement::Status;
use futures::future::join_all;
use std::collections::BTreeSet;
use std::io;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// Clock difference between servers, in milliseconds, within which no event is missed.
const SKEW_MS: u64 = 60_000;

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
    match dial::ask(address, Purpose::Status, timeout, events_after, security).await?.0 {
        ServerMsg::Status(status) => Ok(*status),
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
) -> NodeReport {
    let begin = Instant::now();
    let answer = status_and_events(&addr, timeout, events_after, security).await;
    let took = begin.elapsed();
    match answer {
        Ok(status) => NodeReport {
            addr,
            seat: Some(status.seat),
            skew_ms: skew(&status, took),
            status: Some(Box::new(status)),
            round_trip: Some(took),
            ..NodeReport::default()
        },
        Err(error) => NodeReport {
            addr,
            error: Some((error.cause(), error.to_string())),
            ..NodeReport::default()
        },
    }
}

/// The server's clock minus the local one, in milliseconds. `None` if the server does not report
/// its time.
fn skew(status: &Status, took: Duration) -> Option<i64> {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let then = i64::try_from(since.saturating_sub(took / 2).as_millis()).ok()?;
    let theirs = i64::try_from(status.now_ms).ok().filter(|ms| *ms > 0)?;
    Some(theirs - then)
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

/// Fetches the servers' events page by page, back to `from_ms` (in milliseconds of UNIX time). A
/// server's first answer has only its newest ones.
pub(crate) async fn read_back(
    rows: &[NodeReport],
    timeline: &mut Timeline,
    from_ms: u64,
    (time_limit, security): (Duration, Security),
) {
    let from_ms = from_ms.saturating_sub(SKEW_MS);
    for row in rows {
        let Some(status) = row.fresh() else { continue };
        let Some(first) = status.events.first().map(|event| event.id) else { continue };
        // Event IDs are derived from the time in microseconds.
        let mut after = from_ms.saturating_mul(1000).max(1);
        while after < first {
            let page = ask(row.addr.clone(), time_limit, Some(after), security).await;
            timeline.take(&page);
            let last = page.fresh().and_then(|status| status.events.last()).map(|event| event.id);
            match last.filter(|last| *last > after) {
                Some(last) => after = last,
                None => break,
            }
        }
    }
}

/// Asks these servers, then the other members that they report, each group concurrently. Sorted by
/// node ID.
pub async fn ask_all(
    targets: Vec<String>,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Vec<NodeReport> {
    let named: BTreeSet<String> = targets.into_iter().collect();
    let asked = named.into_iter().map(|addr| ask(addr, timeout, events_after, security));
    let mut rows = join_all(asked).await;
    let told: BTreeSet<(u32, String)> = rows
        .iter()
        .filter_map(NodeReport::fresh)
        .flat_map(|status| &status.servers)
        .map(|server| (server.seat, server.for_clients()))
        .collect();
    for row in &mut rows {
        let same = |told: &&(u32, String)| told.1 == row.addr;
        row.seat = row.seat.or_else(|| told.iter().find(same).map(|told| told.0));
    }
    let node_ids: BTreeSet<u32> = rows.iter().filter_map(|row| row.seat).collect();
    let others = told.into_iter().filter(|(node_id, _)| !node_ids.contains(node_id));
    let others = others.map(|(node_id, addr)| async move {
        NodeReport { seat: Some(node_id), ..ask(addr, timeout, events_after, security).await }
    });
    rows.extend(join_all(others).await);
    rows.sort_by(|a, b| {
        (a.seat.is_none(), a.seat, &a.addr).cmp(&(b.seat.is_none(), b.seat, &b.addr))
    });
    rows
}
