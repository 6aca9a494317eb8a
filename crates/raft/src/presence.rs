//! Messages about who is online. They use the connections between the servers, but have no part in
//! consensus, and are opaque here.

use super::node::Node;
use bytes::Bytes;
use rustchat_chat::limits;
use rustchat_wire::peer::MessageKind;
use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::sync::mpsc;

/// A message with the node ID of its sender.
type Message = (u32, Bytes);

/// Passes the messages of the other servers on.
#[derive(Debug, Default)]
pub(super) struct PresenceInbox {
    receiver: Mutex<Option<mpsc::Sender<Message>>>,
}

impl PresenceInbox {
    fn lock(&self) -> MutexGuard<'_, Option<mpsc::Sender<Message>>> {
        self.receiver.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Drops the message if nobody receives it, or if too many wait.
    pub(super) fn push(&self, from: u32, payload: Bytes) {
        if let Some(receiver) = &*self.lock() {
            drop(receiver.try_send((from, payload)));
        }
    }
}

impl Node {
    /// The messages of the other servers from now on. Replaces an earlier receiver.
    #[must_use]
    pub fn presence_messages(&self) -> mpsc::Receiver<Message> {
        let (sender, receiver) = mpsc::channel(limits::PRESENCE_QUEUE);
        *self.inner.ctx.presence.lock() = Some(sender);
        receiver
    }

    /// Node IDs of the connected servers that know such messages.
    #[must_use]
    pub fn presence_peers(&self) -> BTreeSet<u32> {
        let Some(mesh) = self.inner.ctx.mesh() else { return BTreeSet::new() };
        let peers = mesh.peers();
        let peers = peers.borrow();
        let known = peers.iter().filter(|(_, hello)| hello.knows(MessageKind::Presence));
        known.map(|(node_id, _)| *node_id).collect()
    }

    /// Sends a message without waiting. Returns false if that is not possible now.
    pub fn send_presence(&self, to: u32, payload: Bytes) -> bool {
        let mesh = self.inner.ctx.mesh();
        mesh.is_some_and(|mesh| mesh.send(to, MessageKind::Presence, payload).is_ok())
    }
}
