//! A file that only holds disk space. If another program takes the last byte, the server gives up a
//! part of it, and can still write logins and deletions.

use super::dir::SPARE;
use crate::disk::Disk;
use crate::poller::Poller;
use parking_lot::Mutex;
use rustix::fs::{FallocateFlags, fallocate};
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(super) struct Spare {
    dir: PathBuf,
    /// Held while the size changes, and while the space is lent.
    resizing: Mutex<()>,
}

/// Gives up spare space of a data directory, if its disk is exhausted. Half at a time, since the
/// other program may take that, too.
pub fn release_spare(dir: &Path) {
    let Some((file, mut bytes)) = open(dir) else { return };
    while bytes > 0 && Disk::of(dir).is_some_and(|disk| disk.is_exhausted()) {
        bytes /= 2;
        if file.set_len(bytes).is_err() {
            return;
        }
    }
}

/// The file and its size. Only the directory of a server has one.
fn open(dir: &Path) -> Option<(File, u64)> {
    let file = File::options().write(true).open(dir.join(SPARE)).ok()?;
    let bytes = file.metadata().ok()?.len();
    Some((file, bytes))
}

/// A failure is ignored: some file systems cannot set space aside, and a server runs without it.
fn allocate(file: &File, bytes: u64) {
    fallocate(file, FallocateFlags::empty(), 0, bytes).unwrap_or_default();
}

impl Spare {
    pub(super) fn of(dir: &Path) -> Self {
        Self { dir: dir.to_owned(), resizing: Mutex::default() }
    }

    /// Creates the file, and adapts it to the free space until the poller is closed.
    pub(super) fn keep(self: Arc<Self>) -> io::Result<Poller> {
        let mut was_exhausted = self.adapt(false);
        Poller::start("spare", move || {
            was_exhausted = self.adapt(was_exhausted);
            POLL_INTERVAL
        })
    }

    /// Returns whether the disk is still exhausted.
    fn adapt(&self, was_exhausted: bool) -> bool {
        let Some(_resizing) = self.resizing.try_lock() else { return false };
        let Some(disk) = Disk::of(&self.dir) else { return false };
        // A program that is filling the disk should fail before there is new space.
        if disk.is_exhausted() && (was_exhausted || disk.free == 0) {
            release_spare(&self.dir);
            return false;
        }
        let path = self.dir.join(SPARE);
        let missing = disk.spare().saturating_sub(path.metadata().map_or(0, |file| file.len()));
        if missing > 0
            && disk.free >= disk.kept_from_copies() + missing
            && let Ok(file) = File::options().write(true).create(true).truncate(false).open(path)
        {
            allocate(&file, disk.spare());
        }
        disk.is_exhausted()
    }

    /// See [`crate::Lifecycle::draw_spare`].
    pub(super) fn draw(&self, bytes: u64) -> bool {
        let Some(_resizing) = self.resizing.try_lock() else { return false };
        let Some((file, size)) = open(&self.dir) else { return false };
        size.checked_sub(bytes).is_some_and(|left| file.set_len(left).is_ok())
    }

    /// Runs work that needs space to free more. It gets the disk's free bytes, which include the
    /// spare ones if only the reserve is left. `None` if the disk stays exhausted.
    pub(super) fn lend<T>(&self, work: impl FnOnce(u64) -> T) -> Option<T> {
        let disk = || Disk::of(&self.dir).filter(|disk| disk.total > 0);
        let free = || disk().map_or(u64::MAX, |disk| disk.free);
        if disk().is_none_or(|disk| disk.free >= disk.reserve()) {
            return Some(work(free()));
        }
        let _resizing = self.resizing.lock();
        let lent = open(&self.dir).filter(|(file, _)| file.set_len(0).is_ok());
        let done = disk().filter(|disk| !disk.is_exhausted()).map(|disk| work(disk.free));
        if let Some((file, bytes)) = lent {
            // Not the last bytes: a write could fail before the next measurement.
            allocate(&file, bytes.min(free() / 8 * 7));
        }
        done
    }
}
