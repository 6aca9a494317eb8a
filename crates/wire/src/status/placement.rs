//! Judges from the servers' statuses whether the history is where it belongs.

use super::server::Status;
use super::shards::{HolderView, ShardStatus};

/// Whether the history is placed as the members and their settings require, judging by the statuses
/// of all servers that are up.
pub fn is_settled(statuses: &[&Status]) -> bool {
    let all = || statuses.iter().filter_map(|status| Some((*status, status.shards.as_ref()?)));
    let Some(copies) = all().map(|(_, shards)| shards.copies).max() else {
        return !statuses.is_empty();
    };
    let version = all().map(|(_, shards)| shards.version).max();
    all().all(|(status, shards)| {
        let is_placed = if shards.is_sharded() {
            let own = shards.up().find(|server| server.raft_id == status.raft_id);
            // A server that is down may ask for more copies.
            let is_any_down = shards.up().count() < shards.servers.len();
            own.is_some_and(|own| own.capacity == shards.capacity)
                && (shards.planned_copies == copies
                    || shards.planned_copies > copies && is_any_down)
                && is_plan_done(status, shards)
        } else {
            status.members.iter().any(|member| member.raft_id == status.raft_id)
                && status.live == status.voters
                && statuses.len().max(status.voters as usize) <= copies as usize
                && shards.capacity > 0
        };
        let is_any_joining = status.members.iter().any(|member| !member.voter && !member.held);
        is_placed && !is_any_joining && Some(shards.version) == version
    })
}

/// Whether the plan is for the present members, and carried out.
fn is_plan_done(status: &Status, shards: &ShardStatus) -> bool {
    let is_planned = |raft_id| shards.servers.iter().any(|server| server.raft_id == raft_id);
    let stays = |server: &HolderView| {
        status.members.iter().any(|member| member.raft_id == server.raft_id)
            && !server.is_leaving
            && !(server.is_up && server.is_away)
    };
    status.members.iter().all(|member| !member.voter || is_planned(member.raft_id))
        && shards.servers.iter().all(stays)
        && !shards.is_moving()
        && shards.missing_copies() == 0
}
