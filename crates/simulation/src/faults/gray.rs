//! Gray failures: servers that keep running, but are slow or stuck for longer than users may wait.

use super::claim::Claim;
use super::elections::{elected, victim};
use crate::audit::progress::{BOUND, LASTING};
use crate::chance::{one_in, pick};
use crate::cluster::{Cluster, Server};
use crate::machines::{bandwidth, routes};
use crate::wait::until;
use crate::workload;
use crate::world::World;
use rustchat_store::LogStore as _;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::sleep;

/// No fault lasts this long.
const HUNG: Duration = Duration::from_secs(3600);
/// An election and its first commit take ten syncs in a row. This allows for one split vote.
const ELECTION_SYNCS: u32 = 30;
const FLOOD_BYTES: usize = 1 << 20;
/// 1 Mbit/s, in bytes.
const FLOODED_LINK: u32 = 125_000;

/// Makes every sync of a server take the same time while this value lives.
pub(super) struct SlowSyncs {
    server: &'static Server,
    _hindrance: Rc<()>,
}

impl SlowSyncs {
    pub(super) fn new(server: &'static Server, time: Duration) -> Self {
        note!("fault: every sync of {} takes {time:?}", server.machine.name);
        server.fixed_sync_time.set(Some(time));
        Self { server, _hindrance: server.hinder() }
    }
}

impl Drop for SlowSyncs {
    fn drop(&mut self) {
        self.server.fixed_sync_time.set(None);
    }
}

fn highest_term(cluster: &Cluster) -> u64 {
    cluster.servers().into_iter().map(Server::term).max().unwrap_or_default()
}

pub(super) async fn hang_disk(world: &World, cluster: &Cluster) -> Option<()> {
    let _hung = SlowSyncs::new(victim(cluster)?, HUNG);
    world.last(LASTING).await;
    Some(())
}

pub(super) async fn lose_packets(world: &World, cluster: &Cluster) -> Option<()> {
    let server = victim(cluster)?;
    let share = pick([0.05, 0.1, 0.2, 0.3, 0.5])?;
    note!("fault: {} loses {share} of its packets", server.machine.name);
    let _hindrance = server.hinder();
    let _loss = routes::PacketLoss::new(server.machine.ip, share);
    world.last(LASTING).await;
    Some(())
}

/// All disks are equally slow. The leader must keep its role, and be replaced when it crashes.
pub(super) async fn slow_all_disks(cluster: &Cluster) -> Option<()> {
    sleep(BOUND).await;
    let (term, leader) = elected(cluster)?;
    let time = Duration::from_millis(pick([500, 1000, 2000])?);
    let _slow = Vec::from_iter(cluster.servers().into_iter().map(|it| SlowSyncs::new(it, time)));
    sleep(LASTING / 2).await;
    ensure!(highest_term(cluster) == term, "equally slow disks have ended term {term}");

    let claim = Claim::of(leader);
    leader.kill().await;
    let _stays_down = one_in(2).then_some(claim);
    let has_committed =
        |server: &Server| server.applied_term().is_some_and(|applied| applied > term);
    until(BOUND + time * ELECTION_SYNCS, async || {
        let is_replaced = cluster.servers().into_iter().any(has_committed);
        (!is_replaced).then(|| format!("no election succeeds with syncs of {time:?}"))
    })
    .await;
    Some(())
}

/// The preferred leader restarts with a slow disk, and must not get its role back meanwhile.
pub(super) async fn slow_preferred_disk(cluster: &Cluster) -> Option<()> {
    let server =
        cluster.servers().into_iter().find(|it| Some(it.id) == cluster.preferred_leader)?;
    let claim = Claim::of(server);
    server.kill().await;
    sleep(BOUND).await;
    let term = highest_term(cluster);
    let _slow = SlowSyncs::new(server, Duration::from_millis(pick([400, 600])?));
    drop(claim);
    sleep(LASTING).await;
    ensure!(highest_term(cluster) == term, "a preferred leader with a slow disk ends term {term}");
    Some(())
}

/// A device pipes a large log through slow network links. All servers still count as healthy, so
/// the other users must be served in time.
pub(super) async fn flood(world: &'static World, cluster: &Cluster) -> Option<()> {
    // A second flood would only make the audit slower.
    if world.flooder.get().is_some() {
        return None;
    }
    let (_, leader) = elected(cluster)?;
    let device = *pick(world.devices.iter().filter(|it| it.cluster.site == cluster.site))?;
    let client = device.client()?;
    let slow = if one_in(2) { cluster.servers() } else { vec![leader] };
    note!("fault: {} floods, and {} servers have slow links", device.label(), slow.len());
    let _limits =
        Vec::from_iter(slow.iter().map(|it| bandwidth::Limit::new(it.machine.ip, FLOODED_LINK)));
    let log_bytes = || leader.disk.borrow().log_bytes();
    let before = log_bytes();
    world.flooder.set(Some(device.person));
    device.laptop.run(workload::pipe_log(world, device, client, FLOOD_BYTES)).await??;
    sleep(LASTING).await;
    let logged = log_bytes().saturating_sub(before);
    let written = (FLOOD_BYTES + world.model.borrow().file_bytes()) as u64;
    ensure!(2 * logged <= 3 * written, "flood: {written} bytes take {logged} bytes of the log");
    Some(())
}
