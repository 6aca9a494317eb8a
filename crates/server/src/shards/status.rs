//! The placement of the history for this server's status.

use super::Shards;
use rustchat_chat::shards::{Holder, SLOTS, Slots};
use rustchat_wire::status::{HolderView, ShardStatus};

impl Shards {
    pub fn status(&self) -> ShardStatus {
        let map = self.server.state.read(|r| r.state.shards().clone());
        let settings = self.settings();
        let live = self.server.node.live();
        let sizes = if map.is_sharded() { self.sizes() } else { [0; SLOTS] };
        let bytes =
            |slots: Slots| slots.iter().filter_map(|slot| sizes.get(usize::from(slot))).sum();
        let view = |holder: &Holder| HolderView {
            raft_id: holder.raft_id,
            node_id: holder.raft_id.node_id(),
            capacity: holder.capacity,
            is_up: live.contains(&holder.raft_id),
            is_away: holder.is_away
                || live.contains(&holder.raft_id) && self.is_behind(holder.raft_id),
            is_leaving: holder.leaving_until_ms > 0,
            held: holder.held,
            wanted: holder.planned,
            held_bytes: bytes(holder.held),
            wanted_bytes: bytes(holder.planned),
            missing_bytes: bytes(holder.planned - holder.held),
            surplus_bytes: bytes(holder.held - holder.planned),
        };
        ShardStatus {
            capacity: settings.capacity,
            copies: settings.copies,
            version: map.version,
            planned_copies: map.copies,
            needed_copies: u32::try_from(map.needed_copies()).unwrap_or(u32::MAX),
            servers: map.servers.iter().map(view).collect(),
            incomplete: map.incomplete,
            copied_bytes: self.copied_bytes(),
            log_held_for: self.log_held_for().map(|raft_id| raft_id.node_id()),
        }
    }
}
