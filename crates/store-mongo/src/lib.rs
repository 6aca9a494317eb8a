//! Keeps a node's whole state in a MongoDB database: the log, the vote and the checkpoint for the
//! node itself; users, conversations, messages and cursors as documents that people can read and
//! query. No durable data is kept anywhere else.
//!
//! No write needs a transaction: every write is idempotent, the one that makes the others valid
//! comes last, and documents that are not valid yet are not read. `owner` decides which process may
//! write, `fence` prevents late copies of a write from undoing newer ones, `writer` writes the log,
//! and `flush` writes the state in the background.

mod accounts;
mod applied;
mod aside;
mod changes;
mod db;
mod deletions;
mod documents;
mod errors;
mod exports;
mod fence;
mod fields;
mod flush;
mod history;
mod inspect;
mod install;
mod lease;
mod links;
mod log;
mod messages;
mod owner;
mod primary;
mod read;
mod retention;
mod rooms;
mod schema;
mod shards;
mod space;
mod state;
#[cfg(test)]
mod tap;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
mod writer;

pub use aside::{copy_aside, is_empty, list_aside, move_aside, remove};
pub use inspect::open_stopped;
pub use rustchat_store::location::DatabaseLocation;

use async_trait::async_trait;
use bytes::Bytes;
use changes::Changes;
use db::Db;
use documents::Directory;
use fields::{int, log_id};
use flush::Flush;
use install::Importing;
use lease::{BootTime, FatalError, Lease};
use log::Log;
use mongodb::bson::{Document, doc};
use rustchat_chat::ids::{ConversationId, DeviceId, Group, MessageId};
use rustchat_chat::link::LinkNumber;
use rustchat_chat::message::{KIND_DELETION, KIND_EDIT};
use rustchat_chat::write::{SentIndex, Write};
use rustchat_store::deletions::{Cleared, carry_out, changes_in, changes_in_rows};
use rustchat_store::received::Received;
use rustchat_store::record::{Checkpoint, LogBounds, LogEntry, LogId, Row, Vote};
use rustchat_store::tables::{self, NewestMatches, Page};
use rustchat_store::{EditPlace, Identity, Matches, OnDurable, Removal, Store, StoreError, Upkeep};
use rustchat_store::{Lookup, Position};
use rustchat_wire::history_filter::Probe;
use rustchat_wire::stored;
use state::StateWriter;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub struct Mongo {
    log: Log,
    flush: Arc<Flush>,
    importing: Importing,
    received: Received,
    upkeep: Upkeep,
    identity: Mutex<Identity>,
    /// Written with the next renewal of the lease.
    committed: Arc<Mutex<Option<LogId>>>,
    renewal: Mutex<Option<JoinHandle<()>>>,
    closed: CancellationToken,
    tasks: TaskTracker,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The database name if the URL has none: only characters that MongoDB allows, at most 63 bytes.
fn database_name(place: &DatabaseLocation) -> String {
    let allowed = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
    let cluster: String = place.cluster_name.chars().map(allowed).take(40).collect();
    format!("rustchat_{cluster}_{}", place.node_id)
}

/// Opens the node's database, or creates it. If another process has claimed it, first waits to see
/// whether that process is alive.
///
/// # Errors
/// `NotOurs` if another process uses it, it belongs to another cluster or node, or it refuses user
/// or password; `Unavailable` if it does not answer; `Corrupt` if it holds less than this node
/// acknowledged.
pub async fn open(place: &DatabaseLocation) -> Result<Arc<dyn Store>, StoreError> {
    let options = Db::parse(&place.url).await?;
    Ok(Arc::new(open_with(Db::new(options, &database_name(place))?, place).await?))
}

/// Opens a database that this process has used before. A refused login, or an unreadable file named
/// in the URL, then counts as a temporary failure.
///
/// # Errors
/// As [`open`], but `Unavailable` in these two cases.
pub async fn reopen(place: &DatabaseLocation) -> Result<Arc<dyn Store>, StoreError> {
    let name = database_name(place);
    let db = Db::parse(&place.url).await.and_then(|options| Db::new(options, &name));
    let db = db.map_err(|error| StoreError::Unavailable(error.to_string()))?;
    db.set_known();
    Ok(Arc::new(open_with(db, place).await?))
}

async fn open_with(db: Db, place: &DatabaseLocation) -> Result<Mongo, StoreError> {
    let db = Arc::new(db);
    let asked = BootTime::now();
    let node = owner::claim(&db, place.node_id, place.cluster).await?;
    let store = Mongo::start(Arc::clone(&db), &node, asked).await?;
    db.set_known();
    Ok(store)
}

impl Mongo {
    /// Starts the store that the node's document describes, claimed at time `asked`.
    async fn start(db: Arc<Db>, node: &Document, asked: BootTime) -> Result<Self, StoreError> {
        let read = fields::FieldReader { collection: fields::NODE, document: node };
        let epoch = read.number("epoch")?;
        let fatal = FatalError::new();
        let lease = Arc::new(Lease::new(epoch, asked));
        let committed = Arc::new(Mutex::new(read.log_id("committed")?));
        let closed = CancellationToken::new();
        let tasks = TaskTracker::new();
        // The lease must be renewed from here on, however long the rest takes.
        let shared = Arc::clone(&committed);
        let hint = move || hints(&shared);
        let renewal = lease::renew_loop(
            Arc::clone(&db),
            Arc::clone(&lease),
            fatal.clone(),
            closed.clone(),
            hint,
        );
        let guard = closed.clone().drop_guard();
        let renewal = Mutex::new(Some(tasks.spawn(renewal)));

        applied::check_format(&db).await?;
        schema::make(&db).await?;
        applied::take(&db, &lease).await?;
        let (log, writer) =
            log::open(Arc::clone(&db), Arc::clone(&lease), fatal.clone(), node).await?;
        // Other nodes may have committed entries that had not reached this log when its process
        // ended.
        let last = log.bounds().last;
        lock(&committed).take_if(|committed| Some(*committed) > last);
        let flush = resume(db, lease, fatal).await?;
        tasks.spawn(writer.run());
        tasks.spawn(Arc::clone(&flush).run(closed.clone(), log.durable()));
        guard.disarm();
        Ok(Self {
            log,
            flush,
            importing: Importing::default(),
            received: Received::default(),
            upkeep: Upkeep::default(),
            identity: Mutex::new(owner::identity(node)?),
            committed,
            renewal,
            closed,
            tasks,
        })
    }

    /// Removes deleted content from earlier documents, once they are all written.
    async fn clear(&self, cleared: &[Cleared]) -> Result<(), StoreError> {
        if cleared.is_empty() {
            return Ok(());
        }
        self.flush.state.persist().await?;
        self.flush.clear(cleared).await
    }

    /// The changes of the entries up to `flushed`.
    fn changes(&self, flushed: u64) -> Changes<'_> {
        Changes { db: &self.flush.db, valid: self.flush.valid_range(flushed) }
    }

    /// The changes of all committed entries, once they are written; `None` without any entry.
    async fn all_changes(&self) -> Result<Option<Changes<'_>>, StoreError> {
        self.flush.state.persist().await?;
        Ok(self.flush.state.flushed().map(|flushed| self.changes(flushed)))
    }

    /// For tests: controls which writes go out.
    #[cfg(test)]
    pub(crate) fn tap(&self) -> &tap::Tap {
        &self.flush.db.tap
    }
}

/// Retries a read once if it reports damage: it may have seen a partly copied row, in a slot that
/// became complete meanwhile.
async fn retry_if_corrupt<T, F>(read: impl Fn() -> F) -> Result<T, StoreError>
where
    F: Future<Output = Result<T, StoreError>>,
{
    match read().await {
        Err(StoreError::Corrupt(_)) => read().await,
        result => result,
    }
}

/// Adds values that are not flushed yet, until the page is full.
fn extend(page: &mut Vec<(u64, Bytes)>, newer: Vec<(u64, Bytes)>, max_bytes: usize) {
    let mut bytes: usize = page.iter().map(|(_, value)| value.len()).sum();
    for (first, value) in newer {
        if bytes >= max_bytes && !page.is_empty() {
            break;
        }
        bytes += value.len();
        page.push((first, value));
    }
}

/// Completes the unfinished work of an earlier process and restores the state.
async fn resume(
    db: Arc<Db>,
    lease: Arc<Lease>,
    fatal: FatalError,
) -> Result<Arc<Flush>, StoreError> {
    let found = applied::read(&db).await?;
    let state = Arc::new(StateWriter::new(found.checkpoint.clone(), fatal.clone()));
    let since = found.since.into();
    let names = Directory::default().into();
    let mut flush = Flush { db, lease, fatal, state, since, names };
    let names = match found.install {
        Some(installing) => flush.finish_install(&installing, &found.checkpoint).await?,
        None => {
            if found.importing {
                flush.forget_import().await?;
            } else {
                flush.empty_incoming().await?;
            }
            let mut names = Directory::default();
            for write in flush::load(&flush.db, found.since).await? {
                names.learn(&write);
                if let Write::Mark(cursor) = &write {
                    names.set_marked(cursor);
                }
            }
            for row in &found.pending {
                let write = stored::write_of(row).map_err(rustchat_store::tables::unreadable)?;
                names.learn(&write);
                if let Write::Mark(cursor) = &write {
                    // The messages up to this cursor may not be marked as read yet.
                    names.forget_marked_of(cursor);
                }
            }
            let entry = found.checkpoint.applied.map_or(0, |id| id.index);
            let older = flush::no_later_than(entry);
            flush.write_small(&found.pending, entry, &older, &mut names).await?;
            names
        }
    };
    flush.names = names.into();
    Ok(Arc::new(flush))
}

/// The fields that are written with each renewal of the lease.
fn hints(committed: &Mutex<Option<LogId>>) -> Document {
    doc! { "committed": log_id(*lock(committed)) }
}

#[async_trait]
impl Store for Mongo {
    fn kind(&self) -> &'static str {
        "mongodb"
    }

    fn identity(&self) -> Identity {
        *lock(&self.identity)
    }

    async fn save_identity(&self, identity: Identity) -> Result<(), StoreError> {
        self.log.save_fields(owner::identity_fields(&identity)).await?;
        *lock(&self.identity) = identity;
        Ok(())
    }

    fn bounds(&self) -> LogBounds {
        self.log.bounds()
    }

    async fn read(&self, from: u64, to: u64) -> Result<Vec<LogEntry>, StoreError> {
        self.log.read(from, to).await
    }

    async fn append(
        &self,
        entries: Vec<LogEntry>,
        on_durable: OnDurable,
    ) -> Result<(), StoreError> {
        self.log.append(entries, on_durable).await
    }

    async fn truncate(&self, from: u64) -> Result<(), StoreError> {
        self.log.truncate(from).await
    }

    async fn purge(&self, upto: LogId) -> Result<(), StoreError> {
        self.flush.state.persist().await?;
        self.log.purge(upto).await
    }

    fn vote(&self) -> Option<Vote> {
        self.log.vote()
    }

    async fn save_vote(&self, vote: Vote) -> Result<(), StoreError> {
        self.log.save_vote(vote).await
    }

    async fn save_committed(&self, id: Option<LogId>) -> Result<(), StoreError> {
        *lock(&self.committed) = id;
        Ok(())
    }

    fn committed(&self) -> Option<LogId> {
        *lock(&self.committed)
    }

    fn checkpoint(&self) -> Checkpoint {
        self.flush.state.checkpoint()
    }

    /// A commit does not wait for this node's log, but the flush does.
    fn durably_applied(&self) -> u64 {
        self.flush.state.flushed().unwrap_or(0)
    }

    async fn commit(
        &self,
        checkpoint: Checkpoint,
        writes: Vec<Write>,
        rows: Vec<Row>,
    ) -> Result<(), StoreError> {
        let changes = changes_in(&writes);
        let _rewriting = self.upkeep().commit(&changes).await;
        let (rows, cleared) = carry_out(self, &changes, rows).await?;
        self.clear(&cleared).await?;
        self.flush.state.commit(checkpoint, writes, rows).await
    }

    async fn persist(&self) -> Result<(), StoreError> {
        self.flush.state.persist().await
    }

    async fn load(&self) -> Result<Vec<Write>, StoreError> {
        self.flush.state.persist().await?;
        self.flush.load().await
    }

    async fn history(
        &self,
        conversation: ConversationId,
        from: u64,
        to: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError> {
        let (upto, newer) = self.flush.state.history(conversation, from, to);
        let (mut page, more) = match upto {
            Some(upto) if from <= to => {
                let db = &self.flush.db;
                let valid = self.flush.valid_range(upto);
                retry_if_corrupt(|| {
                    history::history(db, valid, conversation, (from, to), max_bytes)
                })
                .await?
            }
            _ => (Vec::new(), false),
        };
        if !more || page.is_empty() {
            extend(&mut page, newer, max_bytes);
        }
        Ok(page)
    }

    async fn find(
        &self,
        conversation: ConversationId,
        (from, to): (u64, u64),
        probe: &Probe,
        max_bytes: usize,
    ) -> Result<Matches, StoreError> {
        let (upto, newer) = self.flush.state.history(conversation, from, to);
        let mut matches = NewestMatches::new((from, to), max_bytes);
        let mut space = String::new();
        for (_, value) in &newer {
            matches.add(probe.find(value, &mut space).map_err(tables::unreadable)?);
        }
        // The first message is in the backlog or, if it is older, in the database.
        let mut at_ms = match newer.first() {
            Some((_, value)) => {
                let (runs, _) = stored::decode_runs(value.clone()).map_err(tables::unreadable)?;
                runs.first().map_or(0, |run| run.at_ms)
            }
            None => 0,
        };
        let flushed_to = newer.first().map_or(to, |(first, _)| to.min(first.saturating_sub(1)));
        if let Some(upto) = upto.filter(|_| from <= flushed_to) {
            let db = &self.flush.db;
            let valid = self.flush.valid_range(upto);
            let seqs = (from, flushed_to);
            let (runs, first) =
                history::find(db, valid, conversation, seqs, probe, max_bytes).await?;
            matches.add(runs);
            matches.begin_at(first);
            at_ms = history::time_of(db, conversation, (first, flushed_to)).await?.unwrap_or(at_ms);
        }
        Ok(matches.finish(at_ms))
    }

    async fn exports(
        &self,
        link: LinkNumber,
        from: u64,
        max_bytes: usize,
    ) -> Result<Vec<(u64, Bytes)>, StoreError> {
        let (flushed, newer) = self.flush.state.exports(link, from);
        let (mut page, more) = match flushed {
            Some(upto) => {
                let valid = self.flush.valid_range(upto);
                history::exports(&self.flush.db, valid, link, from, max_bytes).await?
            }
            None => (Vec::new(), false),
        };
        let begins = page.first().or(newer.first()).is_some_and(|(first, _)| *first <= from);
        if begins && !more {
            extend(&mut page, newer, max_bytes);
        }
        Ok(page)
    }

    async fn sent_index(
        &self,
        device: DeviceId,
        group: Group,
        number: u64,
    ) -> Result<Option<SentIndex>, StoreError> {
        if let Some(found) = self.flush.state.sent_index(device, group, number) {
            return Ok(Some(found));
        }
        match self.flush.state.flushed() {
            Some(upto) => {
                let valid = self.flush.valid_range(upto);
                history::sent_index(&self.flush.db, valid, device, group, number).await
            }
            None => Ok(None),
        }
    }

    async fn edits(&self, messages: &[MessageId]) -> Result<Vec<EditPlace>, StoreError> {
        let Some(changes) = self.all_changes().await? else { return Ok(Vec::new()) };
        let mut all = changes.of_kind(KIND_EDIT, messages, None).await?;
        all.extend(changes.written(messages).await?);
        Ok(all)
    }

    async fn deletions(&self, messages: &[MessageId]) -> Result<Vec<EditPlace>, StoreError> {
        let (flushed, mut all) = self.flush.state.deletions(messages);
        if let Some(flushed) = flushed {
            all.extend(self.changes(flushed).of_kind(KIND_DELETION, messages, None).await?);
        }
        Ok(all)
    }

    async fn look_up(&self, lookup: Lookup) -> Result<Vec<EditPlace>, StoreError> {
        let (changes, mut all) = match &lookup {
            // Every edit asks this, so it does not wait for the flush.
            Lookup::DeletionBefore(places) => {
                let messages: Vec<_> = places.iter().map(|place| place.message).collect();
                let (flushed, newer) = self.flush.state.deletions(&messages);
                (flushed.map(|flushed| self.changes(flushed)), newer)
            }
            _ => (self.all_changes().await?, Vec::new()),
        };
        if let Some(changes) = changes {
            all.extend(changes.look_up(&lookup).await?);
        }
        Ok(all)
    }

    async fn outlines(&self, positions: &[Position]) -> Result<Vec<Bytes>, StoreError> {
        let Some(changes) = self.all_changes().await? else { return Ok(Vec::new()) };
        changes.outlines(positions).await
    }

    async fn exports_of(&self, entries: &[u64]) -> Result<Vec<Row>, StoreError> {
        self.flush.state.persist().await?;
        match self.flush.state.flushed() {
            Some(upto) => {
                history::exports_of(&self.flush.db, self.flush.valid_range(upto), entries).await
            }
            None => Ok(Vec::new()),
        }
    }

    async fn hash_at(&self, index: u64) -> Result<Option<[u8; 32]>, StoreError> {
        match self.flush.state.hash_at(index) {
            Some(hash) => Ok(Some(hash)),
            None if self.flush.state.flushed() < Some(index) => Ok(None),
            None => history::hash_at(&self.flush.db, self.flush.valid_range(index), index).await,
        }
    }

    async fn export(
        &self,
        after: Option<(u64, ConversationId)>,
        upto: u64,
        max_bytes: usize,
    ) -> Result<Option<Page>, StoreError> {
        self.flush.state.persist().await?;
        let Some(flushed) = self.flush.state.flushed() else { return Ok(None) };
        let valid = self.flush.valid_range(upto.min(flushed));
        retry_if_corrupt(|| history::export(&self.flush.db, valid, after, max_bytes)).await
    }

    async fn begin_import(&self, all: bool) -> Result<(), StoreError> {
        self.received.begin(all);
        self.flush.begin_import(&self.importing, all).await
    }

    async fn import(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        self.received.add(&changes_in_rows(&rows)?);
        self.flush.import(&self.importing, &rows).await
    }

    async fn install(&self, checkpoint: Checkpoint, state: Vec<Row>) -> Result<(), StoreError> {
        let _rewriting = self.upkeep().install().await;
        let cleared = self.received.finish(self, &state).await?;
        self.clear(&cleared).await?;
        self.flush.install(&self.importing, checkpoint, &state).await
    }

    fn upkeep(&self) -> &Upkeep {
        &self.upkeep
    }

    async fn adopt(&self, rows: Vec<Row>) -> Result<(), StoreError> {
        self.flush.adopt(&rows).await
    }

    async fn remove(&self, removal: Removal) -> Result<(), StoreError> {
        self.flush.remove(&removal).await
    }

    fn abandoned_write(&self) -> Option<Instant> {
        Some(*lock(&self.flush.db.abandoned_at))
    }

    fn log_bytes(&self) -> u64 {
        self.log.log_bytes()
    }

    fn syncs(&self) -> u64 {
        self.log.syncs()
    }

    async fn failed(&self) -> StoreError {
        self.flush.fatal.wait().await
    }

    fn holds(&self) -> bool {
        self.flush.lease.holds()
    }

    /// Stops the tasks. Entries that are not flushed are restored from the log. Waits for the
    /// documents of the last flush, for as long as one attempt may take.
    async fn close(&self) -> Result<(), StoreError> {
        if self.closed.is_cancelled() {
            return Ok(());
        }
        let flushed = self.flush.state.persist().await;
        self.closed.cancel();
        let renewal = lock(&self.renewal).take();
        if let Some(renewal) = renewal {
            // Renewals are not ordered with other writes, and the write below must be the last one.
            drop(renewal.await);
        }
        let mut fields = hints(&self.committed);
        fields.extend(doc! { "released": true, "beat": int(lease::LAST_RENEWAL) });
        let released = match flushed {
            Ok(()) => self.log.save_fields(fields).await,
            Err(error) => Err(error),
        };
        self.tasks.close();
        // The lock is held until the documents of the last flush are written.
        let writing = self.flush.names.lock();
        if tokio::time::timeout(rustchat_chat::limits::STORE_ATTEMPT, writing).await.is_err() {
            tracing::debug!("closed with database writes still pending");
        }
        released
    }
}

impl Drop for Mongo {
    fn drop(&mut self) {
        self.closed.cancel();
    }
}
