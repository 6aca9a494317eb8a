//! Messages about who is online. They use the connections between the servers, but have no part in
//! consensus, and are opaque here.

use bytes::Bytes;
use parking_lot::Mutex;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use std::sync::Arc;
use tokio::sync::mpsc;

#[derive(Debug)]
pub struct PresenceMessage {
    pub from: NodeId,
    pub payload: Bytes,
}

/// Passes the messages of the other servers on; cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct PresenceInbox {
    receiver: Arc<Mutex<Option<mpsc::Sender<PresenceMessage>>>>,
}

impl PresenceInbox {
    /// Replaces an earlier receiver.
    pub(super) fn subscribe(&self) -> mpsc::Receiver<PresenceMessage> {
        let (sender, receiver) = mpsc::channel(limits::PRESENCE_QUEUE);
        *self.receiver.lock() = Some(sender);
        receiver
    }

    /// Drops the message if nobody receives it, or if too many wait.
    pub(super) fn push(&self, from: NodeId, payload: Bytes) {
        if let Some(receiver) = &*self.receiver.lock() {
            drop(receiver.try_send(PresenceMessage { from, payload }));
        }
    }
}
