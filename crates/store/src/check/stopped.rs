//! Read access to a stopped server's data, which each backend provides.

use crate::record::{Checkpoint, LogBounds, LogEntry, LogId, Vote};
use crate::{Identity, SnapshotPage, StoreError};
use rustchat_chat::command::Command;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;
use rustchat_wire::peer::export::ExportKey;
use std::collections::BTreeMap;

/// Decodes the time and the commands of a log entry; Raft's own entries have no commands.
pub type Decode<'a> = &'a dyn Fn(&LogEntry) -> Result<(u64, Vec<Command>), StoreError>;

/// The server, as its data describes it.
#[derive(Clone, Debug)]
pub struct StoreSummary {
    pub identity: Identity,
    pub bounds: LogBounds,
    pub vote: Option<Vote>,
    pub committed: Option<LogId>,
    pub checkpoint: Checkpoint,
    /// Why a server would refuse to start with this data.
    pub broken: Option<String>,
}

/// Read access to a stopped server's data.
pub trait StoppedStore {
    fn head(&self) -> StoreSummary;

    /// The entries of the log, by index.
    fn entries(&self) -> &BTreeMap<LogIndex, LogEntry>;

    /// See [`crate::StateStore::load`].
    fn load(&self) -> Result<Vec<Write>, StoreError>;

    /// See [`crate::SnapshotStore::export`].
    fn export(
        &self,
        after: Option<ExportKey>,
        upto: LogIndex,
    ) -> Result<Option<SnapshotPage>, StoreError>;

    /// See [`crate::StateStore::hash_at`].
    fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError>;
}
