//! Collects the reports of a cluster's servers, for `status`, `dash` and the admin commands.

use super::security::Security;
use super::status::timed_status;
use futures::future::join_all;
use rustchat_chat::ids::NodeId;
use rustchat_report::timeline::Timeline;
use rustchat_report::{Failure, FailureCause, NodeReport, indirect};
use rustchat_wire::status::Status;
use std::collections::BTreeSet;
use std::time::{Duration, UNIX_EPOCH};
use tokio::time::{Instant, sleep};

/// Clock difference between servers, in milliseconds, within which no event is missed.
const SKEW_MS: u64 = 60_000;
/// Within this time, a server either hears from a peer again or closes the connection.
const CONFIRM_TIME: Duration = Duration::from_secs(2);
const CONFIRM_INTERVAL: Duration = Duration::from_millis(250);

/// Asks one server. The row contains its status, or the error.
pub async fn ask(
    addr: String,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> NodeReport {
    match timed_status(&addr, timeout, events_after, security).await {
        Ok((status, took)) => NodeReport {
            addr,
            node_id: Some(status.node_id),
            skew_ms: skew(&status, took),
            status: Some(Box::new(status)),
            round_trip: Some(took),
            ..NodeReport::default()
        },
        Err(error) => NodeReport {
            addr,
            error: Some(Failure { cause: error.cause(), text: error.to_string() }),
            ..NodeReport::default()
        },
    }
}

/// The server's clock minus the local one, in milliseconds. `None` if the server does not report
/// its time.
fn skew(status: &Status, took: Duration) -> Option<i64> {
    let since = rustchat_os::clock::system_time().duration_since(UNIX_EPOCH).unwrap_or_default();
    let then = i64::try_from(since.saturating_sub(took / 2).as_millis()).ok()?;
    let theirs = i64::try_from(status.now_ms).ok().filter(|ms| *ms > 0)?;
    Some(theirs - then)
}

/// Fetches the servers' events page by page, back to `from_ms` (in milliseconds of UNIX time). A
/// server's first answer has only its newest ones.
pub async fn read_back(
    rows: &[NodeReport],
    timeline: &mut Timeline,
    from_ms: u64,
    time_limit: Duration,
    security: Security,
) {
    let from_ms = from_ms.saturating_sub(SKEW_MS);
    for row in rows {
        let Some(status) = row.fresh() else { continue };
        let Some(first) = status.events.first().map(|event| event.id) else { continue };
        // Event IDs are derived from the time in microseconds.
        let mut after = from_ms.saturating_mul(1000).max(1);
        while after < first {
            let page = ask(row.addr.clone(), time_limit, Some(after), security).await;
            timeline.add_events(&page);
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
    let members: BTreeSet<(NodeId, String)> = rows
        .iter()
        .filter_map(NodeReport::fresh)
        .flat_map(|status| &status.servers)
        .map(|server| (server.node_id, server.for_clients()))
        .collect();
    for row in &mut rows {
        let member = members.iter().find(|(_, addr)| *addr == row.addr);
        row.node_id = row.node_id.or(member.map(|(node_id, _)| *node_id));
    }
    let node_ids: BTreeSet<NodeId> = rows.iter().filter_map(|row| row.node_id).collect();
    let others = members.into_iter().filter(|(node_id, _)| !node_ids.contains(node_id));
    let others = others.map(|(node_id, addr)| async move {
        NodeReport { node_id: Some(node_id), ..ask(addr, timeout, events_after, security).await }
    });
    rows.extend(join_all(others).await);
    rows.sort_by(|a, b| {
        (a.node_id.is_none(), a.node_id, &a.addr).cmp(&(b.node_id.is_none(), b.node_id, &b.addr))
    });
    rows
}

/// Like [`ask_all`], for a verdict on the cluster. If a silent server is still connected to others,
/// asks those again until they show whether it is down or only unreachable from here.
pub async fn ask_and_confirm(
    targets: Vec<String>,
    timeout: Duration,
    events_after: Option<u64>,
    security: Security,
) -> Vec<NodeReport> {
    let mut rows = ask_all(targets, timeout, events_after, security).await;
    let deadline = Instant::now() + CONFIRM_TIME;
    while indirect::is_undecided(&rows) && Instant::now() < deadline {
        let round_began = Instant::now();
        sleep(CONFIRM_INTERVAL).await;
        let asked = rows.into_iter().map(|before| async move {
            // A server that refused the connection may have started since. Other failures could
            // take the whole timeout again.
            let cause = before.error.as_ref().map(|error| error.cause);
            if cause.is_some_and(|cause| cause != FailureCause::Refused) {
                return (before, round_began);
            }
            let row = ask(before.addr.clone(), timeout, events_after, security).await;
            if cause.is_some() && row.error.is_some() {
                return (before, round_began);
            }
            (NodeReport { node_id: row.node_id.or(before.node_id), ..row }, Instant::now())
        });
        let answers = join_all(asked).await;
        // Silence is counted only up to the first answer, because all answers get the age zero.
        let first = answers.iter().filter(|(row, _)| row.error.is_none()).map(|(_, at)| *at).min();
        let until = first.unwrap_or(round_began);
        let count_silence = |(mut row, since): (NodeReport, Instant)| {
            if row.error.is_some() {
                row.silent_for += until.saturating_duration_since(since);
            }
            row
        };
        rows = answers.into_iter().map(count_silence).collect();
    }
    rows
}
