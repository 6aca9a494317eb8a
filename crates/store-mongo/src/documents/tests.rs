//! Tests of the documents that need no database.
//!
//! Each line of `stored.jsonl` has a row (its key and its protobuf value, in hexadecimal) and its
//! documents, as canonical extended JSON. Databases hold such documents, so lines are only ever
//! added. Each kind of row comes with default values first; its other lines set every field.

use super::*;
use bytes::Bytes;
use mongodb::bson::{Bson, doc};
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_chat::scripts;
use rustchat_chat::state::State;
use rustchat_store::Identity;
use rustchat_store::record::{Row, Table, Vote};
use rustchat_wire::stored;

const ENTRY: LogIndex = LogIndex(7);

const TABLES: [(&str, Table); 14] = [
    (fields::CLUSTER, Table::Meta),
    (fields::USERS, Table::Users),
    (fields::DEVICES, Table::Devices),
    (fields::CONVERSATIONS, Table::Conversations),
    (fields::CURSORS, Table::Marks),
    (fields::SENDS, Table::Sent),
    (fields::LINKS, Table::Links),
    (fields::ROOMS, Table::Rooms),
    (fields::MEMBERS, Table::RoomMembers),
    (fields::SHARDS, Table::Shards),
    (fields::FILES, Table::Shelves),
    (fields::TEAMS, Table::Teams),
    (fields::MESSAGES, Table::History),
    (fields::EXPORTS, Table::Exports),
];

struct Case {
    collection: &'static str,
    row: Row,
    documents: Vec<Document>,
}

impl Case {
    fn of(line: &Document) -> Self {
        let name = line.get_str("collection").unwrap();
        let (collection, table) = TABLES.into_iter().find(|(other, _)| *other == name).unwrap();
        let bytes = |field| Bytes::from(hex::decode(line.get_str(field).unwrap()).unwrap());
        let documents = line.get_array("documents").unwrap().iter();
        Self {
            collection,
            row: Row { table, key: bytes("key"), value: bytes("value") },
            documents: documents.map(|bson| bson.as_document().unwrap().clone()).collect(),
        }
    }

    /// The documents that this program writes for the row.
    fn written(&self, names: &mut Directory) -> Vec<Document> {
        let Row { table, key, value } = self.row.clone();
        match table {
            Table::History => messages::documents(&stored::decode_runs(value).unwrap().0, ENTRY),
            Table::Exports => {
                let (link, first) = stored::parse_exports_key(&key).unwrap();
                let (before, items) = stored::decode_exports(value).unwrap();
                let rows = stored::rows(ENTRY, &Write::Exports { link, first, before, items });
                exports::documents_in(rows.iter()).unwrap()
            }
            _ => {
                let write = stored::write_of(&self.row).unwrap();
                names.learn(&write);
                let (collection, document) = document(&write, ENTRY, names).unwrap();
                assert_eq!(collection, self.collection);
                vec![document]
            }
        }
    }
}

fn cases() -> Vec<Case> {
    let lines = include_str!("stored.jsonl").lines();
    lines.map(|line| Case::of(&serde_json::from_str(line).unwrap())).collect()
}

fn row_of(collection: &str, documents: &[Document]) -> Result<Row, StoreError> {
    let mut rows = match collection {
        fields::MESSAGES => messages::rows(documents, ENTRY)?,
        fields::EXPORTS => exports::rows(documents)?,
        _ => stored::rows(ENTRY, &write_of(collection, &documents[0])?),
    };
    Ok(rows.remove(0))
}

/// The first case of each collection has the default values.
fn default_document(collection: &str) -> Document {
    cases().into_iter().find(|case| case.collection == collection).unwrap().documents.remove(0)
}

#[test]
fn every_collection_has_stored_documents() {
    let cases = cases();
    for collection in fields::SMALL.into_iter().chain([fields::MESSAGES, fields::EXPORTS]) {
        let count = cases.iter().filter(|case| case.collection == collection).count();
        assert!(count >= 2, "{collection}");
    }
}

#[test]
fn rows_give_their_stored_documents() {
    let mut names = Directory::default();
    for case in cases() {
        // Documents count as equal even if the order of their fields differs.
        assert_eq!(format!("{:?}", case.written(&mut names)), format!("{:?}", case.documents));
    }
}

#[test]
fn stored_documents_give_their_rows() {
    for case in cases() {
        let row = row_of(case.collection, &case.documents).unwrap();
        assert_eq!(row, case.row, "{:?}", case.documents);
    }
}

#[test]
fn fields_that_earlier_versions_lack_have_defaults() {
    let lacking = [
        (fields::CLUSTER, "format_since began_at former registration invitations"),
        (fields::USERS, "passwords profile"),
        (fields::DEVICES, "epoch session seen_at revoked replayed irc token name"),
        (fields::CONVERSATIONS, "trail"),
        (fields::SENDS, "unplaced"),
        (fields::LINKS, "room_news room_news_began_at"),
        (fields::ROOMS, "open_topic open_mentions created_at topic_by topic_at topic_seq"),
        (fields::ROOMS, "pins deleted unresolved_deletions creator former_names"),
        (fields::MEMBERS, "voiced added_by unconfirmed"),
    ];
    for (collection, fields) in lacking {
        let mut document = default_document(collection);
        let row = write_of(collection, &document).unwrap();
        for field in fields.split(' ') {
            document.remove(field).unwrap();
        }
        assert_eq!(write_of(collection, &document).unwrap(), row);
    }
}

#[test]
fn the_identity_and_the_vote_keep_their_fields() {
    let raft_id = RaftId(1002);
    let identity = Identity { raft_id, incarnation: [0xab; 16], ..Identity::fresh(NodeId(2)) };
    let stored = doc! {
        "cluster": null, "generation": 0_i64, "seat": 2_i64, "raft_id": 1002_i64,
        "incarnation": "ab".repeat(16),
    };
    assert_eq!(to_document(&identity), stored);
    assert_eq!(Identity::read(&stored).ok(), Some(identity));

    let vote = Vote { term: 3, node: raft_id, committed: true };
    let stored = doc! { "term": 3_i64, "node": 1002_i64, "committed": true };
    assert_eq!(to_document(&vote), stored);
    assert_eq!(Vote::read(&stored).ok(), Some(vote));
}

#[test]
fn a_whole_number_may_have_any_numeric_type() {
    let read = |number: Bson| {
        let document = &doc! { "count": number };
        FieldReader { collection: fields::USERS, document }.number("count").ok()
    };
    let valid = [Bson::Int32(3), Bson::Double(3.0), Bson::Int64(-1)];
    assert_eq!(valid.map(read), [Some(3), Some(3), Some(u64::MAX)]);
    assert_eq!([Bson::Int32(-1), Bson::Double(3.5), Bson::from("3")].map(read), [None; 3]);
}

#[test]
fn a_nested_field_is_named_by_its_path() {
    let mut user = default_document(fields::USERS);
    user.get_document_mut("account").unwrap().insert("status", "asleep");
    let error = write_of(fields::USERS, &user).unwrap_err().to_string();
    assert!(error.contains(user.get_str("_id").unwrap()), "{error}");
    assert!(error.contains("of collection users has no readable account.status;"), "{error}");
}

#[test]
fn every_row_comes_back_from_its_document() {
    scripts::seeds(200, |rng| {
        let mut state = State::default();
        for (at_ms, commands) in scripts::log(rng, 40) {
            state.apply(at_ms, &commands);
        }
        let mut names = Directory::default();
        state.rows().for_each(|row| names.learn(&row));
        for row in state.rows() {
            let (collection, document) = document(&row, LogIndex(7), &names).unwrap();
            assert_eq!(write_of(collection, &document).unwrap(), row);
        }
    });
}

#[test]
fn a_document_without_a_field_is_named() {
    let document = doc! { "_id": "x", "name": "alice" };
    let error = write_of(fields::USERS, &document).unwrap_err().to_string();
    assert!(error.contains("users") && error.contains("\"x\""), "{error}");
}
