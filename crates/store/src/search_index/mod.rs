//! The search index of one server: it tells a search which messages are worth reading.
//!
//! The index only narrows the scan of the store. The scan still decides what matches, and reads all
//! messages that the index lacks. An index that is incomplete, or still has the words of deleted
//! messages, therefore never changes a result, and may be deleted at any time.
//!
//! New messages go into a `Buffer` in memory. A full buffer is written as an immutable
//! `Segment`. After a restart, the buffer is filled from the store again.

mod buffer;
mod candidates;
mod directory;
mod part;
mod query;
mod segment;
mod seq_sets;
#[cfg(test)]
mod tests;

pub use candidates::Candidates;
pub use directory::DIRECTORY;
pub use seq_sets::SeqSets;

use crate::Identity;
use crate::files::has_too_many_open;
use buffer::Buffer;
use directory::Directory;
use parking_lot::{Mutex, RwLock, RwLockUpgradableReadGuard};
use part::Part;
use query::Query;
use rustchat_chat::ids::{ConversationId, LogIndex, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_chat::search::UNICODE_VERSIONS;
use rustchat_wire::history_filter::HistoryFilter;
use segment::Segment;
use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Changes with the layout of a segment, and with the rules for tokens.
const FORMAT: u32 = 1;
/// The memory of a full buffer: about 90,000 messages. A smaller one would repeat the common words
/// in more segments, all of whose vocabularies a lookup reads.
const BUFFER_BYTES: usize = 8 << 20;
/// Lookups that are cached, and for how long. A search asks for many ranges, also from another
/// server, and all of them need only one lookup.
const CACHED_LOOKUPS: usize = 16;
const CACHE_TIME: Duration = Duration::from_secs(10);

/// Why a full buffer cannot become a segment. The index then takes no more messages.
#[derive(Debug, thiserror::Error)]
pub enum FlushError {
    #[error("this server has no data directory")]
    NoDirectory,
    #[error("the disk is nearly full")]
    NoSpace,
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// Counts how often the index was cleared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Epoch(u64);

/// All methods may block, so call them on a thread of low priority.
#[derive(Debug)]
pub struct SearchIndex {
    directory: Option<Directory>,
    buffer_bytes: usize,
    parts: RwLock<Parts>,
    /// The oldest first. Locked after `parts`.
    cache: Mutex<VecDeque<CachedLookup>>,
}

#[derive(Debug, Default)]
struct Parts {
    epoch: Epoch,
    segments: Vec<Segment>,
    buffer: Buffer,
    /// The messages of the segments and the buffer.
    indexed: Arc<SeqSets>,
}

#[derive(Debug)]
struct CachedLookup {
    query: Query,
    at: Instant,
    candidates: Arc<Candidates>,
}

/// Identifies a history, and the rules by which it is indexed. After a restore, a recovery or a
/// rejoin, the same seqs may belong to other messages.
fn stamp(identity: &Identity) -> u64 {
    let Identity { cluster, generation, incarnation, .. } = identity;
    let version = env!("CARGO_PKG_VERSION");
    let facts = (FORMAT, version, UNICODE_VERSIONS, cluster, generation, incarnation);
    xxhash_rust::xxh3::xxh3_64(format!("{facts:?}").as_bytes())
}

impl SearchIndex {
    /// An empty index, whose files go into this data directory. Does not block.
    pub fn new(data: Option<&Path>) -> Self {
        Self::with_buffer(data, BUFFER_BYTES)
    }

    /// Like [`SearchIndex::new`], with a buffer that is full at this size.
    pub fn with_buffer(data: Option<&Path>, buffer_bytes: usize) -> Self {
        let directory = data.map(Directory::new);
        Self { directory, buffer_bytes, parts: RwLock::default(), cache: Mutex::default() }
    }

    /// Loads the segments of an earlier run, for a store that has applied the log up to `applied`.
    /// Deletes those that are damaged, or belong to another history.
    pub fn load(&self, identity: &Identity, applied: LogIndex) -> io::Result<()> {
        let Some(directory) = &self.directory else { return Ok(()) };
        let mut parts = self.parts.write();
        let stamp = stamp(identity);
        for path in directory.list()? {
            let read = Segment::open(path.clone())
                .and_then(|segment| Ok((segment.extents()?.into_owned(), segment)));
            match read {
                Ok((extents, segment)) if segment.stamp == stamp && segment.applied <= applied => {
                    let indexed = Arc::make_mut(&mut parts.indexed);
                    extents.iter().for_each(|it| indexed.insert(it.conversation, it.seqs));
                    parts.segments.push(segment);
                }
                Ok(_) => std::fs::remove_file(&path)?,
                Err(error) => {
                    tracing::warn!(%error, "a part of the search index is rebuilt");
                    std::fs::remove_file(&path)?;
                }
            }
        }
        Ok(())
    }

    /// Forgets all messages, and deletes the files. If that fails, the index is empty all the same.
    pub fn clear(&self) -> io::Result<()> {
        let mut parts = self.parts.write();
        *parts = Parts { epoch: Epoch(parts.epoch.0 + 1), ..Parts::default() };
        self.cache.lock().clear();
        self.directory.as_ref().map_or(Ok(()), Directory::remove)
    }

    pub fn epoch(&self) -> Epoch {
        self.parts.read().epoch
    }

    /// The size of the files.
    pub fn bytes(&self) -> u64 {
        self.parts.read().segments.iter().map(|segment| segment.bytes).sum()
    }

    /// Whether the files take space from a disk that rejects new messages.
    pub fn takes_reserve(&self) -> bool {
        self.bytes() > 0 && self.directory.as_ref().is_some_and(Directory::is_in_reserve)
    }

    /// The parts of `seqs` that are not indexed, in ascending order.
    pub fn missing(&self, conversation: ConversationId, seqs: SeqRange) -> Vec<SeqRange> {
        self.parts.read().indexed.gaps(conversation, seqs)
    }

    /// Adds messages that were read from the store in this epoch. They are dropped if the index has
    /// been cleared since, because they may have text that a scrub was to remove.
    pub fn add(&self, epoch: Epoch, runs: &[Run]) {
        let mut parts = self.parts.write();
        if parts.epoch != epoch {
            return;
        }
        let mut scratch = String::new();
        for run in runs {
            parts.buffer.add(run, &mut scratch);
            Arc::make_mut(&mut parts.indexed).insert(run.conversation, run.seqs());
        }
    }

    /// Whether [`SearchIndex::flush`] has to succeed before more messages are added.
    pub fn is_full(&self) -> bool {
        self.parts.read().buffer.bytes() >= self.buffer_bytes
    }

    /// Writes the buffer as a segment. None of its messages is newer than the entry `applied`.
    pub fn flush(&self, identity: &Identity, applied: LogIndex) -> Result<(), FlushError> {
        let directory = self.directory.as_ref().ok_or(FlushError::NoDirectory)?;
        // Lookups go on meanwhile, but `clear` waits, so that it also deletes the new file.
        let parts = self.parts.upgradable_read();
        if directory.space() < parts.buffer.bytes() as u64 {
            return Err(FlushError::NoSpace);
        }
        let content = segment::encode(&parts.buffer.invert(), stamp(identity), applied);
        let segment = directory.write(&content)?;
        let mut parts = RwLockUpgradableReadGuard::upgrade(parts);
        parts.segments.push(segment);
        parts.buffer = Buffer::default();
        Ok(())
    }

    /// The messages that may match a filter. Clears the index if it finds damage.
    pub fn look_up(&self, filter: &HistoryFilter) -> Arc<Candidates> {
        let Some(query) = Query::of(filter) else { return Arc::default() };
        self.expire_lookups();
        if let Some(cached) = self.cache.lock().iter().find(|cached| cached.query == query) {
            return Arc::clone(&cached.candidates);
        }
        self.select(query).unwrap_or_else(|error| {
            if !has_too_many_open(&error) {
                tracing::warn!(%error, "the search index is rebuilt");
                if let Err(error) = self.clear() {
                    tracing::warn!(%error, "the damaged search index stays on the disk");
                }
            }
            Arc::default()
        })
    }

    fn select(&self, query: Query) -> io::Result<Arc<Candidates>> {
        let parts = self.parts.read();
        let mut selected = SeqSets::default();
        for segment in &parts.segments {
            query.select(segment, &mut selected)?;
        }
        query.select(&parts.buffer, &mut selected)?;
        let candidates = Arc::new(Candidates { indexed: Arc::clone(&parts.indexed), selected });
        let mut cache = self.cache.lock();
        if cache.len() == CACHED_LOOKUPS {
            cache.pop_front();
        }
        let at = Instant::now();
        cache.push_back(CachedLookup { query, at, candidates: Arc::clone(&candidates) });
        Ok(candidates)
    }

    /// Frees the memory of old lookups.
    pub fn expire_lookups(&self) {
        self.cache.lock().retain(|cached| cached.at.elapsed() < CACHE_TIME);
    }
}
