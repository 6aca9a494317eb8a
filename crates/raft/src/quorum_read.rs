//! Quorum reads. Concurrent callers share one round of `read_index`.

use super::consensus::Leader;
use super::context::NodeContext;
use super::errors::ReadError;
use super::flow::Pace;
use super::read_index::{self, ROUND_TIMEOUT, Unconfirmed};
use futures::stream::{FuturesUnordered, StreamExt as _};
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits;
use rustchat_wire::raft::AskReadIndex;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

/// Delay before a failed round is retried.
const RETRY_INTERVAL: Duration = Duration::from_millis(30);

/// Requests quorum reads; cheap to clone.
#[derive(Clone)]
pub(super) struct QuorumReader {
    ctx: Arc<NodeContext>,
    waiting: mpsc::Sender<ReadRequest>,
}

struct ReadRequest {
    /// A follower's request, answered only while this node leads.
    only_leading: bool,
    until: Instant,
    reply_tx: oneshot::Sender<Option<LogIndex>>,
}

/// Runs the rounds that answer a [`QuorumReader`].
pub(super) struct ReadRounds {
    ctx: Arc<NodeContext>,
    waiting: mpsc::Receiver<ReadRequest>,
}

pub(super) fn reader(ctx: Arc<NodeContext>) -> (QuorumReader, ReadRounds) {
    let (send, waiting) = mpsc::channel(limits::READS_WAITING);
    (QuorumReader { ctx: Arc::clone(&ctx), waiting: send }, ReadRounds { ctx, waiting })
}

impl QuorumReader {
    /// Does a quorum read, and returns its index once this node has applied it.
    ///
    /// # Errors
    /// No majority answered in time, or the node has stopped.
    pub(super) async fn barrier(&self) -> Result<LogIndex, ReadError> {
        let until = Instant::now() + limits::READ_TIME;
        let index = self.ask(false, until).await?.ok_or(ReadError::NoQuorum)?;
        match tokio::time::timeout_at(until, self.ctx.consensus.applied.wait(index)).await {
            Ok(true) => Ok(index),
            Ok(false) => Err(ReadError::Stopped),
            Err(_) => Err(ReadError::NoQuorum),
        }
    }

    /// Answers a follower: the read index, if this node leads and a majority confirms it.
    pub(super) async fn index_if_leading(&self, asker: AskReadIndex) -> Option<LogIndex> {
        if let Some(index) = Unconfirmed::of_leader(&self.ctx.consensus).await?.confirmed_by(asker)
        {
            return Some(index);
        }
        self.ask(true, Instant::now() + ROUND_TIMEOUT).await.ok().flatten()
    }

    async fn ask(&self, only_leading: bool, until: Instant) -> Result<Option<LogIndex>, ReadError> {
        let (reply_tx, reply_rx) = oneshot::channel();
        let asked = self.waiting.send(ReadRequest { only_leading, until, reply_tx });
        match tokio::time::timeout_at(until, asked).await {
            Err(_) => return Ok(None),
            Ok(Err(_)) => return Err(ReadError::Stopped),
            Ok(Ok(())) => {}
        }
        reply_rx.await.map_err(|_| ReadError::Stopped)
    }
}

impl ReadRounds {
    /// Runs for as long as the node does. A request is answered only by a round that began after
    /// it.
    pub(super) async fn run(mut self) {
        let mut waiting = Vec::new();
        let mut rounds = FuturesUnordered::new();
        let mut pace = Pace::default();
        loop {
            let room = limits::READS_WAITING.saturating_sub(waiting.len());
            let turn = pace.wait(rounds.len(), 1);
            // The other server would let further rounds wait.
            let may_begin = !waiting.is_empty() && rounds.len() < limits::PEER_CONTROL_HANDLERS;
            tokio::select! {
                biased;
                Some(failed) = rounds.next() => waiting.extend(failed),
                count = self.waiting.recv_many(&mut waiting, room), if room > 0 => {
                    if count == 0 {
                        return;
                    }
                }
                () = turn, if may_begin => {
                    let leader = self.ctx.consensus.leader();
                    pace.record(read_index::round_trip(&self.ctx.consensus, leader));
                    rounds.push(round(&self.ctx, leader, std::mem::take(&mut waiting)));
                }
            }
        }
    }
}

/// Answers the requests, and returns those that need another round.
async fn round(ctx: &NodeContext, leader: Leader, requests: Vec<ReadRequest>) -> Vec<ReadRequest> {
    let leading = matches!(leader, Leader::ThisNode | Leader::NotReady);
    let index = read_index::find(ctx, leader).await;
    let now = Instant::now();
    let mut failed = Vec::new();
    for request in requests {
        match index {
            Some(_) if leading || !request.only_leading => drop(request.reply_tx.send(index)),
            None if !request.only_leading && now < request.until => failed.push(request),
            _ => drop(request.reply_tx.send(None)),
        }
    }
    if !failed.is_empty() {
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
    failed
}
