//! Quorum reads (ReadIndex). Concurrent callers share one round.

use super::consensus::{Consensus, Leader};
use super::errors::ReadError;
use openraft::ReadPolicy;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits;
use rustchat_wire::peer::MessageKind;
use rustchat_wire::raft;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

/// Deadline of one round. A failed round is retried.
const ROUND_TIMEOUT: Duration = Duration::from_secs(1);
/// Delay before a failed round is retried.
const RETRY_INTERVAL: Duration = Duration::from_millis(30);

/// Requests quorum reads; cheap to clone.
#[derive(Clone)]
pub(super) struct QuorumReader {
    consensus: Arc<Consensus>,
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
    consensus: Arc<Consensus>,
    waiting: mpsc::Receiver<ReadRequest>,
}

pub(super) fn reader(consensus: Arc<Consensus>) -> (QuorumReader, ReadRounds) {
    let (send, waiting) = mpsc::channel(limits::READS_WAITING);
    (
        QuorumReader { consensus: Arc::clone(&consensus), waiting: send },
        ReadRounds { consensus, waiting },
    )
}

impl QuorumReader {
    /// Does a quorum read, and returns its index once this node has applied it.
    ///
    /// # Errors
    /// No majority answered in time, or the node has stopped.
    pub(super) async fn barrier(&self) -> Result<LogIndex, ReadError> {
        let until = Instant::now() + limits::READ_TIME;
        let index = self.ask(false, until).await?.ok_or(ReadError::NoQuorum)?;
        match tokio::time::timeout_at(until, self.consensus.applied.wait(index)).await {
            Ok(true) => Ok(index),
            Ok(false) => Err(ReadError::Stopped),
            Err(_) => Err(ReadError::NoQuorum),
        }
    }

    /// Answers a follower: the read index, if this node leads and a majority confirms it.
    pub(super) async fn index_if_leading(&self) -> Option<LogIndex> {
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
        loop {
            if waiting.is_empty() {
                match self.waiting.recv().await {
                    Some(first) => waiting.push(first),
                    None => return,
                }
            }
            while let Ok(next) = self.waiting.try_recv() {
                waiting.push(next);
            }
            let leading = matches!(self.consensus.leader(), Leader::ThisNode | Leader::NotReady);
            let index = tokio::time::timeout(ROUND_TIMEOUT, self.round()).await.ok().flatten();
            let now = Instant::now();
            for one in std::mem::take(&mut waiting) {
                match index {
                    Some(_) if leading || !one.only_leading => drop(one.reply_tx.send(index)),
                    None if !one.only_leading && now < one.until => waiting.push(one),
                    _ => drop(one.reply_tx.send(None)),
                }
            }
            if !waiting.is_empty() {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        }
    }

    async fn round(&self) -> Option<LogIndex> {
        match self.consensus.leader() {
            Leader::ThisNode | Leader::NotReady => {
                let read = self.consensus.raft()?.get_read_log_id(ReadPolicy::ReadIndex).await;
                read.ok().map(|(id, _)| LogIndex(id.index()))
            }
            Leader::Other(node_id) => {
                let mesh = self.consensus.mesh()?;
                let ask = raft::encode_read_index();
                let answer =
                    mesh.call(node_id, MessageKind::ReadIndex, ask, ROUND_TIMEOUT).await.ok()?;
                raft::decode_read_answer(answer).ok()?
            }
            Leader::None => None,
        }
    }
}
