//! Leader elections. A minority of the configured servers never holds one, whether the cluster is
//! new or was restarted.

use crate::harness::{Cluster, Flow, LEADER, Stores, over_every_store, wait_until, watch};
use crate::support::long::usual_or_long;
use rustchat_wire::peer::MessageKind;
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_leader_that_dies_or_stops_is_replaced,
}

/// The terms of the reachable servers, or an error if one of them is not a follower.
fn terms(cluster: &Cluster) -> Result<Vec<(u32, u64)>, String> {
    let all = cluster.status();
    match all.iter().find(|node| node.reachable && node.role != "follower") {
        Some(node) => Err(format!("server {} is a {}", node.node_id, node.role)),
        None => Ok(all.iter().filter(|n| n.reachable).map(|n| (n.node_id, n.term)).collect()),
    }
}

/// Number of requests for votes and for pre-votes seen so far.
fn asked(cluster: &Cluster) -> [u64; 2] {
    [MessageKind::Vote, MessageKind::PreVote].map(|kind| cluster.paths().seen(kind))
}

/// Starts servers 1 to `up` of every cluster, and checks that no election begins.
fn stay_quiet(clusters: &mut [(Cluster, u32)]) {
    let mut before = Vec::new();
    for (cluster, up) in clusters.iter_mut() {
        let asked = asked(cluster);
        (1..=*up).for_each(|node_id| cluster.up(node_id));
        let count = *up as usize;
        let terms = wait_until(Duration::from_secs(5), "the servers answer", || {
            terms(cluster).ok().filter(|terms| terms.len() == count)
        });
        before.push((terms, asked));
    }
    // Several times as long as a server waits before it campaigns.
    let quiet = Duration::from_secs(usual_or_long(7, 20));
    watch(quiet, "no server asks for a vote and no term moves", || {
        for ((cluster, up), (terms_then, votes_then)) in clusters.iter().zip(&before) {
            let votes = asked(cluster);
            let now = terms(cluster)?;
            if (&now, &votes) != (terms_then, votes_then) {
                return Err(format!(
                    "{up} of {} up: terms {terms_then:?} then, {now:?} now; requests for votes \
                     and pre-votes {votes_then:?} then, {votes:?} now",
                    cluster.node_ids().len(),
                ));
            }
        }
        Ok(())
    });
}

/// Starts further servers until there is a majority, and waits for a leader.
fn complete(clusters: &mut [(Cluster, u32)]) {
    for (cluster, up) in clusters {
        (*up + 1..=3).for_each(|node_id| cluster.up(node_id));
        let leader = cluster.leader().node_id;
        let others = cluster.node_ids().into_iter().filter(|node_id| *node_id != leader);
        let granted: u64 = others.map(|node_id| cluster.paths().granted_by(node_id)).sum();
        assert!(granted > 0, "votes are seen on the wire");
    }
}

#[test]
fn no_election_without_a_majority_and_one_with_it() {
    check_minorities([(2, 5)]);
}

#[test]
#[ignore = "slow: tests/all"]
fn neither_a_single_server_nor_exactly_half_holds_an_election() {
    check_minorities([(1, 5), (2, 4)]);
}

/// Each pair is the number of servers that start, and that of all servers.
fn check_minorities<const N: usize>(sizes: [(u32, u32); N]) {
    let mut clusters = sizes.map(|(up, all)| (Cluster::setup().proxied().of(all), up));
    stay_quiet(&mut clusters);
    complete(&mut clusters);
    for (cluster, _) in &mut clusters {
        cluster.start_all();
        cluster.leader();
        cluster.kill_all();
    }
    stay_quiet(&mut clusters);
    complete(&mut clusters);
}

fn a_leader_that_dies_or_stops_is_replaced(stores: Stores) {
    let mut cluster = stores.start(3);
    let mut old = cluster.leader();
    for round in 0..4 {
        let what = if round % 2 == 0 { "KILL" } else { "STOP" };
        match what {
            "KILL" => cluster.kill(old.node_id),
            _ => cluster.signal(old.node_id, what),
        }
        let new = wait_until(LEADER, &format!("another leader after SIG{what}"), || {
            cluster.agreed().filter(|new| new.node_id != old.node_id && new.term > old.term)
        });
        match what {
            "KILL" => cluster.up(old.node_id),
            _ => cluster.signal(old.node_id, "CONT"),
        }
        old = cluster.leader();
        assert!(old.term >= new.term);
    }
}

#[test]
fn a_leader_that_is_cut_off_is_replaced_and_comes_back_as_a_follower() {
    let cluster = Cluster::setup().proxied().start(3);
    for path in [Flow::Cut, Flow::Swallow] {
        let old = cluster.leader();
        cluster.paths().part(&[old.node_id], 3, path);
        let others: Vec<_> = cluster.node_ids().into_iter().filter(|s| *s != old.node_id).collect();
        let new = wait_until(LEADER, &format!("another leader ({path:?})"), || {
            cluster.agreed_among(&others).filter(|new| new.term > old.term)
        });
        cluster.paths().part(&[old.node_id], 3, Flow::Open);
        let now = cluster.leader();
        assert_eq!(
            (now.node_id, now.term),
            (new.node_id, new.term),
            "the return brings no election"
        );
    }
}

/// Its heartbeats would keep that follower from voting, and the others are too few without it.
#[test]
#[ignore = "slow: tests/all"]
fn a_leader_that_reaches_only_one_follower_lets_the_others_elect() {
    let mut cluster = Cluster::setup().proxied().start(5);
    let old = cluster.healthy();
    let mut others: Vec<_> = cluster.node_ids().into_iter().filter(|s| *s != old.node_id).collect();
    cluster.kill(others.pop().unwrap());
    for node_id in &others[1..] {
        cluster.paths().link(old.node_id, *node_id, Flow::Swallow);
    }
    wait_until(LEADER, "another leader", || {
        cluster.agreed_among(&others).filter(|new| new.term > old.term)
    });
}
