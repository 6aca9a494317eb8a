//! Sends openraft's requests to the other servers over the mesh.

use super::context::NodeContext;
use super::election::HEARTBEAT_MS;
use super::events::{EventBuilder, refusal_cause, refusal_text};
use super::flow::OpenCall;
use super::peers::{CallError, Mesh, slowest_transit};
use super::pipeline::{AppendCall, AppendResults, pipeline};
use super::snapshot_transfer;
use super::state_machine::{Snapshot, SnapshotData};
use super::type_config::{self, RaftVote, TypeConfig, plain_id, plain_vote};
use bytes::Bytes;
use futures::Stream;
use openraft::OptionalSend;
use openraft::base::BoxFuture;
use openraft::errors::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{RPCOption, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderError,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_wire::WireError;
use rustchat_wire::code::{Cause, EventKind};
use rustchat_wire::peer::MessageKind;
use rustchat_wire::raft::{
    Append, AppendAnswer, AskVote, Member, Transfer, TransferAnswer, VoteAnswer,
};
use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::Instant;

/// Deadline for a message with entries. It is long because the follower's disk may stall; a dead
/// connection is noticed much earlier.
pub const APPEND_TIMEOUT: Duration = Duration::from_secs(5);

/// Deadline for a pre-vote, besides the line's slack. It needs no disk.
const PRE_VOTE_TIME: Duration = Duration::from_millis(750);

/// Creates a [`Peer`] for every member.
#[derive(Clone)]
pub(super) struct Network {
    ctx: Arc<NodeContext>,
}

impl Network {
    pub(super) fn new(ctx: Arc<NodeContext>) -> Self {
        Self { ctx }
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Peer;

    async fn new_client(&mut self, target: RaftId, _: &Member) -> Peer {
        Peer {
            ctx: Arc::clone(&self.ctx),
            target,
            node_id: target.node_id(),
            kind: MessageKind::Append,
        }
    }

    /// Heartbeats use the control lane, ahead of all entries. openraft sends both with
    /// `stream_append`, so they can only be distinguished by the client that sends them.
    async fn new_heartbeat_client(&mut self, target: RaftId, node: &Member) -> Peer {
        Peer { kind: MessageKind::Heartbeat, ..self.new_client(target, node).await }
    }
}

/// The client for requests to one member.
pub(super) struct Peer {
    ctx: Arc<NodeContext>,
    target: RaftId,
    node_id: NodeId,
    /// The kind of its append messages: `Append` or `Heartbeat`.
    kind: MessageKind,
}

impl Peer {
    fn mesh(&self) -> Option<Mesh> {
        self.ctx.consensus.mesh_to(self.target)
    }

    /// The deadline for a request that gets the time `near` on a line without delay.
    fn deadline(&self, near: Duration, option: &RPCOption) -> Duration {
        (near + self.ctx.consensus.slack_of(self.node_id)).min(option.hard_ttl())
    }

    fn call(
        &self,
        kind: MessageKind,
        action: RPCTypes,
        payload: Bytes,
        deadline: Duration,
    ) -> OpenCall<Result<Bytes, RPCError<TypeConfig>>> {
        let Some(mesh) = self.mesh() else {
            return OpenCall::ended(Err(unreachable("not connected")));
        };
        let id = self.ctx.consensus.raft_id();
        let timeout = Timeout { action, id, target: self.target, timeout: deadline };
        let rpc_error = |error: CallError| match error {
            CallError::NotConnected
            | CallError::Full
            | CallError::TooLong
            | CallError::Declined => unreachable(&error.to_string()),
            CallError::Lost => RPCError::Network(NetworkError::new(&error)),
            CallError::Timeout => RPCError::Timeout(timeout),
        };
        mesh.begin_call(self.node_id, kind, payload, deadline)
            .map(|answer| answer.map_err(rpc_error))
    }

    fn append(&self, rpc: &AppendEntriesRequest<TypeConfig>, option: &RPCOption) -> AppendCall {
        let payload = encode(rpc);
        let is_silent = self.ctx.consensus.elections.withholds_heartbeats.load(Ordering::Relaxed);
        let append_time = APPEND_TIMEOUT + self.ctx.consensus.disk_slack();
        let deadline = match self.kind {
            MessageKind::Heartbeat if is_silent => {
                return OpenCall::ended(Err(unreachable("no majority answers")));
            }
            // The next heartbeat waits for this one.
            MessageKind::Heartbeat => self.deadline(Duration::from_millis(HEARTBEAT_MS), option),
            _ if self.mesh().is_some_and(|mesh| mesh.is_slow(self.node_id)) => {
                append_time + slowest_transit(payload.len())
            }
            _ => append_time,
        };
        let prev = rpc.prev_log_id;
        let last = rpc.last_log_id();
        self.call(self.kind, RPCTypes::AppendEntries, payload, deadline).map(move |answer| {
            let answer = AppendAnswer::decode(answer?).map_err(malformed)?;
            type_config::append_result(answer, prev, last)
                .ok_or_else(|| unreachable("it reports a conflict before the first entry"))
        })
    }

    async fn ask(
        &self,
        kind: MessageKind,
        request: VoteRequest<TypeConfig>,
        option: &RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let pre = kind == MessageKind::PreVote;
        let asked = if pre { EventKind::PreVoteRequested } else { EventKind::VoteRequested };
        let answered = if pre { EventKind::PreVoteAnswered } else { EventKind::VoteAnswered };
        let ask = AskVote {
            vote: plain_vote(&request.vote),
            last: request.last_log_id.as_ref().map(plain_id),
            transfer: request.leadership_transfer_from.is_some(),
        };
        let events = &self.ctx.events;
        let term = ask.vote.term;
        let _round = pre.then(|| self.ctx.consensus.elections.pre_vote());
        events.campaign(
            term,
            self.ctx.consensus.why_no_leader(),
            "no message from the leader in time",
        );
        if !pre {
            events.asks_for_votes(term);
            self.ctx.consensus.elections.record_vote(self.ctx.consensus.raft_id());
        }
        events.record(EventBuilder::new(term, asked).peer(self.node_id));
        let deadline = if pre { self.deadline(PRE_VOTE_TIME, option) } else { option.hard_ttl() };
        let begin = Instant::now();
        let answer = self.call(kind, RPCTypes::Vote, ask.encode(), deadline).answer.await;
        let answer = answer.and_then(|bytes| VoteAnswer::decode(bytes).map_err(malformed));
        let event =
            EventBuilder::new(term, answered).peer(self.node_id).took(Some(begin.elapsed()));
        let (refusal, event) = match &answer {
            Ok(answer) => {
                let refusal = refusal_cause(&ask, answer);
                (refusal, event.granted(answer.granted).text(refusal_text(refusal)))
            }
            Err(error) => (Some(Cause::NotAnswered), event.text(error.to_string())),
        };
        events.record(event.cause(refusal));
        if pre && let Some(refusal) = refusal {
            events.refused(refusal);
        }
        let answer = answer?;
        let last = answer.last.map(type_config::log_id);
        let granted = answer.granted && !(pre && self.ctx.consensus.withdraws());
        Ok(VoteResponse::new(type_config::vote(answer.vote), last, granted))
    }
}

fn encode(rpc: &AppendEntriesRequest<TypeConfig>) -> Bytes {
    let append = Append {
        vote: plain_vote(&rpc.vote),
        prev: rpc.prev_log_id.as_ref().map(plain_id),
        entries: rpc.entries.iter().map(type_config::plain_entry).collect(),
        commit: rpc.leader_commit.as_ref().map(plain_id),
    };
    append.encode()
}

fn unreachable(why: &str) -> RPCError<TypeConfig> {
    RPCError::Unreachable(Unreachable::from_string(why))
}

#[expect(clippy::needless_pass_by_value, reason = "it is what map_err hands over")]
fn malformed(error: WireError) -> RPCError<TypeConfig> {
    RPCError::Unreachable(Unreachable::new(&error))
}

impl RaftNetworkV2<TypeConfig> for Peer {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        self.append(&rpc, &option).answer.await
    }

    /// Pipelines requests in order, which the log lane preserves. Appends without entries, which
    /// announce commits, use that lane too, behind the entries that they refer to. A heartbeat may
    /// overtake them: it names only what the follower has acknowledged.
    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<AppendResults<'s>, RPCError<TypeConfig>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        let this = &*self;
        let ask = move |rpc: &_| this.append(rpc, &option);
        // A heartbeat is sent for its answer.
        let tell = move |rpc: &_| {
            let send = |mesh: Mesh| mesh.send(this.node_id, this.kind, encode(rpc)).is_ok();
            this.kind == MessageKind::Append && this.mesh().is_some_and(send)
        };
        Box::pin(ready(Ok(pipeline(input, ask, tell))))
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.ask(MessageKind::Vote, rpc, &option).await
    }

    /// Implemented because openraft's default grants every pre-vote.
    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.ask(MessageKind::PreVote, rpc, &option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: RaftVote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let send = async {
            let sent =
                snapshot_transfer::send(&self.ctx, self.target, vote, snapshot.snapshot).await;
            if sent.is_err() && self.ctx.conditions.waits_for_space(self.node_id) {
                tokio::time::sleep(super::intake::RETRY_INTERVAL).await;
            }
            sent
        };
        tokio::select! {
            sent = send => sent.map(SnapshotResponse::new).map_err(|why| {
                // No warning while the server is down, because the transfer is retried constantly.
                if self.ctx.consensus.live().contains(&self.target) {
                    tracing::warn!(seat = self.node_id.0, %why, "sending a snapshot failed");
                } else {
                    tracing::debug!(seat = self.node_id.0, %why, "sending a snapshot failed");
                }
                StreamingError::Unreachable(Unreachable::from_string(why))
            }),
            closed = cancel => Err(StreamingError::Closed(closed)),
        }
    }

    async fn transfer_leader(
        &mut self,
        req: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        let transfer = Transfer {
            from: plain_vote(req.from_leader()),
            to: *req.to_node_id(),
            last: req.last_log_id().map(plain_id),
        };
        let payload = transfer.encode();
        let kind = MessageKind::TransferLeader;
        let answer =
            self.call(kind, RPCTypes::TransferLeader, payload, option.hard_ttl()).answer.await?;
        Ok(match TransferAnswer::decode(answer).map_err(malformed)? {
            TransferAnswer::Ok => Ok(()),
            TransferAnswer::VoteChanged(vote) => Err(TransferLeaderError::VoteChanged {
                expected: *req.from_leader(),
                actual: type_config::vote(vote),
            }),
            TransferAnswer::LogBehind(id) => Err(TransferLeaderError::LogNotFlushed {
                expected: req.last_log_id().copied(),
                actual: id.map(type_config::log_id),
            }),
        })
    }
}
