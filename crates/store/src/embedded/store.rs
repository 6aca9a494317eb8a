//! The parts of an open directory, and the threads on which they are used.

use super::dir;
use super::log_files::Log;
use super::spare::Spare;
use super::state_tables::StateTables;
use crate::disk::Gauge;
use crate::poller::Poller;
use crate::received::Received;
use crate::tables::Tables;
use crate::{Identity, StoreError, Upkeep};
use parking_lot::Mutex;
use std::io;
use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use tokio::sync::watch;

pub struct Embedded {
    pub(super) inner: Arc<Inner>,
}

pub(super) struct Inner {
    pub(super) dir: PathBuf,
    pub(super) identity: Mutex<Identity>,
    /// Holds the log, so it is dropped before the lock.
    pub(super) commit_syncs: Poller,
    pub(super) log: Arc<Log>,
    pub(super) state: StateTables,
    /// The directory's lock, held until the store is closed.
    pub(super) lock: Mutex<Option<dir::Lock>>,
    pub(super) gauge: Gauge,
    pub(super) freeing: Poller,
    pub(super) spare: Arc<Spare>,
    pub(super) spare_keeper: Mutex<Option<Poller>>,
    pub(super) received: Received,
    pub(super) upkeep: Upkeep,
    /// Removals of chunks since their space was last reclaimed.
    pub(super) chunk_removals: AtomicU64,
    /// Damage outside the history; [`crate::Lifecycle::failed`] reports it.
    pub(super) damage: watch::Sender<Option<StoreError>>,
}

impl Embedded {
    /// Holds some disk space from now on, for when other programs take all the rest.
    ///
    /// # Errors
    /// Its thread cannot be started.
    pub fn with_spare(self) -> Result<Self, StoreError> {
        *self.inner.spare_keeper.lock() = Some(Arc::clone(&self.inner.spare).keep()?);
        Ok(self)
    }

    /// Runs a function that may wait for the disk on the blocking pool. Background work stays on
    /// its own thread, and so keeps its priority.
    pub(super) async fn blocking<T: Send + 'static>(
        &self,
        act: impl FnOnce(&Inner) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        if rustchat_os::priority::is_lowered() {
            return self.on_this_thread(act);
        }
        self.on_pool(act).await
    }

    pub(super) async fn query_history<T: Send + 'static>(
        &self,
        query: impl FnOnce(&dyn Tables) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        self.blocking(move |inner| inner.state.query_history(query)).await
    }

    #[expect(clippy::disallowed_methods, reason = "a simulation has no embedded store")]
    pub(super) async fn on_pool<T: Send + 'static>(
        &self,
        act: impl FnOnce(&Inner) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let inner = Arc::clone(&self.inner);
        let done = match tokio::task::spawn_blocking(move || act(&inner)).await {
            Ok(done) => done,
            // The storage crates panic on some damaged files.
            Err(error) if error.is_panic() => {
                Err(dir::corrupt(&self.inner.dir, "its files are damaged"))
            }
            Err(error) => Err(StoreError::Io(io::Error::other(error))),
        };
        self.report_damage(done)
    }

    /// Runs a function that takes long on a thread of its own, with low priority.
    pub(super) async fn in_background<T: Send + 'static>(
        &self,
        act: impl FnOnce(&Inner) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let store = Self { inner: Arc::clone(&self.inner) };
        let done =
            rustchat_os::background::run("rewrite", async move { store.on_this_thread(act) });
        done.await.map_err(StoreError::Io)?
    }

    /// Runs a function that uses the disk on this thread.
    pub(super) fn on_this_thread<T>(
        &self,
        act: impl FnOnce(&Inner) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let done = std::panic::catch_unwind(AssertUnwindSafe(|| act(&self.inner)));
        let damaged = |_| Err(dir::corrupt(&self.inner.dir, "its files are damaged"));
        self.report_damage(done.unwrap_or_else(damaged))
    }

    /// Makes [`crate::Lifecycle::failed`] resolve if the result is that the data is damaged.
    fn report_damage<T>(&self, done: Result<T, StoreError>) -> Result<T, StoreError> {
        if let Err(error @ StoreError::Corrupt(_)) = &done {
            self.inner.damage.send_replace(Some(error.clone()));
        }
        done
    }
}
