//! Compares the stores of stopped servers with the plan.

use super::cluster::Stored;
use super::{History, SOON, Sharded};
use crate::harness::wait_until;
use rustchat_chat::ids::{NodeId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_chat::messages::BodyKind;
use rustchat_chat::shards::{Slots, slot_of};
use rustchat_wire::status::ShardStatus;
use serde_json::Value;

/// Asserts that each store has every message of its slots, no deleted text, and no other texts.
/// Leaves the servers stopped.
#[track_caller]
pub fn assert_as_planned(cluster: &mut Sharded, history: &History) {
    let map = dropped(cluster);
    cluster.same_state();
    for (node_id, stored) in cluster.stop_and_dump_all() {
        let held_slots = map.server(NodeId(node_id)).unwrap().held;
        assert_complete(node_id, &stored, held_slots, history);
        assert_eq!(
            count_surplus(&stored, held_slots, history),
            0,
            "surplus texts on server {node_id}"
        );
    }
}

/// Waits until the history lies where it is planned, and nowhere else.
#[track_caller]
pub fn dropped(cluster: &Sharded) -> ShardStatus {
    wait_until(SOON, "the released slots are dropped", || {
        let map = cluster.settled();
        let is_done =
            map.up().all(|one| has_dropped(&cluster.log(one.node_id.0), map.version, one.held));
        is_done.then_some(map)
    })
}

fn has_dropped(log: &str, plan: u64, remaining: Slots) -> bool {
    let lines = log.lines().filter(|line| line.contains("shards.dropped"));
    let mut events = lines.flat_map(serde_json::from_str::<Value>);
    remaining == Slots::ALL
        || events.any(|event| event["plan"] == plan && event["kept"] == remaining.len())
}

fn assert_complete(node_id: u32, stored: &Stored, held_slots: Slots, history: &History) {
    for (key, (_, body)) in &history.messages {
        let expected = match body.kind {
            BodyKind::Deletion => "deletes",
            _ => std::str::from_utf8(body.data()).unwrap(),
        };
        match stored.get(key) {
            Some(content) => assert!(content.contains(expected), "{key:?} on {node_id}: {content}"),
            None => {
                assert!(!held_slots.contains(slot_of(key.0, key.1)), "{node_id} lacks {key:?}")
            }
        }
    }
}

/// Texts of other slots, and those that retention has removed from the history.
fn count_surplus(stored: &Stored, held_slots: Slots, history: &History) -> usize {
    // A row that crosses the border of a range belongs to both slots.
    let row = 2 * limits::ENTRY_MESSAGES as u64;
    let texts = stored.iter().filter(|(_, content)| content.starts_with("text "));
    let is_kept = |&(room, seq): &(_, Seq)| {
        let near = SeqRange::new(seq.saturating_sub(row).max(Seq::FIRST), seq + row);
        let is_removed =
            history.rooms.contains(&room) && !history.messages.contains_key(&(room, seq));
        held_slots.overlaps(room, near) && !is_removed
    };
    texts.filter(|(key, _)| !is_kept(key)).count()
}
