//! Backs up a cluster's whole state and history into one file, checks the file, and restores it as
//! a new cluster. A backup is made from a running node or from a stopped server's store.
//!
//! ```text
//! source      store, and the state at one applied index → bytes, a piece at a time
//! file        the format of a piece, and the checksums that reveal damage
//! header      the format that a backup states, and what older binaries make of it
//! configuration  a backup's bytes → the same backup with a server's configuration
//! check       everything that can be verified without a cluster
//! restore     pieces → an empty store
//! merge       pieces → the gaps in the history of a recovered or restored store
//! recovery    the stopped servers of a lost majority → one that continues alone
//! ```

mod check;
mod configuration;
mod file;
mod header;
mod manifest;
mod merge;
mod online;
pub mod recovery;
mod restore;
mod source;
mod stopped;
#[cfg(test)]
mod tests;

pub use check::{Checked, check, inspect, peek_header};
pub use configuration::{MAX_CONFIGURATION, WithConfiguration};
pub use manifest::Header;
pub use merge::{Merge, Merged};
pub use online::stream;
pub use restore::{NewCluster, restore};
pub use source::Source;
pub use stopped::of_stopped;

use rustchat_chat::shards::{SLOTS, Slots};
use rustchat_server::gather::GatherError;
use rustchat_store::StoreError;
use std::io;

/// The options of a backup.
#[derive(Clone, Copy, Debug, Default)]
pub struct BackupRequest {
    /// Back up what can be had: without a majority or some holders, or up to a poison entry.
    pub stale_ok: bool,
    pub without_files: bool,
}

/// Why a backup cannot be made, read or restored.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The file is damaged, cut off, or not a backup: none of it can be trusted.
    #[error("the backup is damaged: {0}")]
    Damaged(String),
    /// The file cannot be read or written.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The store cannot be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// Without a majority it is unknown whether the data is current: retry later, or ask for a
    /// stale backup.
    #[error(
        "no majority answers, so this server may be out of date: start the servers that are down, \
         or back up this server's data as it is with --stale-ok"
    )]
    NoQuorum,
    #[error(
        "no holder answers for {} of {SLOTS} slots of the history: see `rustchat status` for the \
         holders that are down or behind, or make a partial backup with --stale-ok",
        .0.len()
    )]
    NoHolder(Slots),
    /// The operation is not allowed.
    #[error("{0}")]
    Refused(String),
}

impl From<GatherError> for BackupError {
    fn from(error: GatherError) -> Self {
        match error {
            GatherError::Store(error) => Self::Store(error),
            GatherError::NoHolder(slots) => Self::NoHolder(slots),
        }
    }
}

fn damaged(what: impl std::fmt::Display) -> BackupError {
    BackupError::Damaged(what.to_string())
}
