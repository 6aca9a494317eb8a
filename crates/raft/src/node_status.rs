//! What a node reports about itself: its status, and the events of its history.

use super::lag::Lag;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_store::disk::DiskSpace;
use rustchat_wire::code::{self, Cause, EventKind};
use rustchat_wire::message::ServerAddress;
use rustchat_wire::peer::Position;
use rustchat_wire::record::LogId;
use rustchat_wire::status::{MemberView, PeerView};
use std::collections::BTreeMap;
use std::time::Duration;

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
    /// What the connected servers report. Those of earlier releases are missing.
    pub positions: BTreeMap<NodeId, Position>,
    /// The effective membership, committed or not.
    pub members: Vec<MemberView>,
    /// Addresses that this server and the connected ones announce, by node ID.
    pub announced_addresses: BTreeMap<NodeId, ServerAddress>,
    pub elections: ElectionCounts,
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
    pub raft_id: u64,
    /// The reason, if the node stops or has stopped.
    pub stopped: Option<String>,
    /// What may be written, given the free disk space of a majority of the servers.
    pub disk_space: DiskSpace,
    /// This server has no space for what it has missed.
    pub lacks_space: bool,
    /// Seconds by which this machine's clock is ahead of the cluster's time, if that is too much.
    /// Negative if it is behind.
    pub clock_off_s: Option<i64>,
    /// Seconds by which the last entry's time is ahead of the current time, if that is too much.
    pub log_ahead_s: Option<u64>,
}

/// Statistics about elections since the process started.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionCounts {
    /// Elections that this node started, by cause.
    pub started: BTreeMap<Cause, u64>,
    /// Elections that this node won.
    pub won: u64,
    /// Pre-votes that other servers refused to this node, by cause.
    pub refused: BTreeMap<Cause, u64>,
    /// How often this node saw the leader change.
    pub changes: u64,
    /// Changes of the leader in the last 15 minutes, without leadership transfers.
    pub changes_15m: u64,
    /// How long there has been no leader; `None` if there is one.
    pub leaderless: Option<Duration>,
    /// Total time without a leader.
    pub leaderless_total: Duration,
    /// The previous leader.
    pub last_leader: Option<LostLeader>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LostLeader {
    /// The leader's node ID.
    pub node_id: NodeId,
    /// The term in which it led.
    pub term: u64,
    /// When it was lost, in milliseconds of UNIX time.
    pub lost_at_ms: u64,
    pub cause: Cause,
}

/// An event in a node's history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeEvent {
    /// Rises with every event, also across restarts of the process.
    pub id: u64,
    /// In milliseconds of UNIX time.
    pub at_ms: u64,
    pub term: u64,
    pub kind: EventKind,
    /// Node ID of the other server, if there is one.
    pub peer: Option<NodeId>,
    /// For an answer: whether the request was granted.
    pub granted: Option<bool>,
    pub cause: Option<Cause>,
    /// For a new leader, the time without a leader; for an answer, its round trip.
    pub took: Option<Duration>,
    /// A description for people.
    pub text: String,
    /// For [`EventKind::NewLeader`]: it is the same leader as before, heard again.
    pub same_leader: bool,
}
