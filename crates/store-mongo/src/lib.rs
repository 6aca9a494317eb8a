//! Keeps a node's whole state in a MongoDB database: the log, the vote and the checkpoint for the
//! node itself; users, conversations, messages and cursors as documents that people can read and
//! query. No durable data is kept anywhere else.
//!
//! No write needs a transaction: every write is idempotent, the one that makes the others valid
//! comes last, and documents that are not valid yet are not read. `owner` decides which process may
//! write, `fence` prevents late copies of a write from undoing newer ones, `writer` writes the log,
//! and `flush` writes the state in the background. Start at [`driver`]; `log`, `state`, `history`,
//! `snapshots` and `upkeep` implement the traits of those names.

mod applied;
mod aside;
mod backlog;
mod batches;
mod changes;
mod db;
mod deletions;
mod directory;
mod disk;
mod documents;
pub mod driver;
mod errors;
mod fence;
mod fields;
mod flush;
mod history;
mod inspect;
mod lease;
mod log;
mod log_cache;
mod log_queue;
mod owner;
mod primary;
mod read;
mod schema;
mod snapshots;
mod state;
mod store;
#[cfg(test)]
mod tap;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod throughput;
mod upkeep;
mod validity;
mod writer;

pub use rustchat_store::location::DatabaseLocation;

use async_trait::async_trait;
use backlog::StateWriter;
use db::{Db, database_name};
use directory::Directory;
use documents::to_document;
use fields::{int, log_id};
use flush::Flush;
use lease::{BootTime, FatalError, Lease};
use mongodb::bson::{Document, doc};
use parking_lot::Mutex;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;
use rustchat_store::damage::{Damage, KnownDamage};
use rustchat_store::disk::Disk;
use rustchat_store::received::Received;
use rustchat_store::record::LogId;
use rustchat_store::{Identity, Lifecycle, Store, StoreError, Upkeep, unreadable};
use rustchat_wire::stored;
use std::sync::Arc;
use store::{Importing, Mongo};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Opens the node's database, or creates it. If another process has claimed it, first waits to see
/// whether that process is alive.
///
/// # Errors
/// `NotOurs` if another process uses it, it belongs to another cluster or node, or it refuses user
/// or password; `Unavailable` if it does not answer; `Corrupt` if it holds less than this node
/// acknowledged.
async fn open(location: &DatabaseLocation) -> Result<Arc<dyn Store>, StoreError> {
    let options = Db::parse(&location.url).await?;
    Ok(Arc::new(open_with(Db::new(options, &database_name(location))?, location).await?))
}

/// Opens a database that this process has used before. The earlier store must be closed, whether or
/// not that succeeded: its claim is taken over without waiting. A refused login, or an unreadable
/// file named in the URL, counts as a temporary failure.
///
/// # Errors
/// As [`open`], but `Unavailable` in these two cases.
async fn reopen(location: &DatabaseLocation) -> Result<Arc<dyn Store>, StoreError> {
    let name = database_name(location);
    let db = Db::parse(&location.url).await.and_then(|options| Db::new(options, &name));
    let db = db.map_err(|error| StoreError::Unavailable(error.to_string()))?;
    db.set_reached();
    Ok(Arc::new(open_with(db, location).await?))
}

async fn open_with(db: Db, location: &DatabaseLocation) -> Result<Mongo, StoreError> {
    let db = Arc::new(db);
    let asked = BootTime::now();
    let node = owner::claim(&db, location.node_id, location.cluster).await?;
    let store = Mongo::start(Arc::clone(&db), &node, asked).await?;
    db.set_reached();
    Ok(store)
}

impl Mongo {
    /// Starts the store that the node's document describes, claimed at time `asked`.
    async fn start(db: Arc<Db>, node: &Document, asked: BootTime) -> Result<Self, StoreError> {
        let read = documents::FieldReader { collection: fields::NODE, document: node };
        let epoch = read.number("epoch")?;
        let closed = CancellationToken::new();
        let fatal = FatalError::new(closed.clone());
        let lease = Arc::new(Lease::new(epoch, asked));
        let committed = Arc::new(Mutex::new(read.get("committed")?));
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
            log_queue::open(Arc::clone(&db), Arc::clone(&lease), fatal.clone(), node).await?;
        // Other nodes may have committed entries that had not reached this log when its process
        // ended.
        let last = log.bounds().last;
        committed.lock().take_if(|committed| Some(*committed) > last);
        let flush = resume(db, lease, fatal).await?;
        tasks.spawn(writer.run());
        tasks.spawn(Arc::clone(&flush).run(closed.clone(), log.durable()));
        let space = watch::Sender::new(disk::Space::default());
        let measure = disk::measure(Arc::clone(&flush.db), space.clone());
        tasks.spawn(closed.clone().run_until_cancelled_owned(measure));
        guard.disarm();
        Ok(Self {
            log,
            flush,
            importing: Importing::default(),
            received: Received::default(),
            upkeep: Upkeep::default(),
            damage: KnownDamage::new(node.get_str("damage").ok().map(Damage::of_word)),
            identity: Mutex::new(owner::identity(node)?),
            committed,
            renewal,
            space,
            closed,
            tasks,
        })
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
                let write = stored::write_of(row).map_err(unreadable)?;
                names.learn(&write);
                if let Write::Mark(cursor) = &write {
                    // The messages up to this cursor may not be marked as read yet.
                    names.forget_marked_of(cursor);
                }
            }
            let entry = found.checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index);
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
    doc! { "committed": log_id(*committed.lock()) }
}

#[async_trait]
impl Lifecycle for Mongo {
    fn kind(&self) -> &'static str {
        "mongodb"
    }

    fn identity(&self) -> Identity {
        *self.identity.lock()
    }

    async fn save_identity(&self, identity: Identity) -> Result<(), StoreError> {
        self.log.save_fields(to_document(&identity)).await?;
        *self.identity.lock() = identity;
        Ok(())
    }

    async fn failed(&self) -> StoreError {
        self.flush.fatal.wait().await
    }

    fn file_space(&self) -> Option<u64> {
        self.space.borrow().for_files
    }

    fn usable_disk(&self) -> Option<Disk> {
        self.space.borrow().usable
    }

    fn owns_data(&self) -> bool {
        self.flush.lease.is_valid()
    }

    /// Stops the tasks. Entries that are not flushed are restored from the log. Waits for the
    /// documents of the last flush, for as long as one attempt may take.
    async fn close(&self) -> Result<(), StoreError> {
        if self.closed.is_cancelled() {
            return Ok(());
        }
        let flushed = self.flush.state.persist().await;
        self.closed.cancel();
        let renewal = self.renewal.lock().take();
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
