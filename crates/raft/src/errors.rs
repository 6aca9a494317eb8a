//! Why a node did not start, has stopped, or has failed a request.

use rustchat_store::StoreError;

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
    /// openraft or a thread failed: exit code 70, and the supervisor restarts the process.
    #[error("{0}")]
    Raft(String),
}

impl From<&StoreError> for StopReason {
    fn from(error: &StoreError) -> Self {
        let text = error.to_string();
        match error {
            StoreError::Io(_) => Self::Disk(text),
            StoreError::Corrupt(_) | StoreError::Damaged(_) => Self::Corrupt(text),
            StoreError::NewerFormat(_) => Self::NewerFormat(text),
            StoreError::NotOurs(_) => Self::NotOurs(text),
            StoreError::Unavailable(_) => Self::Unavailable(text),
        }
    }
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
