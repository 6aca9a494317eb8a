//! The sum of the traits of a store.

use crate::{HistoryStore, Lifecycle, LogStore, SnapshotStore, StateStore, UpkeepStore};

/// The whole storage of one server. All methods may be called concurrently.
pub trait Store:
    LogStore + StateStore + HistoryStore + SnapshotStore + UpkeepStore + Lifecycle
{
}

impl<T> Store for T where
    T: LogStore + StateStore + HistoryStore + SnapshotStore + UpkeepStore + Lifecycle
{
}
