//! The application's part of a node: a state machine that applies committed entries.

use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, Format};
use rustchat_store::StoreError;
use rustchat_wire::record::{Checkpoint, LogId, Row};

/// A committed log entry.
#[derive(Clone, Debug)]
pub struct Committed {
    pub id: LogId,
    /// Time that the leader gave the entry, in milliseconds of UNIX time.
    pub at_ms: u64,
    /// The submitted items, in order. Empty for Raft's own entries.
    pub items: Vec<Bytes>,
    /// The encoded membership, to be kept in the checkpoint, if the entry changes it.
    pub membership: Option<Bytes>,
}

/// The application's state machine. The node calls it from one task, in log order.
#[async_trait]
pub trait Machine: Send + 'static {
    /// Applies entries and commits them to the store, with the checkpoint last. An error stops the
    /// node.
    async fn apply(&mut self, entries: Vec<Committed>) -> Result<(), StoreError>;

    /// The position up to which entries are applied.
    fn checkpoint(&self) -> Checkpoint;

    /// The state without the message history, as rows in table order, for a snapshot at
    /// [`Machine::checkpoint`].
    fn state_rows(&self) -> Vec<Row>;

    /// Reloads the state after a snapshot was installed in the store.
    async fn reload(&mut self) -> Result<(), StoreError>;

    /// The item that founds the cluster. The first leader proposes it.
    fn founding_item(&self) -> Bytes;

    /// Items that the first leader proposes right after the founding one.
    fn first_items(&self) -> Vec<Bytes> {
        Vec::new()
    }

    /// The item that raises the state to this format.
    fn format_item(&self, format: Format) -> Bytes;

    /// The format of the state.
    fn format(&self) -> Format;

    /// The cluster's ID and generation, once it is founded.
    fn identity(&self) -> Option<(ClusterId, u64)>;

    /// The time of the last entry in milliseconds of UNIX time, or another time that has certainly
    /// passed. 0 if none is known.
    fn time_ms(&self) -> u64 {
        0
    }
}
