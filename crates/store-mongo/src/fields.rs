//! Names of collections, and conversions between plain values and document fields. Numbers are
//! 64-bit integers, IDs and names strings, times dates.

use mongodb::bson::spec::BinarySubtype;
use mongodb::bson::{Binary, Bson, DateTime, Document, doc};
use rustchat_store::record::LogId;

/// The node itself: the owner, the vote and the log's bounds.
pub(super) const NODE: &str = "node";
/// `_id` of the node's document.
pub(super) const NODE_KEY: &str = "node";
pub(super) const LOG: &str = "log";
/// The checkpoint.
pub(super) const APPLIED: &str = "applied";
/// The rolling hash after each log entry.
pub(super) const HASHES: &str = "hashes";
pub(super) const CLUSTER: &str = "cluster";
pub(super) const USERS: &str = "users";
pub(super) const DEVICES: &str = "devices";
pub(super) const CONVERSATIONS: &str = "conversations";
/// How far each member of a conversation has received and read it.
pub(super) const CURSORS: &str = "cursors";
/// The last send number of each device, and refused sends.
pub(super) const SENDS: &str = "sends";
pub(super) const MESSAGES: &str = "messages";
/// Other clusters.
pub(super) const LINKS: &str = "links";
pub(super) const ROOMS: &str = "rooms";
/// The members of rooms.
pub(super) const MEMBERS: &str = "members";
/// Which servers hold which part of the history.
pub(super) const SHARDS: &str = "shards";
/// The shelves of files. Their chunks are among the messages.
pub(super) const FILES: &str = "files";
pub(super) const TEAMS: &str = "teams";
/// Exports to other clusters.
pub(super) const EXPORTS: &str = "exports";
/// Messages of a snapshot that will replace all others.
pub(super) const INCOMING: &str = "incoming_messages";
/// Exports of a snapshot that will replace all others.
pub(super) const INCOMING_EXPORTS: &str = "incoming_exports";
/// The small state of a snapshot, until it has replaced the current one.
pub(super) const INCOMING_STATE: &str = "incoming_state";

/// Collections of the small state, in the order in which they are loaded.
pub(super) const SMALL: [&str; 12] = [
    CLUSTER,
    USERS,
    DEVICES,
    CONVERSATIONS,
    CURSORS,
    SENDS,
    LINKS,
    ROOMS,
    MEMBERS,
    SHARDS,
    FILES,
    TEAMS,
];

/// In every document: the number of the write that changed it last. See `fence`.
pub(super) const WRITTEN: &str = "written";

/// In the document of a chunk: its bytes, and their number.
pub(super) const CHUNK: &str = "chunk";
pub(super) const CHUNK_SIZE: &str = "chunk_size";
/// The root of a message's thread. It is outside `metadata`, so that an index can cover it.
pub(super) const THREAD: &str = "thread";

/// The server's code for a duplicate `_id` or other unique key.
pub(super) const DUPLICATE: u64 = 11000;

/// The write concern of every write to the server that sent this `hello`: in the journal of a
/// majority. A standalone MongoDB 8 answers `w: "majority"` before it has written its journal, even
/// with `j: true`, so it gets `w: 1`.
pub(super) fn durable(hello: &Document) -> Document {
    let is_standalone =
        ["setName", "isreplicaset", "msg"].iter().all(|key| !hello.contains_key(key));
    if is_standalone {
        doc! { "w": 1, "j": true }
    } else {
        doc! { "w": "majority", "j": true }
    }
}

/// Stores a number bit for bit. The protocol's numbers never reach the sign bit.
pub(super) fn int(number: u64) -> Bson {
    Bson::Int64(number.cast_signed())
}

pub(super) fn ints(numbers: &[u64]) -> Vec<Bson> {
    numbers.iter().map(|number| int(*number)).collect()
}

/// Converts milliseconds of UNIX time.
pub(super) fn date(ms: u64) -> Bson {
    Bson::DateTime(DateTime::from_millis(ms.cast_signed()))
}

/// Raw bytes; only for the log, the checkpoint and chunks.
pub(super) fn bytes(bytes: &[u8]) -> Bson {
    Bson::Binary(Binary { subtype: BinarySubtype::Generic, bytes: bytes.to_vec() })
}

/// Reads a numeric field.
pub(super) fn number(document: &Document, field: &str) -> Option<u64> {
    number_of(document.get(field)?)
}

/// Reads a number; servers answer with any of three types.
pub(super) fn number_of(value: &Bson) -> Option<u64> {
    match value {
        Bson::Int64(n) => Some(n.cast_unsigned()),
        Bson::Int32(n) => u64::try_from(*n).ok(),
        Bson::Double(n) if *n >= 0.0 && n.fract() == 0.0 => Some(*n as u64),
        _ => None,
    }
}

/// The bytes of a document's chunk, even if they were not read; 0 if it has none.
pub(super) fn chunk_size(document: &Document) -> usize {
    number(document, CHUNK_SIZE).unwrap_or(0) as usize
}

/// Splits documents into groups whose chunks have about `max_bytes`.
pub(super) fn by_chunk_bytes(
    documents: &[Document],
    max_bytes: usize,
) -> impl Iterator<Item = &[Document]> {
    let mut bytes = 0;
    documents.split_inclusive(move |document| {
        bytes = chunk_size(document) + if bytes < max_bytes { bytes } else { 0 };
        bytes >= max_bytes
    })
}

/// Whether the field is true; false if it is missing.
pub(super) fn flag(document: &Document, field: &str) -> bool {
    document.get_bool(field).unwrap_or(false)
}

pub(super) fn log_id(id: Option<LogId>) -> Bson {
    id.map_or(Bson::Null, |id| {
        Bson::Document(doc! { "term": int(id.term), "index": int(id.index.0) })
    })
}
