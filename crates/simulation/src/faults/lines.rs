//! Faults of one server's line that last longer than users may wait.

use super::claim::Claim;
use super::elections::elected;
use crate::audit::progress::LASTING;
use crate::chance::{one_in, pick};
use crate::cluster::{Cluster, PEER_PORT};
use crate::machines::{self, bandwidth};
use crate::plan::Fault;
use crate::wait::until;
use crate::world::World;
use rustchat_net::socket::reset_connection;

/// Bytes between two interruptions of a snapshot: more than two of its pages.
const BETWEEN_CUTS: usize = 1200 << 10;

/// Cuts a server off from the users, and from one or all of the other servers.
pub(super) async fn isolate(world: &World, cluster: &Cluster) -> Option<()> {
    let server = if one_in(4) { pick(cluster.servers())? } else { elected(cluster)?.1 };
    let peers = cluster.servers().into_iter().filter(|it| it.id != server.id).map(|it| it.machine);
    let peers = if one_in(4) { peers.collect() } else { vec![pick(peers)?] };
    let others = Vec::from_iter(peers.iter().chain(&world.laptops).map(|it| it.ip));
    let mut directions = Vec::from_iter(others.iter().map(|other| (server.machine.ip, *other)));
    // Like a stalled proxy, it then accepts connections, and answers nothing.
    let stalls = !one_in(3);
    if !stalls {
        directions.extend(others.iter().map(|other| (*other, server.machine.ip)));
    }
    note!("fault: {} is cut off from {others:?}; stalls: {stalls}", server.machine.name);
    machines::set_cut(directions.clone(), true).await;
    world.last(LASTING).await;
    machines::set_cut(directions, false).await;
    Some(())
}

/// Gives a follower or the leader a line on which the files take longer than users may wait.
pub(super) async fn slow_down(world: &World, cluster: &Cluster, fault: Fault) -> Option<()> {
    let (_, leader) = elected(cluster)?;
    let followers = cluster.servers().into_iter().filter(|it| it.id != leader.id);
    let server = if fault == Fault::SlowLeader { leader } else { pick(followers)? };
    let rate = pick([32 << 10, 64 << 10])?;
    note!("fault: the line of {} carries {rate} bytes a second", server.machine.name);
    let _hindrance = server.hinder();
    let _limit = bandwidth::Limit::new(server.machine.ip, rate);
    world.last(LASTING * 3 / 2).await;
    Some(())
}

/// A server misses the files, and its line keeps failing while it copies them. It must catch up
/// before it has received everything twice.
pub(super) async fn interrupt_snapshot(world: &World, cluster: &Cluster) -> Option<()> {
    let claim = Claim::any(cluster)?;
    let server = claim.0;
    let name = &server.machine.name;
    note!("fault: {name} is away, and returns on a line that keeps failing");
    server.kill().await;
    world.last(LASTING / 2).await;
    let missed = world.model.borrow().at(cluster.site).floor().index;
    let _hindrance = server.hinder();
    let line = bandwidth::Limit::new(server.machine.ip, 512 << 10);
    drop(claim);
    loop {
        let before = line.received();
        let is_copying = || server.applied() < missed && line.received() < before + BETWEEN_CUTS;
        until(LASTING * 2, async || is_copying().then(|| format!("{name} copies nothing"))).await;
        if server.applied() >= missed {
            return Some(());
        }
        let files = world.model.borrow().file_bytes();
        let received = line.received();
        ensure!(
            received < 2 * (files + BETWEEN_CUTS),
            "snapshot: {name} has received {received} bytes for {files}, and is still behind"
        );
        // A busy connection would outlast a short cut.
        if let Some((_, leader)) = elected(cluster) {
            reset_connection(server.machine.ip, leader.machine.ip, PEER_PORT);
        }
    }
}
