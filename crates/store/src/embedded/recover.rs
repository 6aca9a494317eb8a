//! Opens a data directory. Before the node may vote or acknowledge, this checks the log against the
//! guard: a log that lost acknowledged entries is an error, never a silent start; a torn tail after
//! them is truncated.

use super::dir::{self, DirectoryContents, GUARD, LOG, STATE, corrupt};
use super::failure::WriteFailure;
use super::freeing;
use super::guard::{self, Guard};
use super::guard_file::{LogPromises, SlotFile};
use super::log_files::{Log, open_files};
use super::records::{Records, Scan, id, pair};
use super::salvage;
use super::spare::Spare;
use super::state_tables::StateTables;
use super::store::{Embedded, Inner};
use crate::disk::Gauge;
use crate::record::{LogId, Vote};
use crate::{Identity, StoreError, files};
use parking_lot::Mutex;
use raft_log::RaftLog;
use raft_log::api::raft_log_writer::RaftLogWriter as _;
use rustchat_chat::ids::{ClusterId, LogIndex, NodeId};
use std::fs::OpenOptions;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, mpsc};

/// See [`super::open`].
pub(super) fn open(
    dir: &Path,
    node_id: NodeId,
    cluster: Option<ClusterId>,
    chunk_bytes: usize,
) -> Result<Embedded, StoreError> {
    files::make_private();
    let lock = dir::lock(dir)?;
    files::tighten(dir)?;
    classify_errors(dir, || open_locked(dir, lock, node_id, cluster, chunk_bytes))
}

/// Runs a read and separates damaged data from a failing disk, however the storage crates report
/// it: they also panic on some damaged files.
pub(super) fn classify_errors<T>(
    dir: &Path,
    read: impl FnOnce() -> Result<T, StoreError>,
) -> Result<T, StoreError> {
    let read = std::panic::catch_unwind(std::panic::AssertUnwindSafe(read));
    match read.unwrap_or_else(|_| Err(corrupt(dir, "its files are damaged"))) {
        Err(StoreError::Io(error)) if files::is_damage(&error) => {
            Err(corrupt(dir, format_args!("its files are damaged ({error})")))
        }
        Err(StoreError::Io(error)) if error.kind() == io::ErrorKind::PermissionDenied => {
            Err(files::forbidden(dir).unwrap_or(error).into())
        }
        Err(StoreError::Io(error)) => Err(files::with_path("read", dir, error).into()),
        other => other,
    }
}

fn open_locked(
    dir: &Path,
    lock: dir::Lock,
    node_id: NodeId,
    cluster: Option<ClusterId>,
    chunk_bytes: usize,
) -> Result<Embedded, StoreError> {
    let identity = match dir::inspect(dir)? {
        DirectoryContents::Data(identity) => identity,
        DirectoryContents::Nothing => create(dir, node_id)?,
    };
    dir::check_owner(dir, &identity, node_id, cluster)?;
    let (file, promises) =
        guard::open(&dir.join(GUARD))?.ok_or_else(|| corrupt(dir, "the guard file is damaged"))?;
    same_directory(dir, &identity, &promises)?;
    let log = open_log(dir, &promises, chunk_bytes)?;
    salvage::clean_up(&dir.join(STATE))?;
    let state = StateTables::open(&dir.join(STATE))?;
    let log = check_state(dir, log, &state)?;
    state.index_deletions()?;
    let failure = Arc::new(WriteFailure::none(dir));
    let guard = Guard::start(file, promises, Arc::clone(&failure))?;
    let log = Arc::new(Log::new(log, guard, failure));
    let bounds = log.bounds();
    tracing::info!(dir = %dir.display(), ?bounds, applied = ?state.checkpoint().applied, "store opened");
    Ok(Embedded {
        inner: Arc::new(Inner {
            dir: dir.to_owned(),
            identity: Mutex::new(identity),
            commit_syncs: Arc::clone(&log).start_commit_syncs()?,
            log,
            state,
            lock: Mutex::new(Some(lock)),
            damage: Default::default(),
            gauge: Gauge::start(dir)?,
            freeing: freeing::start(dir)?,
            spare: Arc::new(Spare::of(dir)),
            spare_keeper: Default::default(),
            received: Default::default(),
            upkeep: Default::default(),
            chunk_removals: Default::default(),
        }),
    })
}

/// Creates a new data directory. The identity file is written last: without it, the creation counts
/// as interrupted.
fn create(dir: &Path, node_id: NodeId) -> Result<Identity, StoreError> {
    let identity = Identity::fresh(node_id);
    dir::make(dir)?;
    SlotFile::create(&dir.join(GUARD), &LogPromises::fresh(&identity))?;
    files::sync(dir)?;
    dir::save(dir, &identity)?;
    Ok(identity)
}

fn same_directory(
    dir: &Path,
    identity: &Identity,
    promises: &LogPromises,
) -> Result<(), StoreError> {
    let other = match (identity.cluster, promises.cluster) {
        (Some(one), Some(two)) => one != two,
        _ => false,
    };
    if other || identity.incarnation != promises.incarnation {
        return Err(corrupt(dir, "the guard file belongs to another directory"));
    }
    Ok(())
}

/// Opens the log, truncates a torn tail, and checks that everything the guard records is there.
fn open_log(
    dir: &Path,
    promises: &LogPromises,
    chunk_bytes: usize,
) -> Result<RaftLog<Records>, StoreError> {
    let path = dir.join(LOG);
    if let Some(file) = empty_file(&path)? {
        return Err(corrupt(dir, format_args!("{} is empty", file.display())));
    }
    let log = match open_files(&path, chunk_bytes) {
        Ok(log) => log,
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Err(dir::in_use(dir)),
        Err(error) if !files::is_damage(&error) => return Err(error.into()),
        Err(error) => {
            cut_torn_tail(dir, &path, promises, &error)?;
            open_files(&path, chunk_bytes)
                .map_err(|error| corrupt(dir, format_args!("the log: {error}")))?
        }
    };
    let seen = log_extent(&log, promises)
        .map_err(|error| corrupt(dir, format_args!("the log: {error}")))?;
    seen.check_promises(promises).map_err(|what| corrupt(dir, what))?;
    Ok(log)
}

/// Finds an empty log file that is not the newest, on which `raft-log` would panic.
fn empty_file(log: &Path) -> io::Result<Option<PathBuf>> {
    let mut files = Vec::new();
    for file in std::fs::read_dir(log)? {
        let file = file?;
        if file.path().extension().is_some_and(|extension| extension == "wal") {
            files.push((file.file_name(), file.path(), file.metadata()?.len()));
        }
    }
    files.sort();
    // A crash may leave the newest file empty.
    files.pop();
    Ok(files.into_iter().find_map(|(_, path, length)| (length == 0).then_some(path)))
}

/// Truncates the newest file at its first unreadable record, if everything the guard records comes
/// before it.
fn cut_torn_tail(
    dir: &Path,
    path: &Path,
    promises: &LogPromises,
    error: &io::Error,
) -> Result<(), StoreError> {
    let scan = Scan::read(path, false)?;
    // Without a damaged record, the log was rejected because its records contradict each other.
    let Some(damage) = scan.damage.as_ref() else {
        return Err(corrupt(dir, format_args!("the log: {error}")));
    };
    if !damage.newest {
        let path = damage.path.display();
        return Err(corrupt(dir, format_args!("{path} is damaged ({})", damage.what)));
    }
    LogExtent::of_scan(&scan, promises)
        .check_promises(promises)
        .map_err(|what| corrupt(dir, what))?;
    let file = OpenOptions::new().write(true).open(&damage.path)?;
    let length = file.metadata()?.len();
    tracing::warn!(
        path = %damage.path.display(), length, keep = damage.good, what = damage.what,
        "the log ends in a torn write: truncating it; it held nothing that was acknowledged"
    );
    file.set_len(damage.good)?;
    file.sync_all()?;
    Ok(files::sync(path)?)
}

/// The positions of a log that are checked against the guard.
pub(super) struct LogExtent {
    vote: Option<Vote>,
    purged: Option<LogId>,
    first: Option<LogId>,
    last: Option<LogId>,
    /// The entry at the index of the guard's last entry.
    promised: Option<LogId>,
}

fn log_extent(log: &RaftLog<Records>, promises: &LogPromises) -> io::Result<LogExtent> {
    let state = log.log_state();
    let from = |index: LogIndex| -> io::Result<Option<LogId>> {
        let entry = log.read(index.0, u64::MAX).next().transpose()?;
        Ok(entry.map(|(entry, _)| id(entry)))
    };
    Ok(LogExtent {
        vote: state.vote().map(|vote| vote.0),
        purged: state.purged().copied().map(id),
        first: from(LogIndex::ZERO)?,
        last: state.last().copied().map(id),
        promised: promises.last.map_or(Ok(None), |last| from(last.index))?,
    })
}

impl LogExtent {
    pub(super) fn of_scan(scan: &Scan, promises: &LogPromises) -> Self {
        let promised = promises.last.and_then(|last| scan.entries.get(&last.index));
        Self {
            vote: scan.vote,
            purged: scan.purged,
            first: scan.entries.first_key_value().map(|(_, entry)| entry.id),
            last: scan.last(),
            promised: promised.map(|entry| entry.id),
        }
    }

    /// Checks that the log holds what the guard records; otherwise returns what is missing.
    pub(super) fn check_promises(&self, promises: &LogPromises) -> Result<(), String> {
        if let Some(vote) = promises.vote {
            let key = |vote: &Vote| (vote.term, vote.committed);
            let other = |ours: &Vote| ours.term == vote.term && ours.node != vote.node;
            if self.vote.is_none_or(|ours| key(&ours) < key(&vote) || other(&ours)) {
                return Err(format!("the vote of term {} is missing from the log", vote.term));
            }
        }
        let start = self.purged.map_or(promises.start, |purged| Some(purged.index + 1));
        let holds = self.last.is_some_and(|last| self.purged.is_none_or(|purged| last > purged));
        if holds && self.first.is_none_or(|first| start.is_some_and(|start| first.index > start)) {
            return Err(format!("the log begins at {:?} instead of {start:?}", self.first));
        }
        if promises.purged > self.purged {
            return Err(format!("the log has no record of its purge to {:?}", promises.purged));
        }
        let Some(last) = promises.last else { return Ok(()) };
        let purged = self.purged.is_some_and(|purged| purged.index >= last.index);
        if purged || self.promised == Some(last) {
            return Ok(());
        }
        let ends = self.last.map_or(LogIndex::ZERO, |last| last.index);
        Err(format!("entry {} was on disk, but the log ends at {ends}", last.index))
    }
}

/// The positions of log and state, for comparison.
pub(crate) struct LogAndState {
    pub(crate) purged: Option<LogId>,
    pub(crate) last: Option<LogId>,
    pub(crate) applied: Option<LogId>,
    /// The log's entry at the index of `applied`.
    pub(crate) there: Option<LogId>,
    /// The last entry of the most recently installed snapshot.
    pub(crate) installed: Option<LogId>,
}

impl LogAndState {
    /// Checks that log and state are consistent; otherwise returns the reason. True if the log must
    /// still be purged up to `applied`, because the process ended between installing a snapshot and
    /// purging the log.
    pub(crate) fn check(&self) -> Result<bool, String> {
        let Self { purged, last, applied, .. } = self;
        if purged.map(|purged| purged.index) > applied.map(|applied| applied.index) {
            return Err(format!(
                "the log was purged to {purged:?}, but the state ends at {applied:?}"
            ));
        }
        let Some(applied) = applied else { return Ok(false) };
        if last.is_none_or(|last| last.index < applied.index) {
            return if self.installed == Some(*applied) {
                Ok(true)
            } else {
                Err(format!("the state has applied {applied:?}, but the log ends at {last:?}"))
            };
        }
        if self.there.is_some_and(|there| there != *applied) {
            return Err(format!("{applied:?} was applied, but the log has a different entry"));
        }
        Ok(false)
    }
}

/// Checks log and state against each other, and purges the log if a snapshot was installed without
/// it.
fn check_state(
    dir: &Path,
    mut log: RaftLog<Records>,
    state: &StateTables,
) -> Result<RaftLog<Records>, StoreError> {
    let applied = state.checkpoint().applied;
    let there = match applied {
        Some(applied) => log.read(applied.index.0, applied.index.0 + 1).next().transpose()?,
        None => None,
    };
    let both = LogAndState {
        purged: log.log_state().purged().copied().map(id),
        last: log.log_state().last().copied().map(id),
        applied,
        there: there.map(|(entry, _)| id(entry)),
        installed: state.installed(),
    };
    let purge_now = both.check().map_err(|what| corrupt(dir, what))?;
    if let Some(applied) = applied
        && purge_now
    {
        purge(&mut log, applied)?;
    }
    Ok(log)
}

fn purge(log: &mut RaftLog<Records>, upto: LogId) -> io::Result<()> {
    let (done, wait) = mpsc::sync_channel(1);
    log.purge(pair(upto))?;
    log.flush(
        true,
        Some(super::records::SyncCallback::new(move |result| drop(done.send(result)))),
    )?;
    wait.recv().unwrap_or_else(|_| Err(io::Error::other("no sync thread")))
}
