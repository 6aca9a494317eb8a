//! Runs the syncs of the store in memory, which a test or a simulation can hold back.

use super::sync_queue::WaitingSync;
use super::{Inner, Memory, failed};
use crate::{OnDurable, StoreError};
use parking_lot::MutexGuard;
use tokio::sync::oneshot;

impl Memory {
    /// Holds syncs back: nothing becomes durable until [`Memory::sync_held`] or
    /// [`Memory::release_syncs`].
    pub fn hold_syncs(&self) {
        self.lock().syncs.is_held = true;
    }

    /// Simulates a database that hangs: like [`Memory::hold_syncs`], but commits do not wait.
    pub fn hang(&self) {
        self.lock().syncs.commits_run_ahead = true;
        self.hold_syncs();
    }

    /// Resolves when a sync waits.
    pub async fn sync_wanted(&self) {
        self.until(|inner| !inner.syncs.waiting.is_empty()).await;
    }

    /// Runs the syncs that wait now, in order; later ones are held again.
    pub fn sync_held(&self) {
        {
            let syncs = &mut self.lock().syncs;
            syncs.released = syncs.waiting.len();
        }
        self.run_syncs();
    }

    /// Runs the held syncs in order; later ones run immediately.
    pub fn release_syncs(&self) {
        {
            let syncs = &mut self.lock().syncs;
            syncs.is_held = false;
            syncs.commits_run_ahead = false;
        }
        self.run_syncs();
    }

    /// Runs the syncs that are not held, and their callbacks without holding the lock.
    pub(super) fn run_syncs(&self) {
        let mut inner = self.lock();
        if !std::mem::replace(&mut inner.syncs.is_calling, true) {
            while let Some((on_durable, result)) = inner.next_sync() {
                MutexGuard::unlocked(&mut inner, || on_durable(result));
            }
            inner.syncs.is_calling = false;
        }
        drop(inner);
        self.changed.notify_waiters();
    }

    /// Makes the changes of the log so far durable.
    pub(super) async fn sync_log(&self) -> Result<(), StoreError> {
        let changes = self.lock().log.changes();
        self.sync(Some(changes)).await
    }

    /// Waits for a sync of another file. The caller then makes its change durable.
    pub(super) async fn sync_file(&self) -> Result<MutexGuard<'_, Inner>, StoreError> {
        self.sync(None).await?;
        self.writable()
    }

    async fn sync(&self, log_changes: Option<u64>) -> Result<(), StoreError> {
        let (done, wait) = oneshot::channel();
        let on_durable = Box::new(move |result| drop(done.send(result)));
        self.writable()?.syncs.waiting.push_back(WaitingSync {
            log_changes,
            fails: false,
            on_durable,
        });
        self.run_syncs();
        wait.await.unwrap_or_else(|_| Err(failed()))
    }
}

impl Inner {
    /// Queues the sync of an append.
    pub(super) fn queue_sync(&mut self, on_durable: OnDurable) {
        let log_changes = Some(self.log.changes());
        let fails = std::mem::take(&mut self.faults.next_append);
        self.syncs.waiting.push_back(WaitingSync { log_changes, fails, on_durable });
    }

    /// Performs the next sync, unless it is held. It succeeds if nothing has failed before.
    fn next_sync(&mut self) -> Option<(OnDurable, Result<(), StoreError>)> {
        let Self { syncs, faults, log, .. } = self;
        let is_available = faults.unavailable.is_none();
        if syncs.is_held && syncs.released == 0 && is_available {
            return None;
        }
        let WaitingSync { log_changes, fails, on_durable } = syncs.waiting.pop_front()?;
        syncs.released = syncs.released.saturating_sub(1);
        faults.broken |= fails && is_available;
        let result = faults.check();
        if let (Ok(()), Some(changes)) = (&result, log_changes) {
            syncs.of_log += 1;
            log.synced(changes);
        }
        Some((on_durable, result))
    }
}
