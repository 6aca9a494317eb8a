//! The document that says which servers hold which slots, and messages copied from other servers.

use super::db::Db;
use super::fields::{FieldReader, NODE, SHARDS, date, int};
use super::flush::{Flush, messages_in};
use super::{messages, owner};
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::shards::{Holder, ShardMap, Slot, Slots};
use rustchat_store::StoreError;
use rustchat_store::record::Row;

const ID: &str = "shards";

pub(super) fn document(map: &ShardMap) -> Document {
    let server = |server: &Holder| {
        doc! {
            "raft_id": int(server.raft_id),
            "capacity": int(server.capacity.into()),
            "away": server.is_away,
            "leaving_until": date(server.leaving_until_ms),
            "wanted": numbers(server.wanted),
            "held": numbers(server.held),
        }
    };
    doc! {
        "_id": ID,
        "version": int(map.version),
        "copies": int(map.copies.into()),
        "servers": map.servers.iter().map(server).collect::<Vec<_>>(),
        "incomplete": numbers(map.incomplete),
    }
}

fn numbers(slots: Slots) -> Vec<i32> {
    slots.iter().map(i32::from).collect()
}

pub(super) fn read(read: &FieldReader<'_>) -> Result<ShardMap, StoreError> {
    let server = |server: &Bson| {
        let document = server.as_document().ok_or_else(|| read.bad("servers"))?;
        read_server(&FieldReader { collection: SHARDS, document }).map_err(|_| read.bad("servers"))
    };
    Ok(ShardMap {
        version: read.number("version")?,
        copies: read.small("copies")?,
        servers: read.list("servers")?.iter().map(server).collect::<Result<_, _>>()?,
        incomplete: read_slots(read, "incomplete")?,
    })
}

fn read_server(read: &FieldReader<'_>) -> Result<Holder, StoreError> {
    Ok(Holder {
        raft_id: read.number("raft_id")?,
        capacity: read.small("capacity")?,
        is_away: read.flag("away")?,
        leaving_until_ms: read.date("leaving_until")?,
        wanted: read_slots(read, "wanted")?,
        held: read_slots(read, "held")?,
    })
}

fn read_slots(read: &FieldReader<'_>, field: &str) -> Result<Slots, StoreError> {
    let numbers = read.numbers(field)?.into_iter();
    numbers.map(|number| Slot::try_from(number).map_err(|_| read.bad(field))).collect()
}

/// The slots of which the database must have every message.
pub(super) async fn complete_slots(db: &Db) -> Result<Slots, StoreError> {
    let Some(document) = &db.one(SHARDS, doc! { "_id": ID }, doc! {}).await? else {
        return Ok(Slots::ALL);
    };
    let map = read(&FieldReader { collection: SHARDS, document })?;
    let node = db.one(NODE, doc! { "_id": owner::ID }, doc! {}).await?.unwrap_or_default();
    Ok(map.held_by(owner::identity(&node)?.raft_id) - map.incomplete)
}

impl Flush {
    /// See [`rustchat_store::Store::adopt`].
    pub(super) async fn adopt(&self, rows: &[Row]) -> Result<(), StoreError> {
        self.state.persist().await?;
        let names = self.names.lock().await;
        let mut documents = messages_in(rows.iter(), Some(&names))?;
        for document in &mut documents {
            let place = messages::place(document)?;
            if names.is_read(place.conversation, place.sender, place.seq) {
                document.insert("read", true);
            }
        }
        // Written backwards: readers detect a row that lacks its first message, but not one that
        // lacks its last.
        documents.reverse();
        self.put_messages(documents).await
    }
}
