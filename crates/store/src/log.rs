//! The part of a store that Raft writes: the log and the vote.

use super::StoreError;
use super::record::{LogBounds, LogEntry, LogId, Vote};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;

/// Called exactly once, in queue order, when the append is durable or has failed.
pub type OnDurable = Box<dyn FnOnce(Result<(), StoreError>) + Send>;

/// Vote, append, truncate and purge share one queue and become durable in the order in which they
/// were queued.
#[async_trait]
pub trait LogStore: Send + Sync + 'static {
    /// The last purged entry and the last entry.
    fn bounds(&self) -> LogBounds;

    /// Returns the existing entries of `from..to`, in order and without gaps.
    async fn read(&self, from: LogIndex, to: LogIndex) -> Result<Vec<LogEntry>, StoreError>;

    /// Appends entries that directly follow the last one. They are readable on return; `on_durable`
    /// is called, in order, after the sync. A backend may keep the payloads without copying them,
    /// so none should be a slice of a larger buffer.
    async fn append(&self, entries: Vec<LogEntry>, on_durable: OnDurable)
    -> Result<(), StoreError>;

    /// Removes all entries from index `from` on; durable on return. Succeeds if there are none.
    async fn truncate(&self, from: LogIndex) -> Result<(), StoreError>;

    /// Removes entries up to and including `upto`. The state must have applied them durably.
    async fn purge(&self, upto: LogId) -> Result<(), StoreError>;

    /// The last saved vote.
    fn vote(&self) -> Option<Vote>;

    /// Saves the vote. On return it is durable, and so are the entries appended before.
    async fn save_vote(&self, vote: Vote) -> Result<(), StoreError>;

    /// Makes a durable write that changes nothing, so that the caller can time the disk.
    async fn test_write(&self) -> Result<(), StoreError>;

    /// Records how far the log is committed. Becomes durable within about a second, also if
    /// nothing else is written.
    async fn save_committed(&self, id: Option<LogId>) -> Result<(), StoreError>;

    /// The last value given to `save_committed`, or an earlier one.
    fn committed(&self) -> Option<LogId>;

    /// Bytes of the log at start plus all appended since; a purge resets it. Only used to decide
    /// when a snapshot is due.
    fn log_bytes(&self) -> u64;

    /// Number of log syncs since the start.
    fn syncs(&self) -> u64;
}

/// Checks that `entries` are consecutive and directly follow the last entry of the log.
pub fn follows(bounds: LogBounds, entries: &[LogEntry]) -> Result<(), StoreError> {
    let mut last = bounds.last;
    for entry in entries {
        // An empty log may begin at any index, as it does after a snapshot.
        let fits =
            last.is_none_or(|last| entry.id.index == last.index + 1 && entry.id.term >= last.term);
        if !fits {
            let message = format!("entry {:?} does not follow {last:?}", entry.id);
            return Err(StoreError::Io(std::io::Error::other(message)));
        }
        last = Some(entry.id);
    }
    Ok(())
}
