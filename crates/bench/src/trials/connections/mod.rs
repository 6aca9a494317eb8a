//! The job with many idle clients: how much memory they cost the servers, and how they and all
//! other clients are affected when a server is killed.

mod idle_clients;
mod report;
mod server_changes;

use super::cluster_control::ClusterControl;
use super::probe::Probe;
use crate::clients::DEADLINE;
use crate::numbers::Acks;
use crate::report::{Report, Setup};
use crate::statuses::statuses_of;
use anyhow::{Context, bail};
use idle_clients::{IdleClients, rest};
pub use report::ConnectionsBounds;
use report::{ConnectionsFigures, Kill, Probed, per_client, within};
use rustchat_chat::ids::NodeId;
use rustchat_client_core::Finding;
use rustchat_wire::message::Status;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;
use tokio::time::{interval, sleep};

/// How often the servers are polled.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Samples for one measurement of memory.
const SAMPLES: u32 = 10;
/// How long messages flow before a server is killed, and at least how long afterwards.
const STEADY_TIME: Duration = Duration::from_secs(10);
const OUTAGE_TIME: Duration = Duration::from_secs(1);

#[derive(Clone, Debug)]
pub struct ConnectionsPlan {
    pub clients: u32,
    /// How long the clients are idle.
    pub idle: Duration,
    /// How to find the cluster: all servers, ordered by node ID, starting with 1. They run on this
    /// machine, on loopback addresses.
    pub finding: Finding,
    /// Show progress on standard error.
    pub progress: bool,
    /// The limits that the results must meet.
    pub bounds: ConnectionsBounds,
}

/// The role of the server to kill.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Victim {
    Follower,
    Leader,
}

/// Runs the job.
///
/// # Errors
/// Clients cannot log in, or are not served again in time, or servers do not come back.
pub async fn run(
    plan: &ConnectionsPlan,
    control: &mut dyn ClusterControl,
) -> anyhow::Result<Report<ConnectionsFigures>> {
    let resident_before = resident(plan).await?;
    let start = Instant::now();
    let idle_clients = IdleClients::log_in(&plan.finding, plan.clients, plan.progress).await?;
    let connect_s = start.elapsed().as_secs_f64();
    let resident_connected = resident(plan).await?;
    rest(plan.idle, plan.progress).await;
    let resident_idle = resident(plan).await?;
    replace_leader_without_clients(plan, &idle_clients, control).await?;
    let figures = ConnectionsFigures {
        clients: plan.clients,
        setup: Setup::of(&plan.finding),
        connect_s,
        idle_s: plan.idle.as_secs(),
        bytes_per_client: per_client(&resident_before, &resident_idle, plan.clients),
        resident_before,
        resident_connected,
        resident_idle,
        follower: kill(plan, &idle_clients, control, Victim::Follower).await?,
        leader: kill(plan, &idle_clients, control, Victim::Leader).await?,
    };
    idle_clients.close().await;
    Ok(figures.report(plan.bounds))
}

/// The memory of each server in bytes, ordered by node ID. This is the lowest of several samples,
/// because hashing a password takes a lot of memory for a moment.
async fn resident(plan: &ConnectionsPlan) -> anyhow::Result<Vec<u64>> {
    let mut least = Vec::new();
    for _ in 0..SAMPLES {
        let now = settled(plan, None).await?.into_iter().map(|node| node.resident_bytes);
        least = match least.is_empty() {
            true => now.collect(),
            false => {
                least.into_iter().zip(now).map(|(least, now): (u64, u64)| least.min(now)).collect()
            }
        };
        sleep(POLL_INTERVAL).await;
    }
    Ok(least)
}

/// Kills the leader if it has no clients, so that a server with clients becomes the leader. A
/// leader sends all clients to its followers, and the loss of a leader with clients is to be
/// measured.
async fn replace_leader_without_clients(
    plan: &ConnectionsPlan,
    idle_clients: &IdleClients,
    control: &mut dyn ClusterControl,
) -> anyhow::Result<()> {
    let nodes = settled(plan, None).await?;
    let leader = leader(&nodes).context("no leader")?;
    if idle_clients.on(leader).is_empty() {
        control.kill(leader)?;
        settled(plan, Some(leader)).await?;
        control.restart(leader)?;
    }
    Ok(())
}

/// Kills a server with clients while others chat, and restarts it once its clients are served
/// elsewhere.
async fn kill(
    plan: &ConnectionsPlan,
    idle_clients: &IdleClients,
    control: &mut dyn ClusterControl,
    role: Victim,
) -> anyhow::Result<Kill> {
    let nodes = settled(plan, None).await?;
    let leader = leader(&nodes).context("no leader")?;
    let others = nodes.iter().map(|node| node.node_id).filter(|node_id| *node_id != leader);
    let node_id = match role {
        Victim::Leader => leader,
        Victim::Follower => {
            others.max_by_key(|node_id| idle_clients.on(*node_id).len()).unwrap_or(leader)
        }
    };
    let mut probe = Probe::start(&plan.finding, node_id).await?;
    let quiet = probe.flow(sleep(STEADY_TIME.min(plan.idle))).await?;
    let who = idle_clients.on(node_id);
    let begin = Instant::now();
    control.kill(node_id)?;
    let (done, all_back) = oneshot::channel::<()>();
    let served = async {
        let back = idle_clients.reconnect_times(&who, begin, plan.progress).await?;
        sleep(OUTAGE_TIME.saturating_sub(begin.elapsed())).await;
        drop(done);
        anyhow::Ok(back)
    };
    // The channel only signals by closing.
    let meanwhile = probe.flow(async { drop(all_back.await) });
    let (mut back, meanwhile) = tokio::try_join!(served, meanwhile)?;
    let disturbed = idle_clients.disturbed(begin).saturating_sub(who.len());
    probe.end().await?;
    control.restart(node_id)?;
    settled(plan, None).await?;
    back.sort_unstable();
    Ok(Kill {
        node_id,
        clients: who.len(),
        resumed_s: within(&back, 100),
        resumed_p50_s: within(&back, 50),
        resumed_p99_s: within(&back, 99),
        disturbed,
        quiet: Probed { messages: quiet.len(), acks: Acks::of(&quiet) },
        meanwhile: Probed { messages: meanwhile.len(), acks: Acks::of(&meanwhile) },
    })
}

/// The leader's node ID, if all servers agree on it.
fn leader(nodes: &[Status]) -> Option<NodeId> {
    let leader = nodes.first()?.leader?;
    nodes.iter().all(|node| node.leader == Some(leader)).then_some(leader)
}

/// Waits until all servers except `down` agree on a leader and have applied everything that is
/// committed. Returns their statuses.
async fn settled(plan: &ConnectionsPlan, down: Option<NodeId>) -> anyhow::Result<Vec<Status>> {
    let begin = Instant::now();
    let mut look = interval(POLL_INTERVAL);
    let up =
        (1..).map(NodeId).zip(&plan.finding.servers).filter(|(node_id, _)| Some(*node_id) != down);
    let servers: Vec<_> = up.map(|(_, server)| server.clone()).collect();
    while begin.elapsed() < DEADLINE {
        look.tick().await;
        let nodes = statuses_of(&servers, plan.finding.security).await;
        let commit = nodes.iter().map(|node| node.commit).max();
        let even = nodes.iter().all(|node| Some(node.applied) >= commit);
        let led = leader(&nodes).is_some_and(|leader| Some(leader) != down);
        if nodes.len() == servers.len() && even && led {
            return Ok(nodes);
        }
    }
    bail!("no leader, or servers that lag behind, after {DEADLINE:?}")
}
