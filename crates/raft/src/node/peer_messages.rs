//! Messages that the application exchanges with the other servers outside of consensus.

use super::Node;
use crate::peers::CallError;
use crate::presence::PresenceMessage;
use crate::requests::{PeerRequest, Topic, decode_answer};
use bytes::Bytes;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_wire::peer::MessageKind;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::sync::mpsc;

impl Node {
    /// The presence messages of the other servers from now on. Replaces an earlier receiver.
    pub fn presence_messages(&self) -> mpsc::Receiver<PresenceMessage> {
        self.inner.presence.subscribe()
    }

    /// Node IDs of the connected servers that know presence messages.
    pub fn presence_peers(&self) -> BTreeSet<NodeId> {
        let Some(mesh) = self.inner.ctx.consensus.mesh() else { return BTreeSet::new() };
        let peers = mesh.peers();
        let peers = peers.borrow();
        let able = peers.iter().filter(|(_, hello)| hello.knows(MessageKind::Presence));
        able.map(|(node_id, _)| *node_id).collect()
    }

    /// Sends a presence message without waiting. Returns false if that is not possible now.
    pub fn send_presence(&self, to: NodeId, payload: Bytes) -> bool {
        let mesh = self.inner.ctx.consensus.mesh();
        mesh.is_some_and(|mesh| mesh.send(to, MessageKind::Presence, payload).is_ok())
    }

    /// The other servers' requests from now on. Replaces an earlier receiver of the topic.
    pub fn requests(&self, topic: Topic) -> mpsc::Receiver<PeerRequest> {
        self.inner.requests.subscribe(topic)
    }

    /// Sends a request to another server and waits for the answer.
    ///
    /// # Errors
    /// See [`CallError`]. A server that is too old for requests counts as not connected.
    pub async fn ask(
        &self,
        node_id: NodeId,
        topic: Topic,
        payload: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, CallError> {
        let mesh = self.inner.ctx.consensus.mesh().ok_or(CallError::NotConnected)?;
        let answer = mesh.call(node_id, topic.kind(), payload, deadline).await?;
        decode_answer(&answer).ok_or(CallError::Declined)
    }

    /// The connected servers that know requests.
    pub fn request_peers(&self) -> Vec<RaftId> {
        let Some(mesh) = self.inner.ctx.consensus.mesh() else { return Vec::new() };
        let peers = mesh.peers();
        let peers = peers.borrow();
        let able = peers.values().filter(|hello| hello.knows(MessageKind::Read) && !hello.rejoin);
        able.map(|hello| hello.raft_id).collect()
    }

    /// Node IDs of the connected servers that ask to be admitted with a new data directory.
    pub fn awaiting_admission(&self) -> Vec<NodeId> {
        let Some(mesh) = self.inner.ctx.consensus.mesh() else { return Vec::new() };
        let peers = mesh.peers();
        let peers = peers.borrow();
        peers.values().filter(|hello| hello.rejoin).map(|hello| hello.node_id).collect()
    }
}
