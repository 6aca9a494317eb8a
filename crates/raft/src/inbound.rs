//! Handles requests of other servers: passes them to openraft, to the queue of proposals or to the
//! quorum reader.

use super::consensus::{Leader, Raft};
use super::context::NodeContext;
use super::election::HEARTBEAT_MS;
use super::events::{EventBuilder, refusal_cause, refusal_text};
use super::membership_requests::MembershipRequests;
use super::peers::Handler;
use super::presence::PresenceInbox;
use super::proposals::Proposals;
use super::quorum_read::QuorumReader;
use super::requests::RequestInbox;
use super::snapshot_space::SnapshotSpace;
use super::snapshot_transfer::SnapshotReceiver;
use super::type_config::{self, plain_id, plain_vote};
use super::{intake, orders, trial_commit};
use async_trait::async_trait;
use bytes::Bytes;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::{
    AppendEntriesRequest, TransferLeaderError, TransferLeaderRequest, VoteRequest,
};
use rustchat_chat::ids::NodeId;
use rustchat_store::disk::COPIES_ON_DISK;
use rustchat_wire::WireError;
use rustchat_wire::code::{Cause, EventKind};
use rustchat_wire::peer::{MessageKind, PeerReport};
use rustchat_wire::raft::{
    self, Append, AppendAnswer, AskReadIndex, AskVote, Forward, Order, Ordered, SnapshotDone,
    SnapshotOffer, SnapshotRows, Transfer, TransferAnswer, VoteAnswer,
};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, Notify};
use tokio::task::unconstrained;
use tokio::time::Instant;

/// How long a request waits for openraft to start.
const START_TIME: Duration = Duration::from_millis(300);

/// The mesh's message handler.
pub(super) struct Inbound {
    pub ctx: Arc<NodeContext>,
    pub proposals: Proposals,
    pub reader: QuorumReader,
    pub admissions: MembershipRequests,
    pub presence: PresenceInbox,
    pub requests: RequestInbox,
    pub receiver: Mutex<SnapshotReceiver>,
    pub snapshot_space: Mutex<SnapshotSpace>,
    /// Notified when a request arrives before openraft runs.
    pub peer_waiting: Arc<Notify>,
}

/// Why a request gets no answer. The other server's call times out, as if this one were down.
enum NoReply {
    NotReady,
    Malformed(WireError),
    Stopped,
    /// Another process may own the data by now, so this one must not answer.
    NotOwner,
}

impl From<WireError> for NoReply {
    fn from(error: WireError) -> Self {
        Self::Malformed(error)
    }
}

type Reply = Result<Bytes, NoReply>;

impl Inbound {
    async fn raft(&self) -> Result<&Raft, NoReply> {
        if let Some(raft) = self.ctx.consensus.raft() {
            return Ok(raft);
        }
        self.peer_waiting.notify_one();
        let raft = tokio::time::timeout(START_TIME, self.ctx.consensus.wait_for_raft()).await;
        raft.ok().flatten().ok_or(NoReply::NotReady)
    }

    fn term(&self) -> Option<u64> {
        self.ctx.store.vote().map(|vote| vote.term)
    }

    /// Drops the new entries of a request if the disk has no space for them, and returns whether it
    /// did. The rest is handled, since a new leader must find where this log ends.
    fn cut_to_space(&self, append: &mut Append) -> bool {
        if append.entries.is_empty() {
            return false;
        }
        let bounds = self.ctx.store.bounds();
        let end = bounds.last.or(bounds.purged).map(|id| id.index);
        if append.prev.map(|id| id.index) > end || self.has_space_for(append) {
            return false;
        }
        append.entries.retain(|entry| Some(entry.id.index) <= end);
        true
    }

    fn has_space_for(&self, append: &Append) -> bool {
        let conditions = &self.ctx.conditions;
        let Some(disk) = self.ctx.store.usable_disk() else { return true };
        let reported = conditions.lag().bytes;
        let most = if reported > 0 { reported } else { self.ctx.log_size.snapshot_lag() };
        let bytes = intake::backlog(append, most);
        // These have not taken all their space yet.
        let unapplied = self.ctx.log_size.bytes_after(self.ctx.consensus.applied.index());
        // A new leader does not say yet how much is committed, so the reports count, too.
        let needed = reported.max(unapplied + bytes) * COPIES_ON_DISK;
        bytes == 0 || conditions.admit(disk, needed, intake::floor(disk))
    }

    /// Whether a write to the log has been in progress for longer than a heartbeat's deadline.
    fn is_log_stalled(&self) -> bool {
        self.ctx.consensus.speed.writes.pending() > Duration::from_millis(HEARTBEAT_MS)
    }

    async fn append(&self, kind: MessageKind, payload: Bytes) -> Reply {
        let mut append = Append::decode(payload)?;
        if append.entries.is_empty() && self.ctx.conditions.blocks_log() {
            return Err(NoReply::NotReady);
        }
        // Further entries would keep making the candidates' logs outdated.
        if self.ctx.consensus.elections.has_ended(append.vote.term)
            && self.term() == Some(append.vote.term)
        {
            return Err(NoReply::NotReady);
        }
        let is_cut = self.cut_to_space(&mut append);
        let last = append.entries.last().map(|entry| entry.id);
        // Noted before the answer, which waits for the disk: that is not the leader's fault.
        if self.ctx.store.vote().is_none_or(|vote| vote.term <= append.vote.term) {
            self.ctx.consensus.elections.record_leader_heard(Instant::now());
        }
        let raft = self.raft().await?;
        let answer = raft
            .append_entries(AppendEntriesRequest {
                vote: type_config::vote(append.vote),
                prev_log_id: append.prev.map(type_config::log_id),
                entries: append.entries.into_iter().map(type_config::entry).collect(),
                leader_commit: append.commit.map(type_config::log_id),
            })
            .await
            .map_err(|_| NoReply::Stopped)?;
        let answer = match answer {
            // After an answer without progress, the leader would send the entries again at once.
            Ok(_) if is_cut => AppendAnswer::Partial(Some(last.ok_or(NoReply::NotReady)?)),
            // A server whose disk hangs must not count towards the leader's majority, or the leader
            // would report that all is well while it commits nothing. Quorum reads need no disk, and
            // name no entry.
            Ok(Some(_)) if kind == MessageKind::Heartbeat && self.is_log_stalled() => {
                return Err(NoReply::NotReady);
            }
            Ok(_) => AppendAnswer::Success,
            Err(error) => type_config::plain_rejection(error),
        };
        Ok(answer.encode())
    }

    async fn vote(&self, from: NodeId, kind: MessageKind, payload: Bytes) -> Reply {
        let ask = AskVote::decode(payload)?;
        if self.ctx.conditions.blocks_log() {
            return Err(NoReply::NotReady);
        }
        let raft = self.raft().await?;
        if ask.transfer {
            self.ctx.consensus.elections.record_transfer(ask.vote.term.saturating_sub(1));
        }
        let mut request =
            VoteRequest::new(type_config::vote(ask.vote), ask.last.map(type_config::log_id));
        // openraft would reject all candidates until its own, much longer lease has expired. It skips
        // the lease for a transfer from the leader that it follows.
        let has_given_up = self.ctx.consensus.has_given_up();
        if ask.transfer || has_given_up {
            request.leadership_transfer_from = Some(raft.metrics().borrow_watched().vote);
        }
        let is_pre_vote = kind == MessageKind::PreVote;
        let answer =
            if is_pre_vote { raft.pre_vote(request).await } else { raft.vote(request).await };
        let answer = answer.map_err(|_| NoReply::Stopped)?;
        // A leader that was just elected has no lease until it is heard. A candidate that cannot
        // reach it would depose it in that moment, and the two would alternate while the network is
        // partly cut.
        let consensus = &self.ctx.consensus;
        let early = consensus.elections.expects_another(ask.vote.node, consensus.election_time());
        let vote = plain_vote(&answer.vote);
        let last = answer.last_log_id.as_ref().map(plain_id);
        let granted = if is_pre_vote {
            let may_succeed = has_given_up && ask.vote.term > vote.term && ask.last >= last;
            (answer.vote_granted || may_succeed) && !early && !consensus.keeps_leader()
        } else {
            answer.vote_granted
        };
        let answer = VoteAnswer { vote, granted, last };
        if answer.granted && !is_pre_vote {
            self.ctx.consensus.elections.record_vote(ask.vote.node);
        }
        let goes_first = ask.last != answer.last || ask.vote.node < consensus.raft_id();
        if answer.granted && is_pre_vote && goes_first {
            consensus.elections.record_rival();
        }
        let refusal = refusal_cause(&ask, &answer);
        if refusal == Some(Cause::LogBehind) {
            consensus.elections.candidate_behind.notify_one();
        }
        let text = format!("asked by server {from}: {}", refusal_text(refusal));
        let kind = if is_pre_vote { EventKind::PreVoted } else { EventKind::Voted };
        let event = EventBuilder::new(ask.vote.term, kind).peer(from).granted(answer.granted);
        self.ctx.events.record(event.cause(refusal).text(text));
        Ok(answer.encode())
    }

    async fn transfer(&self, from: NodeId, payload: Bytes) -> Reply {
        let transfer = Transfer::decode(payload)?;
        let raft = self.raft().await?;
        // All followers get this message.
        let term = transfer.from.term;
        let ctx = &self.ctx;
        ctx.consensus.elections.record_transfer(term);
        let event = EventBuilder::new(term, EventKind::Transfer).peer(from);
        if transfer.to == ctx.consensus.raft_id() {
            let text = format!("server {from} hands leadership over to this server");
            ctx.events.record(event.text(text));
            ctx.events.campaign(term + 1, Cause::Transfer, "asked to lead");
        } else {
            let to = transfer.to.node_id();
            ctx.events
                .record(event.text(format!("server {from} hands leadership over to server {to}")));
        }
        let last = transfer.last.map(type_config::log_id);
        let request =
            TransferLeaderRequest::new(type_config::vote(transfer.from), transfer.to, last);
        let answer = raft.handle_transfer_leader(request).await.map_err(|_| NoReply::Stopped)?;
        Ok(match answer {
            Ok(()) => TransferAnswer::Ok,
            Err(TransferLeaderError::VoteChanged { actual, .. }) => {
                TransferAnswer::VoteChanged(plain_vote(&actual))
            }
            Err(TransferLeaderError::LogNotFlushed { actual, .. }) => {
                TransferAnswer::LogBehind(actual.as_ref().map(plain_id))
            }
        }
        .encode())
    }

    async fn forward(&self, payload: Bytes) -> Reply {
        let forward = Forward::decode(payload)?;
        if !matches!(self.ctx.consensus.leader(), Leader::ThisNode | Leader::NotReady) {
            return Ok(raft::encode_forward_answer(false));
        }
        for item in forward.items {
            if !self.proposals.wait_and_submit(item.bytes, item.messages as usize).await {
                return Err(NoReply::Stopped);
            }
        }
        // Lets the entry go out first: no message waits for this answer.
        tokio::task::yield_now().await;
        Ok(raft::encode_forward_answer(true))
    }

    async fn offered(&self, from: NodeId, payload: Bytes) -> Reply {
        let offer = SnapshotOffer::decode(payload)?;
        self.raft().await?;
        // A former leader must not interrupt its successor's transfer.
        if self.ctx.store.vote().is_some_and(|vote| vote.term > offer.vote.term) {
            return Err(NoReply::NotReady);
        }
        let checkpoint = self.ctx.store.checkpoint();
        Ok(self.receiver.lock().await.offered(from, offer, &checkpoint).encode())
    }

    /// The error is for the sender, who tries again.
    async fn find_space(&self, from: NodeId, page: &mut SnapshotRows) -> Result<(), String> {
        self.receiver.lock().await.expects(from, page)?;
        let store = self.ctx.store.as_ref();
        let failed = |error| self.ctx.stop.stop_for_store(error).to_string();
        let mut space = self.snapshot_space.lock().await;
        if space.admit(store, &self.ctx.conditions, page).map_err(failed)? {
            return Ok(());
        }
        space.make_room(store, &mut *self.receiver.lock().await).await.map_err(failed)?;
        Err("its disk is too full: free space there, or delete files".to_owned())
    }

    async fn rows(&self, from: NodeId, payload: Bytes) -> Reply {
        let mut rows = SnapshotRows::decode(payload)?;
        let raft = self.raft().await?;
        let store = self.ctx.store.as_ref();
        let stop = &self.ctx.stop;
        let page = match self.find_space(from, &mut rows).await {
            Ok(()) => self.receiver.lock().await.page(store, stop, from, rows).await,
            Err(why) => Err(why),
        };
        let done = match page {
            Ok(None) => SnapshotDone::default(),
            Err(error) => SnapshotDone { vote: None, error: Some(error) },
            Ok(Some((vote, snapshot))) => {
                *self.snapshot_space.lock().await = SnapshotSpace::default();
                let done = raft.install_full_snapshot(vote, snapshot).await;
                let done = done.map_err(|_| NoReply::Stopped)?;
                SnapshotDone { vote: Some(plain_vote(&done.vote)), error: None }
            }
        };
        Ok(done.encode())
    }

    /// Handles a request. There is an answer only if this process still owns the data.
    async fn answer(&self, from: NodeId, kind: MessageKind, payload: Bytes) -> Reply {
        let answer = self.dispatch(from, kind, payload).await?;
        if self.ctx.store.owns_data() { Ok(answer) } else { Err(NoReply::NotOwner) }
    }

    async fn dispatch(&self, from: NodeId, kind: MessageKind, payload: Bytes) -> Reply {
        match kind {
            // If one had to yield to the scheduler, later ones could reach openraft before it.
            MessageKind::Append | MessageKind::Heartbeat => {
                unconstrained(self.append(kind, payload)).await
            }
            MessageKind::Vote | MessageKind::PreVote => self.vote(from, kind, payload).await,
            MessageKind::TransferLeader => self.transfer(from, payload).await,
            MessageKind::ReadIndex => {
                let asker = AskReadIndex::decode(payload)?;
                Ok(raft::encode_read_answer(self.reader.index_if_leading(asker).await))
            }
            MessageKind::Forward => self.forward(payload).await,
            MessageKind::TrialCommit => {
                trial_commit::take_part(&self.ctx).await.then(Bytes::new).ok_or(NoReply::NotReady)
            }
            MessageKind::SnapshotOffer => self.offered(from, payload).await,
            MessageKind::SnapshotRows => self.rows(from, payload).await,
            MessageKind::SnapshotDone => Err(NoReply::NotReady),
            MessageKind::Order => {
                let ordered = Ordered::decode(payload)?;
                let answer = match ordered.order {
                    Order::Drain(node_id, on) if node_id == self.ctx.config().node_id => {
                        orders::drain(&self.ctx, on, ordered.dry_run).await
                    }
                    _ => self.admissions.order(ordered).await,
                };
                Ok(answer.encode())
            }
            MessageKind::Presence => {
                self.presence.push(from, payload);
                Ok(Bytes::new())
            }
            MessageKind::Read
            | MessageKind::Bulk
            | MessageKind::Export
            | MessageKind::Progress
            | MessageKind::Challenges
            | MessageKind::Pushes
            | MessageKind::Quarantine => Ok(self.requests.handle(kind, payload).await),
            MessageKind::Admit => {
                let member = raft::decode_admit(payload)?;
                Ok(self.admissions.admit(member).await.encode())
            }
        }
    }
}

#[async_trait]
impl Handler for Inbound {
    async fn on_message(&self, from: NodeId, kind: MessageKind, payload: Bytes) -> Option<Bytes> {
        match self.answer(from, kind, payload).await {
            Ok(answer) => Some(answer),
            Err(NoReply::Malformed(error)) => {
                tracing::warn!(
                    from = from.0,
                    ?kind,
                    %error,
                    "cannot read a message from server {from}"
                );
                None
            }
            Err(NoReply::NotOwner) => {
                tracing::debug!(
                    from = from.0,
                    ?kind,
                    "no answer: another process may own the data"
                );
                None
            }
            Err(NoReply::NotReady | NoReply::Stopped) => None,
        }
    }

    /// On a lossy network, entries may take longer than a lease to arrive, and heartbeats too.
    fn on_fragment(&self, from: NodeId, kind: MessageKind) {
        if kind == MessageKind::Append && self.ctx.consensus.leader() == Leader::Other(from) {
            self.ctx.consensus.elections.record_leader_heard(Instant::now());
        }
    }

    fn report(&self, to: NodeId) -> Option<PeerReport> {
        Some(self.ctx.conditions.report(to, &self.ctx.log_size))
    }

    fn on_report(&self, from: NodeId, report: PeerReport, round_trip: Option<Duration>) {
        self.ctx.conditions.on_report(from, report, round_trip);
        let Some(term) = report.position.and_then(|position| position.ends_term) else { return };
        self.ctx.consensus.elections.record_replacement(term);
        if self.term() == Some(term) {
            self.ctx.consensus.end_term(term, false);
        }
    }
}
