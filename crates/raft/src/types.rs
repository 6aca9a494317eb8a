//! Why a node did not start or has stopped, and the events of its history.

use rustchat_store::StoreError;
pub(crate) use rustchat_wire::code::Cause;
pub use rustchat_wire::code::EventKind;
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The store failed, or holds data that this node must not use. The variant decides the exit
    /// code.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The address for the other servers cannot be listened on (exit code 69 or 78).
    #[error("the address for the other servers cannot be used: {0}")]
    Listen(std::io::Error),
    /// The configuration is invalid. Retrying does not help.
    #[error("{0}")]
    Config(String),
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StopReason {
    /// `shutdown` was called, or the token was cancelled.
    #[error("a stop was requested")]
    Shutdown,
    /// The disk failed: exit code 74.
    #[error("{0}")]
    Disk(String),
    /// The disk holds less than was acknowledged, or different data: exit code 65.
    #[error("{0}")]
    Corrupt(String),
    /// The log or a snapshot needs a newer program: exit code 65.
    #[error("{0}")]
    NewerFormat(String),
    /// The data directory belongs to another process, cluster or node: exit code 78.
    #[error("{0}")]
    NotOurs(String),
    /// The database cannot be reached: start the node again when it is back.
    #[error("{0}")]
    Unavailable(String),
    /// The other servers refuse this node's data: exit code 65. The text names `--rejoin`.
    #[error("{0}")]
    Refused(String),
    /// openraft failed: exit code 70, and the supervisor restarts the process.
    #[error("{0}")]
    Raft(String),
}

impl From<&StoreError> for StopReason {
    fn from(error: &StoreError) -> Self {
        let text = error.to_string();
        match error {
            StoreError::Io(_) => Self::Disk(text),
            StoreError::Corrupt(_) => Self::Corrupt(text),
            StoreError::NewerFormat(_) => Self::NewerFormat(text),
            StoreError::NotOurs(_) => Self::NotOurs(text),
            StoreError::Unavailable(_) => Self::Unavailable(text),
        }
    }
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
    pub peer: Option<u32>,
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
    pub node_id: u32,
    /// The term in which it led.
    pub term: u64,
    /// When it was lost, in milliseconds of UNIX time.
    pub lost_at_ms: u64,
    pub cause: Cause,
}
