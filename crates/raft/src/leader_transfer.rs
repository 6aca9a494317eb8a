//! Leadership transfer: a leader that leaves makes a follower that has its log the next leader, so
//! that nobody waits for a lease to expire.

use super::context::{NodeContext, Raft, node_id_of};
use super::events::EventBuilder;
use super::types::EventKind;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Deadline of a leadership transfer. After it the node stops without one.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(2);
/// Deadline for one follower to get the end of the log and to be elected. After it the next one is
/// tried.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);

/// Transfers leadership to the best connected voter, or to the next one if that fails. Does nothing
/// if this node does not lead.
pub(super) async fn transfer_leadership(ctx: &NodeContext) {
    let Some(raft) = ctx.raft() else { return };
    let until = Instant::now() + TRANSFER_TIMEOUT;
    let mut asked = BTreeSet::new();
    while let Some(to) = next_leader(ctx, raft, &asked) {
        asked.insert(to);
        let turn = until.min(Instant::now() + ATTEMPT_TIMEOUT);
        if transfer_until(ctx, raft, to, turn).await || turn == until {
            return;
        }
    }
}

/// Transfers leadership to one voter; false if it has not taken over in time.
pub(super) async fn transfer_to(ctx: &NodeContext, raft: &Raft, to: u64) -> bool {
    transfer_until(ctx, raft, to, Instant::now() + TRANSFER_TIMEOUT).await
}

async fn transfer_until(ctx: &NodeContext, raft: &Raft, to: u64, until: Instant) -> bool {
    let term = raft.metrics().borrow_watched().current_term;
    let text = format!("this server hands leadership over to server {}", node_id_of(to));
    let note = EventBuilder::new(term, EventKind::Transfer).peer(node_id_of(to)).text(text);
    ctx.events.note(note);
    ctx.note_transfer(term);
    if raft.trigger().transfer_leader(to).await.is_err() {
        // openraft has ended.
        return true;
    }
    timeout_at(until, no_longer_leads(raft)).await.is_ok()
}

/// The connected voter outside `asked` that should lead next: by free disk space, then by how much
/// of the log it has. `None` if this node does not lead.
pub(super) fn next_leader(ctx: &NodeContext, raft: &Raft, asked: &BTreeSet<u64>) -> Option<u64> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    if metrics.state != ServerState::Leader {
        return None;
    }
    let live = ctx.live();
    let voters: BTreeSet<u64> = metrics.membership_config.voter_ids().collect();
    let matched = metrics.replication.iter().flatten();
    matched
        .filter(|(id, _)| **id != ctx.raft_id() && !asked.contains(id))
        .filter(|(id, _)| live.contains(id) && voters.contains(id))
        .max_by_key(|(id, at)| {
            let room = ctx.conditions.room_of(node_id_of(**id));
            (Reverse(room), at.map(|at| at.index))
        })
        .map(|(id, _)| *id)
}

async fn no_longer_leads(raft: &Raft) {
    let mut metrics = raft.metrics();
    while metrics.borrow_watched().state == ServerState::Leader {
        // An error means that openraft has ended.
        if metrics.changed().await.is_err() {
            return;
        }
    }
}
