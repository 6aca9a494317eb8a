//! Handles requests of other servers: passes them to openraft, to the queue of proposals or to the
//! quorum reader.

use super::batching::Proposals;
use super::conditions::{self, Conditions};
use super::context::{Leader, NodeContext, Raft, node_id_of};
use super::events::{EventBuilder, refusal_cause, refusal_text};
use super::membership::MembershipRequests;
use super::orders;
use super::peers::Handler;
use super::quorum_read::QuorumReader;
use super::snapshot_transfer::SnapshotReceiver;
use super::type_config::{self, plain_id, plain_vote};
use super::types::{Cause, EventKind};
use async_trait::async_trait;
use bytes::Bytes;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, TransferLeaderError, TransferLeaderRequest,
    VoteRequest,
};
use rustchat_store::disk::DiskRoom;
use rustchat_wire::WireError;
use rustchat_wire::peer::{MessageKind, PeerReport};
use rustchat_wire::raft::{
    self, Append, AppendAnswer, AskVote, Entry, Forward, Order, Ordered, Payload, SnapshotDone,
    SnapshotOffer, SnapshotRows, Transfer, TransferAnswer, VoteAnswer,
};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, Notify};

/// How long a request waits for openraft to start.
const START_TIME: Duration = Duration::from_millis(300);

/// The mesh's message handler.
pub(super) struct Inbound {
    ctx: Arc<NodeContext>,
    proposals: Proposals,
    reader: QuorumReader,
    admissions: MembershipRequests,
    receiver: Mutex<SnapshotReceiver>,
    /// Notified when a request arrives before openraft runs.
    peer_waiting: Arc<Notify>,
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

/// Total size of the batches in `entries`.
fn bytes(entries: &[Entry]) -> usize {
    let commands = |entry: &Entry| match &entry.payload {
        Payload::Batch(batch) => batch.len(),
        Payload::Blank | Payload::Membership(_) => 0,
    };
    entries.iter().map(commands).sum()
}

impl Inbound {
    pub(super) fn new(
        ctx: Arc<NodeContext>,
        proposals: Proposals,
        reader: QuorumReader,
        admissions: MembershipRequests,
        peer_waiting: Arc<Notify>,
    ) -> Self {
        let receiver = Mutex::default();
        Self { ctx, proposals, reader, admissions, receiver, peer_waiting }
    }

    async fn raft(&self) -> Result<&Raft, NoReply> {
        if let Some(raft) = self.ctx.raft() {
            return Ok(raft);
        }
        self.peer_waiting.notify_one();
        let raft = tokio::time::timeout(START_TIME, self.ctx.wait_for_raft()).await;
        raft.ok().flatten().ok_or(NoReply::NotReady)
    }

    async fn append(&self, payload: Bytes) -> Reply {
        let append = Append::decode(payload)?;
        if self.ctx.own_room() == DiskRoom::Spent
            && bytes(&append.entries) > conditions::FULL_DISK_BYTES
        {
            return Err(NoReply::NotReady);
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
            AppendEntriesResponse::Success => AppendAnswer::Success,
            AppendEntriesResponse::PartialSuccess(id) => {
                AppendAnswer::Partial(id.as_ref().map(plain_id))
            }
            AppendEntriesResponse::Conflict => AppendAnswer::Conflict,
            AppendEntriesResponse::HigherVote(vote) => AppendAnswer::HigherVote(plain_vote(&vote)),
        };
        if !matches!(answer, AppendAnswer::HigherVote(_)) {
            self.ctx.note_leader_heard();
        }
        Ok(answer.encode())
    }

    async fn vote(&self, from: u32, kind: MessageKind, payload: Bytes) -> Reply {
        let ask = AskVote::decode(payload)?;
        let raft = self.raft().await?;
        if ask.transfer {
            self.ctx.note_transfer(ask.vote.term.saturating_sub(1));
        }
        let mut request =
            VoteRequest::new(type_config::vote(ask.vote), ask.last.map(type_config::log_id));
        request.leadership_transfer = ask.transfer;
        let (answer, event) = match kind {
            MessageKind::PreVote => (raft.pre_vote(request).await, EventKind::PreVoted),
            _ => (raft.vote(request).await, EventKind::Voted),
        };
        let answer = answer.map_err(|_| NoReply::Stopped)?;
        // A leader that was just elected has no lease until it is heard. A candidate that cannot
        // reach it would depose it in that moment, and the two would alternate while the network is
        // partly cut.
        let early = event == EventKind::PreVoted && self.ctx.expects_another(ask.vote.node);
        let answer = VoteAnswer {
            vote: plain_vote(&answer.vote),
            granted: answer.vote_granted && !early,
            last: answer.last_log_id.as_ref().map(plain_id),
        };
        if answer.granted && event == EventKind::Voted {
            self.ctx.note_vote(ask.vote.node);
        }
        let refusal = refusal_cause(&ask, &answer);
        let text = format!("asked by server {from}: {}", refusal_text(refusal));
        let note = EventBuilder::new(ask.vote.term, event).peer(from).granted(answer.granted);
        self.ctx.events.note(note.cause(refusal).text(text));
        Ok(answer.encode())
    }

    async fn transfer(&self, from: u32, payload: Bytes) -> Reply {
        let transfer = Transfer::decode(payload)?;
        let raft = self.raft().await?;
        // All followers get this message.
        let term = transfer.from.term;
        let ctx = &self.ctx;
        ctx.note_transfer(term);
        let note = EventBuilder::new(term, EventKind::Transfer).peer(from);
        if transfer.to == ctx.raft_id() {
            let text = format!("server {from} hands leadership over to this server");
            ctx.events.note(note.text(text));
            ctx.events.campaign(term + 1, Cause::Transfer, "asked to lead");
        } else {
            let to = node_id_of(transfer.to);
            ctx.events
                .note(note.text(format!("server {from} hands leadership over to server {to}")));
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
        if !matches!(self.ctx.leader(), Leader::ThisNode | Leader::Electing) {
            return Ok(raft::encode_taken(false));
        }
        for (item, messages) in forward.items {
            if !self.proposals.wait_and_submit(item, messages as usize).await {
                return Err(NoReply::Stopped);
            }
        }
        Ok(raft::encode_taken(true))
    }

    async fn offered(&self, from: u32, payload: Bytes) -> Reply {
        let offer = SnapshotOffer::decode(payload)?;
        self.raft().await?;
        // A former leader must not interrupt its successor's transfer.
        if self.ctx.store.vote().is_some_and(|vote| vote.term > offer.vote.term) {
            return Err(NoReply::NotReady);
        }
        let mark = self.ctx.store.checkpoint();
        Ok(self.receiver.lock().await.offered(from, offer, &mark).encode())
    }

    async fn rows(&self, from: u32, payload: Bytes) -> Reply {
        let rows = SnapshotRows::decode(payload)?;
        let raft = self.raft().await?;
        let store = self.ctx.store.as_ref();
        let stop = &self.ctx.stop;
        let page = self.receiver.lock().await.page(store, stop, from, rows).await;
        let done = match page {
            Ok(None) => SnapshotDone::default(),
            Err(error) => SnapshotDone { vote: None, error: Some(error) },
            Ok(Some((vote, snapshot))) => {
                let done = raft.install_full_snapshot(vote, snapshot).await;
                let done = done.map_err(|_| NoReply::Stopped)?;
                SnapshotDone { vote: Some(plain_vote(&done.vote)), error: None }
            }
        };
        Ok(done.encode())
    }

    /// Handles a request. There is an answer only if this process still owns the data.
    async fn answer(&self, from: u32, kind: MessageKind, payload: Bytes) -> Reply {
        let answer = self.dispatch(from, kind, payload).await?;
        if self.ctx.store.holds() { Ok(answer) } else { Err(NoReply::NotOwner) }
    }

    async fn dispatch(&self, from: u32, kind: MessageKind, payload: Bytes) -> Reply {
        match kind {
            MessageKind::Append | MessageKind::Heartbeat => self.append(payload).await,
            MessageKind::Vote | MessageKind::PreVote => self.vote(from, kind, payload).await,
            MessageKind::TransferLeader => self.transfer(from, payload).await,
            MessageKind::ReadIndex => {
                Ok(raft::encode_read_answer(self.reader.index_if_leading().await))
            }
            MessageKind::Forward => self.forward(payload).await,
            MessageKind::SnapshotOffer => self.offered(from, payload).await,
            MessageKind::SnapshotRows => self.rows(from, payload).await,
            MessageKind::SnapshotDone => Err(NoReply::NotReady),
            MessageKind::Order => {
                let ordered = Ordered::decode(payload)?;
                let answer = match ordered.order {
                    Order::Drain(node_id, on) if node_id == self.ctx.config.node_id => {
                        orders::drain(&self.ctx, on, ordered.dry_run).await
                    }
                    _ => self.admissions.order(ordered).await,
                };
                Ok(answer.encode())
            }
            MessageKind::Presence => {
                self.ctx.presence.push(from, payload);
                Ok(Bytes::new())
            }
            MessageKind::Read
            | MessageKind::Bulk
            | MessageKind::Export
            | MessageKind::Progress
            | MessageKind::Quarantine => Ok(self.ctx.requests.handle(kind, payload).await),
            MessageKind::Admit => {
                let member = raft::decode_admit(payload)?;
                Ok(self.admissions.ask(member).await.encode())
            }
        }
    }
}

#[async_trait]
impl Handler for Inbound {
    async fn on_message(&self, from: u32, kind: MessageKind, payload: Bytes) -> Option<Bytes> {
        match self.answer(from, kind, payload).await {
            Ok(answer) => Some(answer),
            Err(NoReply::Malformed(error)) => {
                tracing::warn!(from, ?kind, %error, "cannot read a message from server {from}");
                None
            }
            Err(NoReply::NotOwner) => {
                tracing::debug!(from, ?kind, "no answer: another process may own the data");
                None
            }
            Err(NoReply::NotReady | NoReply::Stopped) => None,
        }
    }

    fn report(&self) -> Option<PeerReport> {
        Some(Conditions::report(&self.ctx))
    }

    fn on_report(&self, from: u32, report: PeerReport, round_trip: Option<Duration>) {
        self.ctx.conditions.on_report(from, report, round_trip);
    }
}
