//! The job with a long history. It compares the message rate of an empty and a full cluster, and
//! measures reads of old messages, the restart of a server, and memory and disk usage.

pub(super) mod load;
pub(super) mod pages;
mod plan;
mod report;

pub use plan::{Bounds, Plan};
pub(crate) use report::HistoryReport;

use super::cluster_control::{ClusterControl, another, caught_up, leader, resident, settled};
use crate::clients::close_all;
use crate::statuses::statuses_of;
use crate::verdict::Bounds as StreamBounds;
use crate::{self as bench, Job, Plan as StreamPlan, progress};
use load::Loaded;
use parking_lot::Mutex;
use report::{Measured, Memory};
use rustchat_chat::ids::NodeId;
use rustchat_net::security::Security;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;

/// How often the stream is measured. The median counts.
const STREAMS: u32 = 5;
/// Longest wait for the servers to finish their deferred work, and how much is added for each
/// million messages. On a busy machine the servers may never look idle.
const SETTLE: Duration = Duration::from_secs(5);
const SETTLE_MILLION: Duration = Duration::from_secs(30);
/// How often the servers' memory is sampled.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Runs the job.
///
/// # Errors
/// Clients cannot register, or fail later, or a server is not back in time.
pub async fn run(plan: &Plan, control: &mut dyn ClusterControl) -> anyhow::Result<HistoryReport> {
    let servers = &plan.finding.servers;
    let security = plan.finding.security;
    let idle = resident(servers, security).await;
    let people = load::enter(plan).await?;
    let empty_per_s = stream(plan).await?;

    let highest = PeakMemory::default();
    let stop = CancellationToken::new();
    let looking = tokio::spawn(highest.clone().look(servers.clone(), security, stop.clone()));
    let begin = Instant::now();
    let loaded = load::run(plan, people).await;
    let load_s = begin.elapsed().as_secs_f64();
    stop.cancel();
    looking.await?;
    let Loaded { writers, readers, conversations, long } = loaded?;
    progress::print_line(plan.progress, "everything is stored; waiting until the servers are idle");
    let most = SETTLE + SETTLE_MILLION.mul_f64(plan.stored as f64 / 1e6);
    let settle_s = settled(&plan.finding, most).await.as_secs_f64();
    let loaded = resident(servers, security).await;
    let full_per_s = stream(plan).await?;
    let pages = pages::run(plan, &readers).await?;
    let disk: Result<Vec<_>, _> =
        (1..).zip(servers).map(|(node_id, _)| control.disk_bytes(NodeId(node_id))).collect();

    let node_id = another(&plan.finding, leader(&plan.finding).await?)?;
    control.kill(node_id)?;
    control.restart(node_id)?;
    let restart_s = caught_up(&plan.finding, node_id).await?.as_secs_f64();
    let memory = Memory {
        idle,
        loading: highest.all(),
        loaded,
        restarted: resident(servers, security).await,
    };
    let nodes = statuses_of(servers, security).await;
    close_all(writers.into_iter().chain(readers.into_iter().map(|reader| reader.client))).await;
    let disk = disk?;
    Ok(HistoryReport::of(
        plan,
        Measured {
            conversations,
            long,
            load_s,
            settle_s,
            empty_per_s,
            full_per_s,
            pages,
            restart_s,
            memory,
            disk,
            nodes,
        },
    ))
}

/// Measures the stream several times. Returns the messages acknowledged per second of each.
async fn stream(plan: &Plan) -> anyhow::Result<Vec<f64>> {
    let mut rates = Vec::new();
    for _ in 0..STREAMS {
        rates.push(one_stream(plan).await?);
    }
    Ok(rates)
}

pub(super) async fn one_stream(plan: &Plan) -> anyhow::Result<f64> {
    let stream = StreamPlan {
        job: Job::Stream,
        messages: plan.messages,
        size: plan.size,
        window: plan.window,
        bad_logins: 0,
        own_servers: true,
        finding: plan.finding.clone(),
        progress: plan.progress,
        bounds: StreamBounds::default(),
    };
    Ok(bench::run(&stream).await?.figures.messages_per_s)
}

/// The highest memory usage seen of each server, ordered by node ID.
#[derive(Clone, Default)]
struct PeakMemory(Arc<Mutex<Vec<u64>>>);

impl PeakMemory {
    async fn look(self, servers: Vec<String>, security: Security, stop: CancellationToken) {
        while stop.run_until_cancelled(tokio::time::sleep(POLL_INTERVAL)).await.is_some() {
            self.see(&resident(&servers, security).await);
        }
    }

    fn see(&self, now: &[u64]) {
        let mut highest = self.0.lock();
        // Ignores incomplete samples: with a server missing, the indices of the others would shift.
        if highest.len() < now.len() {
            highest.resize(now.len(), 0);
        }
        if highest.len() == now.len() {
            highest.iter_mut().zip(now).for_each(|(highest, now)| *highest = (*highest).max(*now));
        }
    }

    fn all(&self) -> Vec<u64> {
        self.0.lock().clone()
    }
}
