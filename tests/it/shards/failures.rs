//! Acknowledged messages survive dead servers and lost disks, as long as one copy or the log has
//! them.

use super::cluster::Settings;
use super::disks::{assert_as_planned, dropped};
use super::{History, SOON, Sharded};
use crate::harness::{Cluster, Stores, ends, over_every_store, texts, wait_until};
use rustchat_chat::ids::NodeId;
use rustchat_chat::shards::{Slots, slot_of};

pub const SHORT_LOG: Settings = &[("snapshot_log_bytes", "32KiB")];

/// Writes until a server has taken three more snapshots: what was written first is then no longer
/// in its log, unless it holds the log back.
pub fn outgrow_the_log(cluster: &Sharded, history: &mut History, node_id: u32) {
    let status = || wait_until(SOON, "the server answers", || cluster.status_of(node_id));
    for _ in 0..3 {
        let applied = status().applied;
        wait_until(SOON, "another snapshot", || {
            history.write(cluster, node_id, 8);
            (status().snapshot_index > applied).then_some(())
        });
    }
}

/// Makes these servers take over all slots of an unreachable one.
fn repair(cluster: &mut Sharded, survivors: [u32; 2]) {
    cluster.set_all(&[("repair_after", "1s")]);
    wait_until(SOON, "the missing copies are made", || {
        survivors.iter().all(|node_id| cluster.part(*node_id).held == Slots::ALL).then_some(())
    });
    cluster.set_all(&[("repair_after", "10m")]);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_only_copy_survives_the_death_of_all_servers() {
    let mut cluster = Sharded::start_with(Cluster::setup(), &[1, 1, 0], 1, SHORT_LOG);
    let mut history = History::fill(&cluster, 16, 1);
    for node_id in [3, 1] {
        outgrow_the_log(&cluster, &mut history, node_id);
        history.delete_oldest(&cluster, node_id);
        history.write(&cluster, node_id, 20);
        cluster.kill_all();
        cluster.start_all();
        history.check_all(&cluster);
    }
    assert_as_planned(&mut cluster, &history);
}

/// Messages written meanwhile are in one holder's history, and in the log of a server that keeps no
/// history.
#[test]
#[ignore = "slow: tests/all"]
fn the_log_waits_for_a_holder_that_is_down_and_then_has_the_only_copy() {
    let mut cluster = Sharded::start_with(Cluster::setup(), &[1, 1, 0], 2, SHORT_LOG);
    let mut history = History::fill(&cluster, 16, 2);
    let held_for = |cluster: &Sharded| Some(cluster.status_of(3)?.shards?.log_held_for);
    cluster.kill(1);
    outgrow_the_log(&cluster, &mut history, 3);
    wait_until(SOON, "the log is held", || held_for(&cluster).filter(|id| *id == Some(NodeId(1))));
    // A restarted server has not heard how far the holder is.
    cluster.kill(3);
    cluster.up(3);
    outgrow_the_log(&cluster, &mut history, 3);
    cluster.lose_disk(2);
    cluster.up(1);
    history.check_all(&cluster);
    cluster.node(2).start(&["--rejoin"]);
    assert!(cluster.settled().incomplete.is_empty());
    wait_until(SOON, "the log is no longer held", || held_for(&cluster).filter(Option::is_none));
    assert_as_planned(&mut cluster, &history);
}

#[test]
#[ignore = "slow: tests/all"]
fn after_a_repair_the_other_original_copy_can_be_lost_too() {
    let mut cluster = Sharded::start(&[4, 4, 1, 0, 0], 2);
    let mut history = History::fill(&cluster, 16, 3);
    assert!(history.rooms.iter().any(|room| cluster.holders(*room, 1) == [1, 2]));
    let before = cluster.part(3).wanted;
    cluster.lose_disk(1);
    history.write(&cluster, 4, 1);
    wait_until(SOON, "the loss is noticed", || (cluster.map().missing_copies() > 0).then_some(()));
    assert_eq!(cluster.part(3).wanted, before, "nothing moves before repair_after");
    repair(&mut cluster, [2, 3]);
    cluster.lose_disk(2);
    history.write(&cluster, 5, 1);
    history.check_all(&cluster);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_loss_of_all_copies_is_reported_and_costs_no_other_message() {
    let mut cluster = Sharded::start_with(Cluster::setup(), &[1, 1, 1], 1, SHORT_LOG);
    let mut history = History::fill(&cluster, 24, 1);
    let held_slots = cluster.part(3).held;
    let first = history.messages.clone();
    outgrow_the_log(&cluster, &mut history, 1);
    let earlier = history.messages.clone();
    cluster.lose_disk(3);
    wait_until(SOON, "the loss is noticed", || {
        (cluster.map().unreachable() == held_slots).then_some(())
    });
    cluster.node(3).start(&["--rejoin"]);
    let lost = cluster.settled().incomplete;
    assert!((lost - held_slots).is_empty(), "only its own slots are lost");
    assert_eq!(cluster.status_json()["shards"]["lost_slots"], lost.len());
    history.write(&cluster, 3, 2);
    for node_id in cluster.node_ids() {
        let mut served = history.read(&cluster, node_id);
        served.retain(|_, (_, body)| body.has_content());
        assert!(first.keys().any(|key| !served.contains_key(key)), "messages were lost");
        for (key, message) in &history.messages {
            let may_be_lost = earlier.contains_key(key) && lost.contains(slot_of(key.0, key.1));
            let is_right = served.get(key).map_or(may_be_lost, |served| served == message);
            assert!(is_right, "{key:?} at server {node_id}: {:?}", served.get(key));
        }
    }
    cluster.same_state();
    cluster.stop_and_dump_all();
}

#[test]
#[ignore = "slow: tests/all"]
fn without_a_majority_a_search_has_the_part_of_the_last_server_and_says_so() {
    let mut cluster = Sharded::start(&[1, 1, 0], 1);
    let history = History::fill(&cluster, 16, 1);
    let alice = cluster.person("alice");
    alice.register();
    cluster.same_state();
    let held = history.rooms.iter().filter(|room| cluster.holders(**room, 1) == [1]).count();
    assert!((1..16).contains(&held), "{held}");
    cluster.kill(2);
    cluster.kill(3);
    wait_until(SOON, "1 is alone", || cluster.status_of(1).filter(|own| own.leader.is_none()));
    let output = alice.command("search", &["from:alice"]);
    let (out, err) = texts(&output);
    assert_eq!(out.lines().count(), held, "{out}{err}");
    assert!(!output.status.success() && err.contains("messages are missing"), "{err}");
}

over_every_store!(
    #[ignore = "slow: tests/all"]
    messages_that_survive_a_loss_on_one_server_reach_all_replicas
);

fn messages_that_survive_a_loss_on_one_server_reach_all_replicas(stores: Stores) {
    let mut cluster = Sharded::start_with(stores.setup(), &[1, 0, 0, 0, 0], 1, &[]);
    let mut history = History::fill(&cluster, 4, 1);
    dropped(&cluster);
    cluster.kill(1);
    history.messages.clear();
    cluster.set_all(&[("repair_after", "1s")]);
    // Server 3 takes over from server 2, and so lacks the first new messages.
    for node_id in [2, 3] {
        cluster.set(node_id, &[("capacity", "1")]);
        cluster.set(5 - node_id, &[("capacity", "0")]);
        wait_until(SOON, "the server stands in", || {
            (cluster.part(node_id).wanted == Slots::ALL).then_some(())
        });
        history.write(&cluster, node_id, 3);
    }
    history.delete_oldest(&cluster, 3);
    cluster.same_state();

    cluster.stop_and_dump(2);
    cluster.eventually(&["member", "remove", "1", "--yes", "--accept-loss"]);
    wait_until(SOON, "status names the server that is needed", || {
        let status = cluster.rustchat(&["status"]).stdout;
        String::from_utf8_lossy(&status).contains("some may be only on n2").then_some(())
    });
    let refused = cluster.rustchat(&["member", "remove", "2", "--yes"]);
    assert!(ends(&refused, 5).contains("--accept-loss"));
    let backup = cluster.home().join("incomplete.backup");
    assert!(
        !cluster
            .rustchat(&["backup", "create", "--out", backup.to_str().unwrap()])
            .status
            .success()
    );

    cluster.node(2).start(&[]);
    assert_eq!(cluster.settled().server(NodeId(3)).unwrap().held, Slots::ALL);
    for node_id in cluster.running() {
        let served = history.read(&cluster, node_id);
        for (key, message) in &history.messages {
            assert_eq!(served.get(key), Some(message), "{key:?} at server {node_id}");
        }
    }
    assert_as_planned(&mut cluster, &history);
}
