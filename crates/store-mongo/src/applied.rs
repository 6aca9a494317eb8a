//! The checkpoint's document. Updating it is the one write that makes a flush valid. It also stores
//! the small-state rows that the flush changes, in case the process ends before their own documents
//! are written.

use super::db::Db;
use super::documents::FieldReader;
use super::fence;
use super::fields::{self, APPLIED, CLUSTER, INCOMING_STATE, WRITTEN, bytes, int, log_id};
use super::lease::{Lease, epoch_of, taken_over};
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::ids::Format;
use rustchat_store::record::{Checkpoint, Row, Table};
use rustchat_store::{StoreError, format};

const ID: &str = "applied";

/// How the messages of a valid snapshot still have to be processed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Install {
    /// They are in their final collection, but lack the names of users and rooms.
    InPlace,
    /// They replace all others.
    Replace,
}

/// A snapshot installation that may have to be completed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Installing {
    pub(super) how: Install,
    /// Number of the write that began the import; the snapshot's messages have higher ones.
    pub(super) imported: u64,
    /// Number of the write that began to store the snapshot's small state; its rows have higher
    /// ones.
    pub(super) staged: u64,
}

pub(super) struct Applied {
    /// How far the state has applied the log.
    pub(super) checkpoint: Checkpoint,
    /// Rows whose documents may not be written yet.
    pub(super) pending: Vec<Row>,
    /// Whether a snapshot was being received but not installed.
    pub(super) importing: bool,
    /// A valid snapshot whose documents may not be written yet.
    pub(super) install: Option<Installing>,
    /// Number of the first write whose history documents are valid: earlier ones belong to a
    /// history that a snapshot has replaced.
    pub(super) since: u64,
}

/// Field with the number of the first valid write; 0 means that all documents are valid. The next
/// two hold write numbers as well.
pub(super) const SINCE: &str = "counts_since";
const IMPORTED: &str = "imported_since";
const STAGED: &str = "staged_since";
const PENDING: &str = "pending";
/// The pending rows of rooms. In [`PENDING`], version 0.1.0 would report them as damage before it
/// finds that the state has a newer format.
const PENDING_ROOMS: &str = "pending_rooms";
/// The pending rows of shards and shelves, separate for the same reason.
const PENDING_SHARDS: &str = "pending_shards";
/// The same for the teams.
const PENDING_TEAMS: &str = "pending_teams";

fn row_document(row: &Row) -> Document {
    doc! { "table": int(u64::from(row.table as u32)), "key": bytes(&row.key), "value": bytes(&row.value) }
}

fn row(collection: &str, document: &Document) -> Result<Row, StoreError> {
    let read = FieldReader { collection, document };
    let table = Table::from_number(read.get("table")?).ok_or_else(|| read.bad("table"))?;
    Ok(Row { table, key: read.bytes("key")?, value: read.bytes("value")? })
}

/// Converts rows to documents, with consecutive numbers as `_id`.
pub(super) fn numbered(rows: &[Row]) -> Vec<Document> {
    let numbered = |(row, number): (&Row, u64)| {
        let mut document = doc! { "_id": int(number) };
        document.extend(row_document(row));
        document
    };
    rows.iter().zip(0..).map(numbered).collect()
}

/// Converts documents of a collection to rows.
pub(super) fn rows(collection: &str, documents: &[Document]) -> Result<Vec<Row>, StoreError> {
    documents.iter().map(|document| row(collection, document)).collect()
}

pub(super) fn checkpoint_fields(checkpoint: &Checkpoint) -> Document {
    doc! {
        "applied": log_id(checkpoint.applied),
        "hash": hex::encode(checkpoint.hash),
        "membership": bytes(&checkpoint.membership),
        "membership_at": log_id(checkpoint.membership_id),
    }
}

/// Refuses a state of a newer format. Its latest row may be in any of three documents.
pub(super) async fn check_format(db: &Db) -> Result<(), StoreError> {
    let cluster = db.one(CLUSTER, doc! {}, doc! {}).await?.unwrap_or_default();
    let written = fields::number(&cluster, "format").unwrap_or(0);
    format::check(u32::try_from(written).map_or(Format::MAX, Format))?;
    let applied = db.one(APPLIED, doc! { "_id": ID }, doc! {}).await?.unwrap_or_default();
    let staged = match applied.get_str("install") {
        Ok(_) => db.one(INCOMING_STATE, doc! { "_id": int(0) }, doc! {}).await?,
        Err(_) => None,
    };
    let pending = applied.get_array(PENDING).into_iter().flatten().filter_map(Bson::as_document);
    let rows = pending.chain(&staged).filter_map(|document| row(APPLIED, document).ok());
    format::check_rows(&rows.collect::<Vec<_>>())
}

/// Reads the document; returns the defaults if there is none.
pub(super) async fn read(db: &Db) -> Result<Applied, StoreError> {
    let Some(document) = db.one(APPLIED, doc! { "_id": ID }, doc! {}).await? else {
        return Ok(Applied {
            checkpoint: Checkpoint::default(),
            pending: Vec::new(),
            importing: false,
            install: None,
            since: 0,
        });
    };
    let read = FieldReader { collection: APPLIED, document: &document };
    let checkpoint = Checkpoint {
        applied: read.get("applied")?,
        hash: read.get("hash")?,
        membership: read.bytes("membership")?,
        membership_id: read.get("membership_at")?,
    };
    let newer = |field| if read.has(field) { read.list(field) } else { Ok(&[][..]) };
    let pending =
        [read.list(PENDING)?, newer(PENDING_ROOMS)?, newer(PENDING_SHARDS)?, newer(PENDING_TEAMS)?];
    let pending = pending.into_iter().flatten();
    let pending = pending.map(|row| row.as_document().ok_or_else(|| read.bad(PENDING)));
    let pending: Vec<Row> =
        pending.map(|document| row(APPLIED, document?)).collect::<Result<_, _>>()?;
    let since = |field| fields::number(&document, field).unwrap_or(0);
    let how = match document.get_str("install") {
        Ok("in_place") => Some(Install::InPlace),
        Ok("replace") => Some(Install::Replace),
        Ok(_) => return Err(read.bad("install")),
        Err(_) => None,
    };
    let install =
        how.map(|how| Installing { how, imported: since(IMPORTED), staged: since(STAGED) });
    let importing = fields::flag(&document, "importing");
    Ok(Applied { checkpoint, pending, importing, install, since: since(SINCE) })
}

/// Claims the document from an earlier owner, whose writes to it then have no effect, or creates
/// it.
pub(super) async fn take(db: &Db, lease: &Lease) -> Result<(), StoreError> {
    let mut fresh = doc! {
        "_id": ID, "epoch": int(lease.epoch), WRITTEN: int(lease.number()), PENDING: [],
        SINCE: int(lease.number()),
    };
    fresh.extend(checkpoint_fields(&Checkpoint::default()));
    if db.insert(APPLIED, vec![fresh]).await?.is_empty() {
        return Ok(());
    }
    let found = db.one(APPLIED, doc! { "_id": ID }, doc! {}).await?.unwrap_or_default();
    let mut fields = doc! { "epoch": int(lease.epoch) };
    if fields::number(&found, "epoch") != Some(epoch_of(fence::written(&found))) {
        // The last owner was a version that does not number its writes.
        fields.extend([SINCE, IMPORTED, STAGED].map(|field| (field.to_owned(), int(0))));
    }
    if matches!(found.get("applied"), None | Some(Bson::Null)) {
        // No data is valid yet, whatever an earlier node left.
        fields.insert(SINCE, int(lease.number()));
    }
    let older = doc! { "_id": ID, "epoch": { "$lte": int(lease.epoch) } };
    match fence::set(db, lease, APPLIED, older, fields).await? {
        0 => Err(taken_over(db.name())),
        _ => Ok(()),
    }
}

/// Sets fields as the owner. Calls must not overlap: a write that arrives after a later one has no
/// effect.
pub(super) async fn set(db: &Db, lease: &Lease, fields: Document) -> Result<(), StoreError> {
    let own = doc! { "_id": ID, "epoch": int(lease.epoch) };
    match fence::set(db, lease, APPLIED, own, fields).await? {
        0 => Err(taken_over(db.name())),
        _ => Ok(()),
    }
}

/// The fields that begin the installation of a snapshot.
pub(super) fn install_fields(checkpoint: &Checkpoint, installing: &Installing) -> Document {
    let mut fields = flush_fields(checkpoint, &[]);
    let how = match installing.how {
        Install::InPlace => "in_place",
        Install::Replace => "replace",
    };
    fields.extend(doc! {
        "importing": false, "install": how,
        IMPORTED: int(installing.imported), STAGED: int(installing.staged),
    });
    fields
}

/// The fields of a flush: the checkpoint and the small-state rows that it changes.
pub(super) fn flush_fields(checkpoint: &Checkpoint, pending: &[Row]) -> Document {
    let mut fields = checkpoint_fields(checkpoint);
    let field_of = |row: &Row| match row.table {
        Table::Rooms | Table::RoomMembers => PENDING_ROOMS,
        Table::Shards | Table::Shelves => PENDING_SHARDS,
        Table::Teams => PENDING_TEAMS,
        _ => PENDING,
    };
    for field in [PENDING, PENDING_ROOMS, PENDING_SHARDS, PENDING_TEAMS] {
        let rows = pending.iter().filter(|row| field_of(row) == field);
        fields.insert(field, rows.map(row_document).collect::<Vec<_>>());
    }
    fields
}
