//! The parts of an open database.

use super::applied::Install;
use super::disk::Space;
use super::flush::Flush;
use super::log_queue::Log;
use parking_lot::Mutex;
use rustchat_store::damage::KnownDamage;
use rustchat_store::received::Received;
use rustchat_store::record::LogId;
use rustchat_store::{Cleared, Identity, StoreError, Upkeep};
use std::sync::Arc;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub(crate) struct Mongo {
    pub(super) log: Log,
    pub(super) flush: Arc<Flush>,
    pub(super) importing: Importing,
    pub(super) received: Received,
    pub(super) upkeep: Upkeep,
    pub(super) damage: KnownDamage,
    pub(super) identity: Mutex<Identity>,
    /// Written with the next renewal of the lease.
    pub(super) committed: Arc<Mutex<Option<LogId>>>,
    pub(super) renewal: Mutex<Option<JoinHandle<()>>>,
    pub(super) space: watch::Sender<Space>,
    pub(super) closed: CancellationToken,
    pub(super) tasks: TaskTracker,
}

impl Mongo {
    /// Removes deleted content from earlier documents, once they are all written.
    pub(super) async fn clear(&self, cleared: &[Cleared]) -> Result<(), StoreError> {
        if cleared.is_empty() {
            return Ok(());
        }
        self.flush.state.persist().await?;
        self.flush.clear(cleared).await
    }

    /// For tests: controls which writes go out.
    #[cfg(test)]
    pub(crate) fn tap(&self) -> &super::tap::Tap {
        &self.flush.db.tap
    }
}

impl Drop for Mongo {
    fn drop(&mut self) {
        self.closed.cancel();
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Import {
    pub(super) how: Install,
    /// Number of the write that began the import.
    pub(super) since: u64,
    /// Whether all earlier history becomes invalid.
    pub(super) replaces_all: bool,
}

/// The current import.
#[derive(Debug)]
pub(super) struct Importing(Mutex<Import>);

impl Default for Importing {
    fn default() -> Self {
        Self(Mutex::new(Import { how: Install::InPlace, since: 0, replaces_all: false }))
    }
}

impl Importing {
    pub(super) fn get(&self) -> Import {
        *self.0.lock()
    }

    pub(super) fn set(&self, import: Import) {
        *self.0.lock() = import;
    }
}
