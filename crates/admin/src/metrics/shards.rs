//! Metrics about the placement of the history.

use rustchat_chat::shards::Slots;
use rustchat_wire::status::{HolderView, ShardStatus, Status};

/// Name, value and description of each gauge.
pub(crate) fn gauges(
    status: &Status,
    shards: &ShardStatus,
) -> [(&'static str, u64, &'static str); 16] {
    let own = if shards.is_sharded() {
        shards.up().find(|server| server.raft_id == status.raft_id).copied().unwrap_or_default()
    } else {
        let bytes = status.space.map_or(0, |space| space.bytes);

        HolderView {
            held: Slots::ALL,
            wanted: Slots::ALL,
            held_bytes: bytes,
            wanted_bytes: bytes,
            ..HolderView::default()
        }
    };
    let count = |slots: Slots| u64::from(slots.len());
    let missing = shards.missing_copies().into();
    let surplus = shards.surplus_copies().into();
    let unreachable = count(shards.unreachable());
    let last = count(shards.last_copies(status.node_id));
    let pending = count(own.wanted - own.held);
    let log_for = shards.log_held_for.map_or(0, |node_id| node_id.0);
    [
        ("rustchat_shard_active", shards.is_sharded().into(), "Whether the history is sharded"),
        ("rustchat_shard_capacity", shards.capacity.into(), "Its setting `capacity`"),
        ("rustchat_shard_copies", shards.copies.into(), "Its setting `copies`"),
        ("rustchat_shard_held_slots", count(own.held), "Slots of the history that it holds"),
        ("rustchat_shard_held_bytes", own.held_bytes, "Size of the history that it holds"),
        ("rustchat_shard_wanted_slots", count(own.wanted), "Slots assigned to it"),
        ("rustchat_shard_wanted_bytes", own.wanted_bytes, "Size of the slots assigned to it"),
        ("rustchat_shard_pending_slots", pending, "Slots that it has yet to copy"),
        ("rustchat_shard_pending_bytes", own.missing_bytes, "Size of what it has yet to copy"),
        ("rustchat_shard_surplus_bytes", own.surplus_bytes, "Size of its surplus copies"),
        ("rustchat_shard_last_copy_slots", last, "Slots of which it has the last live copy"),
        ("rustchat_shard_log_held_for", log_for.into(), "Node ID that it keeps log for; 0: none"),
        ("rustchat_shard_missing_copies", missing, "Copies of slots that the live servers lack"),
        ("rustchat_shard_surplus_copies", surplus, "Copies of slots that will be dropped"),
        ("rustchat_shard_unreachable_slots", unreachable, "Slots whose holders are all down"),
        ("rustchat_shard_lost_slots", count(shards.incomplete), "Slots that once lost all copies"),
    ]
}
