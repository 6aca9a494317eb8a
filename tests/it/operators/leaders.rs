//! Leadership transfers on request, and servers that are drained.

use super::{follower, get};
use crate::harness::{Cluster, wait_until};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(15);

#[test]
#[ignore = "slow: tests/all"]
fn a_successful_transfer_means_that_the_target_leads() {
    let cluster = Cluster::start(3);
    let before = cluster.healthy();
    let to = follower(&cluster);
    let printed = cluster.done(&["leader", "transfer", &to.to_string()]);
    assert!(printed.starts_with(&format!("server {to} leads in term ")), "{printed}");
    // The last server may hear of the new leader a moment later.
    let after = cluster.leader();
    assert_eq!(after.node_id, to);
    assert!(after.term > before.term);
    let shown = cluster.done(&["leader", "show"]);
    assert!(shown.starts_with(&format!("n{to} leads in term {}", after.term)), "{shown}");

    let printed = cluster.fails(5, &["leader", "transfer", &to.to_string()]);
    assert!(printed.contains("is already the leader"), "{printed}");
    let printed = cluster.fails(5, &["leader", "transfer", "9"]);
    assert!(printed.contains("server 9 is not a voter"), "{printed}");

    cluster.done(&["leader", "step-down"]);
    assert_ne!(cluster.leader().node_id, to);
    let cause = wait_until(SOON, "somebody tells why", || {
        let json = cluster.status_json();
        json["last_leader"]["cause"].as_str().map(str::to_owned)
    });
    assert_eq!(cause, "transfer");
}

#[test]
#[ignore = "slow: tests/all"]
fn without_a_majority_orders_are_not_done_and_questions_are_answered() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.healthy().node_id;
    let gone: Vec<u32> =
        cluster.node_ids().into_iter().filter(|node_id| *node_id != leader).collect();
    gone.iter().for_each(|node_id| cluster.kill(*node_id));
    wait_until(SOON, "nobody leads", || {
        (cluster.rustchat(&["leader", "show"]).status.code() == Some(2)).then_some(())
    });
    let printed = cluster.fails(2, &["leader", "show"]);
    assert!(printed.contains(&format!("n{leader} led in term")), "{printed}");
    let list = cluster.done(&["member", "list"]);
    assert_eq!(list.lines().count(), 4, "{list}");
    assert_eq!(list.matches("unreachable").count(), 2, "{list}");
    for order in [&["member", "remove", "--yes", "2"][..], &["leader", "step-down"]] {
        let printed = cluster.fails(75, order);
        assert!(printed.contains("no leader"), "{printed}");
    }
    gone.iter().for_each(|node_id| cluster.up(*node_id));
    cluster.leader();
    assert_eq!(cluster.done(&["member", "list"]).matches(" yes ").count(), 3);
    cluster.node_ids().iter().for_each(|node_id| cluster.kill(*node_id));
    let printed = cluster.fails(3, &["member", "remove", "--yes", "2"]);
    assert!(printed.contains("no server on this machine takes admin commands"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_drained_server_sends_its_clients_elsewhere_and_leads_no_more() {
    let cluster = Cluster::start(3);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let tail = bob.tail();
    alice.register();
    alice.send("bob", &["before"]);
    tail.wait_for(1, SOON);
    let leader = cluster.healthy().node_id;
    // Bob's client is connected to one of them, and has to move.
    let followers = cluster.node_ids().into_iter().filter(|node_id| *node_id != leader);
    for node_id in followers.chain([leader]) {
        let printed = cluster.done(&["drain", &node_id.to_string(), "--wait"]);
        assert!(printed.contains(&format!("server {node_id} is drained")), "{printed}");
        assert!(printed.contains("you can stop it"), "{printed}");
        let (code, body) = get(cluster.admin(node_id), "/readyz").unwrap();
        assert_eq!(code, 503);
        assert!(body.contains("[-]draining yes"), "{body}");
        if node_id != leader {
            cluster.done(&["undrain", &node_id.to_string()]);
        }
    }
    assert_ne!(cluster.leader().node_id, leader);
    alice.send("bob", &["after"]);
    tail.wait_for(2, SOON);
    let json = cluster.status_json();
    let id = leader.to_string();
    let own = json["nodes"].as_array().unwrap().iter().find(|n| n["id"] == id);
    let own = own.unwrap();
    assert_eq!(own["sessions"], 0, "{own}");
    assert!(own["reasons"].to_string().contains("\"draining\""), "{own}");
    cluster.done(&["undrain", &leader.to_string()]);
    wait_until(SOON, "all is well again", || cluster.status_if_healthy());
    tail.end();
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_that_the_majority_needs_is_not_drained() {
    let mut cluster = Cluster::start(3);
    let node_id = follower(&cluster);
    let leader = cluster.healthy().node_id;
    let third = cluster.node_ids().into_iter().find(|s| ![node_id, leader].contains(s)).unwrap();
    cluster.kill(third);
    // Until then, a real drain would be carried out.
    wait_until(SOON, "the other one is missed", || {
        let output = cluster.rustchat(&["drain", &node_id.to_string(), "--dry-run"]);
        (output.status.code() == Some(5)).then_some(())
    });
    let printed = cluster.fails(5, &["drain", &node_id.to_string()]);
    assert!(printed.contains("there would be no majority"), "{printed}");
    cluster.up(third);
    let printed = wait_until(SOON, "with all of them it is done", || {
        let output = cluster.rustchat(&["drain", &node_id.to_string(), "--dry-run"]);
        output.status.success().then(|| crate::harness::texts(&output).0)
    });
    assert!(printed.contains("would be drained"), "{printed}");
    wait_until(SOON, "nothing was done", || cluster.status_if_healthy());
}
