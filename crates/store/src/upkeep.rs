//! The part of a store that adds and removes old history, and the locks that order these changes.

use super::changes::Change;
use super::record::{Row, Table};
use super::{HistoryStore, StoreError};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, LogIndex, MessageId, Seq, SeqRange};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::{Mutex, MutexGuard, OwnedRwLockReadGuard, RwLock, RwLockWriteGuard};

/// While this is held, no message is removed from the store.
pub type HistoryPin = OwnedRwLockReadGuard<()>;

/// Locks that keep the removal of messages from overlapping with other uses of old rows.
#[derive(Debug, Default)]
pub struct Upkeep {
    pins: Arc<RwLock<()>>,
    /// Held from reading old rows until they are written again.
    rewriting: Mutex<()>,
    installs: AtomicU64,
    /// Conversations that got copied rows since the last sweep.
    adopted: parking_lot::Mutex<BTreeSet<ConversationId>>,
    /// Since when messages have been waiting for their removal, in milliseconds of UNIX time; 0 if
    /// none are.
    pub behind_since_ms: AtomicU64,
}

impl Upkeep {
    /// Stops removals, so that the history stays complete for a state that is read after this call.
    pub async fn pin(&self) -> HistoryPin {
        Arc::clone(&self.pins).read_owned().await
    }

    /// Locks old rows for a commit, if it has edits or deletions.
    pub async fn commit(&self, changes: &[Change]) -> Option<MutexGuard<'_, ()>> {
        if changes.is_empty() { None } else { Some(self.rewriting.lock().await) }
    }

    /// Locks old rows for a snapshot, which may bring back messages that were removed here.
    pub async fn install(&self) -> MutexGuard<'_, ()> {
        let guard = self.rewriting.lock().await;
        self.installs.fetch_add(1, Ordering::Relaxed);
        guard
    }

    /// The number of snapshots that were installed.
    pub(super) fn installs(&self) -> u64 {
        self.installs.load(Ordering::Relaxed)
    }

    pub(super) async fn rewrite(&self) -> MutexGuard<'_, ()> {
        self.rewriting.lock().await
    }

    /// Locks old rows for their removal. `None` if the history is pinned: waiting for a slow backup
    /// here would make snapshots wait for it, too.
    pub(super) async fn remove(&self) -> Option<(RwLockWriteGuard<'_, ()>, MutexGuard<'_, ()>)> {
        let unpinned = self.pins.try_write().ok()?;
        Some((unpinned, self.rewrite().await))
    }

    pub(super) fn adopted(&self) -> parking_lot::MutexGuard<'_, BTreeSet<ConversationId>> {
        self.adopted.lock()
    }
}

/// The seqs that a removal covers. In a database they may include incomplete rows.
#[derive(Debug)]
pub enum Extent {
    /// All up to this seq.
    Upto(ConversationId, Seq),
    /// Those in these ranges, in the log entries up to `applied`.
    Spans { conversation: ConversationId, spans: Vec<SeqRange>, applied: LogIndex },
}

/// A row of earlier history or exports whose content has changed.
#[derive(Clone, Debug)]
pub struct Cleared {
    /// The row as it is now.
    pub row: Row,
    /// The seqs of the deleted messages, or the positions of their exports.
    pub positions: BTreeSet<u64>,
}

/// The messages of a conversation that [`UpkeepStore::remove`] removes.
#[derive(Debug)]
pub struct Removal {
    pub extent: Extent,
    /// The keys of these rows, and of those that refer to them.
    pub(super) keys: Vec<(Table, Bytes)>,
    /// Rows that only lose content: exports, and a value that also has later messages.
    pub cleared: Vec<Cleared>,
}

/// The keys and message IDs of unreadable rows, taken from the indexes.
#[derive(Debug, Default)]
pub struct Remains {
    /// The keys of the rows, and of those that refer to them.
    pub keys: Vec<(Table, Bytes)>,
    /// Their messages by log entry, for the search for exports.
    pub messages: Vec<(LogIndex, Vec<MessageId>)>,
}

/// Changes the history of applied entries, for retention and sharding.
#[async_trait]
pub trait UpkeepStore: HistoryStore {
    fn upkeep(&self) -> &Upkeep;

    /// Stores copied history of entries up to the checkpoint, with its index rows. Visible and
    /// durable on return.
    async fn adopt(&self, rows: Vec<Row>) -> Result<(), StoreError>;

    /// Removes messages that retention has removed, or whose slots this server has released. The
    /// state that says so must be durable. Idempotent.
    async fn remove(&self, removal: Removal) -> Result<(), StoreError>;

    /// Describes the unreadable rows of a conversation up to a seq, so that they can be removed. A
    /// store that removes the whole [`Extent`] describes all its rows.
    async fn remains(&self, conversation: ConversationId, upto: Seq)
    -> Result<Remains, StoreError>;

    /// Gets rid of damaged bytes that overwriting their rows would leave behind. These rows stay
    /// unreadable. With `drops_files` all chunks become unreadable, too, which needs less space.
    /// Fails with `StorageFull` if the disk has too little.
    async fn salvage(&self, _drops_files: bool) -> Result<(), StoreError> {
        Ok(())
    }

    /// Frees the disk space of removed messages, unless the backend does so by itself. May take as
    /// long as reading the whole history. Returns false if the disk is too full or too slow.
    async fn reclaim(&self) -> Result<bool, StoreError> {
        Ok(true)
    }

    /// Called before a removal, without its lock. Frees space now if that could later need more
    /// than the disk has.
    async fn reclaim_if_due(&self) -> Result<(), StoreError> {
        Ok(())
    }

    /// Like [`UpkeepStore::reclaim`], but leaves no old version of a row in any file of this
    /// machine. Also closes the open log file, so that a purge up to the current last entry deletes
    /// every file that has entries now.
    async fn scrub(&self) -> Result<bool, StoreError> {
        Ok(true)
    }
}
