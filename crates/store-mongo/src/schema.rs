//! Creates the indexes for every query, made by the server or by people.

use super::db::Db;
use super::documents::exports::WRITTEN_IDS;
use super::fields::{EXPORTS, MESSAGES, THREAD};
use mongodb::bson::{Document, doc};
use rustchat_store::StoreError;
use std::time::Duration;

/// How often the database is asked whether it has built an index.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Copy)]
struct Index {
    name: &'static str,
    fields: &'static [&'static str],
    is_unique: bool,
}

const OF_EXPORTS: Index = Index { name: "entry", fields: &["entry"], is_unique: false };

/// The indexes of messages, besides the one on `_id`.
const OF_MESSAGES: [Index; 3] = [
    // Finds a device's message by its number and prevents duplicates.
    Index { name: "number", fields: &["device", "group", "number"], is_unique: true },
    // Finds what a log entry wrote, for snapshots.
    Index { name: "entry", fields: &["entry"], is_unique: false },
    // Finds a user's unread messages.
    Index { name: "unread", fields: &["to", "read"], is_unique: false },
];

fn index(Index { name, fields, is_unique }: Index) -> Document {
    let keys: Document = fields.iter().map(|field| ((*field).to_owned(), 1.into())).collect();
    if is_unique {
        doc! { "name": name, "key": keys, "unique": true }
    } else {
        doc! { "name": name, "key": keys }
    }
}

/// Creates missing indexes.
///
/// # Errors
/// If the database does not answer, or refuses.
pub(super) async fn make(db: &Db) -> Result<(), StoreError> {
    for (collection, index) in all() {
        // One command for each: a server that already has some of the indexes still creates the
        // others.
        let name = index.get_str("name").unwrap_or_default().to_owned();
        let create = doc! {
            "createIndexes": collection, "indexes": [index], "writeConcern": db.durable().await?,
        };
        // A new index of a long history takes longer than a command may. The server continues.
        while let Err(error) = db.command(&create).await {
            if !db.is_building(collection, &name).await {
                return Err(error);
            }
            tracing::info!(collection, name, "waiting for the database to build an index");
            while db.is_building(collection, &name).await {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
    }
    Ok(())
}

fn all() -> Vec<(&'static str, Document)> {
    let mut all: Vec<_> = OF_MESSAGES.into_iter().map(|of| (MESSAGES, index(of))).collect();
    // Finds the edits, deletions and replies that refer to a message.
    let references = doc! {
        "name": "changes", "key": { "refers_to": 1, "kind": 1, "_id": 1 },
        "partialFilterExpression": { "refers_to": { "$exists": true } },
    };
    all.push((MESSAGES, references));
    let threads = doc! {
        "name": "threads", "key": { THREAD: 1, "_id": 1 },
        "partialFilterExpression": { THREAD: { "$exists": true } },
    };
    all.push((MESSAGES, threads));
    // Finds what was written for rooms of other clusters.
    let written = doc! { "name": "message_ids", "key": { WRITTEN_IDS: 1 }, "sparse": true };
    all.push((EXPORTS, written));
    let sparse = doc! { "name": "imported", "key": { "imported": 1 }, "sparse": true };
    all.push((EXPORTS, index(OF_EXPORTS)));
    all.extend([MESSAGES, EXPORTS].map(|collection| (collection, sparse.clone())));
    all
}
