//! Durable storage for a node's log, vote and applied state. One trait, several backends, one
//! conformance suite for all; payloads are opaque bytes.

mod change_index;
pub mod check;
pub mod deletions;
pub mod disk;
mod edits;
pub mod embedded;
mod files;
pub mod format;
mod history_row;
pub(crate) mod identity;
mod late_writes;
pub mod location;
pub mod received;
pub mod retention;
pub mod shards;

#[cfg(test)]
mod conformance;
#[cfg(any(test, feature = "testing"))]
pub mod memory;
#[cfg(test)]
mod samples;
pub mod tables;

pub use deletions::Lookup;
pub use deletions::{clear_deleted, keeps_deleted_text};
pub use edits::EditPlace;
pub use edits::{last_edit, reactions, with_last_texts};
pub use identity::Identity;
pub use late_writes::Recheck;
pub use retention::{HistoryPin, Removal, Upkeep};
pub use retention::{Removals, Sweeper};
pub use rustchat_wire::record;

use async_trait::async_trait;
use bytes::Bytes;
use disk::{Disk, DiskRoom};
use record::{Checkpoint, LogBounds, LogEntry, LogId, Row, Vote};
use rustchat_chat::ids::{ConversationId, DeviceId, Group, MessageId};
use rustchat_chat::link::LinkNumber;
use rustchat_chat::message::Run;
use rustchat_chat::write::{SentIndex, Write};
use rustchat_wire::history_filter::Probe;
use std::time::Instant;

/// Why a program without the feature `mongodb` refuses a database.
pub const NO_MONGODB: &str =
    "this program was built without MongoDB: build it with the default features";

/// Called exactly once, in queue order, when the append is durable or has failed.
pub type OnDurable = Box<dyn FnOnce(Result<(), StoreError>) + Send>;

/// A conversation and a seq in it.
pub type Position = (ConversationId, u64);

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
    Corrupt(String),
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

impl StoreError {
    /// Whether upkeep that failed with this error has lost nothing, and may succeed later. If the
    /// store cannot take writes any more, the next commit or [`Store::failed`] reports that.
    pub fn is_temporary(&self) -> bool {
        use rustix::io::Errno;
        use std::io::ErrorKind::{OutOfMemory, QuotaExceeded, StorageFull, TimedOut};
        match self {
            Self::Io(error) => {
                matches!(error.kind(), TimedOut | StorageFull | QuotaExceeded | OutOfMemory)
                    || matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE))
            }
            other => matches!(other, Self::Unavailable(_)),
        }
    }
}

impl Clone for StoreError {
    /// An I/O error keeps only its kind and text.
    fn clone(&self) -> Self {
        match self {
            Self::Io(error) => Self::Io(std::io::Error::new(error.kind(), error.to_string())),
            Self::Corrupt(text) => Self::Corrupt(text.clone()),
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

/// The result of [`Store::find`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Matches {
    /// The messages that match, in order of seq, each as a run of its own.
    pub runs: Vec<Run>,
    /// All messages from this seq on were searched.
    pub from: u64,
    /// No message before `from` was committed later than this time, in milliseconds of UNIX time.
    pub at_ms: u64,
}

/// Durable storage of one node. All methods may be called concurrently.
///
/// Vote, append, truncate and purge share one queue and become durable in the order in which they
/// were queued.
#[async_trait]
pub trait Store: Send + Sync + 'static {
    /// The backend, as status shows it: `embedded` or `mongodb`.
    fn kind(&self) -> &'static str;

    fn identity(&self) -> Identity;

    /// Replaces the identity; durable on return.
    async fn save_identity(&self, identity: Identity) -> Result<(), StoreError>;

    /// The last purged entry and the last entry.
    fn bounds(&self) -> LogBounds;

    /// Returns the existing entries of `from..to`, in order and without gaps.
    async fn read(&self, from: u64, to: u64) -> Result<Vec<LogEntry>, StoreError>;

    /// Appends entries that directly follow the last one. They are readable on return; `on_durable`
    /// is called, in order, after the sync. A backend may keep the payloads without copying them,
    /// so none should be a slice of a larger buffer.
    async fn append(&self, entries: Vec<LogEntry>, on_durable: OnDurable)
    -> Result<(), StoreError>;

    /// Removes all entries from index `from` on; durable on return. Succeeds if there are none.
    async fn truncate(&self, from: u64) -> Result<(), StoreError>;

    /// Removes entries up to and including `upto`. The state must have applied them durably.
    async fn purge(&self, upto: LogId) -> Result<(), StoreError>;

    /// The last saved vote.
    fn vote(&self) -> Option<Vote>;

    /// Saves the vote; durable on return.
    async fn save_vote(&self, vote: Vote) -> Result<(), StoreError>;

    /// Records how far the log is committed. Becomes durable with the next sync.
    async fn save_committed(&self, id: Option<LogId>) -> Result<(), StoreError>;

    /// The last value given to `save_committed`, or an earlier one.
    fn committed(&self) -> Option<LogId>;

    /// The checkpoint: how far the state has applied the log.
    fn checkpoint(&self) -> Checkpoint;

    /// The entries up to this index are applied and survive a crash, in the state or the log.
    fn durably_applied(&self) -> u64 {
        self.checkpoint().applied.map_or(0, |id| id.index)
    }

    /// Writes the rows of one or more entries, then the checkpoint. Idempotent, and atomic as seen
    /// through [`Store::checkpoint`]. Durable after the next [`Store::persist`] at the latest.
    ///
    /// `rows` are the encoded `writes`, in the same order; each backend uses the form that suits
    /// it.
    ///
    /// Deletions in these rows remove the content of their messages, and of the edits and exports
    /// of those, in rows of earlier entries too.
    async fn commit(
        &self,
        checkpoint: Checkpoint,
        writes: Vec<Write>,
        rows: Vec<Row>,
    ) -> Result<(), StoreError>;

    /// Makes everything committed durable. Required before a snapshot is valid.
    async fn persist(&self) -> Result<(), StoreError>;

    /// Returns the small state (all tables but history, send index and exports), in table order.
    async fn load(&self) -> Result<Vec<Write>, StoreError>;

    /// Returns the encoded history values (`Runs`) that contain seqs of `from..=to`, in order, each
    /// with its first seq, until `max_bytes` are reached (at least one value). Values are never
    /// split: the first may begin before `from` and the last may end after `to`. Seqs that the
    /// store does not hold are left out.
    async fn history(
        &self,
        conversation: ConversationId,
        from: u64,
        to: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError>;

    /// Finds the matching messages and edits between these seqs, both included. If the matches
    /// exceed `max_bytes`, only the newest part of the range is searched (at least one message).
    /// May block the calling thread while it reads: use one of low priority.
    async fn find(
        &self,
        conversation: ConversationId,
        seqs: (u64, u64),
        probe: &Probe,
        max_bytes: usize,
    ) -> Result<Matches, StoreError>;

    /// Returns encoded exports to another cluster (`ExportsRow`), in order, each with its first
    /// position, until `max_bytes` are reached (at least one value). The first value contains
    /// position `from`, or is the last one before it if `from` does not exist yet.
    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError>;

    /// Finds the conversation and seq of the device's message `number`, if it was committed.
    async fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, StoreError>;

    /// Finds the edits of these messages, in any order. For messages that were written for rooms of
    /// other clusters, also finds their exports.
    async fn edits(&self, messages: &[MessageId]) -> Result<Vec<EditPlace>, StoreError>;

    /// Finds the deletions of these messages, in any order. Fastest for consecutive messages.
    async fn deletions(&self, messages: &[MessageId]) -> Result<Vec<EditPlace>, StoreError>;

    /// Answers a question of a commit, with work that does not grow with what else refers to the
    /// messages.
    async fn look_up(&self, lookup: Lookup) -> Result<Vec<EditPlace>, StoreError>;

    /// Returns history values with the messages at these ascending positions, to carry out
    /// deletions on. A store that can change a single message returns each as a value of its own,
    /// without its text.
    async fn outlines(&self, positions: &[Position]) -> Result<Vec<Bytes>, StoreError>;

    /// The rows of `Exports` that the log entries with these indexes wrote.
    async fn exports_of(&self, entries: &[u64]) -> Result<Vec<Row>, StoreError>;

    /// The rolling hash after the entry at `index`, if it is still known.
    async fn hash_at(&self, index: u64) -> Result<Option<[u8; 32]>, StoreError>;

    /// Returns a page of history for a snapshot: rows of `History`, `HistoryIndex`, `SentIndex` and
    /// `Exports`, ordered by (log index, conversation), from after `after` up to log index `upto`,
    /// about `max_bytes` of them. Also returns the position of the last one; `None` at the end.
    async fn export(
        &self,
        after: Option<(u64, ConversationId)>,
        upto: u64,
        max_bytes: usize,
    ) -> Result<Option<(Vec<Row>, (u64, ConversationId))>, StoreError>;

    /// Prepares to receive a snapshot and discards what an unfinished one left. With `all`,
    /// `install` also removes every history row that was not imported since, because the sender's
    /// history differs from this node's.
    async fn begin_import(&self, all: bool) -> Result<(), StoreError>;

    /// Writes history rows of the snapshot being received; invisible until `install`.
    async fn import(&self, rows: Vec<Row>) -> Result<(), StoreError>;

    /// Replaces the small state with `state` and the checkpoint with `checkpoint`, and makes the
    /// imported history visible: atomically and durably. Deletions in the imported history also
    /// clear content in the earlier history.
    async fn install(&self, checkpoint: Checkpoint, state: Vec<Row>) -> Result<(), StoreError>;

    fn upkeep(&self) -> &Upkeep;

    /// Stores copied history of entries up to the checkpoint, with its index rows. Visible and
    /// durable on return.
    async fn adopt(&self, rows: Vec<Row>) -> Result<(), StoreError>;

    /// Removes messages that retention has removed, or whose slots this server has released. The
    /// state that says so must be durable. Idempotent.
    async fn remove(&self, removal: Removal) -> Result<(), StoreError>;

    /// When a write was last given up. It may still arrive, and bring back rows that were removed
    /// since; see [`Recheck`]. `None` if the backend has no such writes.
    fn abandoned_write(&self) -> Option<Instant> {
        None
    }

    /// Frees the disk space of removed messages, unless the backend does so by itself. May take as
    /// long as reading the whole history. Returns false if the disk is too full or too slow.
    async fn reclaim(&self) -> Result<bool, StoreError> {
        Ok(true)
    }

    /// Like [`Store::reclaim`], but leaves no old version of a row in any file of this machine.
    /// Also closes the open log file, so that a purge up to the current last entry deletes every
    /// file that has entries now.
    async fn scrub(&self) -> Result<bool, StoreError> {
        Ok(true)
    }

    /// Bytes of the log at start plus all appended since; a purge resets it. Only used to decide
    /// when a snapshot is due.
    fn log_bytes(&self) -> u64;

    /// Number of log syncs since the start.
    fn syncs(&self) -> u64;

    /// Resolves when the store itself detects a fatal error (another process took over the data,
    /// the database does not answer). Never resolves for stores that only fail when called.
    async fn failed(&self) -> StoreError {
        std::future::pending().await
    }

    /// The last measurement of the disk that holds the data; `None` if the data is not on this
    /// machine. Does not block.
    fn disk(&self) -> Option<(Disk, DiskRoom)> {
        None
    }

    /// Whether this process still owns the data. A store that another process can take over returns
    /// false if its lease was not renewed in time. Checked before every answer to another server.
    fn holds(&self) -> bool {
        true
    }

    /// Makes everything durable and stops the store's own threads.
    async fn close(&self) -> Result<(), StoreError>;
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
