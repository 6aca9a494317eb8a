//! A server is cut off from its peers, but not from its clients. The clients move to the majority,
//! even if they only listen. Without a majority anywhere, they stay and can read.

use crate::harness::{Cluster, Flow, wait_until, watch};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(10);

/// The only server with a session.
fn serving(cluster: &Cluster) -> u32 {
    wait_until(SOON, "one server has the listener", || {
        let all = cluster.status();
        let busy: Vec<_> = all.iter().filter(|n| n.json["sessions"].as_u64() > Some(0)).collect();
        match busy.as_slice() {
            [one] => Some(one.node_id),
            _ => None,
        }
    })
}

#[test]
#[ignore = "slow: tests/all"]
fn a_listener_leaves_a_server_that_is_cut_off_from_the_others() {
    let cluster = Cluster::setup().proxied().start(3);
    cluster.healthy();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.register();
    let tail = bob.tail();
    alice.send("bob", &["before"]);
    tail.wait_for(1, SOON);
    for (n, path) in [(2, Flow::Swallow), (3, Flow::Cut)] {
        let node_id = serving(&cluster);
        cluster.paths().part(&[node_id], 3, path);
        let rest: Vec<u32> =
            cluster.node_ids().into_iter().filter(|other| *other != node_id).collect();
        cluster.leader_among(&rest);
        alice.send("bob", &["during"]);
        tail.wait_for(n, SOON);
        cluster.paths().part(&[node_id], 3, Flow::Open);
        cluster.healthy();
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn without_a_majority_anywhere_a_listener_stays_where_it_is() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.register();
    let tail = bob.tail();
    alice.send("bob", &["before"]);
    tail.wait_for(1, SOON);
    let node_id = serving(&cluster);
    let others: Vec<u32> =
        cluster.node_ids().into_iter().filter(|other| *other != node_id).collect();
    others.iter().for_each(|other| cluster.kill(*other));
    let sessions = || {
        let own = cluster.status_of(node_id)?;
        own.leader.is_none().then_some(own.sessions)
    };
    assert_eq!(wait_until(SOON, "the server has no leader", sessions), 1);
    watch(Duration::from_secs(5), "it keeps its client", || match sessions() {
        Some(1) => Ok(()),
        seen => Err(format!("{seen:?} sessions")),
    });
    others.iter().for_each(|other| cluster.up(*other));
    cluster.healthy();
    alice.send("bob", &["after"]);
    tail.wait_for(2, SOON);
}

/// The last server is not drained. If it fails, a drained one serves the clients, and sends them
/// away when it is drained again.
#[test]
#[ignore = "slow: tests/all"]
fn a_second_drain_moves_the_clients_of_a_drained_server() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    let bob = cluster.person("bob");
    bob.register();
    let node_ids = ["1", "2"];
    node_ids.iter().for_each(|node_id| drop(cluster.done(&["drain", node_id])));
    wait_until(SOON, "the last drain is refused", || {
        let (_, printed) = crate::harness::texts(&cluster.rustchat(&["drain", "3", "--dry-run"]));
        printed.contains("undrain one first").then_some(())
    });
    cluster.kill(3);
    let tail = bob.tail();
    let node_id = serving(&cluster).to_string();
    node_ids.iter().for_each(|node_id| drop(cluster.done(&["undrain", node_id])));
    cluster.up(3);
    wait_until(SOON, "server 3 is back", || {
        (cluster.rustchat(&["drain", &node_id, "--dry-run"]).status.success()).then_some(())
    });
    cluster.done(&["drain", &node_id, "--wait"]);
    assert_ne!(serving(&cluster).to_string(), node_id);
    tail.end();
}
