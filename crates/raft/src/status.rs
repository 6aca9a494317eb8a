//! Keeps the node's status up to date, and records changes of the leader and of the membership as
//! events.

use super::consensus::Raft;
use super::context::NodeContext;
use super::events::EventBuilder;
use super::leadership::{LeaderFacts, LeaderHistory};
use super::node_status::NodeStatus;
use super::speed_meter::SpeedMeter;
use super::timing::millis;
use super::type_config::{TypeConfig, index_or_zero};
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::{Instant as _, RaftMetrics, ServerState};
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::limits;
use rustchat_os::clock::now_ms;
use rustchat_wire::code::{EventKind, Role};
use rustchat_wire::message::ServerAddress;
use rustchat_wire::raft::Member;
use rustchat_wire::status::{Elections, MemberView, PeerView};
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
    let mut meter = SpeedMeter::default();
    let runtime = tokio::runtime::Handle::current().metrics();
    let tasks = metrics::gauge!("rustchat_tasks", "runtime" => "consensus");
    loop {
        tasks.set(u32::try_from(runtime.num_alive_tasks()).unwrap_or(u32::MAX));
        let urgent = next_urgent_change(&ctx);
        let progress = next_progress(&ctx);
        ctx.conditions.update_disk_space();
        let mut now = current(&ctx);
        meter.update(&ctx, &now);
        now.is_slow = ctx.consensus.speed.figures().is_slow;
        follow(&ctx, &mut history, &mut now);
        if now.members != members {
            record_members(&ctx, &members, &now);
            members.clone_from(&now.members);
        }
        record_acknowledged(&ctx);
        let has_leader = now.leader.is_some();
        ctx.conditions.set_has_leader(has_leader);
        ctx.conditions.set_reaches_majority(2 * now.live > now.voters);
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

/// Completes once the role, the connections or this node's part in elections have changed since this
/// call.
fn next_urgent_change(ctx: &NodeContext) -> impl Future<Output = ()> {
    let mut role = ctx.consensus.watch_role();
    let peers = ctx.consensus.mesh().map(|mesh| mesh.peers());
    async move {
        tokio::select! {
            Ok(()) = role.changed() => {}
            Some(()) = async { peers?.changed().await.ok() } => {}
            () = ctx.consensus.elections.status_changed.notified() => {}
        }
    }
}

/// Completes once any of openraft's metrics has changed since this call.
fn next_progress(ctx: &NodeContext) -> impl Future<Output = ()> + use<> {
    let mut metrics = ctx.consensus.raft().map(Raft::metrics);
    // openraft hands out clones of a receiver that nobody reads, so a clone starts with an unseen
    // value. Mark it as seen.
    if let Some(metrics) = &mut metrics {
        drop(metrics.borrow_and_update());
    }
    async move {
        if async { metrics?.changed().await.ok() }.await.is_none() {
            std::future::pending().await
        }
    }
}

/// The node's current status.
pub(super) fn current(ctx: &NodeContext) -> NodeStatus {
    let live = ctx.consensus.live();
    let position = |node_id| Some((node_id, ctx.conditions.position_of(node_id)?));
    let time = ctx.conditions.time();
    let log_ahead_s = ctx.consensus.applied.facts().time_ms.saturating_sub(time.now_ms()) / 1000;
    let mut status = NodeStatus {
        // Until the cluster is founded, the servers of `nodes.conf` count as voters.
        role: if ctx.config().rejoin { Role::Learner } else { Role::Follower },
        vote: ctx.store.vote().filter(|v| v.term > 0).map(|v| v.node.node_id()),
        term: ctx.store.vote().map_or(0, |v| v.term),
        last: ctx.store.bounds().last,
        applied: ctx.consensus.applied.index(),
        lag: ctx.conditions.lag(),
        raft_id: ctx.consensus.raft_id(),
        stopped: ctx.stop.reason().map(|reason| reason.to_string()),
        voters: u32::try_from(ctx.config().nodes.len()).unwrap_or_default(),
        live: u32::try_from(live.len()).unwrap_or_default(),
        peers: peers(ctx, &live),
        positions: live.iter().filter_map(|id| position(id.node_id())).collect(),
        announced_addresses: ctx.consensus.announced_addresses(),
        draining: ctx.consensus.elections.draining(),
        log_bytes: ctx.log_size.since_snapshot(),
        lacks_space: ctx.conditions.lacks_space(),
        disk_space: ctx.conditions.disk_space(),
        clock_off_s: time.off.map(|ms| ms / 1000),
        log_ahead_s: (log_ahead_s > limits::CLOCK_JUMP.as_secs()).then_some(log_ahead_s),
        ..NodeStatus::default()
    };
    if let Some(metrics) = ctx.consensus.metrics() {
        running(ctx, &metrics, &mut status);
    }
    status
}

/// The other servers, as the mesh sees them.
fn peers(ctx: &NodeContext, live: &BTreeSet<RaftId>) -> Vec<PeerView> {
    let mesh = ctx.consensus.mesh();
    let refusals = mesh.as_ref().map(|mesh| mesh.refusals().borrow().clone()).unwrap_or_default();
    let us = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
    let view = |node_id: NodeId| {
        let health = mesh.as_ref().and_then(|mesh| mesh.health(node_id));
        PeerView {
            node_id,
            live: live.iter().any(|id| id.node_id() == node_id),
            heard_ms: health.map(|health| millis(health.heard.elapsed())),
            round_trip_us: health.and_then(|health| health.round_trip).map(us),
            matched: None,
            refusal: refusals.get(&node_id).map(|r| r.reason.text.clone()).unwrap_or_default(),
        }
    };
    // A server that is in nodes.conf only is listed only while it is connected.
    let members = ctx.consensus.membership();
    let member = |view: &PeerView| match &members {
        Some(members) if members.nodes().next().is_some() => {
            view.live || members.nodes().any(|(id, _)| id.node_id() == view.node_id)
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
    let voters: Vec<RaftId> = metrics.membership_config.voter_ids().collect();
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
        peer.matched = metrics.replication.as_ref().and_then(|all| {
            let newest = all.iter().rfind(|(id, _)| id.node_id() == peer.node_id)?;
            newest.1.map(|id| LogIndex(id.index))
        });
    }
    if status.role == Role::Leader {
        let age = if voters.len() == 1 {
            Some(Duration::ZERO)
        } else {
            metrics.last_quorum_acked.map(|at| at.elapsed())
        };
        status.quorum_ack_age_ms = age.map(millis);
        status.leads_with_quorum = age.is_some_and(|age| ctx.consensus.has_quorum(age))
            && !ctx.consensus.elections.has_ended(metrics.current_term);
        // A leader without a majority does not count.
        status.leader = status.leads_with_quorum.then_some(ctx.config().node_id);
    } else {
        status.heartbeat_age_ms = ctx.consensus.elections.leader_silence().map(millis);
        let other = metrics.current_leader.filter(|id| *id != ctx.consensus.raft_id());
        status.leader = other
            .map(RaftId::node_id)
            .filter(|leader| ctx.consensus.has_lease(*leader) && !voted_since);
    }
}

fn members(metrics: &RaftMetrics<TypeConfig>) -> Vec<MemberView> {
    let voters: BTreeSet<RaftId> = metrics.membership_config.voter_ids().collect();
    let view = |(id, node): (&RaftId, &Member)| MemberView {
        raft_id: *id,
        server: ServerAddress {
            node_id: node.node_id,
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
        is_stopping: ctx.stop.reason().is_some(),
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
        ctx.consensus.elections.record_leading(now.term);
        // A single voter is elected without asking for votes.
        events.asks_for_votes(now.term);
    }
    if changes.iter().any(EventBuilder::is_new_leader) {
        events.end_campaign();
    }
    for event in changes {
        events.record(event);
    }
    now.election_causes = events.causes();
    now.elections = Elections { started: now.election_causes.started.values().sum(), ..counts };
}

/// Records changes of the membership.
fn record_members(ctx: &NodeContext, before: &[MemberView], now: &NodeStatus) {
    let of = |members: &[MemberView], id| members.iter().find(|m| m.raft_id == id).cloned();
    let record = |member: &MemberView, what: &str| {
        let text = format!("server {} (Raft ID {}) {what}", member.server.node_id, member.raft_id);
        let event = EventBuilder::new(now.term, EventKind::Member).peer(member.server.node_id);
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
