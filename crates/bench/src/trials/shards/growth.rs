//! Adds a server while a client sends at a fixed rate.

use super::cluster::{Cluster, copied_bytes, share, wait_for_copies};
use super::report::Growth;
use crate::numbers::Latency;
use crate::progress::print_line;
use crate::trials::probe::Probe;
use anyhow::Context;
use rustchat_chat::ids::NodeId;
use rustchat_chat::shards::{SLOTS, Slots};
use rustchat_wire::status::{HolderView, ShardStatus};
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;

/// The capacity of the new server.
const CAPACITY: u32 = 1;

/// The messages whose latency is measured.
#[derive(Clone, Copy, Debug)]
pub struct SteadyLoad {
    /// Messages per second.
    pub rate: u32,
    /// How long they are sent before the server is added.
    pub baseline: Duration,
}

/// Adds the server and measures the move. `history_bytes` is the size of one whole copy.
pub(super) async fn run(
    cluster: &mut Cluster<'_>,
    SteadyLoad { rate, baseline }: SteadyLoad,
    history_bytes: f64,
) -> anyhow::Result<Growth> {
    let mut finding = cluster.plan.finding.clone();
    let mut probe = Probe::start(&finding, NodeId::ZERO).await?.at_rate(rate);
    let before = probe.flow(tokio::time::sleep(baseline)).await?;
    let old = wait_for_copies(&finding).await?;
    print_line(cluster.plan.progress, "adding a server");
    let begin = Instant::now();
    let stop = CancellationToken::new();
    let moving = stop.clone().drop_guard();
    // A task of its own, because starting a server blocks this one.
    let sending = tokio::spawn(async move {
        let waits = probe.flow(stop.cancelled()).await?;
        probe.end().await.map(|()| waits)
    });
    finding.servers.push(cluster.control.add(CAPACITY).await?);
    let new = wait_for_copies(&finding).await?;
    let move_s = begin.elapsed().as_secs_f64();
    drop(moving);
    let during = sending.await??;
    let (from, to) = old.first().zip(new.first()).context("no server answers")?;
    Ok(Growth {
        capacity: CAPACITY,
        share_bytes: (share(CAPACITY, CAPACITY) * history_bytes) as u64,
        moved_bytes: copied_bytes(&new).saturating_sub(copied_bytes(&old)),
        share_slots: share(CAPACITY, CAPACITY) * SLOTS as f64,
        moved_slots: moved_slots(from, to),
        move_s,
        rate,
        before: Latency::of(&before),
        during: Latency::of(&during),
    })
}

/// The slots that any server has gained.
fn moved_slots(from: &ShardStatus, to: &ShardStatus) -> u32 {
    let held_before =
        |server: &HolderView| from.server(server.node_id).map_or(Slots::NONE, |old| old.held);
    to.servers.iter().map(|server| (server.held - held_before(server)).len()).sum()
}
