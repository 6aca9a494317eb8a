//! Faults of one server's line that last longer than users may wait.

use super::elections::elected;
use crate::audit::progress::BOUND;
use crate::chance::{one_in, pick};
use crate::cluster::Cluster;
use crate::machines::{self, bandwidth};
use crate::world::World;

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
    world.last(BOUND * 2).await;
    machines::set_cut(directions, false).await;
    Some(())
}

/// Gives a follower a line on which the files take longer than users may wait.
pub(super) async fn slow_down(world: &World, cluster: &Cluster) -> Option<()> {
    let (_, leader) = elected(cluster)?;
    let server = pick(cluster.servers().into_iter().filter(|it| it.id != leader.id))?;
    let rate = pick([32 << 10, 64 << 10])?;
    note!("fault: the line of {} carries {rate} bytes a second", server.machine.name);
    let _hindrance = server.hinder();
    let _limit = bandwidth::Limit::new(server.machine.ip, rate);
    world.last(BOUND * 3).await;
    Some(())
}
