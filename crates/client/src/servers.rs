//! The servers of a cluster as a client sees them.

use crate::convert::{Convert, convert};
use crate::shared::NodeId;
use rustchat_wire as wire;

/// The addresses of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerAddress {
    /// Its node ID in `nodes.conf`.
    pub seat: u32,
    /// Host name or address.
    pub host: String,
    /// TCP port for clients.
    pub client: u16,
    /// TCP port for the other servers; 0 if not disclosed.
    pub peer: u16,
}

convert!(struct ServerAddress = wire::message::ServerAddress {
    seat = node_id, host, client, peer,
} and { ..Default::default() });

impl ServerAddress {
    #[must_use]
    pub const fn node_id(&self) -> NodeId {
        NodeId(self.seat)
    }

    /// The address for clients, as `host:port`.
    #[must_use]
    pub fn for_clients(&self) -> String {
        wire::message::host_port(&self.host, self.client)
    }
}

/// Who leads, and how many voters are up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClusterState {
    /// Node ID of the leader, if known.
    pub leader: Option<u32>,
    pub term: u64,
    /// Voters that the server can reach, itself included.
    pub live: u32,
    pub voters: u32,
}

convert!(struct ClusterState = wire::message::ClusterState {
    leader, term, live, voters,
} and { ..Default::default() });

impl ClusterState {
    #[must_use]
    pub fn leader_id(&self) -> Option<NodeId> {
        self.leader.map(NodeId)
    }
}
