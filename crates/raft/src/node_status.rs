//! A node's view of itself and its cluster.

use super::lag::Lag;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_store::disk::DiskSpace;
use rustchat_wire::code::{Cause, Role};
use rustchat_wire::message::ServerAddress;
use rustchat_wire::peer::PeerPosition;
use rustchat_wire::record::LogId;
use rustchat_wire::status::{Elections, MemberView, PeerView};
use std::collections::BTreeMap;

/// The node's status, as published by [`crate::Node::status`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeStatus {
    pub role: Role,
    pub term: u64,
    /// Node ID that this node voted for in `term`.
    pub vote: Option<NodeId>,
    pub last: Option<LogId>,
    /// Index of the last committed entry.
    pub commit: LogIndex,
    /// Index of the last applied entry.
    pub applied: LogIndex,
    /// Node ID of the known leader.
    pub leader: Option<NodeId>,
    /// This node leads and a majority answered within the lease.
    pub leads_with_quorum: bool,
    /// Number of voters.
    pub voters: u32,
    /// Voters that are up, this node included.
    pub live: u32,
    pub peers: Vec<PeerView>,
    pub lag: Lag,
    /// The other servers would serve clients much sooner, although this one may not lag.
    pub is_slow: bool,
    /// The reports of the connected servers. Those of earlier releases are missing.
    pub positions: BTreeMap<NodeId, PeerPosition>,
    /// The effective membership, committed or not.
    pub members: Vec<MemberView>,
    /// Addresses that this server and the connected ones announce, by node ID.
    pub announced_addresses: BTreeMap<NodeId, ServerAddress>,
    pub elections: Elections,
    pub election_causes: ElectionCauses,
    /// Drained: the node accepts no new clients and does not lead.
    pub draining: bool,
    /// Bytes of the log since the last snapshot.
    pub log_bytes: u64,
    /// Log index of the last snapshot.
    pub snapshot: LogIndex,
    /// When it was built or received, in milliseconds of UNIX time. At a start, the stored state
    /// becomes the snapshot.
    pub snapshot_at_ms: Option<u64>,
    /// Milliseconds since the last message from the leader; `None` on the leader.
    pub heartbeat_age_ms: Option<u64>,
    /// Milliseconds since a majority answered; leader only.
    pub quorum_ack_age_ms: Option<u64>,
    pub raft_id: RaftId,
    /// The reason, if the node stops or has stopped.
    pub stopped: Option<String>,
    /// The free disk space of a majority of the servers.
    pub disk_space: DiskSpace,
    /// This server has no space for what it has missed.
    pub lacks_space: bool,
    /// Seconds by which this machine's clock is ahead of the cluster's time, if that is too much.
    /// Negative if it is behind.
    pub clock_off_s: Option<i64>,
    /// Seconds by which the last entry's time is ahead of the current time, if that is too much.
    pub log_ahead_s: Option<u64>,
}

/// Counts by cause since the node started.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionCauses {
    /// Elections that this node started.
    pub started: BTreeMap<Cause, u64>,
    /// Pre-votes that other servers refused to this node.
    pub refused: BTreeMap<Cause, u64>,
}
