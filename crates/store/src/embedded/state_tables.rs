//! The applied state: rows in `fjall`, plus a buffer in memory of rows that a thread has yet to
//! write there.
//!
//! There are three keyspaces: `state` (small state and checkpoint) and the two of [`History`],
//! whose names change when a snapshot replaces them. Each layer is written as one atomic batch
//! without a sync. After a power loss one keyspace may have lost more than another; since the
//! checkpoint is in `state`, the history keyspaces must reach at least as far as it says.

use super::block_cache;
use super::failure::{catching, closed, corrupt_state, failed};
use super::history_tables::{History, MEMTABLE, copied, delete_keyspace, key_of};
use super::layered::{BufferedTables, OpenTables};
use super::write_buffer::{Layer, WriteBuffer, buffer_key, number};
use super::{damage_file, journal, layout};
use crate::damage::{KnownDamage, unless_damaged};
use crate::record::{Checkpoint, LogId, Row, Table};
use crate::tables::Tables;
use crate::{StoreError, files, format, unreadable};
use bytes::Bytes;
use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};
use parking_lot::{Mutex, MutexGuard, RwLock};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{Format, LogIndex};
use rustchat_chat::limits::WRITE_BUFFER_SYNC;
use rustchat_os::priority;
use rustchat_wire::stored;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Once};
use std::thread::JoinHandle;

/// Maximum size of the journal in bytes; the minimum that `fjall` accepts.
pub(super) const JOURNAL: u64 = 64 << 20;
/// Number of `fjall` worker threads. `fjall` 3.1 reserves the first for flushes: it requeues
/// compactions, over and over, while all others are busy, which with two workers took a tenth of a
/// loaded server's time. A single worker could deadlock: it sends to its own queue, which commits
/// may fill.
const WORKERS: usize = 3;
/// The store keeps at most this many of its table files open.
pub const MAX_OPEN_TABLES: usize = 128;

pub(super) const CHECKPOINT: [u8; 1] = [0];
pub(super) const GENERATION: [u8; 2] = [0, 1];
pub(super) const INSTALLED: [u8; 2] = [0, 2];
/// The table of hashes, numbered after those of [`Table`].
pub(super) const HASHES: u8 = 0x20;

/// The open state. All methods may block on the disk, except `commit` and those documented not to.
pub(crate) struct StateTables {
    pub(super) shared: Arc<StateShared>,
    /// `None` once closed.
    writer: Mutex<Option<JoinHandle<()>>>,
}

pub(super) struct StateShared {
    /// `None` once closed.
    pub(super) open: RwLock<Option<OpenTables>>,
    pub(super) buffer: WriteBuffer,
    /// Held during every change of the tables.
    pub(super) changing: Mutex<()>,
    /// Held while the history is compacted, so that its keyspaces are not deleted meanwhile.
    pub(super) compacting: Mutex<()>,
    /// The last entry applied at the last sync.
    synced: Mutex<Option<LogId>>,
    pub(super) dir: PathBuf,
    pub(super) damage: KnownDamage,
    /// Ends a salvage.
    pub(super) is_closing: AtomicBool,
}

/// Opens or creates the database, and its keyspace `state`.
pub(super) fn open_database(dir: &Path) -> Result<(Database, Keyspace), StoreError> {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let db = block_cache::open_sized(cores, |cache_bytes| {
        Database::builder(dir)
            .cache_size(cache_bytes)
            .max_journaling_size(JOURNAL)
            .worker_threads(WORKERS)
            .max_cached_files(Some(MAX_OPEN_TABLES))
            .open()
    })
    .map_err(failed)?;
    let small = || KeyspaceCreateOptions::default().max_memtable_size(MEMTABLE);
    let state = db.keyspace("state", small).map_err(failed)?;
    Ok((db, state))
}

/// Deletes histories by their generation; returns the highest one found.
pub(super) fn drop_stale(db: &Database, is_stale: impl Fn(u64) -> bool) -> Result<u64, StoreError> {
    let mut highest = 0;
    for name in db.list_keyspace_names() {
        let Some((_, generation)) = name.split_once('-') else { continue };
        let generation =
            generation.parse().map_err(|_| corrupt_state("has an unknown keyspace"))?;
        highest = highest.max(generation);
        if is_stale(generation) {
            let stale = db.keyspace(&name, KeyspaceCreateOptions::default).map_err(failed)?;
            delete_keyspace(db, stale)?;
        }
    }
    Ok(highest)
}

/// The format of the state; 0 if it has none that can be read.
fn format_of(state: &Keyspace) -> Result<Format, StoreError> {
    let Some(meta) = state.prefix([number(Table::Meta)]).next() else { return Ok(Format::ZERO) };
    let (_, value) = copied(meta.into_inner().map_err(failed)?);
    Ok(stored::format_in(value).unwrap_or(Format::ZERO))
}

pub(super) fn hash_key(index: LogIndex) -> Vec<u8> {
    key_of(HASHES, &index.0.to_be_bytes())
}

impl StateTables {
    /// Opens the state in `dir` and discards what an unfinished snapshot left.
    #[expect(clippy::disallowed_methods, reason = "a simulation has no embedded store")]
    pub(super) fn open(dir: &Path) -> Result<Self, StoreError> {
        if let Some(path) = layout::misplaced_directory(dir)? {
            return Err(corrupt_state(&format!("has an unexpected directory, {}", path.display())));
        }
        journal::cut_torn_tail(dir)?;
        let (db, state) = open_database(dir)?;
        format::check(format_of(&state)?)?;
        let generation = match state.get(GENERATION).map_err(failed)? {
            Some(bytes) => {
                let bytes =
                    bytes.as_ref().try_into().map_err(|_| corrupt_state("has a bad generation"))?;
                u64::from_be_bytes(bytes)
            }
            None => 0,
        };
        let stored_checkpoint = |key: &[u8]| match state.get(key).map_err(failed)? {
            Some(bytes) => {
                stored::decode_checkpoint(Bytes::copy_from_slice(&bytes)).map_err(unreadable)
            }
            None => Ok(Checkpoint::default()),
        };
        let checkpoint = stored_checkpoint(&CHECKPOINT)?;
        let installed = stored_checkpoint(&INSTALLED)?.applied;
        let history = History::open(&db, generation)?;
        let damage = KnownDamage::new(damage_file::read(dir));
        let may_have_files = format_of(&state)?.supports(Feature::Files);
        let reaches = damage.check(catching(|| history.reaches(&checkpoint, may_have_files)));
        if unless_damaged(reaches)? == Some(false) {
            return Err(corrupt_state("holds less history than was applied"));
        }
        let next_generation = drop_stale(&db, |other| other != generation)? + 1;
        let open = OpenTables { db, state, history, import: None, installed, next_generation };
        let shared = Arc::new(StateShared {
            open: RwLock::new(Some(open)),
            buffer: WriteBuffer::new(checkpoint),
            changing: Mutex::new(()),
            compacting: Mutex::new(()),
            synced: Mutex::new(None),
            dir: dir.to_owned(),
            damage,
            is_closing: AtomicBool::new(false),
        });
        let writes = Arc::clone(&shared);
        let writer = std::thread::Builder::new().name("state".to_owned());
        let writer = writer.spawn(move || writes.write_buffered())?;
        Ok(Self { shared, writer: Mutex::new(Some(writer)) })
    }

    /// The checkpoint including buffered rows. Does not block.
    pub(super) fn checkpoint(&self) -> Checkpoint {
        self.shared.buffer.checkpoint()
    }

    /// The last entry of the most recently installed snapshot.
    pub(super) fn installed(&self) -> Option<LogId> {
        self.shared.with(|open| Ok(open.installed)).ok().flatten()
    }

    /// False if a commit should first [wait](Self::wait_for_capacity). Does not block.
    pub(super) fn has_capacity(&self) -> bool {
        self.shared.buffer.has_capacity()
    }

    /// Blocks while the write buffer is full.
    pub(super) fn wait_for_capacity(&self) {
        self.shared.buffer.wait_for_capacity();
    }

    /// See [`crate::StateStore::commit`]. Does not block.
    pub(super) fn commit(&self, checkpoint: Checkpoint, rows: Vec<Row>) -> Result<(), StoreError> {
        let hash = checkpoint.applied.map(|applied| {
            let key = Bytes::copy_from_slice(&applied.index.0.to_be_bytes());
            ((HASHES, key), Bytes::copy_from_slice(&checkpoint.hash))
        });
        self.shared.buffer.push(checkpoint, rows.into_iter().map(buffer_key).chain(hash))
    }

    /// Makes everything committed durable.
    pub(super) fn persist(&self) -> Result<(), StoreError> {
        let applied = self.checkpoint().applied;
        self.shared.buffer.flush()?;
        self.shared.change(|open| open.db.persist(PersistMode::SyncAll).map_err(failed))?;
        let mut synced = self.shared.synced();
        *synced = (*synced).max(applied);
        Ok(())
    }

    /// Makes the state durable up to `upto`, unless it is known to be.
    pub(super) fn persist_upto(&self, upto: LogId) -> Result<(), StoreError> {
        if *self.shared.synced() >= Some(upto) { Ok(()) } else { self.persist() }
    }

    /// See [`crate::StateStore::hash_at`].
    pub(super) fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError> {
        let fresh = self.shared.buffer.get(HASHES, &index.0.to_be_bytes());
        let found = |hash: &[u8]| hash.try_into().ok();
        if let Some(hash) = fresh {
            return Ok(found(&hash));
        }
        let read = |open: &OpenTables| open.history.index.get(hash_key(index)).map_err(failed);
        let hash = self.shared.damage.check(catching(|| self.shared.with(read)));
        Ok(unless_damaged(hash)?.flatten().as_deref().and_then(found))
    }

    /// Runs a query on the tables.
    pub(super) fn query<T>(
        &self,
        question: impl FnOnce(&dyn Tables) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let buffer = &self.shared.buffer;
        self.shared.with(|open| question(&BufferedTables { open, buffer }))
    }

    /// Runs a query on the history, and notes damage.
    pub(super) fn query_history<T>(
        &self,
        question: impl FnOnce(&dyn Tables) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        self.shared.damage.check(catching(|| self.query(question)))
    }

    pub(super) fn save_damage(&self) -> Result<(), StoreError> {
        // With the tables locked, because a salvage replaces the directory.
        self.shared.with(|_| Ok(damage_file::write(&self.shared.dir, self.shared.damage.get())?))
    }

    /// See [`History::index_deletions`], [`History::index_references`] and
    /// [`History::index_changes`].
    pub(super) fn index_deletions(&self) -> Result<(), StoreError> {
        let indexed = self.shared.with(|open| {
            let format = format_of(&open.state)?;
            open.history.index_deletions(&open.db, format.supports(Feature::Edits))?;
            open.history.index_references(&open.db, format.supports(Feature::Threads))?;
            open.history.index_changes(&open.db, format.supports(Feature::StrictChanges))
        });
        unless_damaged(self.shared.damage.check(indexed)).map(drop)
    }

    /// Makes everything durable and stops the threads.
    pub(super) fn close(&self) -> Result<(), StoreError> {
        self.shared.is_closing.store(true, Ordering::Relaxed);
        let written = self.shared.buffer.flush();
        self.end();
        let _compacting = self.shared.compacting.lock();
        let open = self.shared.open.write().take();
        let synced = open.map_or(Ok(()), |open| open.db.persist(PersistMode::SyncAll));
        written.and(synced.map_err(failed))
    }

    /// Stops the writer thread.
    fn end(&self) {
        self.shared.buffer.end();
        let writer = self.writer.lock().take();
        // The thread reports its errors through `buffer`.
        drop(writer.map(JoinHandle::join));
    }
}

impl Drop for StateTables {
    fn drop(&mut self) {
        self.end();
    }
}

impl StateShared {
    pub(super) fn synced(&self) -> MutexGuard<'_, Option<LogId>> {
        self.synced.lock()
    }

    pub(super) fn with<T>(
        &self,
        act: impl FnOnce(&OpenTables) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let open = self.open.read();
        act(open.as_ref().ok_or_else(closed)?)
    }

    pub(super) fn with_mut<T>(
        &self,
        act: impl FnOnce(&mut OpenTables) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let mut open = self.open.write();
        act(open.as_mut().ok_or_else(closed)?)
    }

    /// The loop of the writer thread. It has a low priority, like the threads of `fjall` that flush
    /// and compact: no message waits for them until the buffer is full.
    fn write_buffered(&self) {
        priority::lower_priority_moderately();
        let mut unsynced = 0;
        let lowered = Once::new();
        while let Some(layer) = self.buffer.next() {
            // Only now, because a new thread gets its name when it first runs.
            lowered.call_once(|| priority::lower_priority_of("fjall:worker"));
            let written = catching(|| {
                self.write(&layer)?;
                unsynced += layer.bytes;
                if unsynced >= WRITE_BUFFER_SYNC {
                    unsynced = 0;
                    self.change(|open| open.db.persist(PersistMode::SyncData).map_err(failed))?;
                }
                Ok(())
            });
            self.buffer.written(written.map_err(|error| match error {
                StoreError::Io(error) => files::with_path("write to", &self.dir, error).into(),
                other => other,
            }));
        }
    }

    /// Writes a layer atomically.
    fn write(&self, layer: &Layer) -> Result<(), StoreError> {
        self.change(|open| {
            let mut batch = open.db.batch();
            for ((table, key), value) in &layer.rows {
                let key = key_of(*table, key);
                batch.insert(open.keyspace(&key), key, value.as_ref());
            }
            open.history.put_upto(&mut batch, &layer.checkpoint);
            batch.insert(
                &open.state,
                CHECKPOINT,
                stored::encode_checkpoint(&layer.checkpoint).as_ref(),
            );
            batch.commit().map_err(failed)
        })
    }
}

/// The disk space that an import of this many bytes takes: the last ones are in the journal, too.
pub fn bytes_to_import(rows: u64) -> u64 {
    rows + rows.min(JOURNAL)
}
