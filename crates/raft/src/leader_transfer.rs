//! Leadership transfer: a leader that leaves makes a follower that has its log the next leader, so
//! that nobody waits for a lease to expire.

use super::consensus::{Leader, Raft};
use super::context::NodeContext;
use super::events::EventBuilder;
use super::preference::Preference;
use super::type_config::RaftLogId;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_store::disk::DiskSpace;
use rustchat_wire::code::EventKind;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Deadline of a leadership transfer. After it the node stops without one.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(2);
/// Deadline for one follower to get the end of the log and to be elected. After it the next one is
/// tried.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
/// How often a leader checks its free disk space, and the preferred servers.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Delay before a leader retries a failed leadership transfer.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Transfers leadership to the best connected voter, or to the next one if that fails. Does nothing
/// if this node does not lead.
pub(super) async fn transfer_leadership(ctx: &NodeContext) {
    if let Some(raft) = ctx.consensus.raft() {
        transfer_to_any(ctx, raft, BTreeSet::new()).await;
    }
}

async fn transfer_to_any(ctx: &NodeContext, raft: &Raft, mut asked: BTreeSet<RaftId>) {
    let slack = ctx.consensus.slack();
    let until = Instant::now() + TRANSFER_TIMEOUT + slack;
    while let Some(to) = next_leader(ctx, raft, &asked) {
        asked.insert(to);
        let turn = until.min(Instant::now() + ATTEMPT_TIMEOUT + slack + ctx.consensus.disk_slack());
        if transfer_until(ctx, raft, to, turn).await || turn == until {
            return;
        }
    }
}

/// Moves leadership away from this server when its disk is nearly full, if another server has
/// space.
pub(super) async fn transfer_when_full(ctx: Arc<NodeContext>) {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if ctx.conditions.own_disk_space() == DiskSpace::Enough
            || ctx.consensus.leader() != Leader::ThisNode
        {
            continue;
        }
        let Some(raft) = ctx.consensus.raft() else { continue };
        let successor = next_leader(&ctx, raft, &BTreeSet::new());
        let successor =
            successor.filter(|id| ctx.conditions.disk_space_of(id.node_id()) == DiskSpace::Enough);
        let Some(to) = successor else { continue };
        tracing::warn!(to = to.node_id().0, "the disk is nearly full: transferring leadership");
        if !transfer_to(&ctx, raft, to).await {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }
}

/// Moves leadership to a preferred server, unless this is one.
pub(super) async fn transfer_to_preferred(ctx: Arc<NodeContext>) {
    if ctx.config().preferred_leader {
        return;
    }
    let consensus = &ctx.consensus;
    let Some(raft) = consensus.wait_for_raft().await else { return };
    let mut preference = Preference::default();
    let mut successor = None;
    loop {
        let committed = raft.metrics().borrow_watched().local_committed;
        tokio::time::sleep(POLL_INTERVAL).await;
        let leader = match consensus.leader() {
            Leader::ThisNode => ctx.config().node_id,
            Leader::Other(node_id) => node_id,
            Leader::NotReady | Leader::None => continue,
        };
        if let Some(successor) = successor.take()
            && successor != leader
        {
            preference.on_setback(successor, Instant::now());
        }
        let live = consensus.live();
        let node_ids = live.iter().map(|id| id.node_id());
        let fit = node_ids.filter(|node_id| ctx.conditions.should_lead(*node_id)).collect();
        let proven = preference.on_view(leader, &fit, Instant::now());
        let others = live.into_iter().filter(|id| !proven.contains(&id.node_id())).collect();
        if let Some(to) = next_leader(&ctx, raft, &others)
            // Nothing is written until it has the whole log, so it may be behind by one pause at most.
            && last_matched(raft, to) >= committed
            && is_calm(&ctx)
        {
            tracing::info!(to = to.node_id().0, "transferring leadership to a preferred server");
            successor = Some(to.node_id());
            transfer_to(&ctx, raft, to).await;
        }
    }
}

fn last_matched(raft: &Raft, follower: RaftId) -> Option<RaftLogId> {
    *raft.metrics().borrow_watched().replication.as_ref()?.get(&follower)?
}

/// Whether a transfer interrupts no change of the membership and no catching up. This leader may be
/// the only server that can send the snapshot for that.
fn is_calm(ctx: &NodeContext) -> bool {
    let catches_up = |id: NodeId| ctx.conditions.lags(id) && !ctx.conditions.waits_for_space(id);
    ctx.consensus.membership_is_committed()
        && !ctx.consensus.live().into_iter().map(RaftId::node_id).any(catches_up)
}

/// Transfers leadership to one voter; false if it has not taken over in time. Then another gets it,
/// since openraft cannot take a transfer back.
pub(super) async fn transfer_to(ctx: &NodeContext, raft: &Raft, to: RaftId) -> bool {
    let until =
        Instant::now() + TRANSFER_TIMEOUT + ctx.consensus.slack() + ctx.consensus.disk_slack();
    let has_taken_over = transfer_until(ctx, raft, to, until).await;
    if !has_taken_over {
        transfer_to_any(ctx, raft, BTreeSet::from([to])).await;
    }
    has_taken_over
}

async fn transfer_until(ctx: &NodeContext, raft: &Raft, to: RaftId, until: Instant) -> bool {
    let term = raft.metrics().borrow_watched().current_term;
    let text = format!("this server hands leadership over to server {}", to.node_id());
    let event = EventBuilder::new(term, EventKind::Transfer).peer(to.node_id()).text(text);
    ctx.events.record(event);
    ctx.consensus.elections.record_transfer(term);
    if raft.trigger().transfer_leader(to).await.is_err() {
        // openraft has ended.
        return true;
    }
    timeout_at(until, no_longer_leads(raft)).await.is_ok()
}

/// The connected voter outside `asked` that should lead next: by disk space and speed, then by
/// preference, then by how much of the log it has. `None` if this node does not lead.
pub(super) fn next_leader(
    ctx: &NodeContext,
    raft: &Raft,
    asked: &BTreeSet<RaftId>,
) -> Option<RaftId> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    if metrics.state != ServerState::Leader {
        return None;
    }
    let live = ctx.consensus.live();
    let voters: BTreeSet<RaftId> = metrics.membership_config.voter_ids().collect();
    let matched = metrics.replication.iter().flatten();
    matched
        .filter(|(id, _)| **id != ctx.consensus.raft_id() && !asked.contains(id))
        .filter(|(id, _)| live.contains(id) && voters.contains(id))
        .max_by_key(|(id, at)| {
            let disk_space = ctx.conditions.disk_space_of(id.node_id());
            let is_slow = ctx.conditions.has_slow_disk(id.node_id());
            (
                Reverse((disk_space, is_slow)),
                ctx.conditions.should_lead(id.node_id()),
                at.map(|at| at.index),
            )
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
