//! Handles and facts that several parts of a node share.

use super::conditions::Conditions;
use super::election::RETRY;
use super::events::Events;
use super::log_size::LogSize;
use super::peers::{Mesh, Resolver};
use super::presence::PresenceInbox;
use super::requests::RequestInbox;
use super::snapshot_source::SnapshotSource;
use super::state_machine::{Applied, StateMachine};
use super::stop::StopSignal;
use super::timing::Timing;
use super::type_config::{RaftStoredMembership, TypeConfig};
use super::types::Cause;
use super::{NodeConfig, RaftConfig, addresses};
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::{Instant as _, RaftMetrics, ServerState};
use rustchat_store::Store;
use rustchat_store::disk::DiskRoom;
use rustchat_wire::message::ServerAddress;
use rustchat_wire::peer::PeerHello;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::{Notify, watch};

pub(super) type Raft = openraft::Raft<TypeConfig, StateMachine>;

/// Leader lease, counted from the last acknowledgement by a majority: three heartbeats.
pub(super) const LEASE: Duration = Duration::from_millis(1500);

/// A server that was removed from the cluster stays connected for this long.
const REMOVED_PEER_TIME: Duration = Duration::from_secs(1);

/// The node ID that a Raft ID belongs to.
pub fn node_id_of(raft_id: u64) -> u32 {
    u32::try_from(raft_id % 1000).unwrap_or_default()
}

/// Who leads, and so where proposals and reads go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Leader {
    /// This node leads and has applied an entry of its own term.
    ThisNode,
    /// This node was elected, but has not applied its predecessors' entries yet.
    Electing,
    /// The server with this node ID leads.
    Other(u32),
    /// No leader is known.
    None,
}

pub(super) struct NodeContext {
    pub config: RaftConfig,
    pub store: Arc<dyn Store>,
    pub stop: StopSignal,
    pub events: Events,
    /// Looks up the addresses of the other servers.
    pub names: Resolver,
    pub applied: Arc<Applied>,
    pub log_size: Arc<LogSize>,
    /// How long entries take to become durable here.
    pub syncs: Timing,
    /// How long this leader's entries take from the queue until they are applied.
    pub commits: Timing,
    pub conditions: Conditions,
    /// Signals changes of the status that neither openraft nor the mesh reports.
    pub status_changed: Notify,
    pub presence: PresenceInbox,
    pub snapshot_source: OnceLock<Box<dyn SnapshotSource>>,
    pub requests: RequestInbox,
    raft_id: AtomicU64,
    admitted: AtomicBool,
    mesh: Mutex<Option<Mesh>>,
    raft: OnceLock<Raft>,
    running: watch::Sender<bool>,
    leader_heard: Mutex<Option<Instant>>,
    acknowledged: Mutex<BTreeMap<u64, u64>>,
    seen_peers: Mutex<BTreeMap<u32, SeenPeer>>,
    led_by: Mutex<Option<u32>>,
    voted_for: Mutex<Option<(u64, Instant)>>,
    pre_votes: AtomicUsize,
    draining: AtomicBool,
    transferred_term: AtomicU64,
    membership_since: Mutex<Instant>,
    /// The format that this leader is about to propose; 0: none.
    next_format: AtomicU32,
}

/// A data directory that was seen under a node ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct SeenPeer {
    raft_id: u64,
    incarnation: [u8; 16],
}

impl NodeContext {
    pub(super) fn new(
        config: RaftConfig,
        store: Arc<dyn Store>,
        stop: StopSignal,
        applied: Arc<Applied>,
        log_size: Arc<LogSize>,
    ) -> Self {
        Self {
            raft_id: AtomicU64::new(config.raft_id),
            admitted: AtomicBool::new(false),
            store,
            stop,
            events: Events::new(config.dir.as_deref()),
            names: Resolver::new(config.dir.as_ref().map(|dir| dir.join("addresses"))),
            applied,
            log_size,
            syncs: Timing::new("rustchat_storage_fsync_duration_seconds"),
            commits: Timing::new("rustchat_raft_commit_duration_seconds"),
            conditions: Conditions::default(),
            status_changed: Notify::new(),
            presence: PresenceInbox::default(),
            snapshot_source: OnceLock::new(),
            requests: RequestInbox::default(),
            mesh: Mutex::new(None),
            raft: OnceLock::new(),
            running: watch::Sender::new(false),
            leader_heard: Mutex::new(None),
            acknowledged: Mutex::new(BTreeMap::new()),
            seen_peers: Mutex::new(BTreeMap::new()),
            led_by: Mutex::new(None),
            voted_for: Mutex::new(None),
            pre_votes: AtomicUsize::new(0),
            draining: AtomicBool::new(config.draining),
            transferred_term: AtomicU64::new(0),
            membership_since: Mutex::new(Instant::now()),
            next_format: AtomicU32::new(0),
            config,
        }
    }

    pub(super) fn raft_id(&self) -> u64 {
        self.raft_id.load(Ordering::Relaxed)
    }

    /// Sets the Raft ID under which the node was admitted.
    pub(super) fn admit(&self, id: u64) {
        self.raft_id.store(id, Ordering::Relaxed);
        self.admitted.store(true, Ordering::Relaxed);
    }

    /// What may be written to this server's own disk.
    pub(super) fn own_room(&self) -> DiskRoom {
        self.store.disk().map_or(DiskRoom::Enough, |(_, room)| room)
    }

    /// The connections to the other servers, while there are any.
    pub(super) fn mesh(&self) -> Option<Mesh> {
        self.mesh.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn set_mesh(&self, mesh: Option<Mesh>) {
        *self.mesh.lock().unwrap_or_else(PoisonError::into_inner) = mesh;
    }

    /// openraft's handle, once it runs.
    pub(super) fn raft(&self) -> Option<&Raft> {
        self.raft.get()
    }

    /// Sets openraft's handle, once it runs. Later calls have no effect.
    pub(super) fn set_raft(&self, raft: Raft) {
        drop(self.raft.set(raft));
        self.running.send_replace(true);
    }

    /// Waits until openraft runs.
    pub(super) async fn wait_for_raft(&self) -> Option<&Raft> {
        let mut running = self.running.subscribe();
        running.wait_for(|runs| *runs).await.ok()?;
        self.raft()
    }

    pub(super) fn metrics(&self) -> Option<RaftMetrics<TypeConfig>> {
        self.raft().map(|raft| raft.metrics().borrow_watched().clone())
    }

    /// Notes that the leader was heard just now.
    pub(super) fn note_leader_heard(&self) {
        *self.leader_heard.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        self.status_changed.notify_one();
    }

    /// Time since the leader was last heard.
    pub(super) fn leader_silence(&self) -> Option<Duration> {
        self.leader_heard.lock().unwrap_or_else(PoisonError::into_inner).map(|at| at.elapsed())
    }

    /// The leader, as far as this node knows. A leader that this node is not connected with does
    /// not count.
    pub(super) fn leader(&self) -> Leader {
        let Some(raft) = self.raft() else { return Leader::None };
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        if metrics.state == ServerState::Leader {
            // Without a majority openraft accepts nothing, and nobody should wait for this node.
            let alone = metrics.membership_config.voter_ids().count() <= 1;
            if !alone && metrics.last_quorum_acked.is_some_and(|at| at.elapsed() >= LEASE) {
                return Leader::None;
            }
            let own = self.applied.last().is_some_and(|id| id.term == metrics.current_term);
            return if own { Leader::ThisNode } else { Leader::Electing };
        }
        match metrics.current_leader {
            Some(id) if id != self.raft_id() && self.hears_leader(node_id_of(id)) => {
                Leader::Other(node_id_of(id))
            }
            _ => Leader::None,
        }
    }

    /// Whether the leader with this node ID is connected and was heard within the lease.
    fn hears_leader(&self, node_id: u32) -> bool {
        self.leader_silence().is_some_and(|silence| silence < LEASE)
            && self.mesh().is_some_and(|mesh| mesh.is_connected(node_id))
    }

    /// Notes that the server with this node ID leads.
    pub(super) fn note_leader(&self, node_id: u32) {
        *self.led_by.lock().unwrap_or_else(PoisonError::into_inner) = Some(node_id);
    }

    /// Why there is no leader, if there is none.
    pub(super) fn why_no_leader(&self) -> Cause {
        match *self.led_by.lock().unwrap_or_else(PoisonError::into_inner) {
            None => Cause::NoLeader,
            Some(node_id) if node_id == self.config.node_id => Cause::QuorumAckLost,
            Some(node_id) if self.live().iter().any(|id| node_id_of(*id) == node_id) => {
                Cause::Timeout
            }
            Some(_) => Cause::ConnectionLost,
        }
    }

    /// Notes that this node gave its vote to this candidate.
    pub(super) fn note_vote(&self, raft_id: u64) {
        let now = Some((raft_id, Instant::now()));
        *self.voted_for.lock().unwrap_or_else(PoisonError::into_inner) = now;
    }

    /// Whether another candidate has just got this node's vote, and may be about to lead.
    pub(super) fn expects_another(&self, raft_id: u64) -> bool {
        let voted = *self.voted_for.lock().unwrap_or_else(PoisonError::into_inner);
        voted.is_some_and(|(id, at)| id != raft_id && at.elapsed() < RETRY)
    }

    /// Marks this node as a pre-candidate until the returned guard is dropped.
    pub(super) fn pre_vote(&self) -> impl Drop + '_ {
        struct Round<'a>(&'a AtomicUsize);
        impl Drop for Round<'_> {
            fn drop(&mut self) {
                self.0.fetch_sub(1, Ordering::Relaxed);
            }
        }
        self.pre_votes.fetch_add(1, Ordering::Relaxed);
        self.status_changed.notify_one();
        Round(&self.pre_votes)
    }

    pub(super) fn is_pre_candidate(&self) -> bool {
        self.pre_votes.load(Ordering::Relaxed) > 0
    }

    /// Notes that the leadership of this term is being transferred.
    pub(super) fn note_transfer(&self, term: u64) {
        self.transferred_term.store(term, Ordering::Relaxed);
    }

    /// The last term whose leadership was transferred.
    pub(super) fn transferred_term(&self) -> Option<u64> {
        Some(self.transferred_term.load(Ordering::Relaxed)).filter(|term| *term > 0)
    }

    /// Whether this node is drained: it accepts no new clients and does not lead.
    pub(super) fn draining(&self) -> bool {
        self.draining.load(Ordering::Relaxed)
    }

    /// Drains this node, or ends the drain. Returns whether that changes anything.
    pub(super) fn set_draining(&self, draining: bool) -> bool {
        let before = self.draining.swap(draining, Ordering::Relaxed);
        self.status_changed.notify_one();
        before != draining
    }

    /// Whether the effective membership is committed.
    pub(super) fn membership_is_committed(&self) -> bool {
        let Some(raft) = self.raft() else { return false };
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.log_id() == metrics.committed_membership_config.log_id()
    }

    /// Notes that the membership has just changed.
    pub(super) fn note_membership(&self) {
        *self.membership_since.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
    }

    /// When the connections to removed servers end. Until then they can learn of their removal.
    pub(super) fn removed_peer_deadline(&self) -> Instant {
        *self.membership_since.lock().unwrap_or_else(PoisonError::into_inner) + REMOVED_PEER_TIME
    }

    /// All servers, this one included, with one element for each possible address, the most likely
    /// first.
    pub(super) fn nodes(&self) -> Vec<NodeConfig> {
        match self.membership() {
            Some(membership) => addresses::peer_addresses(membership.nodes(), &self.config.nodes),
            None => self.config.nodes.clone(),
        }
    }

    /// This server's address, according to its `nodes.conf`.
    pub(super) fn own_address(&self) -> Option<ServerAddress> {
        let own = self.config.nodes.iter().find(|node| node.node_id == self.config.node_id)?;
        let host = own.host.clone();
        let client = own.client;
        let peer = own.peer;
        Some(ServerAddress { seat: own.node_id, host, client, peer })
    }

    /// Warnings for the administrator, by node ID, about servers whose address in the membership is
    /// not the one that they announce or that `nodes.conf` has.
    pub(super) fn address_warnings(&self) -> BTreeMap<u32, String> {
        let Some(membership) = self.membership() else { return BTreeMap::new() };
        let own = self.config.node_id;
        let nodes = &self.config.nodes;
        addresses::address_differences(own, membership.nodes(), nodes, &self.reported_addresses())
    }

    /// Addresses that this server and the connected ones announce, by node ID.
    pub(super) fn reported_addresses(&self) -> BTreeMap<u32, ServerAddress> {
        let own = self.own_address();
        let peers = self.mesh().map(|mesh| mesh.peers().borrow().clone()).unwrap_or_default();
        let peers = peers.into_iter().map(|(node_id, hello)| (node_id, hello.address));
        let all = own.map(|own| (own.seat, own)).into_iter().chain(peers);
        all.filter(|(_, said)| !said.host.is_empty()).collect()
    }

    /// Notes that the peer with this Raft ID acknowledged the committed `index`.
    pub(super) fn note_acknowledged(&self, raft_id: u64, index: u64) {
        let mut all = self.acknowledged.lock().unwrap_or_else(PoisonError::into_inner);
        let known = all.entry(raft_id).or_default();
        *known = index.max(*known);
    }

    /// The highest committed index that the newest member with this node ID acknowledged to this
    /// node.
    pub(super) fn acknowledged_by(&self, node_id: u32) -> u64 {
        let Some(membership) = self.membership() else { return 0 };
        let newest =
            membership.nodes().map(|(id, _)| *id).filter(|id| node_id_of(*id) == node_id).max();
        let all = self.acknowledged.lock().unwrap_or_else(PoisonError::into_inner);
        newest.and_then(|id| all.get(&id)).copied().unwrap_or_default()
    }

    /// Remembers the first data directory seen under each Raft ID: only that one can hold the votes
    /// and entries acknowledged under the ID. Kept in memory only.
    pub(super) fn note_peers<'a>(&self, peers: impl Iterator<Item = &'a PeerHello>) {
        let mut seen = self.seen_peers.lock().unwrap_or_else(PoisonError::into_inner);
        for hello in peers.filter(|hello| !hello.rejoin) {
            let new = SeenPeer { raft_id: hello.raft_id, incarnation: hello.incarnation };
            let known = seen.entry(hello.node_id).or_insert(new);
            if known.raft_id < new.raft_id {
                *known = new;
            }
        }
    }

    /// The incarnation of the data directory that was seen under a Raft ID.
    pub(super) fn seen_peers(&self, raft_id: u64) -> Option<[u8; 16]> {
        let seen = self.seen_peers.lock().unwrap_or_else(PoisonError::into_inner);
        let seen = seen.get(&node_id_of(raft_id)).filter(|seen| seen.raft_id == raft_id)?;
        Some(seen.incarnation)
    }

    /// The format that every connected server must support: that of the state, or the next one if
    /// this leader is about to propose it.
    pub(super) fn needed_format(&self) -> u32 {
        self.applied.facts().format.max(self.next_format.load(Ordering::Relaxed))
    }

    /// Sets the format that this leader is about to propose; 0: none.
    pub(super) fn set_next_format(&self, format: u32) {
        self.next_format.store(format, Ordering::Relaxed);
    }

    /// Whether this node is still waiting to be admitted.
    pub(super) fn asks_admission(&self) -> bool {
        self.config.rejoin && self.raft().is_none() && !self.admitted.load(Ordering::Relaxed)
    }

    /// Whether this node is still waiting for another server to accept its data.
    pub(super) fn is_doubted(&self) -> bool {
        self.config.doubted && self.raft().is_none()
    }

    /// Raft IDs of this node and of the connected servers.
    pub(super) fn live(&self) -> BTreeSet<u64> {
        let mut live = BTreeSet::from([self.raft_id()]);
        if let Some(mesh) = self.mesh() {
            let peers = mesh.peers();
            let peers = peers.borrow();
            live.extend(peers.values().filter(|hello| !hello.rejoin).map(|hello| hello.raft_id));
        }
        live
    }

    /// The effective membership, committed or not.
    pub(super) fn membership(&self) -> Option<Arc<RaftStoredMembership>> {
        // Reads the watch channel that `handshake::review` waits on, because openraft's other
        // channels may lag behind it.
        let metrics = self.raft()?.server_metrics();
        let membership = Arc::clone(&metrics.borrow_watched().membership_config);
        Some(membership)
    }
}
