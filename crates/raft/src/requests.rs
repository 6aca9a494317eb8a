//! Requests between servers that have no part in consensus, such as reads of history. Their content
//! is opaque here.

use super::node::Node;
use super::peers::CallError;
use bytes::Bytes;
use rustchat_wire::peer::MessageKind;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};

/// Requests of a topic that wait for its receiver. Further ones wait in their connections.
const QUEUE: usize = 32;
/// The prefix of every answer, because an empty payload means that the request was declined.
const ANSWERED: &[u8] = &[1];

/// Decides the lane of a request, and which task receives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topic {
    /// History that a client waits for.
    Read,
    /// History that is searched or copied, at the lowest priority.
    Bulk,
    /// History for a snapshot or a backup, at the lowest priority.
    Export,
    /// How far a server has applied the log.
    Progress,
    /// A server's result for a log entry that the sender cannot apply.
    Quarantine,
}

impl Topic {
    const fn kind(self) -> MessageKind {
        match self {
            Self::Read => MessageKind::Read,
            Self::Bulk => MessageKind::Bulk,
            Self::Export => MessageKind::Export,
            Self::Progress => MessageKind::Progress,
            Self::Quarantine => MessageKind::Quarantine,
        }
    }
}

/// A request of another server. Dropping it declines it.
#[derive(Debug)]
pub struct PeerRequest {
    pub payload: Bytes,
    reply: oneshot::Sender<Bytes>,
}

impl PeerRequest {
    /// The answer must be shorter than `limits::MESSAGE_PEER`.
    pub fn answer(self, answer: Bytes) {
        // An error means that the node has stopped.
        drop(self.reply.send(answer));
    }
}

/// Passes the requests of the other servers on.
#[derive(Debug, Default)]
pub(super) struct RequestInbox {
    receivers: Mutex<BTreeMap<MessageKind, mpsc::Sender<PeerRequest>>>,
}

impl RequestInbox {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<MessageKind, mpsc::Sender<PeerRequest>>> {
        self.receivers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for the receiver's answer, and returns it in its wire form.
    pub(super) async fn handle(&self, kind: MessageKind, payload: Bytes) -> Bytes {
        let receiver = self.lock().get(&kind).cloned();
        let (reply, answer) = oneshot::channel();
        let answer = async {
            receiver?.send(PeerRequest { payload, reply }).await.ok()?;
            answer.await.ok()
        };
        answer.await.map_or_else(Bytes::new, |answer| [ANSWERED, &answer[..]].concat().into())
    }
}

impl Node {
    /// The other servers' requests from now on. Replaces an earlier receiver of the topic.
    #[must_use]
    pub fn requests(&self, topic: Topic) -> mpsc::Receiver<PeerRequest> {
        let (sender, receiver) = mpsc::channel(QUEUE);
        self.inner.ctx.requests.lock().insert(topic.kind(), sender);
        receiver
    }

    /// Sends a request to another server and waits for the answer.
    ///
    /// # Errors
    /// See [`CallError`]. A server that is too old for requests counts as not connected.
    pub async fn ask(
        &self,
        node_id: u32,
        topic: Topic,
        payload: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, CallError> {
        let mesh = self.inner.ctx.mesh().ok_or(CallError::NotConnected)?;
        let answer = mesh.call(node_id, topic.kind(), payload, deadline).await?;
        let is_answered = answer.starts_with(ANSWERED);
        is_answered.then(|| answer.slice(ANSWERED.len()..)).ok_or(CallError::Declined)
    }

    /// Node IDs and Raft IDs of the connected servers that know requests.
    #[must_use]
    pub fn request_peers(&self) -> Vec<(u32, u64)> {
        let Some(mesh) = self.inner.ctx.mesh() else { return Vec::new() };
        let peers = mesh.peers();
        let peers = peers.borrow();
        let able = peers.values().filter(|hello| hello.knows(MessageKind::Read) && !hello.rejoin);
        able.map(|hello| (hello.node_id, hello.raft_id)).collect()
    }

    /// Node IDs of the connected servers that ask to be admitted with a new data directory.
    #[must_use]
    pub fn awaiting_admission(&self) -> Vec<u32> {
        let Some(mesh) = self.inner.ctx.mesh() else { return Vec::new() };
        let peers = mesh.peers();
        let peers = peers.borrow();
        peers.values().filter(|hello| hello.rejoin).map(|hello| hello.node_id).collect()
    }

    /// This node's Raft ID. It changes when the node is admitted with a new data directory.
    #[must_use]
    pub fn raft_id(&self) -> u64 {
        self.inner.ctx.raft_id()
    }

    /// Raft IDs of this node and of the connected servers.
    #[must_use]
    pub fn live(&self) -> BTreeSet<u64> {
        self.inner.ctx.live()
    }
}
