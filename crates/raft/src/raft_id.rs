//! Raft IDs. One is the node ID + 1000 · g, where g is higher for each new data directory.

use rustchat_chat::ids::NodeId;
use rustchat_wire::raft::Member;
use std::collections::BTreeMap;

/// The node ID that a Raft ID belongs to.
pub fn node_id_of(raft_id: u64) -> NodeId {
    NodeId(u32::try_from(raft_id % 1000).unwrap_or_default())
}

/// The Raft ID for a node ID without members. It may have had some, and Raft IDs must never be
/// reused, but the log does not remember removed members. So g is the UNIX time in milliseconds,
/// which `--rejoin`, counting up by one, never reaches. It is also higher than the g of every
/// member.
pub(super) fn first_raft_id(node_id: NodeId, members: &BTreeMap<u64, Member>, now_ms: u64) -> u64 {
    let newest = members.keys().map(|id| id / 1000).max().unwrap_or(0);
    u64::from(node_id.0) + 1000 * now_ms.max(newest + 1)
}
