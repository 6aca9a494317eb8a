//! Builds this server's status, and the answer that names the leader.

pub(crate) mod backup_job;
pub(crate) mod commits;
mod gap_cache;
pub(crate) mod last_backup;
pub(crate) mod old_data;
pub(crate) mod paging;
mod process;
pub(crate) mod readiness;

use crate::federation::status as links;
use crate::gateway::{GatewayAddress, GatewayReporter};
use crate::handle::ServerHandle;
use crate::hub::Hub;
use crate::irc::access::irc_server;
use crate::push::Pusher;
use crate::shards::Shards;
use crate::succession::is_copy;
use crate::web::urls::WebUrls;
use backup_job::BackupJob;
use bytes::Bytes;
use commits::CommitProgress;
use gap_cache::GapCache;
use last_backup::LastBackup;
use old_data::OldData;
use paging::{LISTED_GAPS, PagingCheck};
use readiness::Readiness;
use rustchat_chat::ids::{Format, LogIndex};
use rustchat_chat::rows::Registration;
use rustchat_federation::LinkStatuses;
use rustchat_net::tls::PublicCertificate;
use rustchat_os::clock::now_ms;
use rustchat_raft::{Founders, NodeStatus, TimingSummary};
use rustchat_report::paging::Gap;
use rustchat_report::reason::Reason;
use rustchat_store::disk::{Disk, DiskSpace};
use rustchat_wire::code::Role;
use rustchat_wire::message::{Reply, Where};
use rustchat_wire::status::{FailingHost, Load, PagingGap, PushStatus, SearchIndexStatus, Status};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// Users choose the hosts of their subscriptions, and a status must fit into one frame.
const FAILING_HOSTS: usize = 8;

/// The parts of a server that its status describes.
pub(crate) struct StatusReporter {
    pub server: ServerHandle,
    pub hub: Hub,
    pub shards: Arc<Shards>,
    pub link_statuses: LinkStatuses,
    pub counts: Arc<MessageCounts>,
    pub commit_progress: CommitProgress,
    pub last_backup: LastBackup,
    pub backup_job: Arc<BackupJob>,
    pub old_data: Arc<OldData>,
    pub public_certificates: Vec<Arc<PublicCertificate>>,
    pub gateways: Arc<GatewayReporter>,
    pub irc_gateway: Option<GatewayAddress>,
    pub web_urls: Arc<WebUrls>,
    /// When this process started.
    pub started: Instant,
    pub founders: Founders,
    pub reload_failed: watch::Receiver<bool>,
    pub push: Arc<Pusher>,
    pub gaps: GapCache,
    pub search_index: watch::Receiver<Option<SearchIndexStatus>>,
}

impl StatusReporter {
    pub(crate) fn check_paging<T>(&self, read: impl FnOnce(PagingCheck<'_>) -> T) -> T {
        let is_push_on = self.push.config.is_on;
        let now_ms = self.server.node.now_ms();
        self.server.state.read(|r| read(PagingCheck { state: &r.state, is_push_on, now_ms }))
    }

    pub(crate) fn recent_gaps(&self) -> Arc<[Gap]> {
        self.check_paging(|check| self.gaps.get(check))
    }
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
pub(super) fn leader(server: &ServerHandle) -> Reply {
    let node = server.node_status();
    let (cluster, generation) = server.state.identity().unwrap_or_default();
    Reply::Where(Where {
        cluster,
        cluster_name: server.cluster_name.clone(),
        leader: node.leader.and_then(|node_id| server.address(node_id)),
        servers: server.servers(),
        term: node.term,
        generation,
        far_apart: server.is_far_apart(),
    })
}

pub(super) fn current(reporter: &StatusReporter) -> Status {
    let node = reporter.server.node_status();
    let disk = reporter.server.store.disk();
    let syncs = reporter.server.node.syncs();
    let readiness = readiness(reporter, &node, disk, syncs);
    let checkpoint = reporter.server.store.checkpoint();
    let (cluster, generation) = reporter.server.state.identity().unwrap_or_default();
    let (format, format_since_ms) = reporter.server.state.read(|r| {
        let meta = r.state.meta();
        (meta.format, meta.format_since_ms)
    });
    let load = load(reporter, &node, syncs, disk.unwrap_or_default().0);
    let live_peers = node.peers.iter().filter(|peer| peer.live).map(|peer| peer.node_id);
    Status {
        node_id: reporter.server.node_id,
        role: node.role.into(),
        term: node.term,
        vote: node.vote,
        last_term: node.last.map_or(0, |id| id.term),
        last_index: node.last.map_or(LogIndex::ZERO, |id| id.index),
        commit: node.commit,
        // The state and its hash belong together: both come from the checkpoint.
        applied: checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index),
        leader: node.leader,
        sessions: u32::try_from(reporter.hub.logged_in()).unwrap_or(u32::MAX),
        cluster,
        cluster_name: reporter.server.cluster_name.clone(),
        generation,
        servers: reporter.server.servers(),
        voters: node.voters,
        live: node.live,
        store: reporter.server.store.kind().to_owned(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        snapshot_index: node.snapshot,
        hash: Bytes::copy_from_slice(&checkpoint.hash),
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
        elections: node.elections,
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
        format: (format != Format::ZERO).then_some(format),
        known_format: Some(Format::CURRENT),
        format_since_ms,
        space: super::retention::status(&reporter.server),
        registration: registration(&reporter.server).to_owned(),
        backup_at_ms: reporter.last_backup.at_ms(),
        is_copy: is_copy(cluster),
        shards: Some(reporter.shards.status()),
        lag_ms: Some(ms(node.lag.time)),
        lag_bytes: Some(node.lag.bytes),
        old_data: reporter.old_data.names(),
        last_backup: reporter.last_backup.newest(),
        backup_job: Some(
            reporter.server.state.read(|r| reporter.backup_job.status(&r.state, now_ms())),
        ),
        irc: reporter.irc_gateway.map(|address| irc_server(&reporter.server, address)),
        web_urls: reporter.web_urls.own(),
        gateways: reporter.gateways.statuses(),
        push: Some(push(reporter)),
        search_index: reporter.search_index.borrow().clone(),
    }
}

fn readiness(
    reporter: &StatusReporter,
    node: &NodeStatus,
    disk: Option<(Disk, DiskSpace)>,
    syncs: TimingSummary,
) -> Readiness {
    let wait = reporter.server.node.commit_wait();
    let [slow, stalled] = reporter.commit_progress.findings(wait, node.applied, Instant::now());
    let mut readiness =
        Readiness::of(node, reporter.server.node.stop_reason().as_ref(), disk, syncs)
            .with(slow)
            .with(stalled)
            .with(public_certificate(reporter))
            .with(reporter.gateways.finding())
            .with(rejected_key_file(reporter))
            .with(failed_reload(reporter))
            .with(not_created(reporter, node))
            .with(super::repair::finding(&reporter.server))
            .with(reporter.server.state.integrity.reason());
    // Without a text: it is about other servers, and `status` shows it for those that it misses.
    readiness
        .reasons
        .extend(lacks_servers_since_restore(reporter, node).then_some(Reason::NotJoined));
    readiness
}

/// The status with the events after this ID, as many as fit into one answer.
pub(super) fn answer(reporter: &StatusReporter, events_after: Option<u64>) -> Status {
    let mut reported = current(reporter);
    if let Some(after) = events_after {
        reported.events = reporter.server.node.events_after(after);
    }
    reported
}

fn public_certificate(reporter: &StatusReporter) -> Option<(Reason, String)> {
    let mut all = reporter.public_certificates.iter();
    let warning = all.find_map(|certificate| certificate.expiry_warning(now_ms() / 1000))?;
    Some((Reason::TlsCertExpiring, warning))
}

fn rejected_key_file(reporter: &StatusReporter) -> Option<(Reason, String)> {
    let text = "it rejected its key file and still uses the old certificate: see its log";
    let identity = reporter.server.keys.as_ref()?;
    identity.has_reload_failed().then(|| (Reason::TlsRenewalFailed, text.to_owned()))
}

fn push(reporter: &StatusReporter) -> PushStatus {
    let failing = reporter.push.failing().into_iter().take(FAILING_HOSTS);
    let gaps = reporter.recent_gaps();
    // A status needs no login, so it names no user, team, webhook or room.
    let anonymous = |gap: &Gap| PagingGap {
        kind: gap.kind.code().to_owned(),
        pages_nobody: gap.pages_nobody,
        ..PagingGap::default()
    };
    let on_old_keys = reporter.server.state.read(|r| r.state.old_key_subscriptions().count());
    PushStatus {
        old_key_subscriptions: u32::try_from(on_old_keys).unwrap_or(u32::MAX),
        is_on: reporter.push.config.is_on,
        is_paused: reporter.server.state.read(|r| r.state.meta().push.is_paused),
        failing: failing.map(|(host, why)| FailingHost { host: host.to_string(), why }).collect(),
        gaps: gaps.iter().take(LISTED_GAPS).map(anonymous).collect(),
        more_gaps: u32::try_from(gaps.len().saturating_sub(LISTED_GAPS)).unwrap_or(u32::MAX),
    }
}

fn failed_reload(reporter: &StatusReporter) -> Option<(Reason, String)> {
    let text = "it runs with its earlier settings: see `rustchat config check` there";
    reporter.reload_failed.borrow().then(|| (Reason::ReloadFailed, text.to_owned()))
}

fn not_created(reporter: &StatusReporter, node: &NodeStatus) -> Option<(Reason, String)> {
    // A cluster gets its ID a moment after its first election.
    let server = &reporter.server;
    let has_id = server.store.identity().cluster.is_some() || server.state.identity().is_some();
    if has_id || node.role == Role::Learner {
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
        !meta.former.is_empty() && !is_copy(meta.cluster)
    });
    let is_member = |node_id| node.members.iter().any(|member| member.server.node_id == node_id);
    is_successor && !reporter.server.configured_servers.iter().all(|one| is_member(one.node_id))
}

fn registration(server: &ServerHandle) -> &'static str {
    match server.state.read(|r| r.state.meta().registration) {
        Registration::Open => "open",
        Registration::Invite => "invite",
        Registration::Closed => "closed",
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
