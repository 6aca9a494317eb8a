//! The errors of all stores.

use super::files;
use rustchat_wire::WireError;

const REJOIN_ADVICE: &str = "; bring this server back with `rustchat serve --rejoin`";

/// Store errors, grouped by what the caller must do.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// A write or sync failed: the node must stop (exit code 74). Writes are never retried.
    // Not marked as the error's source: its text would be printed twice.
    #[error("{disk}{0}", disk = files::disk_prefix(.0))]
    Io(std::io::Error),
    /// The store holds less than this node acknowledged, or different data: the node must not vote
    /// (exit code 65) and is restored with `serve --rejoin`.
    #[error("{0}")]
    Corrupt(Corruption),
    /// A part of the history cannot be read. The node continues: see [`crate::damage`].
    #[error(
        "the history is damaged: {0}. A running server repairs it from the other servers: see \
         `rustchat verify`, then `rustchat status`"
    )]
    Damaged(String),
    /// A newer program wrote the data (exit code 65). It is not damaged, so `--rejoin` leaves it.
    #[error("{0}")]
    NewerFormat(String),
    /// Another process uses the data, it belongs to another cluster or node ID, or this program
    /// cannot open it (exit code 78).
    #[error("{0}")]
    NotOurs(String),
    #[error("the database cannot be reached: {0}")]
    Unavailable(String),
}

/// The advice is apart from the cause, because it is wrong for damage that a repair can mend.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{cause}{}", advice.unwrap_or_default())]
pub struct Corruption {
    cause: String,
    advice: Option<&'static str>,
}

impl StoreError {
    pub fn corrupt(cause: impl Into<String>) -> Self {
        Self::Corrupt(Corruption { cause: cause.into(), advice: None })
    }

    /// Like [`StoreError::corrupt`], with the advice to rejoin the cluster.
    pub fn needs_rejoin(cause: impl Into<String>) -> Self {
        Self::Corrupt(Corruption { cause: cause.into(), advice: Some(REJOIN_ADVICE) })
    }

    /// For an error that concerns only the history, which a node does not need to vote.
    pub fn in_history(self) -> Self {
        match self {
            Self::Corrupt(corruption) => Self::Damaged(corruption.cause),
            other => other,
        }
    }

    /// Whether upkeep that failed with this error has lost nothing, and may succeed later. If the
    /// store cannot take writes any more, the next commit or [`crate::Lifecycle::failed`] reports
    /// that.
    pub fn is_temporary(&self) -> bool {
        use rustix::io::Errno;
        use std::io::ErrorKind::{OutOfMemory, QuotaExceeded, StorageFull, TimedOut};
        match self {
            Self::Io(error) => {
                matches!(error.kind(), TimedOut | StorageFull | QuotaExceeded | OutOfMemory)
                    || matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE))
            }
            other => matches!(other, Self::Unavailable(_) | Self::Damaged(_)),
        }
    }
}

/// Converts a decoding error: a row that cannot be decoded means a corrupt store.
#[expect(clippy::needless_pass_by_value, reason = "used with map_err")]
pub fn unreadable(error: WireError) -> StoreError {
    StoreError::needs_rejoin(format!("the state on disk holds {error}"))
}

impl Clone for StoreError {
    /// An I/O error keeps only its kind and text.
    fn clone(&self) -> Self {
        match self {
            Self::Io(error) => Self::Io(std::io::Error::new(error.kind(), error.to_string())),
            Self::Corrupt(corruption) => Self::Corrupt(corruption.clone()),
            Self::Damaged(text) => Self::Damaged(text.clone()),
            Self::NewerFormat(text) => Self::NewerFormat(text.clone()),
            Self::NotOurs(text) => Self::NotOurs(text.clone()),
            Self::Unavailable(text) => Self::Unavailable(text.clone()),
        }
    }
}

impl From<std::io::Error> for StoreError {
    fn from(error: std::io::Error) -> Self {
        Self::Io(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_in_the_history_needs_no_rejoin() {
        let error = StoreError::needs_rejoin("a row is cut off");
        assert_eq!(
            error.to_string(),
            "a row is cut off; bring this server back with `rustchat serve --rejoin`"
        );
        let StoreError::Damaged(cause) = error.in_history() else { panic!("it is still fatal") };
        assert_eq!(cause, "a row is cut off");
    }
}
