//! This node's view of its cluster: who leads, who is a member and who is connected, and the
//! handles from which that is read.

use super::addresses;
use super::config::RaftConfig;
use super::election::{LEASE, election_time};
use super::election_state::{ElectionState, EndedTerm};
use super::peers::Mesh;
use super::speed::Speed;
use super::state_machine::{Applied, StateMachine};
use super::type_config::{RaftStoredMembership, TypeConfig};
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::metrics::RaftServerMetrics;
use openraft::{Instant as _, RaftMetrics, ServerState};
use parking_lot::Mutex;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_wire::code::Cause;
use rustchat_wire::message::ServerAddress;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

pub(super) type Raft = openraft::Raft<TypeConfig, StateMachine>;

/// The vote, the leader and the membership; `None` until openraft runs.
pub(super) type RaftRole = Option<RaftServerMetrics<TypeConfig>>;

/// Who leads, and so where proposals and reads go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Leader {
    /// This node leads and has applied an entry of its own term.
    ThisNode,
    /// This node was elected, but has not applied its predecessors' entries yet. Or it has finished
    /// a predecessor's change that removes it, and is about to hand over.
    NotReady,
    /// The server with this node ID leads.
    Other(NodeId),
    /// No leader is known.
    None,
}

pub(super) struct Consensus {
    pub config: RaftConfig,
    pub applied: Arc<Applied>,
    pub elections: ElectionState,
    pub speed: Speed,
    raft_id: AtomicU64,
    admitted: AtomicBool,
    mesh: Mutex<Option<Mesh>>,
    raft: OnceLock<Raft>,
    running: watch::Sender<bool>,
    role: watch::Sender<RaftRole>,
}

impl Consensus {
    pub(super) fn new(config: RaftConfig, applied: Arc<Applied>) -> Self {
        Self {
            applied,
            elections: ElectionState::new(config.draining),
            speed: Speed::new(),
            raft_id: AtomicU64::new(config.raft_id.0),
            admitted: AtomicBool::new(false),
            mesh: Mutex::new(None),
            raft: OnceLock::new(),
            running: watch::Sender::new(false),
            role: watch::Sender::new(None),
            config,
        }
    }

    pub(super) fn raft_id(&self) -> RaftId {
        RaftId(self.raft_id.load(Ordering::Relaxed))
    }

    /// Sets the Raft ID under which the node was admitted.
    pub(super) fn admit(&self, id: RaftId) {
        self.raft_id.store(id.0, Ordering::Relaxed);
        self.admitted.store(true, Ordering::Relaxed);
    }

    /// Whether this node is still waiting to be admitted.
    pub(super) fn asks_admission(&self) -> bool {
        self.config.rejoin && self.raft().is_none() && !self.admitted.load(Ordering::Relaxed)
    }

    /// Whether this node is still waiting for another server to accept its data.
    pub(super) fn is_doubted(&self) -> bool {
        self.config.doubted && self.raft().is_none()
    }

    /// The connections to the other servers, while there are any.
    pub(super) fn mesh(&self) -> Option<Mesh> {
        self.mesh.lock().clone()
    }

    pub(super) fn set_mesh(&self, mesh: Option<Mesh>) {
        *self.mesh.lock() = mesh;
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

    /// Changes with the vote, the leader or the membership. openraft's own channel for these also
    /// changes with every request from the leader.
    pub(super) fn watch_role(&self) -> watch::Receiver<RaftRole> {
        self.role.subscribe()
    }

    pub(super) fn publish_role(&self, metrics: &RaftServerMetrics<TypeConfig>) {
        let mut current = metrics.clone();
        current.last_leader_contact = None;
        self.role.send_if_modified(|role| role.replace(current) != *role);
    }

    pub(super) fn metrics(&self) -> Option<RaftMetrics<TypeConfig>> {
        self.raft().map(|raft| raft.metrics().borrow_watched().clone())
    }

    /// The leader, as far as this node knows. A leader that this node is not connected with does
    /// not count.
    pub(super) fn leader(&self) -> Leader {
        let Some(raft) = self.raft() else { return Leader::None };
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        if metrics.state == ServerState::Leader {
            if self.elections.has_ended(metrics.current_term) {
                return Leader::None;
            }
            // Without a majority nothing is committed, and nobody should wait for this node.
            let alone = metrics.membership_config.voter_ids().count() <= 1;
            if !alone && metrics.last_quorum_acked.is_some_and(|at| !self.has_quorum(at.elapsed()))
            {
                return Leader::None;
            }
            let own = self.applied.last().is_some_and(|id| id.term == metrics.current_term);
            let is_member =
                metrics.membership_config.membership().get_node(&self.raft_id()).is_some();
            return if own && is_member { Leader::ThisNode } else { Leader::NotReady };
        }
        match metrics.current_leader {
            Some(id) if id != self.raft_id() && self.hears_leader(id.node_id()) => {
                Leader::Other(id.node_id())
            }
            _ => Leader::None,
        }
    }

    /// Whether this node refuses pre-votes, because it hears the leader, or leads and has not given
    /// up. openraft knows less: it counts only whole requests and prompt answers, and never renews a
    /// lease that it has dropped.
    pub(super) fn keeps_leader(&self) -> bool {
        match self.led_term() {
            Some(term) => {
                !self.elections.withholds_heartbeats.load(Ordering::Relaxed)
                    && self.elections.transferred_term() != Some(term)
                    && !self.elections.has_ended(term)
            }
            None => {
                let leader =
                    self.raft().and_then(|raft| raft.metrics().borrow_watched().current_leader);
                leader.is_some_and(|id| id != self.raft_id() && self.has_lease(id.node_id()))
            }
        }
    }

    /// Whether this node was elected, but lets the others elect a successor.
    pub(super) fn has_given_up(&self) -> bool {
        self.led_term().is_some() && !self.keeps_leader()
    }

    /// Whether this node lets its own pre-vote fail: it hears the leader, a rival goes first, or
    /// slow disks are still storing the votes of the last election.
    pub(super) fn withdraws(&self) -> bool {
        self.keeps_leader()
            || self.elections.gives_way(self.longest_round_trip())
            || self.elections.has_voted_within(self.disk_slack())
    }

    /// The time that a candidate needs until it is heard as the leader.
    pub(super) fn election_time(&self) -> Duration {
        election_time(self.longest_round_trip()) + self.disk_slack()
    }

    /// See [`super::speed::Figures::disk_slack`].
    pub(super) fn disk_slack(&self) -> Duration {
        self.speed.figures().disk_slack
    }

    /// Ignores the leader of the current `term` for long enough to elect another.
    pub(super) fn end_term(&self, term: u64, is_announced: bool) {
        if self.elections.has_ended(term) {
            return;
        }
        let since = Instant::now();
        let until = since + LEASE + self.election_time();
        let was_own = self.led_term() == Some(term);
        self.elections.record_ended_term(EndedTerm { term, since, until, is_announced, was_own });
    }

    /// Whether a term was ended for slow commits since a leader was last heard.
    fn has_dropped_slow_leader(&self) -> bool {
        self.elections
            .ended_term()
            .is_some_and(|ended| Some(ended.since) >= self.elections.leader_heard())
    }

    /// The current term, if this node was elected in it.
    fn led_term(&self) -> Option<u64> {
        let metrics = self.raft()?.metrics();
        let metrics = metrics.borrow_watched();
        (metrics.state == ServerState::Leader).then_some(metrics.current_term)
    }

    /// The mesh, if it is connected with this member. The server with its node ID may have another
    /// Raft ID by now.
    pub(super) fn mesh_to(&self, member: RaftId) -> Option<Mesh> {
        self.mesh().filter(|mesh| mesh.raft_id(member.node_id()) == Some(member))
    }

    /// Whether the leader with this node ID is connected and has the lease.
    fn hears_leader(&self, node_id: NodeId) -> bool {
        self.has_lease(node_id) && self.mesh().is_some_and(|mesh| mesh.is_connected(node_id))
    }

    /// Whether this node still waits for the leader with this node ID instead of electing another.
    pub(super) fn has_lease(&self, node_id: NodeId) -> bool {
        let (Some(heard), Some(mesh)) = (self.elections.leader_heard(), self.mesh()) else {
            return false;
        };
        let silence = heard.elapsed();
        let is_recent =
            silence < LEASE || silence < LEASE + self.slack_of(node_id) + self.disk_slack();
        is_recent
            && mesh.silent_at(node_id) <= Some(heard)
            && !self.leader_has_ended(node_id)
            && !self.has_dropped_slow_leader()
    }

    /// Whether a leader still counts when a majority has last answered a request of this age.
    pub(super) fn has_quorum(&self, age: Duration) -> bool {
        age < LEASE || age < LEASE + self.slack().min(LEASE) + self.disk_slack()
    }

    /// The time to add to a wait for this server, by the recent round trips.
    pub(super) fn slack_of(&self, node_id: NodeId) -> Duration {
        self.mesh().and_then(|mesh| mesh.health(node_id)).map_or(Duration::ZERO, |line| line.slack)
    }

    /// The same for a wait that may depend on any of the connected servers.
    pub(super) fn slack(&self) -> Duration {
        let lines = self.mesh().into_iter().flat_map(|mesh| mesh.healths());
        lines.map(|line| line.slack).max().unwrap_or_default()
    }

    /// The round trip to the farthest connected server, without queues.
    pub(super) fn longest_round_trip(&self) -> Duration {
        let lines = self.mesh().into_iter().flat_map(|mesh| mesh.healths());
        lines.filter_map(|line| line.base_round_trip).max().unwrap_or_default()
    }

    /// Whether the port of the leader with this node ID was found closed since it was last heard.
    pub(super) fn leader_has_ended(&self, node_id: NodeId) -> bool {
        self.mesh().and_then(|mesh| mesh.port_closed_at(node_id)) > self.elections.leader_heard()
    }

    /// Why there is no leader, if there is none.
    pub(super) fn why_no_leader(&self) -> Cause {
        match self.elections.last_leader() {
            None => Cause::NoLeader,
            Some(_)
                if self.has_dropped_slow_leader()
                    && self.elections.ended_term().is_some_and(EndedTerm::is_in_force) =>
            {
                Cause::SlowLeader
            }
            Some(node_id) if node_id == self.config.node_id => Cause::QuorumAckLost,
            Some(node_id) if self.live().iter().any(|id| id.node_id() == node_id) => Cause::Timeout,
            Some(_) => Cause::ConnectionLost,
        }
    }

    /// Raft IDs of this node and of the connected servers.
    pub(super) fn live(&self) -> BTreeSet<RaftId> {
        let mut live = BTreeSet::from([self.raft_id()]);
        if let Some(mesh) = self.mesh() {
            let peers = mesh.peers();
            let peers = peers.borrow();
            live.extend(peers.values().filter(|hello| !hello.rejoin).map(|hello| hello.raft_id));
        }
        live
    }

    /// The time in which the nearest majority can answer; `None` if none is connected.
    pub(super) fn majority_round_trip(&self) -> Option<Duration> {
        let mesh = self.mesh()?;
        let voters: Vec<_> = self.membership()?.voter_ids().collect();
        let mut others: Vec<_> =
            voters.iter().filter_map(|voter| mesh.round_trip(voter.node_id())).collect();
        others.sort_unstable();
        others.get((voters.len() / 2).checked_sub(1)?).copied()
    }

    /// Waits until this node has voted for a successor of `leader`, or knows one. A dead machine
    /// answers no call, and its connection ends only later.
    pub(super) async fn stops_following(&self, leader: NodeId) {
        let Some(mut metrics) = self.raft().map(Raft::server_metrics) else { return };
        while metrics.borrow_watched().current_leader.map(RaftId::node_id) == Some(leader) {
            if metrics.changed().await.is_err() {
                return std::future::pending().await;
            }
        }
    }

    /// The effective membership, committed or not.
    pub(super) fn membership(&self) -> Option<Arc<RaftStoredMembership>> {
        // Reads the source of `watch_role`, because openraft's other channels may lag behind it.
        let metrics = self.raft()?.server_metrics();
        let membership = Arc::clone(&metrics.borrow_watched().membership_config);
        Some(membership)
    }

    /// Whether the effective membership is committed.
    pub(super) fn membership_is_committed(&self) -> bool {
        let Some(raft) = self.raft() else { return false };
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.log_id() == metrics.committed_membership_config.log_id()
    }

    /// All servers, this one included, with one element for each possible address, the most likely
    /// first.
    pub(super) fn nodes(&self) -> Vec<ServerAddress> {
        match self.membership() {
            Some(membership) => addresses::peer_addresses(membership.nodes(), &self.config.nodes),
            None => self.config.nodes.clone(),
        }
    }

    /// Warnings for the administrator, by node ID, about servers whose address in the membership is
    /// not the one that they announce or that `nodes.conf` has.
    pub(super) fn address_warnings(&self) -> BTreeMap<NodeId, String> {
        let Some(membership) = self.membership() else { return BTreeMap::new() };
        let own = self.config.node_id;
        let nodes = &self.config.nodes;
        addresses::address_differences(own, membership.nodes(), nodes, &self.announced_addresses())
    }

    /// Addresses that this server and the connected ones announce, by node ID.
    pub(super) fn announced_addresses(&self) -> BTreeMap<NodeId, ServerAddress> {
        let own = self.config.own_address();
        let peers = self.mesh().map(|mesh| mesh.peers().borrow().clone()).unwrap_or_default();
        let peers = peers.into_iter().map(|(node_id, hello)| (node_id, hello.address));
        let all = own.map(|own| (own.node_id, own)).into_iter().chain(peers);
        all.filter(|(_, address)| !address.host.is_empty()).collect()
    }
}
