//! The default store: everything in one directory, with no other software to install. The log is
//! `raft-log` with a guard file beside it, the state is `fjall`.
//!
//! Reads of the log, appends and commits run on the calling thread: they take microseconds, and
//! block for longer only if the disk is far behind. Everything that may wait for the disk (votes,
//! truncation, reads of the state) runs on the blocking pool, and a separate thread writes
//! committed rows, because such writes stall during compaction. Heartbeats never wait for any of
//! this.

mod aside;
mod copy_aside;
#[cfg(test)]
mod damage;
mod dir;
#[cfg(test)]
mod every_file;
mod failure;
mod guard;
mod guard_file;
mod history;
mod inspect;
mod journal;
#[cfg(test)]
mod kill;
mod layered;
mod layout;
mod log;
#[cfg(test)]
mod memory_use;
mod reclaim;
mod records;
mod recover;
mod scrub;
mod state;
mod write_buffer;

pub use aside::list_aside;
pub use copy_aside::copy_aside;
pub use dir::move_aside;
pub use inspect::open_stopped;

use super::disk::{Disk, DiskRoom, Gauge};
use super::received::Received;
use super::record::{Checkpoint, LogBounds, LogEntry, LogId, Row, Vote};
use super::tables::{self, Page};
use super::{EditPlace, Identity, Matches, OnDurable, Removal, Store, StoreError, Upkeep};
use super::{Lookup, Position, change_index, deletions};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, Group, MessageId};
use rustchat_chat::limits;
use rustchat_chat::link::LinkNumber;
use rustchat_chat::write::{SentIndex, Write};
use rustchat_wire::history_filter::Probe;
use std::io;
use std::panic::AssertUnwindSafe;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::watch;

pub struct Embedded {
    inner: Arc<Inner>,
}

struct Inner {
    dir: PathBuf,
    identity: Mutex<Identity>,
    log: log::Log,
    state: state::StateStore,
    /// The directory's lock, held until the store is closed.
    lock: Mutex<Option<dir::Lock>>,
    gauge: Gauge,
    received: Received,
    upkeep: Upkeep,
    /// Damage found while reading; [`Store::failed`] reports it.
    damage: watch::Sender<Option<String>>,
}

/// Opens the store in `dir` for the node ID `node_id`, or creates it if there is none. Blocks while
/// the log is read. `cluster` is the ID given in `nodes.conf`, if any.
///
/// # Errors
/// `NotOurs` if another process uses the directory or it belongs to another cluster or node,
/// `Corrupt` if it holds less than this node acknowledged, `Io` if the disk fails.
pub fn open(dir: &Path, node_id: u32, cluster: Option<ClusterId>) -> Result<Embedded, StoreError> {
    open_with(dir, node_id, cluster, limits::LOG_FILE_BYTES)
}

/// Like [`open`], with log files of about `log_file_bytes` bytes.
///
/// # Errors
/// As [`open`].
pub fn open_with(
    dir: &Path,
    node_id: u32,
    cluster: Option<ClusterId>,
    log_file_bytes: usize,
) -> Result<Embedded, StoreError> {
    recover::open(dir, node_id, cluster, log_file_bytes)
}

impl Embedded {
    /// Runs a function that may wait for the disk on the blocking pool.
    async fn blocking<T: Send + 'static>(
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

    /// Runs a function that reads from the disk on this thread.
    fn on_this_thread<T>(
        &self,
        act: impl FnOnce(&Inner) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let done = std::panic::catch_unwind(AssertUnwindSafe(|| act(&self.inner)));
        let damaged = |_| Err(dir::corrupt(&self.inner.dir, "its files are damaged"));
        self.report_damage(done.unwrap_or_else(damaged))
    }

    /// Makes [`Store::failed`] resolve if the result is that the data is damaged.
    fn report_damage<T>(&self, done: Result<T, StoreError>) -> Result<T, StoreError> {
        if let Err(StoreError::Corrupt(text)) = &done {
            self.inner.damage.send_replace(Some(text.clone()));
        }
        done
    }
}

impl Inner {
    fn identity(&self) -> Identity {
        *self.identity.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn save_identity(&self, identity: Identity) -> Result<(), StoreError> {
        dir::save(&self.dir, &identity)?;
        self.log.guard().save_identity(&identity)?;
        *self.identity.lock().unwrap_or_else(PoisonError::into_inner) = identity;
        Ok(())
    }

    fn close(&self) -> Result<(), StoreError> {
        self.gauge.close();
        let log = self.log.close();
        let state = self.state.close();
        drop(self.lock.lock().unwrap_or_else(PoisonError::into_inner).take());
        log.and(state)
    }
}

#[async_trait]
impl Store for Embedded {
    fn kind(&self) -> &'static str {
        "embedded"
    }

    fn identity(&self) -> Identity {
        self.inner.identity()
    }

    async fn save_identity(&self, identity: Identity) -> Result<(), StoreError> {
        self.blocking(move |inner| inner.save_identity(identity)).await
    }

    fn bounds(&self) -> LogBounds {
        self.inner.log.bounds()
    }

    async fn read(&self, from: u64, to: u64) -> Result<Vec<LogEntry>, StoreError> {
        self.inner.log.read(from, to)
    }

    async fn append(
        &self,
        entries: Vec<LogEntry>,
        on_durable: OnDurable,
    ) -> Result<(), StoreError> {
        self.inner.log.append(entries, on_durable)
    }

    async fn truncate(&self, from: u64) -> Result<(), StoreError> {
        self.blocking(move |inner| inner.log.truncate(from)).await
    }

    async fn purge(&self, upto: LogId) -> Result<(), StoreError> {
        let purge = move |inner: &Inner| {
            inner.state.persist_upto(upto)?;
            inner.log.purge(upto)
        };
        self.blocking(purge).await
    }

    fn vote(&self) -> Option<Vote> {
        self.inner.log.vote()
    }

    async fn save_vote(&self, vote: Vote) -> Result<(), StoreError> {
        self.blocking(move |inner| inner.log.save_vote(vote)).await
    }

    async fn save_committed(&self, id: Option<LogId>) -> Result<(), StoreError> {
        id.map_or(Ok(()), |id| self.inner.log.save_committed(id))
    }

    fn committed(&self) -> Option<LogId> {
        self.inner.log.committed()
    }

    fn checkpoint(&self) -> Checkpoint {
        self.inner.state.checkpoint()
    }

    async fn commit(
        &self,
        checkpoint: Checkpoint,
        writes: Vec<Write>,
        rows: Vec<Row>,
    ) -> Result<(), StoreError> {
        // Other nodes can commit an entry before it is on this disk. The state waits for it: a
        // state ahead of its log then always means that the log has lost entries.
        if let Some(applied) = checkpoint.applied {
            self.inner.log.wait_durable(applied.index).await?;
        }
        let changes = deletions::changes_in(&writes);
        let _rewriting = self.upkeep().commit(&changes).await;
        let rows = deletions::table_rows(self, &writes, &changes, rows).await?;
        if !self.inner.state.has_room() {
            self.blocking(|inner| {
                inner.state.wait_for_room();
                Ok(())
            })
            .await?;
        }
        self.inner.state.commit(checkpoint, rows)
    }

    async fn persist(&self) -> Result<(), StoreError> {
        self.blocking(|inner| inner.state.persist()).await
    }

    async fn load(&self) -> Result<Vec<Write>, StoreError> {
        self.blocking(|inner| inner.state.query(tables::load)).await
    }

    async fn history(
        &self,
        conversation: ConversationId,
        from: u64,
        to: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError> {
        self.blocking(move |inner| {
            let page =
                |t: &dyn tables::Tables| tables::history(t, conversation, (from, to), max_bytes);
            inner.state.query(page)
        })
        .await
    }

    async fn find(
        &self,
        conversation: ConversationId,
        seqs: (u64, u64),
        probe: &Probe,
        max_bytes: usize,
    ) -> Result<Matches, StoreError> {
        self.on_this_thread(|inner| {
            inner.state.query(|tables| tables::find(tables, conversation, seqs, probe, max_bytes))
        })
    }

    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError> {
        self.blocking(move |inner| {
            inner.state.query(|t: &dyn tables::Tables| tables::exports(t, link, from, max_bytes))
        })
        .await
    }

    async fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, StoreError> {
        self.blocking(move |inner| {
            inner.state.query(|tables| tables::sent_index(tables, device, group, number))
        })
        .await
    }

    async fn edits(&self, messages: &[MessageId]) -> Result<Vec<EditPlace>, StoreError> {
        let ids = messages.to_vec();
        self.blocking(move |inner| inner.state.query(|t| change_index::edits(t, &ids))).await
    }

    async fn deletions(&self, messages: &[MessageId]) -> Result<Vec<EditPlace>, StoreError> {
        let ids = messages.to_vec();
        self.blocking(move |inner| inner.state.query(|t| change_index::deletions(t, &ids))).await
    }

    async fn look_up(&self, lookup: Lookup) -> Result<Vec<EditPlace>, StoreError> {
        self.blocking(move |inner| inner.state.query(|t| change_index::look_up(t, &lookup))).await
    }

    async fn outlines(&self, positions: &[Position]) -> Result<Vec<Bytes>, StoreError> {
        let all = positions.to_vec();
        self.blocking(move |inner| inner.state.query(|t| change_index::outlines(t, &all))).await
    }

    async fn exports_of(&self, entries: &[u64]) -> Result<Vec<Row>, StoreError> {
        let entries = entries.to_vec();
        self.blocking(move |inner| inner.state.query(|t| tables::exports_of(t, &entries))).await
    }

    async fn hash_at(&self, index: u64) -> Result<Option<[u8; 32]>, StoreError> {
        self.blocking(move |inner| inner.state.hash_at(index)).await
    }

    async fn export(
        &self,
        after: Option<(u64, ConversationId)>,
        upto: u64,
        max_bytes: usize,
    ) -> Result<Option<Page>, StoreError> {
        self.blocking(move |inner| {
            inner.state.query(|tables| tables::export(tables, after, upto, max_bytes))
        })
        .await
    }

    async fn begin_import(&self, all: bool) -> Result<(), StoreError> {
        self.inner.received.begin(all);
        self.blocking(move |inner| inner.state.begin_import(all)).await
    }

    async fn import(&self, mut rows: Vec<Row>) -> Result<(), StoreError> {
        self.blocking(move |inner| {
            let changes = deletions::changes_in_rows(&rows)?;
            inner.received.add(&changes);
            let written = deletions::written_in_rows(&rows)?;
            rows.extend(deletions::index_rows(&changes).chain(written));
            inner.state.import(&rows)
        })
        .await
    }

    async fn install(&self, checkpoint: Checkpoint, state: Vec<Row>) -> Result<(), StoreError> {
        let _rewriting = self.upkeep().install().await;
        let cleared = self.inner.received.finish(self, &state).await?;
        let cleared: Vec<Row> = cleared.into_iter().map(|cleared| cleared.row).collect();
        self.blocking(move |inner| inner.state.install(checkpoint, &state, &cleared)).await
    }

    fn upkeep(&self) -> &Upkeep {
        &self.inner.upkeep
    }

    async fn adopt(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        self.blocking(move |inner| inner.state.adopt(&rows)).await
    }

    async fn remove(&self, removal: Removal) -> Result<(), StoreError> {
        self.blocking(move |inner| inner.state.remove(&removal)).await
    }

    async fn reclaim(&self) -> Result<bool, StoreError> {
        let free = self.disk().map_or(u64::MAX, |(disk, _)| disk.free);
        self.blocking(move |inner| inner.state.reclaim(free)).await
    }

    async fn scrub(&self) -> Result<bool, StoreError> {
        let free = self.disk().map_or(u64::MAX, |(disk, _)| disk.free);
        if !self.blocking(move |inner| inner.state.scrub(free)).await? {
            return Ok(false);
        }
        while !self.blocking(|inner| inner.log.fill()).await? {}
        Ok(true)
    }

    fn log_bytes(&self) -> u64 {
        self.inner.log.bytes()
    }

    fn syncs(&self) -> u64 {
        self.inner.log.syncs()
    }

    fn disk(&self) -> Option<(Disk, DiskRoom)> {
        let gauge = &self.inner.gauge;
        Some((gauge.disk(), gauge.room())).filter(|(disk, _)| disk.total > 0)
    }

    /// Some damage is only found when an old message is read.
    async fn failed(&self) -> StoreError {
        let mut damage = self.inner.damage.subscribe();
        let text = damage.wait_for(Option::is_some).await.map(|text| text.clone());
        match text {
            Ok(text) => StoreError::Corrupt(text.unwrap_or_default()),
            Err(_) => std::future::pending().await,
        }
    }

    async fn close(&self) -> Result<(), StoreError> {
        self.blocking(Inner::close).await
    }
}
