//! The rounds of the failover job. In each, the leader of a healthy cluster is killed or transfers
//! leadership, and the cluster recovers.

use super::FailoverPlan;
use super::watch::{AckMonitor, DisruptionTimes};
use crate::clients::DEADLINE;
use crate::progress::Progress;
use crate::trials::cluster_control::{ClusterControl, another, caught_up, leader};
use anyhow::Context;
use rustchat_chat::ids::NodeId;
use std::time::Duration;
use tokio::time::timeout;

/// How long the cluster stays healthy before each event, plus a random part of the same time, so
/// that kills do not always hit the same moment between two heartbeats.
const STEADY_TIME: Duration = Duration::from_millis(600);

#[derive(Clone, Debug, Default)]
pub(super) struct RoundResults {
    /// From each kill to the next new acknowledgement.
    pub kills: Vec<Duration>,
    pub kills_of_senders_server: usize,
    /// From each restart until the server had caught up.
    pub back: Vec<Duration>,
    /// The pause during each leadership transfer.
    pub planned: Vec<Duration>,
}

/// Runs all rounds: first the kills, then the leadership transfers.
pub(super) async fn run(
    plan: &FailoverPlan,
    control: &mut dyn ClusterControl,
    watch: &AckMonitor,
) -> anyhow::Result<RoundResults> {
    let rounds = u64::from(plan.kills) + u64::from(plan.planned);
    let mut progress = Progress::new(plan.progress, rounds, "rounds done");
    let mut done = RoundResults::default();
    for round in 1..=plan.kills {
        kill(plan, control, watch, &mut done).await?;
        progress.update(round.into());
    }
    for round in 1..=plan.planned {
        done.planned.push(transfer(plan, control, watch).await?.pause);
        progress.update(u64::from(plan.kills) + u64::from(round));
    }
    Ok(done)
}

/// Waits a while, then returns the leader's node ID.
async fn wait_for_calm(plan: &FailoverPlan) -> anyhow::Result<NodeId> {
    tokio::time::sleep(STEADY_TIME.mul_f64(1.0 + rand::random::<f64>())).await;
    leader(&plan.finding).await
}

async fn kill(
    plan: &FailoverPlan,
    control: &mut dyn ClusterControl,
    watch: &AckMonitor,
    done: &mut RoundResults,
) -> anyhow::Result<()> {
    let node_id = wait_for_calm(plan).await?;
    let own = watch.node_id() == node_id;
    watch.begin();
    control.kill(node_id)?;
    let seen = over(watch).await?;
    tracing::debug!(seat = node_id.0, own, took = ?seen.took, "the leader was killed");
    control.restart(node_id)?;
    done.kills.push(seen.took);
    done.kills_of_senders_server += usize::from(own);
    done.back.push(caught_up(&plan.finding, node_id).await?);
    Ok(())
}

async fn transfer(
    plan: &FailoverPlan,
    control: &mut dyn ClusterControl,
    watch: &AckMonitor,
) -> anyhow::Result<DisruptionTimes> {
    let node_id = wait_for_calm(plan).await?;
    let heir = another(&plan.finding, node_id)?;
    watch.begin();
    control.transfer(heir).await?;
    over(watch).await
}

async fn over(watch: &AckMonitor) -> anyhow::Result<DisruptionTimes> {
    let seen = timeout(DEADLINE, watch.end()).await;
    seen.with_context(|| format!("nothing new was acknowledged for {DEADLINE:?}"))
}
