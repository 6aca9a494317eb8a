//! The job with a long history. It compares the message rate of an empty and a full cluster, and
//! measures reads of old messages, the restart of a server, and memory and disk usage.

pub(super) mod load;
pub(super) mod pages;
mod plan;
mod report;

use super::cluster_control::{ClusterControl, another, caught_up, leader, resident, settled};
use crate::clients::close_all;
use crate::numbers::{ms_at, ns_to_ms};
use crate::report::{Report, Setup};
use crate::statuses::statuses_of;
use crate::verdict::Bounds;
use crate::{Job, Plan, measure, progress};
use load::Loaded;
pub use plan::{HistoryBounds, HistoryPlan};
use report::{HistoryFigures, Memory, Streams};
use rustchat_chat::ids::NodeId;
use rustchat_net::security::Security;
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
pub async fn run(
    plan: &HistoryPlan,
    control: &mut dyn ClusterControl,
) -> anyhow::Result<Report<HistoryFigures>> {
    let servers = &plan.finding.servers;
    let security = plan.finding.security;
    let idle = resident(servers, security).await;
    let people = load::enter(plan).await?;
    let empty_per_s = stream(plan).await?;

    let stop = CancellationToken::new();
    let looking = tokio::spawn(peak_memory(servers.clone(), security, stop.clone()));
    let begin = Instant::now();
    let loaded = load::run(plan, people).await;
    let load_s = begin.elapsed().as_secs_f64();
    stop.cancel();
    let loading = looking.await?;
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
    let memory = Memory { idle, loading, loaded, restarted: resident(servers, security).await };
    let figures = HistoryFigures {
        setup: Setup::answering(&plan.finding, &statuses_of(servers, security).await),
        size: plan.size,
        stored: plan.stored,
        conversations,
        long,
        load_s,
        settle_s,
        messages: plan.messages,
        streams: Streams::of(empty_per_s, full_per_s),
        pages: pages.len(),
        page_p50_ms: ms_at(&pages, 0.5),
        page_p99_ms: ms_at(&pages, 0.99),
        page_max_ms: ns_to_ms(pages.max()),
        restart_s,
        resident_bytes: memory,
        disk_bytes: disk?,
    };
    close_all(writers.into_iter().chain(readers.into_iter().map(|reader| reader.client))).await;
    Ok(figures.report(plan.bounds))
}

/// Measures the stream several times. Returns the messages acknowledged per second of each.
async fn stream(plan: &HistoryPlan) -> anyhow::Result<Vec<f64>> {
    let mut rates = Vec::new();
    for _ in 0..STREAMS {
        rates.push(one_stream(plan).await?);
    }
    Ok(rates)
}

pub(super) async fn one_stream(plan: &HistoryPlan) -> anyhow::Result<f64> {
    let stream = Plan {
        job: Job::Stream,
        messages: plan.messages,
        size: plan.size,
        window: plan.window,
        bad_logins: 0,
        own_servers: true,
        finding: plan.finding.clone(),
        progress: plan.progress,
        bounds: Bounds::default(),
    };
    Ok(measure::run(&stream).await?.figures.messages_per_s)
}

/// The highest memory usage of each server until `stop`, ordered by node ID.
async fn peak_memory(
    servers: Vec<String>,
    security: Security,
    stop: CancellationToken,
) -> Vec<u64> {
    let mut highest = Vec::new();
    while stop.run_until_cancelled(tokio::time::sleep(POLL_INTERVAL)).await.is_some() {
        let now = resident(&servers, security).await;
        // Ignores incomplete samples: with a server missing, the indices of the others would shift.
        if highest.len() <= now.len() {
            highest.resize(now.len(), 0);
            highest.iter_mut().zip(now).for_each(|(highest, now)| *highest = now.max(*highest));
        }
    }
    highest
}
