//! The job with a sharded history. It fills a cluster with three copies and one with a copy on
//! every server, and compares their disks and streams. In the first one, it then reads pages from
//! other servers and adds a server.

mod cluster;
mod growth;
mod pages;
mod report;

use super::cluster_control::settled;
use super::history::load::{self, Loaded};
use super::history::{self, HistoryPlan};
use crate::clients::close_all;
use crate::progress::print_line;
use crate::report::Report;
use anyhow::Context;
use cluster::wait_for_copies;
pub use cluster::{CAPACITIES, COPIES, Cluster};
pub use growth::SteadyLoad;
pub use report::ShardsBounds;
use report::{ClusterFigures, Rates, ShardsFigures};
use rustchat_chat::ids::NodeId;
use std::time::{Duration, Instant};

/// Runs the job. Each stream is measured `rounds` times.
///
/// # Errors
/// Clients cannot register, or fail later, or the history does not get to its servers.
pub async fn run(
    mut sharded: Cluster<'_>,
    unsharded: Cluster<'_>,
    rounds: u32,
    traffic: SteadyLoad,
    bounds: ShardsBounds,
) -> anyhow::Result<Report<ShardsFigures>> {
    let plans = [&sharded.plan, &unsharded.plan];
    wait_for_copies(&sharded.plan.finding).await?;
    let [empty, empty_unsharded] = streams(plans, rounds).await?;
    let (unused, load_unsharded) = fill(&unsharded.plan).await?;
    let (loaded, load) = fill(&sharded.plan).await?;
    let [full, full_unsharded] = streams(plans, rounds).await?;
    close(unused).await;
    let views = wait_for_copies(&sharded.plan.finding).await?;
    futures::future::join_all(plans.map(idle)).await;
    let figures = sharded.figures(empty, load, full)?;
    let reference = unsharded.figures(empty_unsharded, load_unsharded, full_unsharded)?;
    for (node_id, _) in (1..).map(NodeId).zip(CAPACITIES) {
        unsharded.control.kill(node_id)?;
    }
    let map = views.first().context("no server answers")?;
    let pages = pages::run(&sharded.plan, &loaded.readers, map).await?;
    close(loaded).await;
    let growth = growth::run(&mut sharded, traffic, reference.bytes_of_a_server()).await?;
    Ok(ShardsFigures::of(&sharded.plan, figures, reference, pages, growth).report(bounds))
}

impl Cluster<'_> {
    fn figures(&self, empty: Rates, load_s: f64, full: Rates) -> anyhow::Result<ClusterFigures> {
        let disks =
            (1..).map(NodeId).zip(CAPACITIES).map(|(node_id, _)| self.control.disk_use(node_id));
        Ok(ClusterFigures { empty, load_s, full, disks: disks.collect::<Result<_, _>>()? })
    }
}

/// Measures the clusters in turn, so that a change in the machine's speed affects both.
async fn streams(plans: [&HistoryPlan; 2], rounds: u32) -> anyhow::Result<[Rates; 2]> {
    let mut rates = [Vec::new(), Vec::new()];
    for _ in 0..rounds {
        for (plan, rates) in plans.iter().zip(&mut rates) {
            rates.push(history::one_stream(plan).await?);
        }
    }
    Ok(rates.map(Rates::of))
}

/// Stores the history. Also returns how many seconds that took.
async fn fill(plan: &HistoryPlan) -> anyhow::Result<(Loaded, f64)> {
    let clients = load::enter(plan).await?;
    let begin = Instant::now();
    let loaded = load::run(plan, clients).await?;
    let load_s = begin.elapsed().as_secs_f64();
    print_line(plan.progress, "everything is stored; waiting until the servers are idle");
    idle(plan).await;
    Ok((loaded, load_s))
}

/// Waits for the stores' compactions, at most three seconds for each million messages.
async fn idle(plan: &HistoryPlan) {
    settled(&plan.finding, Duration::from_secs(plan.stored.saturating_mul(3) / 1_000_000)).await;
}

async fn close(loaded: Loaded) {
    let readers = loaded.readers.into_iter().map(|reader| reader.client);
    close_all(loaded.writers.into_iter().chain(readers)).await;
}
