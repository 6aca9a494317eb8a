//! An operator's view of a sharded history, and the commands that must not lose it.

use super::{History, SOON, Sharded};
use crate::harness::{Cluster, Flow, wait_until};
use crate::operators::get;
use rustchat_chat::ids::NodeId;
use serde_json::{Value, json};
use std::fs::{File, read_to_string};

#[track_caller]
pub fn has(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is not in\n{text}");
}

fn metric(cluster: &Cluster, node_id: u32, name: &str) -> u64 {
    let (_, text) = get(cluster.admin(node_id), "/metrics").unwrap();
    let name = format!("rustchat_shard_{name} ");
    text.lines().find_map(|line| line.strip_prefix(&name)).unwrap().parse().unwrap()
}

#[track_caller]
pub fn status_with(cluster: &Cluster, reason: &str) -> Value {
    wait_until(SOON, reason, || {
        let status = cluster.status_json();
        status["reasons"].as_array()?.contains(&json!(reason)).then_some(status)
    })
}

/// Repeats a command until it is refused with this text: the leader may still be changing.
#[track_caller]
pub fn is_refused(cluster: &Cluster, words: &[&str], why: &str) {
    wait_until(SOON, why, || {
        let output = cluster.rustchat(words);
        assert!(!output.status.success(), "{words:?} was carried out");
        let printed = String::from_utf8_lossy(&output.stderr);
        (output.status.code() == Some(5) && printed.contains(why)).then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn missing_copies_are_reported_until_they_are_repaired() {
    let mut cluster = Sharded::start(&[1, 1, 1], 2);
    History::fill(&cluster, 12, 5);
    has(&cluster.done(&["status", "--wait", "settled"]), "256 slots, 2 copies of each\n");
    let slot_count = cluster.part(3).held.len();
    assert_eq!(metric(&cluster, 3, "held_slots"), u64::from(slot_count));

    cluster.kill(3);
    cluster.leader();
    status_with(&cluster, "last_copy");
    let shards = &status_with(&cluster, "copies_missing")["shards"];
    assert_eq!(
        (&shards["missing_copies"], &shards["settled"]),
        (&json!(slot_count), &json!(false))
    );
    wait_until(SOON, "server 1 keeps its log, and is ready", || {
        let (code, checks) = get(cluster.admin(1), "/readyz").unwrap();
        let keeps_log = metric(&cluster, 1, "log_held_for") == 3;
        (keeps_log && code == 200 && checks.contains("the last live copy of")).then_some(())
    });
    let (code, checks) = get(cluster.admin(1), "/readyz?copies").unwrap();
    assert_eq!(code, 503);
    has(&String::from_utf8_lossy(&cluster.rustchat(&["status"]).stdout), "until n3 is back");
    has(&checks, &format!("[-]copies {slot_count} missing"));
    is_refused(&cluster, &["member", "remove", "2", "--yes"], "no majority");
    assert!(!cluster.part(2).is_leaving);

    cluster.set_all(&[("repair_after", "1s")]);
    has(&cluster.done(&["status", "--wait", "settled"]), "down, others take over");
    assert_eq!(metric(&cluster, 1, "held_slots"), 256);
    assert!([1, 2].iter().any(|node_id| metric(&cluster, *node_id, "copied_bytes_total") > 0));
}

#[test]
#[ignore = "slow: tests/all"]
fn a_drain_does_not_count_on_copies_of_drained_servers() {
    let cluster = Sharded::start(&[1, 1, 0], 2);
    cluster.eventually(&["drain", "1"]);
    wait_until(SOON, "the drain of the other holder is refused", || {
        let output = cluster.rustchat(&["drain", "2", "--dry-run"]);
        let printed = String::from_utf8_lossy(&output.stderr);
        (output.status.code() == Some(5) && printed.contains("last live copy of 256")).then_some(())
    });
    has(&cluster.eventually(&["drain", "2", "--force"]), "server 2 is drained");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_running_server_hands_its_history_over_before_it_is_removed() {
    let mut cluster =
        Sharded::start_with(Cluster::setup(), &[0, 0, 1], 1, &[("move_rate", "1KiB")]);
    let history = History::fill(&cluster, 60, 100);
    let remove = ["member", "remove", "3", "--yes"];
    is_refused(&cluster, &remove, "the last running server with capacity");
    cluster.set(1, &[("capacity", "1")]);
    has(&cluster.eventually(&["member", "remove", "3", "--dry-run"]), "it first hands over");

    let progress = cluster.home().join("progress");
    let mut command = cluster.program();
    command.args(remove).arg("--nodes").arg(cluster.conf());
    let file = File::create(&progress).unwrap();
    let mut child = command.stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap();
    wait_until(SOON, "the command shows its progress", || {
        read_to_string(&progress).unwrap().contains("is handing its history over").then_some(())
    });
    assert!(cluster.part(3).is_leaving);
    cluster.set(1, &[("move_rate", "8MiB/s")]);
    assert_eq!(cluster.node(3).ended(SOON).code(), Some(65));
    assert!(child.wait().unwrap().success(), "{:?}", read_to_string(&progress));
    history.check(&cluster, 2);
    assert_eq!(metric(&cluster, 1, "lost_slots"), 0);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_server_that_is_only_cut_off_from_the_asked_one_is_not_called_down() {
    let cluster = Sharded::start_with(Cluster::setup().proxied(), &[1, 1, 1], 1, &[]);
    cluster.make_leader(1);
    cluster.paths().link(2, 3, Flow::Swallow);
    wait_until(SOON, "the connection ends", || {
        cluster.status_of(3).filter(|status| !status.links.contains(&NodeId(2)))
    });
    let asked = cluster.admin(3).to_string();
    let remove = ["member", "remove", "2", "--yes", "--admin", &asked];
    let why = "server 2 runs, but cannot be reached from this server (3)";
    is_refused(&cluster, &remove, why);
    is_refused(&cluster, &[&remove[..], &["--accept-loss"]].concat(), why);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_dead_server_with_a_last_copy_is_removed_only_with_consent() {
    let mut cluster = Sharded::start(&[1, 1, 1], 1);
    let slot_count = cluster.part(3).held.len();
    cluster.kill(3);
    cluster.leader();
    assert_eq!(
        status_with(&cluster, "history_unreachable")["shards"]["unreachable_slots"],
        slot_count
    );
    is_refused(&cluster, &["member", "remove", "3", "--yes"], "add --accept-loss");
    cluster.eventually(&["member", "remove", "3", "--yes", "--accept-loss"]);
    has(
        &cluster.done(&["status", "--wait", "settled"]),
        &format!("lost: {slot_count} of 256 slots"),
    );
}
