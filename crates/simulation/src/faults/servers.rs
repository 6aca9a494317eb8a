//! Changes of the servers, their disks and their shares of the history. They stay within what the
//! manual promises to survive.

use super::claim::Claim;
use super::gray::SlowSyncs;
use super::losses;
use crate::chance::{in_range, one_in, pick, seconds};
use crate::cluster::{Cluster, Margin, SETTLING, Server, Standing};
use crate::orders::{removal, request};
use crate::plan::{CAPACITIES, Fault};
use crate::world::World;
use futures::future::join_all;
use rustchat_store::memory::Memory;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::sleep;

const SYNC_BEFORE_CUT: Duration = Duration::from_millis(500);
const MOST_SERVERS: usize = 7;
const RETRY: Duration = Duration::from_millis(500);

/// Repeats a command about a server until it is carried out or is outdated.
async fn insist(world: &World, cluster: &Cluster, server: &Server, request: Value) -> Option<()> {
    let standing = server.standing.get();
    while cluster.command("/v1/orders", request.clone()).await.is_none() {
        sleep(RETRY).await;
        if !world.is_active() || server.standing.get() != standing {
            return None;
        }
    }
    Some(())
}

pub(super) async fn restart_in_turn(
    world: &World,
    cluster: &'static Cluster,
    mut left: Vec<&'static Server>,
) {
    while world.is_active()
        && let Some(claim) = Claim::one_of(cluster, left.clone())
    {
        left.retain(|server| server.id != claim.0.id);
        claim.0.stop().await;
        let trouble = claim.trouble(cluster, "is down for an upgrade", 0);
        world.last(seconds(1.0, 6.0)).await;
        drop((trouble, claim));
        world.last(seconds(1.0, 3.0)).await;
    }
}

/// One server outlives the others, so its log is idle when it loses power. It returns first.
pub(super) async fn black_out(world: &World, cluster: &Cluster) -> Option<()> {
    let mut others = Claim::all(cluster).await?;
    // Otherwise a cut would hardly ever meet entries that wait for their sync.
    let slow = one_in(2).then(|| {
        Vec::from_iter(others.iter().map(|claim| SlowSyncs::new(claim.0, SYNC_BEFORE_CUT)))
    });
    if slow.is_some() {
        world.last(seconds(1.0, 3.0)).await;
    }
    let last = others.swap_remove(in_range(0..others.len()));
    note!("fault: all of {} loses power, {} last", cluster.site, last.0.machine.name);
    join_all(others.iter().map(|claim| claim.0.power_off())).await;
    drop(slow);
    world.last(SETTLING * 2).await;
    last.0.power_off().await;
    last.0.machine.power_on().await;
    drop(last);
    world.last(seconds(6.0, 10.0)).await;
    join_all(others.iter().map(|claim| claim.0.machine.power_on())).await;
    drop(others);
    world.last(seconds(3.0, 6.0)).await;
    Some(())
}

pub(super) async fn lose_disk(world: &World, cluster: &'static Cluster) -> Option<()> {
    let margin = cluster.margin.get();
    let lost_disks = margin.lost_disks + 1;
    let is_covered = lost_disks < margin.copies;
    if 2 * lost_disks >= margin.voters || !(is_covered || world.plan.is_reckless) {
        return None;
    }
    let claim = Claim::any(cluster)?;
    cluster.margin.set(Margin { lost_disks, ..margin });
    claim.0.power_off().await;
    claim.0.replace_disk(Memory::new(claim.0.id));
    if !is_covered || world.model.borrow().at(cluster.site).losses.is_ongoing() {
        losses::record(world, cluster);
    }
    let _trouble = claim.trouble(cluster, "has lost its disk", 0);
    world.last(seconds(0.2, 10.0)).await;
    claim.0.machine.power_on().await;
    Some(())
}

pub(super) fn change_settings(cluster: &Cluster, fault: Fault) -> Option<()> {
    if fault == Fault::Copies {
        let copies = pick([1, 2, 2, 3, 9])?;
        note!("{} gets copies = {copies}", cluster.site);
        cluster.change_settings(|settings| settings.copies = copies);
    } else {
        let server = pick(cluster.servers())?;
        let capacity = pick(CAPACITIES)?;
        note!("{} gets capacity = {capacity}", server.machine.name);
        server.was_empty.update(|was_empty| was_empty || server.settings.borrow().capacity == 0);
        server.settings.send_modify(|settings| settings.capacity = capacity);
    }
    cluster.narrow_margin();
    Some(())
}

pub(super) async fn add(world: &World, cluster: &'static Cluster) -> Option<()> {
    if cluster.servers().len() >= MOST_SERVERS || cluster.is_reserved.get() {
        return None;
    }
    let server = cluster.add_server(pick(CAPACITIES)?).await;
    cluster.narrow_margin();
    insist(world, cluster, server, request("add", server)).await?;
    insist(world, cluster, server, request("promote", server)).await
}

/// Removes one of these servers.
pub(super) async fn remove(world: &World, cluster: &Cluster, servers: Vec<&Server>) -> Option<()> {
    let members = cluster.servers().into_iter().filter(|server| server.is_member());
    let margin = cluster.margin.get();
    if members.count() < 2 || margin.lost_disks > 0 {
        return None;
    }
    let server = pick(servers.into_iter().filter(|server| server.is_member()))?;
    // A server that is removed while it is down takes its copies along.
    cluster.margin.set(Margin {
        voters: margin.voters.saturating_sub(1),
        copies: margin.copies.saturating_sub(1),
        ..margin
    });
    server.standing.set(Standing::Leaving);
    let mut request = removal(server.id);
    if world.plan.is_reckless && one_in(2) {
        losses::record(world, cluster);
        request["accept_loss"] = json!(true);
    }
    insist(world, cluster, server, request).await
}

pub(super) async fn migrate(world: &World, cluster: &'static Cluster) -> Option<()> {
    let old = cluster.servers();
    let running =
        || Vec::from_iter(old.iter().copied().filter(|it| it.is_member() && it.is_running()));
    while world.is_active() && !running().is_empty() {
        add(world, cluster).await?;
        remove(world, cluster, running()).await?;
    }
    Some(())
}
