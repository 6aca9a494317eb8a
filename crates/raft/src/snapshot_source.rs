//! Lets the application provide the history for a snapshot, because the leader's store may have
//! other parts of it than the receiver needs.

use super::context::node_id_of;
use super::leader_transfer;
use super::node::Node;
use async_trait::async_trait;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::limits;
use rustchat_store::{HistoryPin, Store, StoreError};
use rustchat_wire::peer::export::ExportPlace;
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
    async fn open(&self, target: u64) -> Result<OutgoingSnapshot, SourceError>;
}

pub struct OutgoingSnapshot {
    pub checkpoint: Checkpoint,
    pub state: Vec<Row>,
    pub history: Box<dyn HistoryPages>,
}

/// How far the receiver of a snapshot has applied the log.
#[derive(Clone, Copy, Debug)]
pub struct ReceiverPosition {
    pub applied: u64,
    /// Whether its hash there equals this node's. `None` if it has applied nothing, or if this node
    /// has skipped that entry with a snapshot.
    pub has_same_hash: Option<bool>,
}

impl ReceiverPosition {
    /// The end of the receiver's history.
    pub const fn end(self) -> ExportPlace {
        (self.applied, ConversationId(u64::MAX))
    }

    /// The same, if its history is known to equal this node's.
    pub fn verified_end(self) -> Option<ExportPlace> {
        (self.has_same_hash == Some(true)).then_some(self.end())
    }
}

/// History up to a checkpoint, in the order of [`Store::export`].
#[async_trait]
pub trait HistoryPages: Send {
    /// Called first. Returns the place after which the pages begin; `None` if they replace all of
    /// the receiver's history.
    async fn start(
        &mut self,
        receiver: ReceiverPosition,
    ) -> Result<Option<ExportPlace>, SourceError>;

    /// The next page; `None` after the last.
    async fn next(&mut self) -> Result<Option<Vec<Row>>, SourceError>;
}

/// All history of one store.
pub(super) struct StoredHistory {
    store: Arc<dyn Store>,
    after: Option<ExportPlace>,
    upto: u64,
    _pin: HistoryPin,
}

impl StoredHistory {
    pub(super) fn new(store: Arc<dyn Store>, pin: HistoryPin, upto: u64) -> Self {
        Self { store, after: None, upto, _pin: pin }
    }
}

#[async_trait]
impl HistoryPages for StoredHistory {
    async fn start(
        &mut self,
        receiver: ReceiverPosition,
    ) -> Result<Option<ExportPlace>, SourceError> {
        self.after = receiver.verified_end();
        Ok(self.after)
    }

    async fn next(&mut self) -> Result<Option<Vec<Row>>, SourceError> {
        let page = self.store.export(self.after, self.upto, limits::SNAPSHOT_PAGE).await?;
        let Some((rows, last)) = page else { return Ok(None) };
        self.after = Some(last);
        Ok(Some(rows))
    }
}

impl Node {
    /// Later calls have no effect. Until the first one, the node sends no snapshot of a sharded
    /// history.
    pub fn set_snapshot_source(&self, source: Box<dyn SnapshotSource>) {
        drop(self.inner.ctx.snapshot_source.set(source));
    }

    /// Transfers leadership to a voter that has history which this node cannot send. Unlike an
    /// order, this needs no committed entry of this term: committing one may need the member that
    /// waits for the snapshot.
    pub async fn yield_to(&self, node_id: u32) {
        let ctx = &self.inner.ctx;
        let to = ctx.live().into_iter().find(|id| node_id_of(*id) == node_id);
        if let Some((raft, to)) = ctx.raft().zip(to) {
            leader_transfer::transfer_to(ctx, raft, to).await;
        }
    }
}
