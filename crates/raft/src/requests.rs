//! Requests between servers that have no part in consensus, such as reads of history. Their content
//! is opaque here.

use bytes::Bytes;
use parking_lot::Mutex;
use rustchat_wire::peer::MessageKind;
use std::collections::BTreeMap;
use std::sync::Arc;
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
    /// The ACME challenges that a server is to answer for the sender.
    Challenges,
    /// The push notifications that a server leaves to the sender.
    Pushes,
}

impl Topic {
    pub(super) const fn kind(self) -> MessageKind {
        match self {
            Self::Read => MessageKind::Read,
            Self::Bulk => MessageKind::Bulk,
            Self::Export => MessageKind::Export,
            Self::Progress => MessageKind::Progress,
            Self::Quarantine => MessageKind::Quarantine,
            Self::Challenges => MessageKind::Challenges,
            Self::Pushes => MessageKind::Pushes,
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

/// Passes the requests of the other servers on; cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct RequestInbox {
    receivers: Arc<Mutex<BTreeMap<MessageKind, mpsc::Sender<PeerRequest>>>>,
}

impl RequestInbox {
    /// Replaces an earlier receiver of the topic.
    pub(super) fn subscribe(&self, topic: Topic) -> mpsc::Receiver<PeerRequest> {
        let (sender, receiver) = mpsc::channel(QUEUE);
        self.receivers.lock().insert(topic.kind(), sender);
        receiver
    }

    /// Waits for the receiver's answer, and returns it in its wire form.
    pub(super) async fn handle(&self, kind: MessageKind, payload: Bytes) -> Bytes {
        let receiver = self.receivers.lock().get(&kind).cloned();
        let (reply, answer) = oneshot::channel();
        let answer = async {
            receiver?.send(PeerRequest { payload, reply }).await.ok()?;
            answer.await.ok()
        };
        answer.await.map_or_else(Bytes::new, |answer| [ANSWERED, &answer[..]].concat().into())
    }
}

/// Reads what [`RequestInbox::handle`] has returned; `None` if the request was declined.
pub(super) fn decode_answer(answer: &Bytes) -> Option<Bytes> {
    answer.starts_with(ANSWERED).then(|| answer.slice(ANSWERED.len()..))
}
