//! Read-only inspection of a stopped server's database.

use super::applied::{self, Applied};
use super::db::{Db, database_name};
use super::documents::FieldReader;
use super::fields::{self, NODE, NODE_KEY};
use super::validity::ValidRange;
use super::{DatabaseLocation, flush, log_queue, owner, snapshots, state};
use mongodb::bson::{Document, doc};
use rustchat_chat::ids::LogIndex;
use rustchat_chat::limits::STORE_LEASE_RENEWAL;
use rustchat_chat::rows::Write;
use rustchat_store::check::{StoppedStore, StoreSummary};
use rustchat_store::record::{LogEntry, Row};
use rustchat_store::{SnapshotPage, StoreError, unreadable};
use rustchat_wire::peer::export::ExportKey;
use rustchat_wire::stored;
use std::collections::BTreeMap;
use tokio::runtime::Runtime;
use tokio::time::sleep;

/// Bytes of history read at a time.
const PAGE: usize = 1 << 20;

/// The content of a stopped server's database.
struct StoppedDatabase {
    runtime: Runtime,
    db: Db,
    head: StoreSummary,
    entries: BTreeMap<LogIndex, LogEntry>,
    /// Rows whose documents the server would write at its next start.
    pending: Vec<Row>,
    /// Number of the first write whose history documents are valid.
    since: u64,
}

/// Reads a database without changing it. Blocks.
///
/// # Errors
/// `NotOurs` if a process uses the database or it holds no data, `Unavailable` if it does not
/// answer or a snapshot in it still has to be installed.
pub(crate) fn open_stopped(
    location: &DatabaseLocation,
) -> Result<Box<dyn StoppedStore>, StoreError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (db, node) = runtime.block_on(async {
        let db = Db::new(Db::parse(&location.url).await?, &database_name(location))?;
        let node = unused_node_document(&db).await?;
        Ok::<_, StoreError>((db, node))
    })?;
    let (head, entries, state) = runtime.block_on(read(&db, &node))?;
    let Applied { pending, since, .. } = state;
    Ok(Box::new(StoppedDatabase { runtime, db, head, entries, pending, since }))
}

/// The node's document, if no process uses the database.
async fn unused_node_document(db: &Db) -> Result<Document, StoreError> {
    let look = || db.one(NODE, doc! { "_id": NODE_KEY }, doc! {});
    let nothing = || StoreError::NotOurs(format!("database {} holds no rustchat data", db.name()));
    let before = look().await?.ok_or_else(nothing)?;
    if fields::flag(&before, "released") {
        return Ok(before);
    }
    // The owner may have been killed, in which case `beat` no longer changes. A single change may
    // be the last renewal of a process that has just ended.
    let mut before = before;
    for _ in 0..2 {
        sleep(STORE_LEASE_RENEWAL * 3).await;
        let now = look().await?.ok_or_else(nothing)?;
        if now == before {
            return Ok(now);
        }
        before = now;
    }
    Err(StoreError::NotOurs(format!(
        "a rustchat process uses database {}: stop it first",
        db.name()
    )))
}

async fn read(
    db: &Db,
    node: &Document,
) -> Result<(StoreSummary, BTreeMap<LogIndex, LogEntry>, Applied), StoreError> {
    owner::check_layout(db, node)?;
    applied::check_format(db).await?;
    let (vote, bounds) = log_queue::read_head(node)?;
    let state = applied::read(db).await?;
    if state.install.is_some() {
        return Err(StoreError::Unavailable(
            "a snapshot waits to be installed: start the server once, stop it, and try again"
                .to_owned(),
        ));
    }
    let from = log_queue::first(db, bounds).await?;
    let to = bounds.last.map_or(LogIndex::ZERO, |id| id.index + 1);
    let (entries, broken) = match log_queue::read_entries(db, from, to.max(from)).await {
        Ok(entries) => (entries, None),
        Err(StoreError::Corrupt(why)) => (Vec::new(), Some(why.to_string())),
        Err(other) => return Err(other),
    };
    let head = StoreSummary {
        identity: owner::identity(node)?,
        bounds,
        vote,
        committed: FieldReader { collection: NODE, document: node }.get("committed")?,
        checkpoint: state.checkpoint.clone(),
        broken,
    };
    let entries = entries.into_iter().map(|entry| (entry.id.index, entry)).collect();
    Ok((head, entries, state))
}

impl StoppedStore for StoppedDatabase {
    fn head(&self) -> StoreSummary {
        self.head.clone()
    }

    fn entries(&self) -> &BTreeMap<LogIndex, LogEntry> {
        &self.entries
    }

    fn load(&self) -> Result<Vec<Write>, StoreError> {
        let stored = self.runtime.block_on(flush::load(&self.db, self.since))?;
        let rows = stored.iter().flat_map(|write| stored::rows(LogIndex::ZERO, write));
        let rows: Vec<Row> = rows.chain(self.pending.iter().cloned()).collect();
        let newest = flush::newest(rows.iter());
        newest.iter().map(|row| stored::write_of(row).map_err(unreadable)).collect()
    }

    fn export(
        &self,
        after: Option<ExportKey>,
        upto: LogIndex,
    ) -> Result<Option<SnapshotPage>, StoreError> {
        let valid = ValidRange { upto, since: self.since };
        self.runtime.block_on(snapshots::export(&self.db, valid, after, PAGE))
    }

    fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError> {
        let valid = ValidRange { upto: index, since: self.since };
        self.runtime.block_on(state::hash_at(&self.db, valid, index))
    }
}
