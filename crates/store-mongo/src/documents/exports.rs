//! Documents of exports to other clusters, one for each position, which people can read and query.
//!
//! `_id` consists of the other cluster's number and the position, so the exports to a cluster are a
//! range of IDs. `entry`, `first` and `before` record the position in the log: the entry's index,
//! the entry's first position for this cluster, and the hash before it. With them every row can be
//! rebuilt, byte for byte.

use super::forms::{Date, Sparse};
use super::layout::{document, to_document};
use super::reader::FieldReader;
use super::values::Value;
use crate::fields::{self, int};
use mongodb::bson::{Document, doc};
use rustchat_chat::ids::{ConversationId, LogIndex, MessageId};
use rustchat_chat::links::{Export, LinkNumber, MarkedMessage, Marks, Messages};
use rustchat_chat::rows::Write;
use rustchat_store::record::{Row, Table};
use rustchat_store::{StoreError, unreadable};
use rustchat_wire::stored;
use std::collections::BTreeMap;

const MESSAGES: &str = "messages";
const MARKS: &str = "marks";
const ROOM: &str = "room";
/// Field with the IDs of the messages that local users wrote for a room of the other cluster.
pub(crate) const WRITTEN_IDS: &str = "message_ids";
/// Field that exists only if some of the messages were deleted: the chain hash up to the export,
/// from before the deletion.
const HASH: &str = "hash";

/// The `_id` of an export; sorts by cluster and position.
pub(crate) fn key(link: LinkNumber, position: u64) -> String {
    format!("{:016x}:{position:020}", link.0)
}

/// The documents of all exports in rows of history. The log index of each comes from its row of the
/// history index, which must be among `rows`.
///
/// # Errors
/// `Corrupt` if a row cannot be read, or has no row in the history index.
pub(crate) fn documents_in<'a>(
    rows: impl Iterator<Item = &'a Row> + Clone,
) -> Result<Vec<Document>, StoreError> {
    let mut entries = BTreeMap::new();
    for row in rows.clone().filter(|row| row.table == Table::HistoryIndex) {
        let (entry, conversation) =
            stored::parse_history_index_key(&row.key).map_err(unreadable)?;
        if let Some(link) = LinkNumber::of_conversation(conversation) {
            let first = stored::parse_history_index_value(&row.value).map_err(unreadable)?;
            entries.insert((link, first), entry);
        }
    }
    let mut all = Vec::new();
    for row in rows.filter(|row| row.table == Table::Exports) {
        let (link, first) = stored::parse_exports_key(&row.key).map_err(unreadable)?;
        let (before, items) = stored::decode_exports(row.value.clone()).map_err(unreadable)?;
        let entry = entries.get(&(link, first)).copied().ok_or_else(|| {
            StoreError::corrupt(format!(
                "the index has no entry for message {first} of link {link}"
            ))
        })?;
        for (item, position) in items.iter().zip(first..) {
            let mut document = doc! {
                "_id": key(link, position), "link": int(link.0), "position": int(position),
            };
            document.extend(match item {
                Export::Messages(messages) => to_document(messages),
                Export::Marks(marks) => to_document(marks),
                Export::Deleted { messages, hash } => {
                    let mut document = to_document(messages);
                    document.insert(HASH, hex::encode(hash));
                    document
                }
                Export::Room(room) | Export::DeletedInRoom { room, .. } => {
                    // Left encoded: people can read these messages in the room's history.
                    let mut document =
                        doc! { "what": ROOM, "room": room.room.to_string(), "data": data(item) };
                    if let Some(run) = item.written() {
                        let ids = (0..run.count()).map(|offset| run.id(offset).to_string());
                        document.insert(WRITTEN_IDS, ids.collect::<Vec<_>>());
                    }
                    document
                }
            });
            document.insert("entry", int(entry.0));
            document.insert("first", int(first));
            document.insert("before", hex::encode(before));
            all.push(document);
        }
    }
    Ok(all)
}

/// The update of an export after messages in it were deleted. `None` if there are none.
pub(crate) fn with_deleted(export: &Export) -> Option<Document> {
    let changed = match export {
        Export::Deleted { messages, hash } => {
            doc! { "bodies": messages.bodies.to_bson(), HASH: hex::encode(hash) }
        }
        Export::DeletedInRoom { .. } => doc! { "data": data(export) },
        Export::Messages(_) | Export::Marks(_) | Export::Room(_) => return None,
    };
    Some(doc! { "$set": changed })
}

/// An export about a room, encoded as protobuf and then as hexadecimal digits.
fn data(export: &Export) -> String {
    hex::encode(stored::encode_export(export))
}

document!(Messages {
    +what = MESSAGES,
    name as "from",
    sender as "from_id",
    to as "to_id",
    origin,
    device,
    first_number,
    at_ms as "at": Date,
    bodies,
});

document!(Marks {
    +what = MARKS,
    reader as "reader_id",
    writer as "writer_id",
    delivered: Sparse,
    read: Sparse,
});

document!(MarkedMessage { device, number });

/// The position of an export.
pub(crate) struct ExportPosition {
    /// Index of its log entry.
    pub entry: LogIndex,
    /// The other cluster's number.
    pub link: LinkNumber,
    pub position: u64,
    /// The entry's first position for that cluster.
    pub first: u64,
}

impl ExportPosition {
    /// The conversation ID that represents this cluster in the history index.
    pub(crate) const fn conversation(&self) -> ConversationId {
        self.link.conversation()
    }
}

const fn reading(document: &Document) -> FieldReader<'_> {
    FieldReader { collection: fields::EXPORTS, document }
}

/// Reads the position of an export.
///
/// # Errors
/// `Corrupt` if a field cannot be read.
pub(crate) fn position_of(document: &Document) -> Result<ExportPosition, StoreError> {
    let read = reading(document);
    Ok(ExportPosition {
        entry: read.get("entry")?,
        link: read.get("link")?,
        position: read.get("position")?,
        first: read.get("first")?,
    })
}

/// The messages that this export carries to a room of the other cluster.
pub(crate) fn written(document: &Document) -> impl Iterator<Item = MessageId> + '_ {
    let ids = document.get_array(WRITTEN_IDS).map(Vec::as_slice).unwrap_or_default();
    ids.iter().filter_map(|id| id.as_str().and_then(MessageId::parse))
}

/// Rebuilds the rows of one entry's exports to one cluster from all their documents, which must be
/// in order of position.
///
/// # Errors
/// `Corrupt` if a field cannot be read or a position is missing.
pub(crate) fn rows(documents: &[Document]) -> Result<Vec<Row>, StoreError> {
    let Some(head) = documents.first() else { return Ok(Vec::new()) };
    let ExportPosition { entry, link, first, .. } = position_of(head)?;
    let before = reading(head).get("before")?;
    let mut items = Vec::new();
    for (document, position) in documents.iter().zip(first..) {
        if position_of(document)?.position != position {
            return Err(reading(document).bad("predecessor"));
        }
        items.push(item(&reading(document))?);
    }
    Ok(stored::rows(entry, &Write::Exports { link, first, before, items }))
}

/// Groups the exports of one entry by cluster, in order of position.
pub(crate) fn by_link(
    documents: Vec<Document>,
) -> Result<BTreeMap<ConversationId, Vec<Document>>, StoreError> {
    let mut sorted = BTreeMap::new();
    for document in documents {
        let export = position_of(&document)?;
        sorted.insert((export.conversation(), export.position), document);
    }
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for ((conversation, _), document) in sorted {
        all.entry(conversation).or_default().push(document);
    }
    Ok(all)
}

fn item(read: &FieldReader<'_>) -> Result<Export, StoreError> {
    match read.get::<String>("what")?.as_str() {
        MESSAGES if read.has(HASH) => {
            Ok(Export::Deleted { messages: read.all()?, hash: read.get(HASH)? })
        }
        MESSAGES => read.all().map(Export::Messages),
        MARKS => read.all().map(Export::Marks),
        ROOM => stored::decode_export(read.get("data")?).map_err(|_| read.bad("data")),
        _ => Err(read.bad("what")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::RngExt;
    use rustchat_chat::scripts;
    use rustchat_wire::random;

    #[test]
    fn every_row_comes_back_from_its_documents() {
        scripts::seeds(500, |rng| {
            let items: Vec<Export> =
                (0..rng.random_range(1..9)).map(|_| random::export(rng)).collect();
            let link = rng.random_range(1..64);
            let first = rng.random_range(1..1 << 40);
            let write =
                Write::Exports { link: LinkNumber(link), first, before: rng.random(), items };
            let rows = stored::rows(LogIndex(rng.random_range(0..1 << 40)), &write);
            assert_eq!(self::rows(&documents_in(rows.iter()).unwrap()).unwrap(), rows);
        });
    }

    #[test]
    fn a_missing_position_is_named() {
        scripts::seeds(20, |rng| {
            let items = vec![random::export(rng), random::export(rng), random::export(rng)];
            let write = Write::Exports { link: LinkNumber(3), first: 7, before: [1; 32], items };
            let rows = stored::rows(LogIndex(1), &write);
            let mut documents = documents_in(rows.iter()).unwrap();
            documents.remove(1);
            let error = self::rows(&documents).unwrap_err().to_string();
            assert!(error.contains("exports") && error.contains("predecessor"), "{error}");
        });
    }
}
