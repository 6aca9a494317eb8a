//! Builds this server's status, and the answer that names the leader.

use super::federation::status as links;
use super::gateway::GatewayReporter;
use super::handle::ServerHandle;
use super::hub::Hub;
use super::last_backup::LastBackup;
use super::old_data::OldData;
use super::process;
use super::readiness::Readiness;
use super::shards::Shards;
use super::web::WebUrls;
use bytes::Bytes;
use rustchat_chat::ids::NodeId;
use rustchat_chat::rows::Registration;
use rustchat_chat::state::FORMAT;
use rustchat_federation::LinkStatuses;
use rustchat_net::tls::PublicCertificate;
use rustchat_os::clock::now_ms;
use rustchat_raft::{ElectionCounts, Founders, NodeEvent, NodeStatus, TimingSummary};
use rustchat_report::reason::Reason;
use rustchat_store::disk::Disk;
use rustchat_wire::code::{Code, Role};
use rustchat_wire::message::{ServerMsg, Where};
use rustchat_wire::status::{Elections, Event, LastLeader, Load, Status};
use rustchat_wire::status_details::StatusDetails;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// The parts of a server that its status describes.
pub(crate) struct StatusReporter {
    pub server: ServerHandle,
    pub hub: Hub,
    pub shards: Arc<Shards>,
    pub link_statuses: LinkStatuses,
    pub counts: Arc<MessageCounts>,
    pub last_backup: LastBackup,
    pub old_data: Arc<OldData>,
    pub public_certificates: Vec<Arc<PublicCertificate>>,
    pub gateways: Arc<GatewayReporter>,
    pub web_urls: Arc<WebUrls>,
    /// When this process started.
    pub started: Instant,
    pub founders: Founders,
    pub reload_failed: watch::Receiver<bool>,
}

/// Message counts since the node started.
#[derive(Debug, Default)]
pub(crate) struct MessageCounts {
    /// Sent by clients of this server and committed.
    pub accepted: AtomicU64,
    /// Pushed to clients of this server.
    pub delivered: AtomicU64,
}

/// The leader, as far as this server knows it.
pub(super) fn leader(server: &ServerHandle) -> ServerMsg {
    let node = server.node_status();
    let (cluster, generation) = server.state.identity().unwrap_or_default();
    ServerMsg::Where(Where {
        cluster,
        cluster_name: server.cluster_name.clone(),
        leader: node.leader.and_then(|node_id| server.address(node_id)),
        servers: server.servers(),
        term: node.term,
        generation,
    })
}

pub(super) fn current(reporter: &StatusReporter) -> Status {
    let node = reporter.server.node_status();
    let disk = reporter.server.store.disk();
    let syncs = reporter.server.node.syncs();
    let mut readiness =
        Readiness::of(&node, reporter.server.node.stop_reason().as_ref(), disk, syncs)
            .with(public_certificate(reporter))
            .with(reporter.gateways.finding())
            .with(failed_reload(reporter))
            .with(not_created(reporter, &node))
            .with(super::repair::finding(&reporter.server))
            .with(reporter.server.state.integrity.reason());
    // Without a text: it is about other servers, and `status` shows it for those that it misses.
    readiness
        .reasons
        .extend(lacks_servers_since_restore(reporter, &node).then_some(Reason::NotJoined));
    let mark = reporter.server.store.checkpoint();
    let (cluster, generation) = reporter.server.state.identity().unwrap_or_default();
    let (format, format_since_ms) = reporter.server.state.read(|r| {
        let meta = r.state.meta();
        (meta.format, meta.format_since_ms)
    });
    let load = load(reporter, &node, syncs, disk.unwrap_or_default().0);
    let live_peers = node.peers.iter().filter(|peer| peer.live).map(|peer| peer.seat);
    Status {
        seat: reporter.server.node_id.0,
        role: Role::from(node.role).into(),
        term: node.term,
        vote: node.vote.map(|vote| vote.0),
        last_term: node.last.map_or(0, |id| id.term),
        last_index: node.last.map_or(0, |id| id.index.0),
        commit: node.commit.0,
        // The state and its hash belong together: both come from the checkpoint.
        applied: mark.applied.map_or(0, |id| id.index.0),
        leader: node.leader.map(|leader| leader.0),
        sessions: u32::try_from(reporter.hub.logged_in()).unwrap_or(u32::MAX),
        cluster,
        cluster_name: reporter.server.cluster_name.clone(),
        generation,
        servers: reporter.server.servers(),
        voters: node.voters,
        live: node.live,
        store: reporter.server.store.kind().to_owned(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        snapshot_index: node.snapshot.0,
        hash: Bytes::copy_from_slice(&mark.hash),
        heartbeat_age_ms: node.heartbeat_age_ms,
        quorum_ack_age_ms: node.quorum_ack_age_ms,
        raft_id: node.raft_id,
        links: live_peers.collect(),
        fsyncs: reporter.server.store.syncs(),
        resident_bytes: process::resident_bytes().unwrap_or(0),
        ready: Some(readiness.ready),
        reasons: readiness.reasons.iter().map(|reason| reason.code().to_owned()).collect(),
        why: readiness.why,
        now_ms: now_ms(),
        uptime_ms: ms(reporter.started.elapsed()),
        draining: node.draining,
        elections: elections(&node.elections),
        load,
        peers: node.peers,
        members: node.members,
        events: Vec::new(),
        build: process::build().to_owned(),
        certificate_until_ms: reporter
            .server
            .keys
            .as_ref()
            .map(|identity| identity.keys().until_ms),
        clusters: links::link_views(&reporter.server.state, &reporter.link_statuses),
        format,
        known_format: FORMAT,
        format_since_ms,
        space: super::retention::status(&reporter.server),
        registration: registration(&reporter.server).to_owned(),
        backup_at_ms: reporter.last_backup.at_ms(),
        is_copy: super::backup::succession::is_copy(cluster),
        shards: Some(super::shard_status::shard_status(&reporter.shards)),
    }
}

pub(super) fn details(reporter: &StatusReporter) -> StatusDetails {
    let lag = reporter.server.node.status().borrow().lag;
    StatusDetails {
        lag_ms: Some(ms(lag.time)),
        lag_bytes: Some(lag.bytes),
        links: links::link_details(&reporter.server.state),
        old_data: reporter.old_data.names(),
        last_backup: reporter.last_backup.newest(),
        irc: None,
        web_urls: reporter.web_urls.own(),
        gateways: reporter.gateways.statuses(),
    }
}

/// The status with the events after this ID, as many as fit into one answer.
pub(super) fn answer(reporter: &StatusReporter, events_after: Option<u64>) -> Status {
    let mut reported = current(reporter);
    if let Some(after) = events_after {
        let new = reporter.server.node.events_after(after);
        reported.events = new.iter().map(|e| event(reporter.server.node_id, e)).collect();
    }
    reported
}

/// The protocol form of an event.
pub(super) fn event(node_id: NodeId, e: &NodeEvent) -> Event {
    Event {
        id: e.id,
        at_ms: e.at_ms,
        seat: node_id.0,
        term: e.term,
        kind: e.kind.into(),
        peer: e.peer.map(|peer| peer.0),
        granted: e.granted,
        cause: e.cause.map(Code::from).unwrap_or_default(),
        took_ms: e.took.map(ms),
        text: e.text.clone(),
        same_leader: e.same_leader,
    }
}

fn public_certificate(reporter: &StatusReporter) -> Option<(Reason, String)> {
    let mut all = reporter.public_certificates.iter();
    let warning = all.find_map(|certificate| certificate.expiry_warning(now_ms() / 1000))?;
    Some((Reason::TlsCertExpiring, warning))
}

fn failed_reload(reporter: &StatusReporter) -> Option<(Reason, String)> {
    let text = "it runs with its earlier settings: see `rustchat config check` there";
    reporter.reload_failed.borrow().then(|| (Reason::ReloadFailed, text.to_owned()))
}

fn not_created(reporter: &StatusReporter, node: &NodeStatus) -> Option<(Reason, String)> {
    // A cluster gets its ID a moment after its first election.
    let server = &reporter.server;
    let has_id = server.store.identity().cluster.is_some() || server.state.identity().is_some();
    if has_id || node.role == rustchat_raft::Role::Learner {
        return None;
    }
    let servers = match reporter.founders {
        Founders::All => "all servers run",
        Founders::Majority if !server.node.knows_cluster_id() => "a majority runs",
        Founders::Majority | Founders::Nobody => return None,
    };
    let text = format!("the cluster is created once {servers} with the same nodes.conf");
    Some((Reason::NotCreated, text))
}

/// Whether `nodes.conf` lists servers that are no members of this restored cluster.
fn lacks_servers_since_restore(reporter: &StatusReporter, node: &NodeStatus) -> bool {
    let is_successor = reporter.server.state.read(|r| {
        let meta = r.state.meta();
        !meta.former.is_empty() && !super::backup::succession::is_copy(meta.cluster)
    });
    let is_member = |node_id| node.members.iter().any(|member| member.server.node_id() == node_id);
    is_successor && !reporter.server.configured_servers.iter().all(|one| is_member(one.node_id()))
}

fn registration(server: &ServerHandle) -> &'static str {
    match server.state.read(|r| r.state.meta().registration) {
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
            seat: last.node_id.0,
            term: last.term,
            lost_at_ms: last.lost_at_ms,
            cause: last.cause.into(),
        }),
    }
}

fn load(reporter: &StatusReporter, node: &NodeStatus, syncs: TimingSummary, disk: Disk) -> Load {
    let us = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
    Load {
        cpu_ms: process::cpu_ms().unwrap_or(0),
        disk_free: disk.free,
        disk_total: disk.total,
        fsync_p99_us: syncs.p99.map(us),
        fsync_pending_ms: syncs.pending.map(ms),
        commit_p99_us: reporter.server.node.commits().p99.map(us),
        log_bytes: node.log_bytes,
        snapshot_at_ms: node.snapshot_at_ms,
        accepted: reporter.counts.accepted.load(Ordering::Relaxed),
        delivered: reporter.counts.delivered.load(Ordering::Relaxed),
    }
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
