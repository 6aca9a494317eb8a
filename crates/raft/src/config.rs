//! The configuration of a node.

use rustchat_chat::ids::{ClusterId, Format, NodeId, RaftId};
use rustchat_wire::message::ServerAddress;

#[derive(Clone, Debug)]
pub struct RaftConfig {
    pub cluster_name: String,
    /// The cluster ID from `nodes.conf`, if set. With [`Founders::Majority`] the node then founds
    /// no cluster.
    pub cluster: Option<ClusterId>,
    /// This server's node ID.
    pub node_id: NodeId,
    /// All servers, this one included.
    pub nodes: Vec<ServerAddress>,
    /// Address to listen on for the other servers.
    pub listen: rustchat_net::listener::ListenAddress,
    /// Mutual TLS between the servers; `None`: plain TCP.
    pub peers: Option<rustchat_net::tls::Peers>,
    /// Identifies the data directory: 16 random bytes, made with it.
    pub incarnation: [u8; 16],
    pub raft_id: RaftId,
    /// Ask to be admitted as a learner under a new Raft ID.
    pub rejoin: bool,
    /// The node's data is in doubt: another server must accept it before the node takes part.
    pub doubted: bool,
    /// A snapshot is built after this many bytes of log.
    pub snapshot_log_bytes: u64,
    /// Start drained, because the node was drained before it was restarted in this process.
    pub draining: bool,
    /// A leader without this setting hands over to this node.
    pub preferred_leader: bool,
    /// The node continues an earlier one of this process, whose database was unavailable.
    pub resumes: bool,
    /// Directory on this machine for files that may be lost: the events and the addresses of the
    /// other servers.
    pub dir: Option<std::path::PathBuf>,
    /// Who may found the cluster if this node has no data.
    pub founders: Founders,
    /// Highest format of the state that this program knows.
    pub format: Format,
}

/// Who may found the cluster when this node has no data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Founders {
    /// A majority of `nodes.conf`, if it names no `cluster_id`.
    #[default]
    Majority,
    /// Only all servers of `nodes.conf` together, which proves that none of them has data.
    All,
    /// Nobody: this server once had data of the cluster, so the cluster exists.
    Nobody,
}

impl RaftConfig {
    /// This server's address, according to its `nodes.conf`.
    pub(super) fn own_address(&self) -> Option<ServerAddress> {
        self.nodes.iter().find(|node| node.node_id == self.node_id).cloned()
    }
}
