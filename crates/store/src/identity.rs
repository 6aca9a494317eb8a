//! Which cluster and node a store belongs to.

use rustchat_chat::ids::{ClusterId, NodeId, RaftId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    /// `None` until the cluster is initialized.
    pub cluster: Option<ClusterId>,
    /// The cluster's generation; a recovery raises it, and a restore starts at 1.
    pub generation: u64,
    /// The node ID in `nodes.conf`.
    pub node_id: NodeId,
    /// The server's Raft ID: node ID + 1000 · g, where g rises each time it rejoins with new data.
    pub raft_id: RaftId,
    /// Random, chosen when the store is created: distinguishes it from a copied or emptied one.
    pub incarnation: [u8; 16],
}

impl Identity {
    /// The identity of a new store.
    pub fn fresh(node_id: NodeId) -> Self {
        Self {
            cluster: None,
            generation: 0,
            node_id,
            raft_id: RaftId::new(node_id, 0),
            incarnation: rand::random(),
        }
    }
}
