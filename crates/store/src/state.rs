//! The part of a store that applied entries are written to.

use super::StoreError;
use super::record::{Checkpoint, Row};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;

/// The rows of the applied entries, and the checkpoint that says how far they reach.
#[async_trait]
pub trait StateStore: Send + Sync + 'static {
    /// The checkpoint: how far the state has applied the log.
    fn checkpoint(&self) -> Checkpoint;

    /// The index of the checkpoint; 0 before the first entry.
    fn checkpoint_index(&self) -> LogIndex {
        self.checkpoint().applied.map_or(LogIndex::ZERO, |id| id.index)
    }

    /// The entries up to this index are applied and survive a crash, in the state or the log.
    fn durably_applied(&self) -> LogIndex {
        self.checkpoint_index()
    }

    /// Writes the rows of one or more entries, then the checkpoint. Idempotent, and atomic as seen
    /// through [`StateStore::checkpoint`]. Durable after the next [`StateStore::persist`] at the
    /// latest.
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

    /// The rolling hash after the entry at `index`, if it is still known.
    async fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError>;
}
