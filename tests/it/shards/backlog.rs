//! The messages that a holder misses while it is down: the logs of the others are their copies.

use super::failures::{SHORT_LOG, outgrow_the_log};
use super::history::Messages;
use super::operators::{has, is_refused, status_with};
use super::snapshots::caught_up;
use super::{History, SOON, Sharded};
use crate::harness::{Cluster, wait_until};

#[test]
#[ignore = "slow: tests/all"]
fn restarts_of_all_other_servers_cost_no_copy() {
    let mut cluster = Sharded::start_with(Cluster::setup(), &[1, 1, 0, 0, 0], 2, SHORT_LOG);
    let mut history = History::fill(&cluster, 16, 1);
    cluster.make_leader(1);
    cluster.kill(2);
    for node_id in [3, 4, 5] {
        cluster.kill(node_id);
        outgrow_the_log(&cluster, &mut history, 1);
        cluster.up(node_id);
        caught_up(&cluster);
    }
    cluster.lose_disk(1);
    cluster.up(2);
    history.check(&cluster, 3);
    cluster.node(1).start(&["--rejoin"]);
    assert!(cluster.settled().incomplete.is_empty());
}

/// Server 2 holds the history and is down. Only server 3 has the log for it; 4 and 5 are new.
/// Returns the history, and what it was when server 2 stopped.
fn with_one_log_left() -> (Sharded, History, Messages) {
    let mut cluster = Sharded::start_with(Cluster::setup(), &[0, 1, 0], 1, SHORT_LOG);
    let mut history = History::fill(&cluster, 16, 1);
    cluster.newest_format();
    // Logs are purged only after the holder has synced, which takes a moment.
    wait_until(SOON, "the logs are purged", || {
        history.write(&cluster, 1, 8);
        let has_purged = |node_id| !cluster.logged(node_id, "purging the log").is_empty();
        (has_purged(1) && has_purged(3)).then_some(())
    });
    caught_up(&cluster);
    cluster.signal(2, "TERM");
    cluster.node(2).ended(SOON);
    let earlier = history.messages.clone();
    history.write(&cluster, 1, 2);
    cluster.add(4, 0);
    // Server 2 has missed the new members, and finds them only through its `nodes.conf`.
    std::fs::copy(cluster.home().join("nodes-4.conf"), cluster.conf()).unwrap();
    cluster.add(5, 0);
    std::fs::copy(cluster.home().join("nodes-5.conf"), cluster.conf()).unwrap();
    cluster.eventually(&["member", "remove", "1", "--yes"]);
    cluster.node(1).ended(SOON);
    (cluster, history, earlier)
}

#[test]
#[ignore = "slow: tests/all"]
fn the_last_log_for_a_holder_is_not_removed_and_the_holder_waits_for_it() {
    let (mut cluster, history, _) = with_one_log_left();
    is_refused(&cluster, &["member", "remove", "3", "--yes"], "that server 2, which holds");
    cluster.kill(3);
    cluster.up(2);
    status_with(&cluster, "history_behind");
    has(&String::from_utf8_lossy(&cluster.rustchat(&["status"]).stdout), "the history of n3");
    cluster.up(3);
    history.check(&cluster, 4);
    assert!(cluster.settled().incomplete.is_empty());
}

/// Nothing can be committed without the holder then: neither the admission nor the loss.
#[test]
#[ignore = "slow: tests/all"]
fn a_holder_stops_waiting_when_the_last_log_is_lost() {
    let (mut cluster, history, earlier) = with_one_log_left();
    cluster.lose_disk(3);
    cluster.up(2);
    cluster.node(3).start(&["--rejoin"]);
    wait_until(SOON, "the loss is recorded", || {
        (cluster.map().incomplete.len() == 16).then_some(())
    });
    cluster.settled();
    let mut served = history.read(&cluster, 4);
    served.retain(|_, (_, body)| body.has_content());
    assert!(served == earlier, "{} of {} messages are served", served.len(), earlier.len());
}

#[test]
#[ignore = "slow: tests/all"]
fn a_holder_without_a_log_loses_only_what_no_server_has() {
    let (mut cluster, mut history, earlier) = with_one_log_left();
    let mut missed = history.messages.clone();
    missed.retain(|key, _| !earlier.contains_key(key));
    cluster.eventually(&["member", "remove", "3", "--yes", "--accept-loss"]);
    cluster.node(3).ended(SOON);
    wait_until(SOON, "others stand in", || cluster.part(2).wanted.is_empty().then_some(()));
    history.write(&cluster, 4, 2);
    cluster.up(2);
    assert_eq!(cluster.settled().incomplete.len(), 16, "the slots that have messages");
    history.write(&cluster, 5, 1);
    history.messages.retain(|key, _| !missed.contains_key(key));
    for node_id in [2, 4] {
        let mut served = history.read(&cluster, node_id);
        served.retain(|_, (_, body)| body.has_content());
        assert!(served == history.messages, "server {node_id} serves {} messages", served.len());
    }
    has(&cluster.done(&["status", "--wait", "settled"]), "lost: 16 of 256 slots");
}
