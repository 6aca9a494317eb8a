//! The clusters of the job: their capacities, and whether their servers hold their shares.

use crate::clients::DEADLINE;
use crate::statuses::statuses_of;
use crate::trials::ClusterControl;
use crate::trials::history::HistoryPlan;
use anyhow::ensure;
use rustchat_client_core::Finding;
use rustchat_wire::status::{ShardStatus, is_settled};
use std::time::{Duration, Instant};

/// The capacities of both clusters, ordered by node ID.
pub const CAPACITIES: [u32; 5] = [4, 4, 2, 1, 1];

/// Copies in the sharded cluster.
pub const COPIES: u32 = 3;

/// Rare enough that asking for the status does not disturb a measurement.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// One of the two clusters, and what to store in it.
pub struct Cluster<'a> {
    pub plan: HistoryPlan,
    pub control: &'a mut dyn ClusterControl,
}

/// Waits until every server holds what is planned for it. Returns the view of each.
pub(super) async fn wait_for_copies(finding: &Finding) -> anyhow::Result<Vec<ShardStatus>> {
    let mut copied = 0;
    let mut since = Instant::now();
    loop {
        let all = statuses_of(&finding.servers, finding.security).await;
        let views: Vec<_> = all.iter().filter_map(|status| status.shards.clone()).collect();
        let complete = views.iter().filter(|view| view.servers.len() == finding.servers.len());
        if complete.count() == finding.servers.len() && is_settled(&Vec::from_iter(&all)) {
            return Ok(views);
        }
        if copied_bytes(&views) > copied {
            copied = copied_bytes(&views);
            since = Instant::now();
        }
        ensure!(
            since.elapsed() < DEADLINE,
            "copies are missing, and none was made for {DEADLINE:?}"
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

pub(super) fn copied_bytes(views: &[ShardStatus]) -> u64 {
    views.iter().map(|view| view.copied_bytes).sum()
}

/// The part of the history that a server should hold, after this much capacity was added. With
/// [`CAPACITIES`], no part exceeds one whole copy.
pub(super) fn share(capacity: u32, added: u32) -> f64 {
    f64::from(capacity * COPIES) / f64::from(CAPACITIES.iter().sum::<u32>() + added)
}
