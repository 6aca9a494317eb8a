//! Control over the servers that a job measures. The caller, who starts the servers, provides it.

use crate::statuses::{STATUS_TIME, statuses_of};
use anyhow::{Context, bail};
use async_trait::async_trait;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_client_core::Finding;
use rustchat_net::security::Security;
use rustchat_net::status::status;
use rustchat_wire::code::Role;
use rustchat_wire::message::Status;
use serde::Serialize;
use std::time::{Duration, Instant};

/// Deadline for a restarted server to catch up, and for a cluster to have a leader.
const RESTART_TIMEOUT: Duration = Duration::from_secs(120);
/// How often the servers are polled.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The disk space that is allocated to a server's files.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct DiskUse {
    /// History and state.
    pub table_bytes: u64,
    /// The Raft log and the store's journal, which do not grow with the history.
    pub log_bytes: u64,
}

/// Control over the servers of a job.
#[async_trait]
pub trait ClusterControl: Send {
    /// Kills a server as `kill -9` does. Returns when its process is gone.
    ///
    /// # Errors
    /// There is no such server, or it cannot be killed.
    fn kill(&mut self, node_id: NodeId) -> anyhow::Result<()>;

    /// Restarts a server with its data.
    ///
    /// # Errors
    /// The server still runs, or cannot be started.
    fn restart(&mut self, node_id: NodeId) -> anyhow::Result<()>;

    /// Transfers leadership to this server. Returns when it leads.
    ///
    /// # Errors
    /// The transfer was refused, or its result is unknown.
    async fn transfer(&mut self, to: NodeId) -> anyhow::Result<()>;

    /// A server's disk usage, in bytes.
    ///
    /// # Errors
    /// The disk usage cannot be determined.
    fn disk_bytes(&self, node_id: NodeId) -> anyhow::Result<u64>;

    /// The same by kind of file, without the holes in sparse files.
    ///
    /// # Errors
    /// The disk usage cannot be determined.
    fn disk_use(&self, node_id: NodeId) -> anyhow::Result<DiskUse>;

    /// Starts another server. Returns its client address once it is a voter.
    ///
    /// # Errors
    /// The server cannot be started, or is not accepted in time.
    async fn add(&mut self, capacity: u32) -> anyhow::Result<String>;

    /// The sum of a counter of all servers. `series` is its name with the labels, as in the
    /// metrics.
    ///
    /// # Errors
    /// A server does not answer.
    async fn counter(&mut self, series: &str) -> anyhow::Result<u64>;
}

/// Waits for a leader and returns its node ID.
pub(super) async fn leader(finding: &Finding) -> anyhow::Result<NodeId> {
    let begin = Instant::now();
    while begin.elapsed() < RESTART_TIMEOUT {
        let all = statuses_of(&finding.servers, finding.security).await;
        let leads =
            all.iter().filter(|node| node.role == Role::Leader).max_by_key(|node| node.term);
        if let Some(node) = leads.filter(|node| node.ready != Some(false)) {
            return Ok(node.node_id);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    bail!("no leader after {RESTART_TIMEOUT:?}")
}

/// The node ID of the next server in turn.
pub(super) fn another(finding: &Finding, than: NodeId) -> anyhow::Result<NodeId> {
    let servers = u32::try_from(finding.servers.len())?;
    Ok(NodeId(than.0 % servers.max(1) + 1))
}

/// Waits until a restarted server is a ready follower, and has applied everything that was
/// committed when it came up. Returns how long that took.
pub(super) async fn caught_up(finding: &Finding, node_id: NodeId) -> anyhow::Result<Duration> {
    let index = usize::try_from(node_id.0)?.checked_sub(1);
    let own = index.and_then(|index| finding.servers.get(index)).context("no such server")?;
    let begin = Instant::now();
    let mut goal = None;
    while begin.elapsed() < RESTART_TIMEOUT {
        if let Ok(node) = status(own, STATUS_TIME, finding.security).await {
            if goal.is_none() {
                goal = commit(finding).await;
            }
            let has_applied = goal.is_some_and(|goal| node.applied >= goal);
            if has_applied && node.role == Role::Follower && node.ready == Some(true) {
                return Ok(begin.elapsed());
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    bail!("server {node_id} has not caught up after {RESTART_TIMEOUT:?}")
}

/// The leader's commit index.
async fn commit(finding: &Finding) -> Option<LogIndex> {
    let all = statuses_of(&finding.servers, finding.security).await;
    all.iter().filter(|node| node.role == Role::Leader).map(|node| node.commit).max()
}

/// Waits until the servers use hardly any processor time, because their deferred work is done, but
/// no longer than `most`. Returns how long that took.
pub(super) async fn settled(finding: &Finding, most: Duration) -> Duration {
    /// Servers are idle below this processor time per second, all together, for two seconds in a
    /// row.
    const IDLE_MS: u64 = 150;
    let begin = Instant::now();
    let mut quiet = 0;
    let mut before = None;
    while quiet < 2 && begin.elapsed() < most {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let all = statuses_of(&finding.servers, finding.security).await;
        let spent: u64 = all.iter().map(|node| node.load.cpu_ms).sum();
        let idle = before.is_some_and(|before| spent.saturating_sub(before) < IDLE_MS);
        quiet = if idle && all.len() == finding.servers.len() { quiet + 1 } else { 0 };
        before = Some(spent);
    }
    begin.elapsed()
}

/// Resident memory of each server in bytes, ordered by node ID.
pub(super) async fn resident(servers: &[String], security: Security) -> Vec<u64> {
    let bytes = |node: &Status| node.resident_bytes;
    statuses_of(servers, security).await.iter().map(bytes).collect()
}
