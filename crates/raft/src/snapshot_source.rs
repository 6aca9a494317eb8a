//! Lets the application provide the history for a snapshot, because the leader's store may have
//! other parts of it than the receiver needs.

use async_trait::async_trait;
use rustchat_chat::ids::{LogIndex, RaftId};
use rustchat_chat::limits;
use rustchat_store::{HistoryPin, Store, StoreError};
use rustchat_wire::peer::export::ExportKey;
use rustchat_wire::raft::SnapshotProgress;
use rustchat_wire::record::{Checkpoint, Row};
use std::sync::Arc;

#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// This node's own store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A later attempt may succeed.
    #[error("{0}")]
    NotNow(String),
}

#[async_trait]
pub trait SnapshotSource: Send + Sync {
    /// The current snapshot for the member with this Raft ID.
    async fn open(&self, target: RaftId) -> Result<OutgoingSnapshot, SourceError>;
}

pub struct OutgoingSnapshot {
    pub checkpoint: Checkpoint,
    pub state: Vec<Row>,
    pub history: Box<dyn HistoryPages>,
}

/// How far the receiver of a snapshot has applied the log.
#[derive(Clone, Copy, Debug)]
pub struct ReceiverPosition {
    pub applied: LogIndex,
    /// Whether its hash there equals this node's. `None` if it has applied nothing, or if this node
    /// has skipped that entry with a snapshot.
    pub has_same_hash: Option<bool>,
    /// Its part of an interrupted transfer.
    pub unfinished: Option<SnapshotProgress>,
}

impl ReceiverPosition {
    /// The end of the receiver's history.
    pub const fn end(self) -> ExportKey {
        ExportKey::end_of(self.applied)
    }

    /// The same, if its history is known to equal this node's.
    pub fn verified_end(self) -> Option<ExportKey> {
        (self.has_same_hash == Some(true)).then_some(self.end())
    }
}

/// The effect of a snapshot's pages on the receiver's history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    Replace,
    Extend,
    /// They continue the interrupted transfer.
    Continue,
}

impl Start {
    /// For a new transfer, whose pages begin after this key.
    pub const fn after(key: Option<ExportKey>) -> Self {
        if key.is_some() { Self::Extend } else { Self::Replace }
    }
}

/// History up to a checkpoint, in the order of [`rustchat_store::SnapshotStore::export`].
#[async_trait]
pub trait HistoryPages: Send {
    /// Called first.
    async fn start(&mut self, receiver: ReceiverPosition) -> Result<Start, SourceError>;

    /// The next page; `None` after the last.
    async fn next(&mut self) -> Result<Option<Vec<Row>>, SourceError>;

    /// The receiver's progress after these pages; `None` if no other transfer can continue there.
    fn progress(&self) -> Option<SnapshotProgress> {
        None
    }
}

/// All history of one store.
pub(super) struct StoredHistory {
    store: Arc<dyn Store>,
    after: Option<ExportKey>,
    upto: LogIndex,
    _pin: HistoryPin,
}

impl StoredHistory {
    pub(super) fn new(store: Arc<dyn Store>, pin: HistoryPin, upto: LogIndex) -> Self {
        Self { store, after: None, upto, _pin: pin }
    }
}

#[async_trait]
impl HistoryPages for StoredHistory {
    async fn start(&mut self, receiver: ReceiverPosition) -> Result<Start, SourceError> {
        self.after = receiver.verified_end();
        Ok(Start::after(self.after))
    }

    async fn next(&mut self) -> Result<Option<Vec<Row>>, SourceError> {
        let page = self.store.export(self.after, self.upto, limits::SNAPSHOT_PAGE).await?;
        let Some(page) = page else { return Ok(None) };
        self.after = Some(page.last);
        Ok(Some(page.rows))
    }
}
