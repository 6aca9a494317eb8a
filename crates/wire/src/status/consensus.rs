//! A server's view of the other servers, its elections and its events.

use crate::address::ServerAddress;
use crate::code::{Cause, Code, EventKind};
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};

/// Another server as one server sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerView {
    pub node_id: NodeId,
    /// There is a live connection to it.
    pub live: bool,
    /// Milliseconds since it was last heard.
    pub heard_ms: Option<u64>,
    /// The last round trip, in microseconds.
    pub round_trip_us: Option<u64>,
    /// On the leader: the last log index that it is known to have.
    pub matched: Option<LogIndex>,
    /// Why one of the two refuses the connection; else empty.
    pub refusal: String,
}

/// A member of the cluster, as recorded in the log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberView {
    /// Node ID + 1000 · g, where g rises with each new data directory.
    pub raft_id: RaftId,
    pub server: ServerAddress,
    pub voter: bool,
    /// A learner that only an administrator promotes.
    pub held: bool,
}

/// Counts and times of a server's elections.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Elections {
    /// Elections that it started.
    pub started: u64,
    /// Elections that it won.
    pub won: u64,
    /// How often it saw the leader change.
    pub changes: u64,
    /// The same in the last 15 minutes.
    pub changes_15m: u64,
    /// How long there has been no known leader, in milliseconds; `None` if there is one.
    pub leaderless_ms: Option<u64>,
    /// Total time without a leader since the server started, in milliseconds.
    pub leaderless_total_ms: u64,
    /// The leader before the current one; the last leader if there is none now.
    pub last_leader: Option<LastLeader>,
}

/// A former leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LastLeader {
    pub node_id: NodeId,
    /// The term in which it led.
    pub term: u64,
    /// When it was lost, in milliseconds of UNIX time.
    pub lost_at_ms: u64,
    pub cause: Code<Cause>,
}

/// An event in a server's history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Event {
    /// Rises with every event of a server, also across restarts.
    pub id: u64,
    /// Time by that server's clock, in milliseconds of UNIX time.
    pub at_ms: u64,
    /// Node ID of the reporting server.
    pub node_id: NodeId,
    /// The term that the event is about; 0 if none.
    pub term: u64,
    pub kind: Code<EventKind>,
    /// Node ID of the other server, if there is one.
    pub peer: Option<NodeId>,
    /// For an answer: whether it was positive.
    pub granted: Option<bool>,
    /// Only for elections, lost leaders and refusals.
    pub cause: Code<Cause>,
    /// Duration in milliseconds: for a new leader the time without one, for an answer its round
    /// trip.
    pub took_ms: Option<u64>,
    /// A description for people.
    pub text: String,
    /// For [`EventKind::NewLeader`]: it is the same leader as before, heard again.
    pub same_leader: bool,
}
