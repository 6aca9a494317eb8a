//! Read-only inspection of a stopped server's directory.

use super::dir::{self, DirectoryContents, GUARD, LOG, STATE, corrupt};
use super::guard_file::SlotFile;
use super::records::Scan;
use super::recover::{LogAndState, LogExtent, classify_errors};
use super::state_tables::StateTables;
use crate::check::{StoppedStore, StoreSummary};
use crate::record::{LogBounds, LogEntry};
use crate::{Identity, SnapshotPage, StoreError, files, tables};
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;
use rustchat_wire::peer::export::ExportKey;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

/// Bytes of history read at a time.
const PAGE: usize = 1 << 20;

/// The content of a stopped server's directory.
pub struct StoppedDirectory {
    /// Keeps other processes out.
    _lock: dir::Lock,
    identity: Identity,
    log: Scan,
    /// Opened from a copy of its files.
    state: StateTables,
    broken: Option<String>,
    _scratch: Scratch,
}

/// Reads a directory without changing it. The state is copied, because opening it writes to it.
///
/// # Errors
/// `NotOurs` if a process uses the directory or it holds no data, `Corrupt` if it cannot be read.
pub fn open_stopped(dir: &Path) -> Result<StoppedDirectory, StoreError> {
    if !dir::holds_data(dir) {
        return Err(no_data(dir));
    }
    files::make_private();
    let lock = dir::lock(dir)?;
    classify_errors(dir, || inspect_locked(dir, lock))
}

fn no_data(dir: &Path) -> StoreError {
    StoreError::NotOurs(format!("{} holds no rustchat data", dir.display()))
}

fn inspect_locked(dir: &Path, lock: dir::Lock) -> Result<StoppedDirectory, StoreError> {
    let DirectoryContents::Data(identity) = dir::inspect(dir)? else { return Err(no_data(dir)) };
    let (_, promises) = SlotFile::read(&dir.join(GUARD))?
        .ok_or_else(|| corrupt(dir, "the guard file is damaged"))?;
    let log = Scan::read(&dir.join(LOG), true)?;
    let damage = log.damage.as_ref().filter(|damage| !damage.newest);
    let damage = damage.map(|damage| format!("{}: {}", damage.path.display(), damage.what));
    let broken_promise = LogExtent::of_scan(&log, &promises).check_promises(&promises).err();
    let scratch = Scratch::new();
    // The temporary directory may be on another, small disk.
    let link = |from: &Path, to: &Path| std::os::unix::fs::symlink(std::path::absolute(from)?, to);
    dir::copy(&dir.join(STATE), &scratch.0, link)?;
    let state = StateTables::open(&scratch.0)?;
    let applied = state.checkpoint().applied;
    let there = applied.and_then(|applied| log.entries.get(&applied.index));
    let both = LogAndState {
        purged: log.purged,
        last: log.last(),
        applied,
        there: there.map(|entry| entry.id),
        installed: state.installed(),
    };
    let broken = damage.or(broken_promise).or(both.check().err());
    Ok(StoppedDirectory { _lock: lock, identity, log, state, broken, _scratch: scratch })
}

impl StoppedStore for StoppedDirectory {
    fn head(&self) -> StoreSummary {
        StoreSummary {
            identity: self.identity,
            bounds: LogBounds { purged: self.log.purged, last: self.log.last() },
            vote: self.log.vote,
            committed: self.log.committed,
            checkpoint: self.state.checkpoint(),
            broken: self.broken.clone(),
        }
    }

    fn entries(&self) -> &BTreeMap<LogIndex, LogEntry> {
        &self.log.entries
    }

    fn load(&self) -> Result<Vec<Write>, StoreError> {
        self.state.query(tables::load)
    }

    fn export(
        &self,
        after: Option<ExportKey>,
        upto: LogIndex,
    ) -> Result<Option<SnapshotPage>, StoreError> {
        self.state.query(|tables| tables::export(tables, after, upto, PAGE))
    }

    fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError> {
        self.state.hash_at(index)
    }
}

impl Drop for StoppedDirectory {
    fn drop(&mut self) {
        // The state is a copy that is deleted next, so a failed write does not matter.
        drop(self.state.close());
    }
}

/// A temporary directory, deleted on drop.
struct Scratch(PathBuf);

impl Scratch {
    fn new() -> Self {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let name = format!("rustchat-check-{}-{number}", std::process::id());
        Self(std::env::temp_dir().join(name))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        drop(std::fs::remove_dir_all(&self.0));
    }
}
