//! The placement of the history for this server's status.

use super::context::ServerContext;
use rustchat_chat::shards::{Holder, SLOTS, Slots};
use rustchat_raft::node_id_of;
use rustchat_wire::shard_status::{HolderView, ShardStatus};

pub(super) fn shard_status(ctx: &ServerContext) -> ShardStatus {
    let map = ctx.setup.state.read(|r| r.state.shards().clone());
    let settings = ctx.shards.settings();
    let live = ctx.node.live();
    let sizes = if map.is_sharded() { ctx.shards.sizes() } else { [0; SLOTS] };
    let bytes = |slots: Slots| slots.iter().filter_map(|slot| sizes.get(usize::from(slot))).sum();
    let view = |server: &Holder| HolderView {
        raft_id: server.raft_id,
        node_id: node_id_of(server.raft_id),
        capacity: server.capacity,
        is_up: live.contains(&server.raft_id),
        is_away: server.is_away
            || live.contains(&server.raft_id) && ctx.shards.is_behind(server.raft_id),
        is_leaving: server.leaving_until_ms > 0,
        held: server.held,
        wanted: server.wanted,
        held_bytes: bytes(server.held),
        wanted_bytes: bytes(server.wanted),
        missing_bytes: bytes(server.wanted - server.held),
        surplus_bytes: bytes(server.held - server.wanted),
    };
    ShardStatus {
        capacity: settings.capacity,
        copies: settings.copies,
        version: map.version,
        planned_copies: map.copies,
        needed_copies: u32::try_from(map.needed_copies()).unwrap_or(u32::MAX),
        servers: map.servers.iter().map(view).collect(),
        incomplete: map.incomplete,
        copied_bytes: ctx.shards.copied_bytes(),
        log_held_for: ctx.shards.log_held_for().map(node_id_of),
    }
}
