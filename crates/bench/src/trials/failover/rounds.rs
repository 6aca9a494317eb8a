//! The rounds of the failover job. In each, the leader of a healthy cluster is killed or transfers
//! leadership, and the cluster recovers.

use super::Plan;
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

/// A round in which the leader was killed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Kill {
    /// The interruption as the sender saw it.
    pub seen: DisruptionTimes,
    /// Whether the sender was connected to the killed server.
    pub own: bool,
    /// Time from the server's restart until it had caught up.
    pub back: Duration,
}

#[derive(Clone, Debug, Default)]
pub(super) struct RoundResults {
    /// Rounds in which the leader was killed.
    pub kills: Vec<Kill>,
    /// The interruptions by leadership transfers.
    pub planned: Vec<DisruptionTimes>,
}

/// Runs all rounds: first the kills, then the leadership transfers.
pub(super) async fn run(
    plan: &Plan,
    control: &mut dyn ClusterControl,
    watch: &AckMonitor,
) -> anyhow::Result<RoundResults> {
    let rounds = u64::from(plan.kills) + u64::from(plan.planned);
    let mut progress = Progress::new(plan.progress, rounds, "rounds done");
    let mut done = RoundResults::default();
    for round in 1..=plan.kills {
        done.kills.push(kill(plan, control, watch).await?);
        progress.update(round.into());
    }
    for round in 1..=plan.planned {
        done.planned.push(transfer(plan, control, watch).await?);
        progress.update(u64::from(plan.kills) + u64::from(round));
    }
    Ok(done)
}

/// Waits a while, then returns the leader's node ID.
async fn wait_for_calm(plan: &Plan) -> anyhow::Result<NodeId> {
    tokio::time::sleep(STEADY_TIME.mul_f64(1.0 + rand::random::<f64>())).await;
    leader(&plan.finding).await
}

async fn kill(
    plan: &Plan,
    control: &mut dyn ClusterControl,
    watch: &AckMonitor,
) -> anyhow::Result<Kill> {
    let node_id = wait_for_calm(plan).await?;
    let own = watch.node_id() == node_id;
    watch.begin();
    control.kill(node_id)?;
    let seen = over(watch).await?;
    tracing::debug!(seat = node_id.0, own, took = ?seen.took, "the leader was killed");
    control.restart(node_id)?;
    let back = caught_up(&plan.finding, node_id).await?;
    Ok(Kill { seen, own, back })
}

async fn transfer(
    plan: &Plan,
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
