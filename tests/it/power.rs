//! Acknowledged messages are on the disks of a majority, and reach the others from there.

use crate::harness::{Cluster, Stores, over_every_store, texts, wait_until};
use std::time::Duration;

over_every_store! {
    an_acknowledged_message_is_on_the_disks_of_a_majority,
    #[ignore = "slow: tests/all"]
    a_server_whose_log_is_gone_catches_up_by_snapshot,
}

/// The third server is down from the start, so an acknowledged message must be on both other disks.
fn an_acknowledged_message_is_on_the_disks_of_a_majority(stores: Stores) {
    let mut cluster = stores.of(3);
    cluster.up(1);
    cluster.up(2);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let sent = alice.send("bob", &["a word for the disks"]);
    cluster.kill_all();

    for node_id in [1, 2] {
        let output = cluster.node(node_id).check(&["--dump"]);
        let (text, err) = texts(&output);
        assert!(output.status.success(), "server {node_id}: {}: {err}", output.status);
        assert!(text.contains("a word for the disks"), "server {node_id}:\n{text}");
        assert!(text.contains(&sent[0].id), "server {node_id}: {} in\n{text}", sent[0].id);
    }
    cluster.start_all();
    cluster.leader();
    assert_eq!(bob.tail().wait_for(1, Duration::from_secs(10))[0].id, sent[0].id);
}

/// The server has missed more than the log keeps.
fn a_server_whose_log_is_gone_catches_up_by_snapshot(stores: Stores) {
    let mut cluster = stores.setup().option("--snapshot-log-bytes", "65536").start(3);
    let leader = cluster.leader().node_id;
    let away = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
    cluster.kill(away);
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let text = "x".repeat(1000);
    let lines = vec![text.as_str(); 1000];
    alice.send("bob", &lines);
    let snapshot = |cluster: &Cluster| {
        let all = cluster.status();
        all.iter().filter_map(|node| node.json["snapshot"]["index"].as_u64()).max().unwrap_or(0)
    };
    let taken = wait_until(Duration::from_secs(10), "a snapshot is taken", || {
        Some(snapshot(&cluster)).filter(|index| *index > 0)
    });
    cluster.up(away);
    wait_until(Duration::from_secs(20), "the one that was away has caught up", || {
        let node = cluster.status().into_iter().find(|node| node.node_id == away)?;
        (node.applied >= taken).then_some(())
    });
    cluster.same_state();
    // With another server down, it serves what it has received.
    cluster.kill(leader);
    cluster.leader();
    assert_eq!(bob.tail().wait_for(1000, Duration::from_secs(20)).len(), 1000);
}
