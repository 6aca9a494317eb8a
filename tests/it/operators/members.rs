//! Adding and removing members.

use crate::harness::{Cluster, Flow, wait_until};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);

#[test]
#[ignore = "slow: tests/all"]
fn a_fourth_server_is_added_promoted_and_removed() {
    let mut cluster = Cluster::start(3);
    cluster.healthy();
    let alice = cluster.person("alice");
    alice.register();
    alice.send("alice", &["before"]);
    cluster.extra(4);
    let host = cluster.host(4).to_string();
    let printed = cluster.done(&["member", "add", "4", &host, "--dry-run"]);
    assert!(printed.contains("dry run, nothing was changed: 3 voters, 2 needed"), "{printed}");
    assert!(!cluster.done(&["member", "list"]).contains("n4"), "nothing was done");

    let printed = cluster.done(&["member", "add", "4", &host]);
    assert!(printed.contains("server 4 is a learner"), "{printed}");
    let list = cluster.done(&["member", "list"]);
    assert!(list.contains("n4   learner") && list.contains("waits for `member promote`"), "{list}");
    let printed = cluster.fails(5, &["member", "promote", "4"]);
    assert!(printed.contains("server 4 is not connected"), "{printed}");
    let json = cluster.status_json();
    assert_eq!(json["quorum"]["voters"], 3, "{json}");

    cluster.node(4).start(&["--rejoin"]);
    let printed = wait_until(SOON, "it has caught up and is promoted", || {
        let output = cluster.rustchat(&["member", "promote", "4"]);
        output.status.success().then(|| crate::harness::texts(&output).0)
    });
    assert!(printed.contains("server 4 votes: 4 voters, 3 needed, 4 up"), "{printed}");
    let state = cluster.same_state();
    assert_eq!(state.len(), 4);
    wait_until(SOON, "all is well with four", || {
        cluster.status_if_healthy().filter(|json| json["quorum"]["voters"] == 4)
    });
    // The fourth server is a full voter: without one of the others, the remaining three continue.
    cluster.kill(1);
    cluster.leader();
    alice.send("alice", &["while the first is away"]);
    cluster.up(1);
    // Admin commands go to the first server, which must know the leader.
    cluster.healthy();
    cluster.same_state();

    let printed = cluster.fails(64, &["member", "remove", "4"]);
    assert!(printed.contains("add --yes"), "{printed}");
    let printed = cluster.done(&["member", "remove", "4", "--yes"]);
    assert!(printed.contains("server 4 is no longer a member"), "{printed}");
    let status = cluster.node(4).ended(SOON);
    assert_eq!(status.code(), Some(65), "{}", cluster.node(4).wrote("log"));
    assert!(cluster.node(4).wrote("log").contains("is no longer a member; to add it again"));
    let list = cluster.done(&["member", "list"]);
    assert!(!list.contains("n4"), "{list}");
    alice.send("alice", &["after"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_member_with_a_wrong_address_changes_no_majority() {
    let cluster = Cluster::start(3);
    cluster.healthy();
    let alice = cluster.person("alice");
    alice.register();
    cluster.done(&["member", "add", "5", "127.0.0.9", "--client", "1", "--peer", "2"]);
    let json = cluster.status_json();
    assert_eq!(json["quorum"]["voters"], 3, "{json}");
    assert_eq!(json["quorum"]["needed"], 2);
    alice.send("alice", &["writes go on"]);
    let printed = cluster.fails(5, &["member", "add", "5", "127.0.0.9"]);
    assert!(printed.contains("server 5 already exists"), "{printed}");
    cluster.done(&["member", "remove", "5", "--yes"]);
    alice.send("alice", &["and on"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_member_that_the_majority_needs_is_not_removed_and_a_dead_one_is() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.healthy().node_id;
    let others: Vec<u32> =
        cluster.node_ids().into_iter().filter(|node_id| *node_id != leader).collect();
    cluster.kill(others[0]);
    let needed = others[1].to_string();
    // Until then, a real removal would begin.
    wait_until(SOON, "the dead one is missed", || {
        let output = cluster.rustchat(&["member", "remove", "--dry-run", &needed]);
        (output.status.code() == Some(5)).then_some(())
    });
    let printed = cluster.fails(5, &["member", "remove", "--yes", &needed]);
    assert!(printed.contains("there would be no majority"), "{printed}");
    let printed = cluster.done(&["member", "remove", "--yes", &others[0].to_string()]);
    assert!(printed.contains("is no longer a member"), "{printed}");
    let json = cluster.status_json();
    assert_eq!(json["quorum"]["voters"], 2, "{json}");
    // Either of two servers can be removed. The other one is then a cluster of one.
    let printed = cluster.done(&["member", "remove", "--yes", &leader.to_string()]);
    assert!(printed.contains("is no longer a member"), "{printed}");
    // The removed server may still accept connections.
    let admin = cluster.admin(others[1]).to_string();
    let printed = cluster.fails(5, &["member", "remove", "--yes", &needed, "--admin", &admin]);
    assert!(printed.contains("the only voter"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn the_leader_is_removed_after_it_has_handed_over() {
    let mut cluster = Cluster::start(3);
    let leader = cluster.healthy().node_id;
    let printed = cluster.done(&["member", "remove", "--yes", &leader.to_string()]);
    assert!(printed.contains(&format!("server {leader} is no longer a member")), "{printed}");
    assert_eq!(cluster.node(leader).ended(SOON).code(), Some(65));
    let left: Vec<u32> =
        cluster.node_ids().into_iter().filter(|node_id| *node_id != leader).collect();
    wait_until(SOON, "the other two have a leader", || cluster.agreed_among(&left));
    let alice = cluster.person("alice");
    alice.register();
    alice.send("alice", &["it goes on"]);
}

/// A leader that is cut off does not notice it at once, and accepts the command. The change is not
/// committed, and must not be reported as done.
#[test]
#[ignore = "slow: tests/all"]
fn an_order_that_is_not_committed_is_not_called_done() {
    let cluster = Cluster::setup().proxied().start(3);
    let old = cluster.healthy().node_id;
    let admin = cluster.admin(old).to_string();
    let host = cluster.host(1).to_string();
    cluster.paths().part(&[old], 3, Flow::Swallow);
    let order = ["member", "add", "7", &host, "--client", "1", "--peer", "2", "--admin", &admin];
    let printed = cluster.fails(75, &order);
    assert!(
        printed.contains("not committed in time") || printed.contains("no leader"),
        "{printed}"
    );
    let others: Vec<u32> =
        cluster.node_ids().into_iter().filter(|node_id| *node_id != old).collect();
    wait_until(SOON, "the other two have a leader", || cluster.agreed_among(&others));
    cluster.paths().part(&[old], 3, Flow::Open);
    let after = cluster.leader();
    cluster.same_state();
    assert_ne!(after.node_id, old);
    let list = cluster.done(&["member", "list"]);
    assert!(!list.contains("n7"), "what a majority never had is gone: {list}");
}
