//! The default store: everything in one directory, with no other software to install. The log is
//! `raft-log` with a guard file beside it, the state is `fjall`.
//!
//! Reads of the log, appends and commits run on the calling thread: they take microseconds, and
//! block for longer only if the disk is far behind. Everything that may wait for the disk (votes,
//! truncation, reads of the state) runs on the blocking pool, and a separate thread writes
//! committed rows, because such writes stall during compaction. Heartbeats never wait for any of
//! this.

mod aside;
mod block_cache;
mod copy_aside;
#[cfg(test)]
mod damage;
mod damage_file;
mod dir;
#[cfg(test)]
mod every_file;
mod failure;
mod freeing;
mod guard;
mod guard_file;
mod history;
mod history_tables;
mod inspect;
mod journal;
#[cfg(test)]
mod kill;
mod layered;
mod layout;
mod lifecycle;
mod log;
mod log_files;
#[cfg(test)]
mod memory_use;
#[cfg(test)]
mod power_loss;
mod reclaim;
mod records;
mod recover;
mod salvage;
mod scrub;
mod snapshots;
mod spare;
mod state;
mod state_tables;
mod store;
mod sync_queue;
mod upkeep;
mod write_buffer;

pub use aside::list_aside;
pub use copy_aside::copy_aside;
pub use dir::{SPARE, bytes_to_copy, check_unused, holds_data, move_aside};
pub use inspect::open_stopped;
#[cfg(any(test, feature = "testing"))]
pub(crate) use recover::LogAndState;
pub use spare::release_spare;
pub use state_tables::{MAX_OPEN_TABLES, bytes_to_import};
pub use store::Embedded;

use super::StoreError;
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_chat::limits;
use std::path::Path;

/// Opens the store in `dir` for the node ID `node_id`, or creates it if there is none. Blocks while
/// the log is read. `cluster` is the ID given in `nodes.conf`, if any.
///
/// # Errors
/// `NotOurs` if another process uses the directory or it belongs to another cluster or node,
/// `Corrupt` if it holds less than this node acknowledged, `Io` if the disk fails.
pub fn open(
    dir: &Path,
    node_id: NodeId,
    cluster: Option<ClusterId>,
) -> Result<Embedded, StoreError> {
    open_with(dir, node_id, cluster, limits::LOG_FILE_BYTES)
}

/// Like [`open`], with log files of about `log_file_bytes` bytes.
///
/// # Errors
/// As [`open`].
pub fn open_with(
    dir: &Path,
    node_id: NodeId,
    cluster: Option<ClusterId>,
    log_file_bytes: usize,
) -> Result<Embedded, StoreError> {
    recover::open(dir, node_id, cluster, log_file_bytes)
}
