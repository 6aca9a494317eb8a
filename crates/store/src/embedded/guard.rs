//! The guard: a small file that records how far the log must reach at least, and which vote it must
//! hold. The log alone cannot distinguish a torn tail, which a crash may leave, from damage to
//! acknowledged entries.
//!
//! It is synced before a vote counts as saved, and lowered and synced before the log is truncated.
//! Otherwise a background thread writes it: at once if it was idle, and every [`PERIOD`] while the
//! log is busy.

use super::failure::WriteFailure;
use super::guard_file::{LogPromises, SlotFile};
use crate::record::{LogId, Vote};
use crate::{Identity, StoreError};
use parking_lot::{Condvar, Mutex, MutexGuard};
use rustchat_chat::ids::LogIndex;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Maximum lag of the guard behind a busy log.
const PERIOD: Duration = Duration::from_millis(100);

pub(super) struct Guard {
    shared: Arc<GuardShared>,
    thread: Mutex<Option<JoinHandle<()>>>,
}

struct GuardShared {
    now: Mutex<GuardState>,
    wake: Condvar,
    file: Mutex<SlotFile>,
    failure: Arc<WriteFailure>,
}

struct GuardState {
    promises: LogPromises,
    /// Counts truncations. An append that was queued before one must not raise `promises.last`
    /// after it.
    epoch: u64,
    dirty: bool,
    stop: bool,
}

impl Guard {
    /// Takes over the open file; `promises` is its content.
    #[expect(clippy::disallowed_methods, reason = "a simulation has no embedded store")]
    pub(super) fn start(
        file: SlotFile,
        promises: LogPromises,
        failure: Arc<WriteFailure>,
    ) -> io::Result<Self> {
        let now = GuardState { promises, epoch: 0, dirty: false, stop: false };
        let shared = Arc::new(GuardShared {
            now: Mutex::new(now),
            wake: Condvar::new(),
            file: Mutex::new(file),
            failure,
        });
        let theirs = Arc::clone(&shared);
        let thread = std::thread::Builder::new()
            .name("guard".to_owned())
            .spawn(move || theirs.write_in_background())?;
        Ok(Self { shared, thread: Mutex::new(Some(thread)) })
    }

    /// The epoch to pass to [`Guard::note_durable`], read when the append is queued.
    pub(super) fn epoch(&self) -> u64 {
        self.shared.lock().epoch
    }

    /// Records that the log begins at index `start` and is on disk up to `last`.
    pub(super) fn note_durable(&self, epoch: u64, start: LogIndex, last: LogId) {
        self.shared.change(|now| {
            if now.epoch == epoch && now.promises.last < Some(last) {
                now.promises.start = Some(start);
                now.promises.last = Some(last);
                now.dirty = true;
            }
        });
    }

    /// Records a purge that is on disk.
    pub(super) fn note_purged(&self, upto: LogId) {
        self.shared.change(|now| {
            now.promises.start = Some(upto.index + 1);
            now.promises.purged = Some(upto);
            now.dirty = true;
        });
    }

    /// Durably records the vote, which is already in the log. Blocks for a sync.
    pub(super) fn save_vote(&self, vote: Vote) -> Result<(), StoreError> {
        self.shared.lock().promises.vote = Some(vote);
        self.shared.write()
    }

    /// Durably records that the log is about to be truncated after `keep`. Blocks for a sync.
    pub(super) fn lower(&self, keep: Option<LogId>) -> Result<(), StoreError> {
        {
            let mut now = self.shared.lock();
            now.epoch += 1;
            now.promises.last = now.promises.last.min(keep);
        }
        self.shared.write()
    }

    /// Durably records the cluster that the directory now belongs to. Blocks for a sync.
    pub(super) fn save_identity(&self, identity: &Identity) -> Result<(), StoreError> {
        self.shared.lock().promises.set_identity(identity);
        self.shared.write()
    }

    /// Writes the current content again. Blocks for a sync.
    pub(super) fn rewrite(&self) -> Result<(), StoreError> {
        self.shared.write()
    }

    /// Writes pending changes and stops the thread.
    pub(super) fn close(&self) -> Result<(), StoreError> {
        self.shared.change(|now| now.stop = true);
        let thread = self.thread.lock().take();
        if thread.is_some_and(|thread| thread.join().is_err()) {
            return Err(StoreError::Io(io::Error::other("the guard's thread panicked")));
        }
        self.shared.failure.check()
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        drop(self.close());
    }
}

impl GuardShared {
    fn lock(&self) -> MutexGuard<'_, GuardState> {
        self.now.lock()
    }

    fn change(&self, change: impl FnOnce(&mut GuardState)) {
        let mut now = self.lock();
        let dirty = now.dirty;
        change(&mut now);
        // Only the first change wakes the thread: it need not wake for every append while it waits.
        if now.stop || (now.dirty && !dirty) {
            self.wake.notify_one();
        }
    }

    /// Writes the current promises. Locks the file first, so that newer ones are never overwritten
    /// by older ones.
    fn write(&self) -> Result<(), StoreError> {
        let mut file = self.file.lock();
        let promises = {
            let mut now = self.lock();
            now.dirty = false;
            now.promises.clone()
        };
        self.failure.check()?;
        file.write(&promises).map_err(|error| self.failure.note(error))
    }

    #[expect(clippy::disallowed_methods, reason = "a simulation has no embedded store")]
    fn write_in_background(&self) {
        let mut written: Option<Instant> = None;
        loop {
            let mut now = self.lock();
            while !now.dirty && !now.stop {
                self.wake.wait(&mut now);
            }
            let wait = written.and_then(|at| PERIOD.checked_sub(at.elapsed()));
            if let Some(wait) = wait.filter(|wait| !now.stop && !wait.is_zero()) {
                self.wake.wait_for(&mut now, wait);
                continue;
            }
            let dirty = now.dirty;
            let stop = now.stop;
            drop(now);
            if dirty && self.write().is_err() {
                return;
            }
            written = Some(Instant::now());
            if stop {
                return;
            }
        }
    }
}

/// Opens the guard's file and reads it; `None` if it is damaged.
pub(super) fn open(path: &Path) -> io::Result<Option<(SlotFile, LogPromises)>> {
    SlotFile::open(path)
}
