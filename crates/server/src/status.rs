//! Builds this server's status, and the answer that names the leader.

use super::context::ServerContext;
use super::federation::status;
use super::process;
use super::readiness::Readiness;
use bytes::Bytes;
use rustchat_chat::state::FORMAT;
use rustchat_chat::write::Registration;
use rustchat_os::clock::now_ms;
use rustchat_raft::TimingSummary;
use rustchat_raft::types::{ElectionCounts, NodeEvent};
use rustchat_report::reason::Reason;
use rustchat_store::disk::Disk;
use rustchat_wire::code::{Code, Role};
use rustchat_wire::message::{ServerMsg, Where};
use rustchat_wire::status::{Elections, Event, LastLeader, Load, Status};
use rustchat_wire::status_details::StatusDetails;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// The leader, as far as this server knows it.
#[must_use]
pub(super) fn leader(ctx: &ServerContext) -> ServerMsg {
    let status = ctx.status();
    let (cluster, generation) = ctx.setup.state.identity().unwrap_or_default();
    ServerMsg::Where(Where {
        cluster,
        cluster_name: ctx.setup.cluster_name.clone(),
        leader: status.leader.and_then(|node_id| ctx.address(node_id)),
        servers: ctx.servers(),
        term: status.term,
        generation,
    })
}

#[must_use]
pub(super) fn current(ctx: &ServerContext) -> Status {
    let node = ctx.status();
    let disk = ctx.store.disk();
    let syncs = ctx.node.syncs();
    let readiness = Readiness::of(&node, ctx.node.stop_reason().as_ref(), disk, syncs)
        .with(public_certificate(ctx))
        .with(ctx.setup.state.integrity().reason());
    let mark = ctx.store.checkpoint();
    let (cluster, generation) = ctx.setup.state.identity().unwrap_or_default();
    let (format, format_since_ms) = ctx.setup.state.read(|r| {
        let meta = r.state.meta();
        (meta.format, meta.format_since_ms)
    });
    let links = node.peers.iter().filter(|peer| peer.live).map(|peer| peer.seat);
    Status {
        seat: ctx.setup.node_id,
        role: Role::from(node.role).into(),
        term: node.term,
        vote: node.vote,
        last_term: node.last.map_or(0, |id| id.term),
        last_index: node.last.map_or(0, |id| id.index),
        commit: node.commit,
        // The state and its hash belong together: both come from the checkpoint.
        applied: mark.applied.map_or(0, |id| id.index),
        leader: node.leader,
        sessions: u32::try_from(ctx.hub.logged_in()).unwrap_or(u32::MAX),
        cluster,
        cluster_name: ctx.setup.cluster_name.clone(),
        generation,
        servers: ctx.servers(),
        voters: node.voters,
        live: node.live,
        store: ctx.store.kind().to_owned(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        snapshot_index: node.snapshot,
        hash: Bytes::copy_from_slice(&mark.hash),
        heartbeat_age_ms: node.heartbeat_age_ms,
        quorum_ack_age_ms: node.quorum_ack_age_ms,
        raft_id: node.raft_id,
        links: links.collect(),
        fsyncs: ctx.store.syncs(),
        resident_bytes: process::resident_bytes().unwrap_or(0),
        ready: Some(readiness.ready),
        reasons: readiness.reasons.iter().map(|reason| reason.code().to_owned()).collect(),
        why: readiness.why,
        now_ms: now_ms(),
        uptime_ms: ms(ctx.started.elapsed()),
        draining: node.draining,
        elections: elections(&node.elections),
        load: load(ctx, node.log_bytes, syncs, disk.unwrap_or_default().0),
        peers: node.peers,
        members: node.members,
        events: Vec::new(),
        build: process::build().to_owned(),
        certificate_until_ms: ctx.keys.as_ref().map(|identity| identity.keys().until_ms),
        clusters: status::link_views(ctx),
        format,
        known_format: FORMAT,
        format_since_ms,
        space: super::retention::status(ctx),
        registration: registration(ctx).to_owned(),
        backup_at_ms: ctx.last_backup.at_ms(),
        is_copy: super::backup::succession::is_copy(cluster),
        shards: Some(super::shard_status::shard_status(ctx)),
    }
}

#[must_use]
pub(super) fn details(ctx: &ServerContext) -> StatusDetails {
    StatusDetails { links: status::link_details(ctx), old_data: ctx.old_data.names() }
}

/// The status with the events after this ID, as many as fit into one answer.
#[must_use]
pub(super) fn answer(ctx: &ServerContext, events_after: Option<u64>) -> Status {
    let mut status = current(ctx);
    if let Some(after) = events_after {
        let new = ctx.node.events_after(after);
        status.events = new.iter().map(|e| event(ctx.setup.node_id, e)).collect();
    }
    status
}

/// The protocol form of an event.
#[must_use]
pub(super) fn event(node_id: u32, e: &NodeEvent) -> Event {
    Event {
        id: e.id,
        at_ms: e.at_ms,
        seat: node_id,
        term: e.term,
        kind: e.kind.into(),
        peer: e.peer,
        granted: e.granted,
        cause: e.cause.map(Code::from).unwrap_or_default(),
        took_ms: e.took.map(ms),
        text: e.text.clone(),
        same_leader: e.same_leader,
    }
}

fn public_certificate(ctx: &ServerContext) -> Option<(Reason, String)> {
    let warning = ctx.public_certificate.as_ref()?.expiry_warning(now_ms() / 1000)?;
    Some((Reason::TlsCertExpiring, warning))
}

fn registration(ctx: &ServerContext) -> &'static str {
    match ctx.setup.state.read(|r| r.state.meta().registration) {
        Registration::Open => "open",
        Registration::Invite => "invite",
        Registration::Closed => "closed",
    }
}

fn elections(e: &ElectionCounts) -> Elections {
    Elections {
        started: e.started.values().sum(),
        won: e.won,
        changes: e.changes,
        changes_15m: e.changes_15m,
        leaderless_ms: e.leaderless.map(ms),
        leaderless_total_ms: ms(e.leaderless_total),
        last_leader: e.last_leader.map(|last| LastLeader {
            seat: last.node_id,
            term: last.term,
            lost_at_ms: last.lost_at_ms,
            cause: last.cause.into(),
        }),
    }
}

fn load(ctx: &ServerContext, log_bytes: u64, syncs: TimingSummary, disk: Disk) -> Load {
    let us = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
    Load {
        cpu_ms: process::cpu_ms().unwrap_or(0),
        disk_free: disk.free,
        disk_total: disk.total,
        fsync_p99_us: syncs.p99.map(us),
        fsync_pending_ms: syncs.pending.map(ms),
        commit_p99_us: ctx.node.commits().p99.map(us),
        log_bytes,
        snapshot_at_ms: None,
        accepted: ctx.counts.accepted.load(Ordering::Relaxed),
        delivered: ctx.counts.delivered.load(Ordering::Relaxed),
    }
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
