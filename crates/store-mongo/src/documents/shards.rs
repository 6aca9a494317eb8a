//! The document that says which servers hold which slots.

use super::forms::Date;
use super::layout::document;
use super::values::value;
use rustchat_chat::shards::{Holder, ShardMap, Slot, Slots};

pub(crate) const ID: &str = "shards";

document!(ShardMap {
    +_id = ID,
    version,
    copies,
    servers,
    incomplete,
});

document!(Holder {
    raft_id,
    capacity,
    is_away as "away",
    leaving_until_ms as "leaving_until": Date,
    planned as "wanted",
    held,
});

value!(Slots, |slots| slots.iter().map(i32::from).collect::<Vec<_>>(), |bson| {
    Vec::<Slot>::from_bson(bson).ok().map(Self::from_iter)
});
