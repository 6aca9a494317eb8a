//! Keeps the node's status up to date, and records changes of the leader and of the membership as
//! events.

use super::consensus::{LEASE, Raft};
use super::context::NodeContext;
use super::events::EventBuilder;
use super::leadership::{LeaderFacts, LeaderHistory};
use super::node_status::{ElectionCounts, NodeStatus, Role};
use super::raft_id::node_id_of;
use super::type_config::{TypeConfig, index_or_zero};
use openraft::alias::WatchReceiverOf;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::{Instant as _, RaftMetrics, ServerState};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::limits;
use rustchat_os::clock::now_ms;
use rustchat_wire::code::EventKind;
use rustchat_wire::message::ServerAddress;
use rustchat_wire::raft::Member;
use rustchat_wire::status::{MemberView, PeerView};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

/// Maximum age of the status.
const MAX_AGE: Duration = Duration::from_millis(50);
/// Minimum time between two updates for the progress of the log, which may change with every
/// message. Without a leader there is none, since that progress may show a new one.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(25);
/// Minimum time between two updates, whatever happens.
const MIN_INTERVAL: Duration = Duration::from_millis(5);

/// Keeps `status` fresh for as long as the node runs.
pub(super) async fn run(ctx: Arc<NodeContext>, status: watch::Sender<NodeStatus>) {
    let mut history = LeaderHistory::default();
    let mut members = Vec::new();
    loop {
        let urgent = next_change(&ctx, |raft| raft.server_metrics());
        let progress = next_change(&ctx, |raft| raft.metrics());
        ctx.conditions.update_disk_space();
        let mut now = current(&ctx);
        follow(&ctx, &mut history, &mut now);
        if now.members != members {
            record_members(&ctx, &members, &now);
            members.clone_from(&now.members);
        }
        record_acknowledged(&ctx);
        let has_leader = now.leader.is_some();
        ctx.conditions.set_has_leader(has_leader);
        status.send_if_modified(|old| {
            let is_new = now.snapshot != old.snapshot;
            now.snapshot_at_ms = if is_new { Some(now_ms()) } else { old.snapshot_at_ms };
            let changed = *old != now;
            *old = now;
            changed
        });
        let progress = async {
            if has_leader {
                sleep(PROGRESS_INTERVAL).await;
            }
            tokio::select! {
                () = progress => {}
                () = ctx.consensus.elections.leader_spoke.notified() => {}
            }
        };
        let earliest = Instant::now() + MIN_INTERVAL;
        tokio::select! {
            () = urgent => {}
            () = progress => {}
            () = sleep(MAX_AGE) => {}
        }
        if Instant::now() < earliest {
            sleep_until(earliest).await;
        }
    }
}

/// Completes once these metrics of openraft, the connections or this node's part in elections have
/// changed since this call.
fn next_change<T: Send + Sync + 'static>(
    ctx: &NodeContext,
    metrics: fn(&Raft) -> WatchReceiverOf<TypeConfig, T>,
) -> impl Future<Output = ()> {
    let mut metrics = ctx.consensus.raft().map(metrics);
    let peers = ctx.consensus.mesh().map(|mesh| mesh.peers());
    // openraft hands out clones of a receiver that nobody reads, so a clone starts with an unseen
    // value. Mark it as seen.
    if let Some(metrics) = &mut metrics {
        drop(metrics.borrow_and_update());
    }
    async move {
        tokio::select! {
            Some(()) = async { metrics?.changed().await.ok() } => {}
            Some(()) = async { peers?.changed().await.ok() } => {}
            () = ctx.consensus.elections.status_changed.notified() => {}
        }
    }
}

/// The node's current status.
pub(super) fn current(ctx: &NodeContext) -> NodeStatus {
    let mut status = NodeStatus {
        // Until the cluster is founded, the servers of `nodes.conf` count as voters.
        role: if ctx.config().rejoin { Role::Learner } else { Role::Follower },
        vote: ctx.store.vote().filter(|v| v.term > 0).map(|v| node_id_of(v.node)),
        term: ctx.store.vote().map_or(0, |v| v.term),
        last: ctx.store.bounds().last,
        applied: ctx.consensus.applied.index(),
        lag: ctx.conditions.lag(),
        raft_id: ctx.consensus.raft_id(),
        stopped: ctx.stop.reason().map(|reason| reason.to_string()),
        voters: u32::try_from(ctx.config().nodes.len()).unwrap_or_default(),
        ..NodeStatus::default()
    };
    let live = ctx.consensus.live();
    status.live = u32::try_from(live.len()).unwrap_or_default();
    status.peers = peers(ctx, &live);
    let position = |node_id| Some((node_id, ctx.conditions.position_of(node_id)?));
    status.positions = live.iter().copied().map(node_id_of).filter_map(position).collect();
    status.announced_addresses = ctx.consensus.announced_addresses();
    status.draining = ctx.consensus.elections.draining();
    status.log_bytes = ctx.log_size.since_snapshot();
    status.lacks_space = ctx.conditions.lacks_space();
    status.disk_space = ctx.conditions.disk_space();
    let time = ctx.conditions.time();
    status.clock_off_s = time.off.map(|ms| ms / 1000);
    let ahead = ctx.consensus.applied.facts().time_ms.saturating_sub(time.now_ms());
    status.log_ahead_s = Some(ahead / 1000).filter(|s| *s > limits::CLOCK_JUMP.as_secs());
    if let Some(metrics) = ctx.consensus.metrics() {
        running(ctx, &metrics, &mut status);
    }
    status
}

/// The other servers, as the mesh sees them.
fn peers(ctx: &NodeContext, live: &BTreeSet<u64>) -> Vec<PeerView> {
    let mesh = ctx.consensus.mesh();
    let refusals = mesh.as_ref().map(|mesh| mesh.refusals().borrow().clone()).unwrap_or_default();
    let ms = |age: Duration| u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
    let us = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
    let view = |node_id: NodeId| {
        let health = mesh.as_ref().and_then(|mesh| mesh.health(node_id));
        PeerView {
            seat: node_id.0,
            live: live.iter().any(|id| node_id_of(*id) == node_id),
            heard_ms: health.map(|health| ms(health.heard.elapsed())),
            round_trip_us: health.and_then(|health| health.round_trip).map(us),
            matched: None,
            refusal: refusals.get(&node_id).map(|r| r.reason.text.clone()).unwrap_or_default(),
        }
    };
    // A server that is in nodes.conf only is listed only while it is connected.
    let members = ctx.consensus.membership();
    let member = |view: &PeerView| match &members {
        Some(members) if members.nodes().next().is_some() => {
            view.live || members.nodes().any(|(id, _)| node_id_of(*id) == view.node_id())
        }
        _ => true,
    };
    let node_ids: BTreeSet<NodeId> =
        ctx.consensus.nodes().into_iter().map(|node| node.node_id).collect();
    node_ids
        .into_iter()
        .filter(|node_id| *node_id != ctx.config().node_id)
        .map(view)
        .filter(member)
        .collect()
}

fn running(ctx: &NodeContext, metrics: &RaftMetrics<TypeConfig>, status: &mut NodeStatus) {
    // openraft's metrics are updated a moment after it has voted.
    let voted_since = status.term > metrics.current_term;
    status.term = status.term.max(metrics.current_term);
    let voters: Vec<u64> = metrics.membership_config.voter_ids().collect();
    if !voters.is_empty() {
        status.role = match metrics.state {
            // The node has voted in a newer term since openraft reported this state.
            ServerState::Leader | ServerState::Candidate if voted_since => Role::Follower,
            ServerState::Leader => Role::Leader,
            ServerState::Candidate => Role::Candidate,
            ServerState::Follower => Role::Follower,
            ServerState::Learner | ServerState::Shutdown => Role::Learner,
        };
        let live = ctx.consensus.live();
        let heard = voters.iter().filter(|id| live.contains(id)).count();
        status.voters = u32::try_from(voters.len()).unwrap_or_default();
        status.live = u32::try_from(heard).unwrap_or_default();
    }
    status.commit = index_or_zero(metrics.local_committed);
    status.snapshot = index_or_zero(metrics.snapshot);
    status.members = members(metrics);
    if status.role == Role::Follower && ctx.consensus.elections.is_pre_candidate() {
        status.role = Role::PreCandidate;
    }
    for peer in &mut status.peers {
        let matched = metrics.replication.as_ref().and_then(|all| {
            let newest = all.iter().rfind(|(id, _)| node_id_of(**id) == peer.node_id())?;
            newest.1.map(|id| id.index)
        });
        peer.matched = matched;
    }
    let ms = |age: Duration| u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
    if status.role == Role::Leader {
        let age = if voters.len() == 1 {
            Some(Duration::ZERO)
        } else {
            metrics.last_quorum_acked.map(|at| at.elapsed())
        };
        status.quorum_ack_age_ms = age.map(ms);
        status.leads_with_quorum = age.is_some_and(|age| age < LEASE);
        // A leader without a majority does not count.
        status.leader = status.leads_with_quorum.then_some(ctx.config().node_id);
    } else {
        status.heartbeat_age_ms = ctx.consensus.elections.leader_silence().map(ms);
        let other = metrics.current_leader.filter(|id| *id != ctx.consensus.raft_id());
        status.leader =
            other.map(node_id_of).filter(|leader| ctx.consensus.has_lease(*leader) && !voted_since);
    }
}

fn members(metrics: &RaftMetrics<TypeConfig>) -> Vec<MemberView> {
    let voters: BTreeSet<u64> = metrics.membership_config.voter_ids().collect();
    let view = |(id, node): (&u64, &Member)| MemberView {
        raft_id: *id,
        server: ServerAddress {
            seat: node.node_id.0,
            host: node.host.clone(),
            client: node.client,
            peer: node.peer,
        },
        voter: voters.contains(id),
        held: node.manual_promotion,
    };
    metrics.membership_config.nodes().map(view).collect()
}

/// Records changes of the leader, and adds the election statistics to the status.
fn follow(ctx: &NodeContext, history: &mut LeaderHistory, now: &mut NodeStatus) {
    let events = &ctx.events;
    let last_leader = ctx.consensus.elections.last_leader();
    let facts = LeaderFacts {
        now_ms: now_ms(),
        silence: ctx.consensus.elections.leader_silence(),
        has_ended: last_leader.is_some_and(|leader| ctx.consensus.leader_has_ended(leader)),
        why: ctx.consensus.why_no_leader(),
        campaigned: events.campaigned(now.term),
    };
    if let Some(term) = ctx.consensus.elections.transferred_term() {
        history.record_transfer(term);
    }
    let (changes, counts) = history.on_status(ctx.config().node_id, now, facts, Instant::now());
    if let Some(node_id) = now.leader {
        ctx.consensus.elections.record_leader(node_id);
    }
    if now.role == Role::Leader {
        // A single voter is elected without asking for votes.
        events.asks_for_votes(now.term);
    }
    if changes.iter().any(EventBuilder::is_new_leader) {
        events.end_campaign();
    }
    for event in changes {
        events.record(event);
    }
    let (started, refused) = events.counts();
    now.elections = ElectionCounts { started, refused, ..counts };
}

/// Records changes of the membership.
fn record_members(ctx: &NodeContext, before: &[MemberView], now: &NodeStatus) {
    let of = |members: &[MemberView], id| members.iter().find(|m| m.raft_id == id).cloned();
    let record = |member: &MemberView, what: &str| {
        let text =
            format!("server {} (Raft ID {}) {what}", member.server.node_id(), member.raft_id);
        let event = EventBuilder::new(now.term, EventKind::Member).peer(member.server.node_id());
        ctx.events.record(event.text(text));
    };
    // Members that were known when this node started are not reported.
    if before.is_empty() {
        return;
    }
    for member in &now.members {
        match of(before, member.raft_id) {
            None if member.voter => record(member, "is a voter"),
            None => record(member, "is a learner"),
            Some(old) if !old.voter && member.voter => record(member, "was promoted: it votes"),
            Some(old) if old.voter && !member.voter => record(member, "no longer votes"),
            Some(_) => {}
        }
    }
    for member in before.iter().filter(|member| of(&now.members, member.raft_id).is_none()) {
        record(member, "is no longer a member");
    }
}

/// On the leader, records which committed entries the other servers have acknowledged, to detect a
/// server that comes back with fewer.
fn record_acknowledged(ctx: &NodeContext) {
    let Some(raft) = ctx.consensus.raft() else { return };
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let (Some(all), Some(commit)) = (&metrics.replication, metrics.cluster_committed) else {
        return;
    };
    for (id, matched) in all {
        if let Some(matched) = matched {
            ctx.peer_checks.record_acknowledged(*id, LogIndex(matched.index.min(commit.index)));
        }
    }
}
