//! A server that the log cannot bring up to date gets exactly its part of the history, also from a
//! leader that holds none of it.

use super::{History, SOON, Sharded};
use crate::harness::{Stores, over_every_store, wait_until};
use rustchat_chat::ids::LogIndex;
use rustchat_chat::shards::slot_of;

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_leader_gathers_what_it_does_not_hold,
}

const SENT: &str = "sending a snapshot";
const NOT_SENT: &str = "sending a snapshot failed";

/// Whether a server has logged exactly this message about another one.
fn has_logged(cluster: &Sharded, node_id: u32, message: &str, about: u32) -> bool {
    cluster.logged(node_id, message).iter().any(|line| line["seat"] == about)
}

/// Waits until all running servers have applied the same entries.
pub fn caught_up(cluster: &Sharded) {
    wait_until(SOON, "all servers have caught up", || {
        let all = cluster.running().into_iter().map(|id| Some(cluster.status_of(id)?.applied));
        let all: Vec<LogIndex> = all.collect::<Option<_>>()?;
        (all.iter().min() == all.iter().max()).then_some(())
    });
}

/// Server 1 holds everything, 2 and 3 a half each. Server 2 is down, and server 5 leads with a log
/// that begins too late for it.
fn with_a_holder_behind(stores: Stores) -> (Sharded, History) {
    let small_log = [("snapshot_log_bytes", "65536")];
    let mut cluster = Sharded::start_with(stores.setup(), &[9, 1, 1, 0, 0], 2, &small_log);
    assert_eq!(cluster.part(1).held.len(), 256);
    let mut history = History::fill(&cluster, 16, 3);
    cluster.make_leader(1);
    cluster.kill(5);
    // Raft puts off a purge while it still tries to send the entries.
    wait_until(SOON, "the log is purged", || {
        history.write(&cluster, 1, 10);
        has_logged(&cluster, 1, NOT_SENT, 5).then_some(())
    });
    caught_up(&cluster);
    cluster.kill(2);
    history.delete_oldest(&cluster, 1);
    history.write(&cluster, 1, 5);
    cluster.make_leader(1);
    cluster.up(5);
    caught_up(&cluster);
    assert!(has_logged(&cluster, 1, SENT, 5));
    cluster.make_leader(5);
    (cluster, history)
}

fn a_leader_gathers_what_it_does_not_hold(stores: Stores) {
    let (mut cluster, history) = with_a_holder_behind(stores);
    cluster.up(2);
    caught_up(&cluster);
    assert!(has_logged(&cluster, 5, SENT, 2));
    cluster.eventually(&["verify"]);
    cluster.kill(1);
    history.check(&cluster, 2);
    for node_id in [2, 3] {
        let held_slots = cluster.part(node_id).held;
        let stored = cluster.stop_and_dump(node_id);
        for (key, _) in history.messages.iter().filter(|(_, (_, body))| body.has_content()) {
            let is_held = held_slots.contains(slot_of(key.0, key.1));
            assert_eq!(stored.contains_key(key), is_held, "{key:?} on server {node_id}");
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn the_last_holder_gets_a_leader_that_has_the_log() {
    let (mut cluster, history) = with_a_holder_behind(Stores::Embedded);
    cluster.lose_disk(1);
    // Nothing can be committed without server 2 then.
    cluster.kill(4);
    cluster.up(2);
    caught_up(&cluster);
    history.check(&cluster, 2);
}
