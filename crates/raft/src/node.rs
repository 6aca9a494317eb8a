//! The handle to a Raft node, for the rest of the server.

mod peer_messages;

use super::batching;
use super::config::RaftConfig;
use super::consensus::Leader;
use super::context::NodeContext;
use super::errors::{ReadError, StartError, StopReason, SubmitError};
use super::events::EventBuilder;
use super::format::{self, FormatItems};
use super::founding::Founding;
use super::inbound::Inbound;
use super::machine::Machine;
use super::membership_requests::MembershipRequests;
use super::node_status::NodeStatus;
use super::peers::{Handler, Mesh};
use super::presence::PresenceInbox;
use super::proposals::{self, Proposals};
use super::quorum_read::{self, QuorumReader};
use super::requests::RequestInbox;
use super::snapshot_source::SnapshotSource;
use super::state_machine::StateMachine;
use super::stop::StopSignal;
use super::submissions::Submission;
use super::timing::{Timing, TimingSummary};
use super::{
    campaign, compaction, data_check, handshake, leader_transfer, lifecycle, liveness, membership,
    orders, slow_leader, status, trial_commit,
};
use bytes::Bytes;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_net::dns::Resolver;
use rustchat_store::disk::DiskSpace;
use rustchat_store::{Store, StoreError};
use rustchat_wire::code::EventKind;
use rustchat_wire::raft::{OrderAnswer, Ordered};
use rustchat_wire::record::{Checkpoint, Row};
use rustchat_wire::status::Event;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// A handle to a running node; cheap to clone.
#[derive(Clone)]
pub struct Node {
    pub(super) inner: Arc<NodeInner>,
}

pub(super) struct NodeInner {
    pub(super) ctx: Arc<NodeContext>,
    proposals: Proposals,
    reader: QuorumReader,
    admissions: MembershipRequests,
    presence: PresenceInbox,
    requests: RequestInbox,
    /// How long this leader's entries take from the queue until they are applied.
    commits: Timing,
    status: watch::Receiver<NodeStatus>,
    beats: watch::Receiver<u64>,
    tasks: TaskTracker,
    token: CancellationToken,
}

/// The parts that a node's main task needs besides the handle.
struct NodeParts {
    machine: StateMachine,
    founding: Founding,
    formats: FormatItems,
    resolver: Resolver,
    handler: Arc<dyn Handler>,
    contacted: Arc<Notify>,
    mesh: Mesh,
    mesh_token: CancellationToken,
}

impl Node {
    /// Starts a node; call it within a tokio runtime. It returns before there is a leader and
    /// before the log is replayed: see [`Node::status`]. Cancelling `token` is like
    /// [`Node::shutdown`], but without a leadership transfer. The store stays open when the node
    /// stops.
    ///
    /// # Errors
    /// The configuration is invalid, or the address cannot be listened on.
    pub fn start(
        config: RaftConfig,
        store: Arc<dyn Store>,
        machine: Box<dyn Machine>,
        token: CancellationToken,
    ) -> Result<Self, StartError> {
        if !config.nodes.iter().any(|node| node.node_id == config.node_id) {
            return Err(StartError::Config(format!(
                "node ID {} is not in nodes.conf",
                config.node_id
            )));
        }
        let stop = StopSignal::new();
        let formats = FormatItems::new(machine.as_ref(), config.format);
        let founding = Founding::new(machine.as_ref(), formats.clone());
        let machine = StateMachine::new(machine, Arc::clone(&store), stop.clone());
        let resolver = Resolver::new(config.dir.as_ref().map(|dir| dir.join("addresses")));
        let ctx = Arc::new(NodeContext::new(config, store, stop, machine.applied()));
        let token = token.child_token();
        let term = ctx.store.vote().map_or(0, |vote| vote.term);
        ctx.events.record(if ctx.config().resumes {
            let text = format!("the {} is back", ctx.store.medium());
            EventBuilder::new(term, EventKind::Storage).granted(true).text(text)
        } else {
            EventBuilder::new(term, EventKind::Started).text("the server starts")
        });

        let (proposals, queue) = proposals::queue();
        let (reader, read_rounds) = quorum_read::reader(Arc::clone(&ctx));
        let (admissions, membership_task) = membership::membership_task(Arc::clone(&ctx));
        let presence = PresenceInbox::default();
        let requests = RequestInbox::default();
        let contacted = Arc::new(Notify::new());
        let handler: Arc<dyn Handler> = Arc::new(Inbound {
            ctx: Arc::clone(&ctx),
            proposals: proposals.clone(),
            reader: reader.clone(),
            admissions: admissions.clone(),
            presence: presence.clone(),
            requests: requests.clone(),
            receiver: Default::default(),
            snapshot_space: Default::default(),
            peer_waiting: Arc::clone(&contacted),
        });
        let mesh_token = token.child_token();
        let mesh = lifecycle::connect(&ctx, resolver.clone(), &handler, mesh_token.clone())?;
        let (status_sender, status) = watch::channel(status::current(&ctx));
        let (beat_sender, beats) = watch::channel(0);
        let inner = Arc::new(NodeInner {
            ctx,
            proposals,
            reader,
            admissions,
            presence,
            requests,
            commits: Timing::new("rustchat_raft_commit_duration_seconds"),
            status,
            beats,
            tasks: TaskTracker::new(),
            token,
        });
        let NodeContext { consensus, store, stop, conditions, log_size, .. } = &*inner.ctx;
        inner.spawn(batching::run(
            queue,
            Arc::clone(consensus),
            Arc::clone(conditions),
            inner.commits.clone(),
            stop.clone(),
        ));
        inner.spawn(read_rounds.run());
        inner.spawn(membership_task.run());
        inner.spawn(status::run(Arc::clone(&inner.ctx), status_sender));
        inner.spawn(liveness::run(Arc::clone(consensus), beat_sender));
        inner.spawn(compaction::run(
            Arc::clone(consensus),
            Arc::clone(&inner.ctx.conditions),
            Arc::clone(log_size),
        ));
        inner.spawn(leader_transfer::transfer_when_full(Arc::clone(&inner.ctx)));
        inner.spawn(leader_transfer::transfer_to_preferred(Arc::clone(&inner.ctx)));
        inner.spawn(lifecycle::watch_raft(Arc::clone(consensus), stop.clone()));
        inner.spawn(lifecycle::watch_store(Arc::clone(store), stop.clone()));
        let parts = NodeParts {
            machine,
            founding,
            formats,
            resolver,
            handler,
            contacted,
            mesh,
            mesh_token,
        };
        inner.tasks.spawn(Arc::clone(&inner).run_to_end(parts));
        inner.tasks.close();
        Ok(Self { inner })
    }

    /// Submits an item with `messages` messages (at least 1) for the log, without confirmation. The
    /// leader puts it into an entry; a follower forwards it. It may be lost, so the caller must
    /// retry if it is no longer in flight and has had no effect.
    ///
    /// # Errors
    /// The item was not even queued.
    pub fn submit(&self, item: Bytes, messages: usize) -> Result<Submission, SubmitError> {
        if self.inner.ctx.stop.reason().is_some() {
            return Err(SubmitError::Stopped);
        }
        if self.inner.ctx.consensus.leader() == Leader::None {
            return Err(SubmitError::NoLeader);
        }
        let submissions = &self.inner.ctx.consensus.applied.submissions;
        submissions.track(item, |item| self.inner.proposals.submit(item, messages))
    }

    /// Whether an equal item was submitted on this node, and is still in flight.
    pub fn is_in_flight(&self, item: &Bytes) -> bool {
        self.inner.ctx.consensus.applied.submissions.contains(item)
    }

    /// Whether a sender may submit a large backlog before it has timed a commit. One at a time may,
    /// and none if commits have queued lately.
    pub fn take_burst(&self) -> bool {
        self.inner.ctx.consensus.speed.take_burst()
    }

    /// About how long a small item takes to commit if nothing queues.
    pub fn idle_commit_time(&self) -> Duration {
        self.inner.ctx.consensus.speed.figures().idle_commit
    }

    /// The current time by the servers' clocks, in milliseconds of UNIX time. Compare times in the
    /// log with this one.
    pub fn now_ms(&self) -> u64 {
        self.inner.ctx.conditions.time().now_ms()
    }

    /// The space for the log: it takes new messages only while a majority of the servers has enough
    /// disk space.
    pub fn disk_space(&self) -> DiskSpace {
        self.inner.ctx.conditions.disk_space()
    }

    /// Bytes that every voter's disk has left for files.
    pub fn file_space(&self) -> u64 {
        self.inner.ctx.conditions.file_space()
    }

    /// Does a quorum read (ReadIndex): returns the log index that a reader must see, once this node
    /// has applied it. Takes at most 5 s.
    ///
    /// # Errors
    /// No majority answered in time, or the node has stopped.
    pub async fn read_barrier(&self) -> Result<LogIndex, ReadError> {
        self.inner.reader.barrier().await
    }

    /// The index of the next entry that this node applies.
    pub fn next_index(&self) -> LogIndex {
        self.inner.ctx.consensus.applied.next_index()
    }

    /// Waits until this node has applied `index`; false if that takes longer than `deadline`.
    pub async fn wait_applied(&self, index: LogIndex, deadline: Duration) -> bool {
        let applied = self.inner.ctx.consensus.applied.wait(index);
        tokio::time::timeout(deadline, applied).await.unwrap_or(false)
    }

    /// A consistent copy of the current state, and its position; entries are still applied
    /// meanwhile. `None` before the node runs and after it has stopped.
    pub async fn state(&self) -> Option<(Checkpoint, Vec<Row>)> {
        let snapshot = self.inner.ctx.consensus.raft()?.get_snapshot().await.ok()??;
        snapshot.snapshot.into_rows().await.ok()
    }

    /// Whether all members are connected and know a higher format, so that the state is soon raised
    /// to it.
    pub fn format_rises_soon(&self) -> bool {
        format::upcoming(&self.inner.ctx.consensus).is_some()
    }

    /// Waits for at most `limit` while the format is about to be raised.
    pub async fn wait_for_format(&self, limit: Duration) {
        let applied = &self.inner.ctx.consensus.applied;
        let raised = async {
            loop {
                let next = applied.next_index();
                if !self.format_rises_soon() || !applied.wait(next).await {
                    return;
                }
            }
        };
        drop(tokio::time::timeout(limit, raised).await);
    }

    /// Purges the log up to an applied entry soon, because it has text that must not be kept.
    pub fn discard_log(&self, upto: LogIndex) {
        self.inner.ctx.log_size.discard(upto);
    }

    /// Keeps the entries after `index` from being purged, until the next call. `None` lifts the
    /// limit.
    pub fn keep_log_after(&self, index: Option<LogIndex>) {
        self.inner.ctx.log_size.keep_after(index);
    }

    /// Later calls have no effect. Until the first one, the node sends no snapshot of a sharded
    /// history.
    pub fn set_snapshot_source(&self, source: Box<dyn SnapshotSource>) {
        drop(self.inner.ctx.snapshot_source.set(source));
    }

    /// Transfers leadership to a voter that has history which this node cannot send. Unlike an
    /// order, this needs no committed entry of this term: committing one may need the member that
    /// waits for the snapshot.
    pub async fn yield_to(&self, node_id: NodeId) {
        let ctx = &self.inner.ctx;
        let to = ctx.consensus.live().into_iter().find(|id| id.node_id() == node_id);
        if let Some((raft, to)) = ctx.consensus.raft().zip(to) {
            leader_transfer::transfer_to(ctx, raft, to).await;
        }
    }

    /// This node's Raft ID. It changes when the node is admitted with a new data directory.
    pub fn raft_id(&self) -> RaftId {
        self.inner.ctx.consensus.raft_id()
    }

    /// Raft IDs of this node and of the connected servers.
    pub fn live(&self) -> BTreeSet<RaftId> {
        self.inner.ctx.consensus.live()
    }

    /// The round trip to another server without queues, while it is connected.
    pub fn round_trip(&self, node_id: NodeId) -> Option<Duration> {
        self.inner.ctx.consensus.mesh()?.round_trip(node_id)
    }

    /// Stops the node, because a write to its store has failed.
    pub fn stop_for_store(&self, error: StoreError) {
        drop(self.inner.ctx.stop.stop_for_store(error));
    }

    /// Stops the node, because a thread that the server needs has failed.
    pub fn stop_for_thread(&self, error: &std::io::Error) {
        self.inner.ctx.stop.stop(StopReason::Raft(error.to_string()));
    }

    /// The node's status, kept up to date.
    pub fn status(&self) -> watch::Receiver<NodeStatus> {
        self.inner.status.clone()
    }

    /// How long entries recently took to become durable here. Merges ten seconds of values, so call
    /// it on demand, not with every change of the status.
    pub fn syncs(&self) -> TimingSummary {
        self.inner.ctx.consensus.speed.writes.summary()
    }

    /// How long this leader's entries took until they were applied; see [`Node::syncs`].
    pub fn commits(&self) -> TimingSummary {
        self.inner.commits.summary()
    }

    /// How long commands currently wait on this server until they are committed and applied.
    pub fn commit_wait(&self) -> Duration {
        let consensus = &self.inner.ctx.consensus;
        if consensus.leader() == Leader::None {
            return Duration::ZERO;
        }
        consensus.applied.submissions.longest_wait().max(consensus.speed.figures().entry_wait)
    }

    /// A number that rises about every `limits::LIVENESS_INTERVAL`, with or without a leader, for
    /// as long as the consensus loop responds.
    pub fn beats(&self) -> watch::Receiver<u64> {
        self.inner.beats.clone()
    }

    /// All stored events, oldest first. Their number is bounded.
    pub fn events(&self) -> Vec<Event> {
        self.inner.ctx.events.all()
    }

    /// A page of the events after the one with this ID, oldest first. 0 returns the newest page.
    pub fn events_after(&self, id: u64) -> Vec<Event> {
        self.inner.ctx.events.after(id)
    }

    /// [`Self::events_after`] for the time after the node's end: it does not keep the store open.
    pub fn event_pages(&self) -> impl Fn(u64) -> Vec<Event> + Send + Sync + use<> {
        let events = Arc::clone(&self.inner.ctx.events);
        move |id| events.after(id)
    }

    /// Records an administrator's action, or a change in a disk's condition, in the events and the
    /// log.
    pub fn record_event(&self, kind: EventKind, succeeded: bool, text: impl Into<String>) {
        let term = self.status().borrow().term;
        self.inner.ctx.events.record(EventBuilder::new(term, kind).granted(succeeded).text(text));
    }

    /// Whether `nodes.conf` names the cluster's ID.
    pub fn knows_cluster_id(&self) -> bool {
        self.inner.ctx.config().cluster.is_some()
    }

    /// Carries out an administrator's order, here or on the responsible server. Takes up to 20 s.
    pub async fn order(&self, ordered: Ordered) -> OrderAnswer {
        orders::route(&self.inner.ctx, &self.inner.admissions, ordered).await
    }

    /// Transfers leadership if this node leads, then stops everything but the store.
    pub async fn shutdown(&self) {
        let ctx = &self.inner.ctx;
        // A node that is already stopping transfers leadership by itself, if it can.
        if ctx.stop.reason().is_none() {
            leader_transfer::transfer_leadership(ctx).await;
        }
        ctx.stop.stop(StopReason::Shutdown);
        self.inner.tasks.wait().await;
    }

    /// Waits until the node begins to stop, and returns the reason. From then on it accepts
    /// nothing. If its store is unavailable, it still transfers leadership before it has stopped.
    pub async fn stopping(&self) -> StopReason {
        self.inner.ctx.stop.wait().await
    }

    /// The reason, if the node stops or has stopped.
    pub fn stop_reason(&self) -> Option<StopReason> {
        self.inner.ctx.stop.reason()
    }

    /// Waits until the node has stopped, and returns the reason.
    #[cfg(test)]
    pub async fn stopped(&self) -> StopReason {
        let reason = self.inner.ctx.stop.wait().await;
        self.inner.tasks.wait().await;
        reason
    }
}

impl NodeInner {
    /// Runs a task until the node stops.
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let token = self.token.clone();
        self.tasks.spawn(async move {
            token.run_until_cancelled(task).await;
        });
    }

    /// Runs the node from the first connection to the end.
    async fn run_to_end(self: Arc<Self>, parts: NodeParts) {
        let stop = self.ctx.stop.clone();
        let write_finished = parts.machine.write_finished();
        tokio::select! {
            () = self.run(parts) => {}
            reason = stop.wait() => tracing::debug!(%reason, "stopping"),
            () = self.token.cancelled() => stop.stop(StopReason::Shutdown),
        }
        if let Some(reason) = stop.reason() {
            let term = self.ctx.store.vote().map_or(0, |vote| vote.term);
            let event = match reason {
                // The process keeps running.
                StopReason::Unavailable(_) => {
                    EventBuilder::new(term, EventKind::Storage).granted(false)
                }
                _ => EventBuilder::new(term, EventKind::Stopping),
            };
            self.ctx.events.record(event.text(reason.to_string()));
        }
        if matches!(stop.reason(), Some(StopReason::Unavailable(_))) {
            self.token.run_until_cancelled(leader_transfer::transfer_leadership(&self.ctx)).await;
        }
        stop.end();
        if let Some(raft) = self.ctx.consensus.raft() {
            // An error means that it has ended already.
            drop(raft.shutdown().await);
        }
        self.token.cancel();
        if let Some(mesh) = self.ctx.consensus.mesh() {
            mesh.ended().await;
        }
        self.ctx.consensus.set_mesh(None);
        self.ctx.events.written().await;
        // openraft does not wait for its last write, but the store may be reopened after this.
        write_finished.await;
    }

    /// Runs until the node is stopped. Returns earlier only if the node cannot start.
    async fn run(&self, parts: NodeParts) {
        let NodeParts {
            machine,
            founding,
            formats,
            resolver,
            handler,
            contacted,
            mesh,
            mesh_token,
        } = parts;
        let ctx = &self.ctx;
        let NodeContext { consensus, store, stop, events, peer_checks, .. } = &**ctx;
        self.spawn(lifecycle::watch_refusals(mesh.clone(), stop.clone()));
        let belongs = if ctx.config().rejoin {
            self.rejoin(resolver, &handler, mesh, mesh_token).await
        } else if ctx.config().doubted {
            data_check::wait(consensus, &**store, stop)
                .await
                .map_err(|e| drop(stop.stop_for_store(e)))
        } else {
            lifecycle::join_cluster(consensus, &**store, &contacted)
                .await
                .map_err(|e| drop(stop.stop_for_store(e)))
        };
        if belongs.is_err() {
            return;
        }
        if let Err(error) = lifecycle::start_raft(ctx, machine).await {
            stop.stop(StopReason::Raft(error));
            return;
        }
        self.spawn(handshake::review(Arc::clone(ctx)));
        self.spawn(campaign::run(Arc::clone(consensus), Arc::clone(events)));
        self.spawn(campaign::send_heartbeats(Arc::clone(consensus)));
        self.spawn(campaign::watch_leader(Arc::clone(consensus)));
        self.spawn(slow_leader::run(Arc::clone(ctx)));
        self.spawn(trial_commit::serve_writes(Arc::clone(ctx)));
        self.spawn(trial_commit::prove_preferred(Arc::clone(ctx)));
        self.spawn(founding.run(
            Arc::clone(consensus),
            Arc::clone(store),
            stop.clone(),
            self.proposals.clone(),
        ));
        self.spawn(format::raise(
            Arc::clone(consensus),
            Arc::clone(peer_checks),
            formats,
            self.proposals.clone(),
        ));
        std::future::pending::<()>().await;
    }

    /// Gets a Raft ID, then reconnects under it. After a failure, the stop signal has the reason.
    async fn rejoin(
        &self,
        resolver: Resolver,
        handler: &Arc<dyn Handler>,
        mesh: Mesh,
        mesh_token: CancellationToken,
    ) -> Result<(), ()> {
        let ctx = &self.ctx;
        lifecycle::request_admission(&ctx.consensus, &*ctx.store)
            .await
            .map_err(|e| drop(ctx.stop.stop_for_store(e)))?;
        mesh_token.cancel();
        ctx.consensus.set_mesh(None);
        mesh.ended().await;
        let mesh = lifecycle::connect(ctx, resolver, handler, self.token.child_token())
            .map_err(|e| ctx.stop.stop(StopReason::Raft(e.to_string())))?;
        self.spawn(lifecycle::watch_refusals(mesh, ctx.stop.clone()));
        Ok(())
    }
}
