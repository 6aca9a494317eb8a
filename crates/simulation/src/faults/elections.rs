//! Troubles, one at a time, that must depose no leader; and a crash, after which nobody may wait for
//! the lease.

use super::claim::Claim;
use crate::chance::{around, one_in, pick, scoped, seconds};
use crate::cluster::{Cluster, PEER_PORT, Server};
use crate::machines::{self, routes};
use crate::plan::Nuisance;
use crate::trace;
use crate::wait::until;
use crate::world::World;
use rustchat_chat::ids::RaftId;
use rustchat_net::socket::reset_connection;
use rustchat_store::LogStore;
use std::time::Duration;
use tokio::time::sleep;

/// Half of the lease. An election takes eight hops and four syncs.
const FAILOVER_TIME: Duration = Duration::from_millis(750);
/// Longer than a lease, and than servers need to connect again.
const AFTERMATH: Duration = Duration::from_secs(2);

pub(crate) async fn run(world: &'static World, cluster: &'static Cluster) {
    for nuisance in world.plan.nuisances.iter().cycle() {
        let _busy = world.turn(around(Duration::from_millis(200))).await;
        let (term, leader) = elected(cluster).unwrap();
        let follower = pick(cluster.servers().into_iter().filter(|it| it.id != leader.id)).unwrap();
        note!("fault: {nuisance:?} of {} and {}", leader.machine.name, follower.machine.name);
        let injection = inject(world, cluster, *nuisance, leader, follower);
        scoped(&format!("fault:{nuisance:?}"), injection).await;
        trace::record_event(trace::injected(nuisance));
        sleep(AFTERMATH).await;
        if *nuisance != Nuisance::KillLeader {
            let terms = Vec::from_iter(cluster.servers().into_iter().map(Server::term));
            ensure!(terms.iter().all(|it| *it == term), "{nuisance:?} ends term {term}: {terms:?}");
        }
        let applied = cluster.servers().into_iter().map(Server::applied).max().unwrap();
        let is_behind = || cluster.servers().iter().any(|server| server.applied() < applied);
        until(Duration::from_secs(60), async || is_behind().then(|| "a server lags".into())).await;
    }
}

async fn inject(
    world: &World,
    cluster: &Cluster,
    nuisance: Nuisance,
    leader: &'static Server,
    follower: &'static Server,
) {
    let at_leader = leader.machine.ip;
    let at_follower = follower.machine.ip;
    let (from, to) = pick([(at_leader, at_follower), (at_follower, at_leader)]).unwrap();
    match nuisance {
        Nuisance::ResetConnection => reset_connection(to, from, PEER_PORT),
        Nuisance::ClosedPort => {
            machines::set_firewall(at_leader, vec![at_follower], true).await;
            reset_connection(at_follower, at_leader, PEER_PORT);
            sleep(seconds(0.5, 3.0)).await;
            machines::set_firewall(at_leader, vec![at_follower], false).await;
        }
        Nuisance::OneWayCut => {
            machines::set_cut(vec![(from, to)], true).await;
            sleep(seconds(1.0, 6.0)).await;
            machines::set_cut(vec![(from, to)], false).await;
        }
        Nuisance::RestartFollower => {
            let _claim = Claim::of(follower);
            follower.kill().await;
            sleep(seconds(0.01, 2.0)).await;
        }
        Nuisance::BadNetwork => {
            routes::set_rough(cluster.all_addresses()).await;
            world.last(Duration::from_secs(3600)).await;
            routes::set_rough(Vec::new()).await;
        }
        Nuisance::KillLeader => {
            let term = leader.term();
            let _claim = Claim::of(leader);
            leader.kill().await;
            sleep(FAILOVER_TIME).await;
            let is_replaced = elected(cluster).is_some_and(|(new, _)| new > term);
            ensure!(is_replaced, "no leader {FAILOVER_TIME:?} after the last one was killed");
        }
    }
}

/// The last server that has won an election, and its term.
pub(super) fn elected(cluster: &Cluster) -> Option<(u64, &'static Server)> {
    let winners = cluster.servers().into_iter().filter_map(|server| {
        let disk = server.disk.borrow();
        let vote = disk.vote().filter(|vote| vote.committed)?;
        (vote.node == RaftId::new(server.id, 0)).then_some((vote.term, server))
    });
    winners.max_by_key(|(term, _)| *term)
}

/// Any server, but mostly the leader.
pub(super) fn victim(cluster: &Cluster) -> Option<&'static Server> {
    match elected(cluster) {
        Some((_, leader)) if one_in(2) => Some(leader),
        _ => pick(cluster.servers()),
    }
}
