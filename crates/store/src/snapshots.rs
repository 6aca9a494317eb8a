//! The part of a store that sends and receives snapshots.

use super::StoreError;
use super::record::{Checkpoint, Row};
use async_trait::async_trait;
use rustchat_chat::ids::LogIndex;
use rustchat_wire::peer::export::ExportKey;

/// A page of [`SnapshotStore::export`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotPage {
    pub rows: Vec<Row>,
    /// The next page begins after this key.
    pub last: ExportKey,
}

/// Copies the history in log order, and replaces the state with that of another store.
#[async_trait]
pub trait SnapshotStore: Send + Sync + 'static {
    /// Returns a page of history for a snapshot: rows of `History`, `HistoryIndex`, `SentIndex` and
    /// `Exports`, ordered by (log index, conversation), from after `after` up to log index `upto`,
    /// about `max_bytes` of them. `None` at the end.
    async fn export(
        &self,
        after: Option<ExportKey>,
        upto: LogIndex,
        max_bytes: usize,
    ) -> Result<Option<SnapshotPage>, StoreError>;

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
}
