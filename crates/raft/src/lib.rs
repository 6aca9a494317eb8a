//! Consensus: a Raft node on top of openraft, the connections between the servers, batching,
//! forwarding, quorum reads and snapshots. Only this module uses openraft. Log items are opaque
//! bytes here.

pub mod node;
pub(crate) mod peers;
pub mod recovery;
pub mod snapshot_source;
pub mod types;

mod addresses;
mod batching;
mod bootstrap;
mod clock;
mod compaction;
mod conditions;
mod context;
mod data_check;
mod election;
mod event_files;
mod events;
mod format;
mod founding;
mod handshake;
mod inbound;
mod leader_transfer;
mod leadership;
mod lifecycle;
mod liveness;
mod log_size;
mod log_storage;
mod membership;
mod membership_change;
mod network;
mod orders;
mod pipeline;
mod presence;
mod quorum_read;
mod requests;
mod snapshot_transfer;
mod state_machine;
mod status;
mod stop;
#[cfg(test)]
mod tests;
mod timing;
mod type_config;

use async_trait::async_trait;
pub use bootstrap::Founders;
use bytes::Bytes;
pub use context::node_id_of;
pub use requests::{PeerRequest, Topic};
use rustchat_chat::ids::ClusterId;
use rustchat_store::StoreError;
use rustchat_store::disk::DiskRoom;
use rustchat_wire::code;
use rustchat_wire::message::ServerAddress;
use rustchat_wire::record::{Checkpoint, LogId, Row};
use rustchat_wire::status::{MemberView, PeerView};
use std::collections::BTreeMap;
pub use timing::TimingSummary;

/// Log filter for openraft, which warns about ordinary events such as an unreachable peer.
pub const LOG_FILTER: &str = "openraft=error";

/// A server of the cluster, as configured in `nodes.conf`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeConfig {
    /// Node ID, 1 to 999.
    pub node_id: u32,
    pub host: String,
    /// TCP port for the other servers.
    pub peer: u16,
    /// TCP port for clients. Not used here, only passed on.
    pub client: u16,
}

#[derive(Clone, Debug)]
pub struct RaftConfig {
    pub cluster_name: String,
    /// The cluster ID from `nodes.conf`, if set. With [`Founders::Majority`] the node then founds
    /// no cluster.
    pub cluster: Option<ClusterId>,
    /// This server's node ID.
    pub node_id: u32,
    /// All servers, this one included.
    pub nodes: Vec<NodeConfig>,
    /// Address to listen on for the other servers.
    pub listen: std::net::SocketAddr,
    /// Mutual TLS between the servers; `None`: plain TCP.
    pub peers: Option<rustchat_net::tls::Peers>,
    /// Identifies the data directory: 16 random bytes, made with it.
    pub incarnation: [u8; 16],
    /// This node's Raft ID: node ID + 1000 · g, where g is higher for each new data directory.
    pub raft_id: u64,
    /// Ask to be admitted as a learner under a new Raft ID.
    pub rejoin: bool,
    /// The node's data is in doubt: another server must accept it before the node takes part.
    pub doubted: bool,
    /// A snapshot is built after this many bytes of log.
    pub snapshot_log_bytes: u64,
    /// Start drained, because the node was drained before it was restarted in this process.
    pub draining: bool,
    /// Directory on this machine for files that may be lost: the events and the addresses of the
    /// other servers.
    pub dir: Option<std::path::PathBuf>,
    /// Who may found the cluster if this node has no data.
    pub founders: Founders,
    /// Highest format of the state that this program knows.
    pub format: u32,
}

/// A committed log entry.
#[derive(Clone, Debug)]
pub struct Committed {
    pub id: LogId,
    /// Time that the leader gave the entry, in milliseconds of UNIX time.
    pub at_ms: u64,
    /// The submitted items, in order. Empty for Raft's own entries.
    pub items: Vec<Bytes>,
    /// The encoded membership, to be kept in the checkpoint, if the entry changes it.
    pub membership: Option<Bytes>,
}

/// The application's state machine. The node calls it from one task, in log order.
#[async_trait]
pub trait Machine: Send + 'static {
    /// Applies entries and commits them to the store, with the checkpoint last. An error stops the
    /// node.
    async fn apply(&mut self, entries: Vec<Committed>) -> Result<(), StoreError>;

    /// The position up to which entries are applied.
    fn checkpoint(&self) -> Checkpoint;

    /// The state without the message history, as rows in table order, for a snapshot at
    /// [`Machine::checkpoint`].
    fn state_rows(&self) -> Vec<Row>;

    /// Reloads the state after a snapshot was installed in the store.
    async fn reload(&mut self) -> Result<(), StoreError>;

    /// The item that founds the cluster. The first leader proposes it.
    fn founding_item(&self) -> Bytes;

    /// Items that the first leader proposes right after the founding one.
    fn first_items(&self) -> Vec<Bytes> {
        Vec::new()
    }

    /// The item that raises the state to this format.
    fn format_item(&self, format: u32) -> Bytes;

    /// The format of the state.
    fn format(&self) -> u32;

    /// The cluster's ID and generation, once it is founded.
    fn identity(&self) -> Option<(ClusterId, u64)>;

    /// The time of the last entry in milliseconds of UNIX time, or another time that has certainly
    /// passed. 0 if none is known.
    fn time_ms(&self) -> u64 {
        0
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Role {
    #[default]
    Learner,
    /// Follows a leader, or waits for a majority.
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

impl From<Role> for code::Role {
    fn from(role: Role) -> Self {
        match role {
            Role::Learner => Self::Learner,
            Role::Follower => Self::Follower,
            Role::PreCandidate => Self::PreCandidate,
            Role::Candidate => Self::Candidate,
            Role::Leader => Self::Leader,
        }
    }
}

/// The node's status, as published by [`node::Node::status`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeStatus {
    pub role: Role,
    pub term: u64,
    /// Node ID that this node voted for in `term`.
    pub vote: Option<u32>,
    pub last: Option<LogId>,
    /// Index of the last committed entry.
    pub commit: u64,
    /// Index of the last applied entry.
    pub applied: u64,
    /// Node ID of the known leader.
    pub leader: Option<u32>,
    /// This node leads and a majority answered within the lease.
    pub leads_with_quorum: bool,
    /// Number of voters.
    pub voters: u32,
    /// Voters that are up, this node included.
    pub live: u32,
    pub peers: Vec<PeerView>,
    /// The effective membership, committed or not.
    pub members: Vec<MemberView>,
    /// Addresses that this server and the connected ones announce, by node ID.
    pub said: BTreeMap<u32, ServerAddress>,
    pub elections: types::ElectionCounts,
    /// Drained: the node accepts no new clients and does not lead.
    pub draining: bool,
    /// Bytes of the log since the last snapshot.
    pub log_bytes: u64,
    /// Log index of the last snapshot.
    pub snapshot: u64,
    /// Milliseconds since the last message from the leader; `None` on the leader.
    pub heartbeat_age_ms: Option<u64>,
    /// Milliseconds since a majority answered; leader only.
    pub quorum_ack_age_ms: Option<u64>,
    pub raft_id: u64,
    /// The reason, if the node stops or has stopped.
    pub stopped: Option<String>,
    /// What may be written, given the free disk space of a majority of the servers.
    pub room: DiskRoom,
    /// Seconds by which this machine's clock is ahead of the cluster's time, if that is too much.
    /// Negative if it is behind.
    pub clock_off_s: Option<i64>,
    /// Seconds by which the last entry's time is ahead of the current time, if that is too much.
    pub log_ahead_s: Option<u64>,
}

/// Why an item was not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// No leader is known: submit again later.
    #[error("no leader is known")]
    NoLeader,
    /// The queue is full: tell the client to wait.
    #[error("the queue is full")]
    Busy,
    #[error("the server has stopped")]
    Stopped,
}

/// Why a quorum read failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No majority answered in time: try again.
    #[error("no majority answered in time")]
    NoQuorum,
    #[error("the server has stopped")]
    Stopped,
}
