//! The document that says which servers hold which slots.

use super::db::Db;
use super::fields::{FieldReader, NODE, NODE_KEY, SHARDS, date, int};
use super::owner;
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::shards::{Holder, ShardMap, Slot, Slots};
use rustchat_store::StoreError;

const ID: &str = "shards";

pub(super) fn document(map: &ShardMap) -> Document {
    let server = |server: &Holder| {
        doc! {
            "raft_id": int(server.raft_id),
            "capacity": int(server.capacity.into()),
            "away": server.is_away,
            "leaving_until": date(server.leaving_until_ms),
            "wanted": numbers(server.planned),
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
        planned: read_slots(read, "wanted")?,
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
    let node = db.one(NODE, doc! { "_id": NODE_KEY }, doc! {}).await?.unwrap_or_default();
    Ok(map.held_by(owner::identity(&node)?.raft_id) - map.incomplete)
}
