//! The documents must be readable by people: the driver alone is enough to see what was sent.

use crate::testing::Database;
use mongodb::bson::{Bson, Document, doc};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_store::prelude::*;
use rustchat_store::samples::{SECRET, Sample, take, take_all};

const PLAIN: [&str; 10] = [
    "users",
    "devices",
    "conversations",
    "cursors",
    "messages",
    "cluster",
    "links",
    "exports",
    "rooms",
    "members",
];

async fn found(database: &Database, collection: &str, filter: Document) -> Vec<Document> {
    use futures::TryStreamExt as _;
    let client = mongodb::Client::with_uri_str(&database.url).await.unwrap();
    let collection = client.default_database().unwrap().collection::<Document>(collection);
    collection.find(filter).sort(doc! { "_id": 1 }).await.unwrap().try_collect().await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn the_documents_say_what_was_sent() {
    let database = Database::fresh();
    let store = database.open(NodeId(1)).await.unwrap();
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    take(&store, sample.send(&["one", "two"])).await.unwrap();
    take(&store, sample.send(&["three"])).await.unwrap();
    take(&store, sample.read_by_bob(2)).await.unwrap();
    for step in [sample.link(), sample.tell(&["over there"]), sample.answered("over here")] {
        take(&store, step).await.unwrap();
    }
    take(&store, sample.room()).await.unwrap();
    store.close().await.unwrap();

    let users = found(&database, "users", doc! {}).await;
    let names: Vec<_> = users.iter().map(|user| user.get_str("name").unwrap()).collect();
    assert_eq!(names, ["alice", "bob", "carol"]);
    let [east] = &found(&database, "links", doc! { "alias": "east" }).await[..] else { panic!() };
    assert_eq!(east.get_str("trust").unwrap(), "trusted");
    assert_eq!((east.get_i64("exported").unwrap(), east.get_i64("imported").unwrap()), (2, 1));
    let away = found(&database, "messages", doc! { "to": "carol@east", "read": false }).await;
    assert_eq!(away[0].get_str("text").unwrap(), "over there");
    let read = found(&database, "messages", doc! { "from": "carol@east", "read": true }).await;
    assert_eq!(read[0].get_str("text").unwrap(), "over here");
    let exports = found(&database, "exports", doc! { "link": 1_i64, "what": "messages" }).await;
    assert_eq!((exports.len(), exports[0].get_i64("position").unwrap()), (1, 1));
    let body = exports[0].get_array("bodies").unwrap()[0].as_document().unwrap();
    assert_eq!(body.get_str("text").unwrap(), "over there");
    let unread = found(&database, "messages", doc! { "to": "bob", "read": false }).await;
    let [third] = &unread[..] else { panic!("{unread:?}") };
    assert_eq!(third.get_str("text").unwrap(), "three");
    assert_eq!(third.get_str("from").unwrap(), "alice");
    assert_eq!(third.get_i64("seq").unwrap(), 3);
    let at = third.get_datetime("at").unwrap();
    assert_eq!(at.timestamp_millis(), 1002, "the entry's time, as a date");
    let read = found(&database, "messages", doc! { "to": "bob", "read": true }).await;
    let texts: Vec<_> = read.iter().map(|message| message.get_str("text").unwrap()).collect();
    assert_eq!(texts, ["one", "two"]);
    let cursors = found(&database, "cursors", doc! { "user_name": "bob" }).await;
    assert_eq!(cursors[0].get_i64("read").unwrap(), 2);
    let direct = doc! { "member_names": "bob" };
    let [room] = &found(&database, "conversations", direct).await[..] else { panic!() };
    assert_eq!(room.get_array("member_names").unwrap(), &["alice".into(), Bson::from("bob")]);
    assert_eq!(room.get_i64("last_seq").unwrap(), 3);

    for collection in PLAIN {
        for document in found(&database, collection, doc! {}).await {
            for (field, value) in &document {
                assert!(!matches!(value, Bson::Binary(_)), "{collection}.{field} is bytes");
            }
            assert!(matches!(document.get("_id"), Some(Bson::String(_))), "{collection}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn the_documents_of_a_room_name_it_and_its_members() {
    let database = Database::fresh();
    let store = database.open(NodeId(1)).await.unwrap();
    let mut sample = Sample::new();
    for step in [sample.found(), sample.room(), sample.post(&["@bob look", "@all look"])] {
        take(&store, step).await.unwrap();
    }
    take(&store, sample.room_read_by_bob(4)).await.unwrap();
    // Waits for the documents.
    store.load().await.unwrap();

    let text = |document: &Document, field: &str| document.get_str(field).unwrap().to_owned();
    let [room] = &found(&database, "rooms", doc! { "name": "#ops" }).await[..] else { panic!() };
    assert_eq!(text(room, "topic"), "the database is down");
    assert!(!room.get_bool("private").unwrap());
    let messages = found(&database, "messages", doc! { "room": "#ops" }).await;
    let notes = messages.iter().filter(|messages| messages.contains_key("note"));
    let notes: Vec<_> = notes.map(|note| (text(note, "from"), text(note, "note"))).collect();
    let pair = |one: &str, two: &str| (one.to_owned(), two.to_owned());
    let topic = pair("alice", "topic the database is down");
    assert_eq!(notes, [pair("alice", "created"), pair("bob", "joined"), topic]);
    let [.., last] = &messages[..] else { panic!("{messages:?}") };
    assert_eq!((text(last, "from"), text(last, "text")), pair("alice", "@all look"));
    assert!(!last.contains_key("to") && !last.contains_key("read"), "{last}");

    let bob = found(&database, "members", doc! { "room": "#ops", "user_name": "bob" }).await;
    assert_eq!(bob[0].get_i64("read").unwrap(), 4);
    let members = async |room: &str| {
        let all = found(&database, "members", doc! { "room": room }).await;
        all.iter().map(|m| (text(m, "user_name"), text(m, "role"))).collect::<Vec<_>>()
    };
    let both = [pair("alice", "owner"), pair("bob", "member")];
    assert_eq!(members("#ops").await, both);
    take(&store, sample.rename_room("operations")).await.unwrap();
    store.close().await.unwrap();
    assert!(members("#ops").await.is_empty());
    assert_eq!(members("#operations").await, both);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_snapshot_writes_readable_documents_too() {
    let source = rustchat_store::memory::Memory::new(NodeId(2));
    let mut sample = Sample::new();
    take(&source, sample.found()).await.unwrap();
    take(&source, sample.send(&["one", "two"])).await.unwrap();
    take(&source, sample.read_by_bob(1)).await.unwrap();
    take(&source, sample.room()).await.unwrap();
    take(&source, sample.post(&["three"])).await.unwrap();
    let rows = source.export(None, LogIndex::MAX, 1 << 20).await.unwrap().unwrap().rows;

    for other_before in [false, true] {
        let database = Database::fresh();
        let store = database.open(NodeId(1)).await.unwrap();
        if other_before {
            let mut other = Sample::new();
            take(&store, other.found()).await.unwrap();
            take(&store, other.send(&["another", "history", "and", "longer"])).await.unwrap();
        }
        store.begin_import(true).await.unwrap();
        store.import(rows.clone()).await.unwrap();
        store.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
        store.close().await.unwrap();
        let unread = found(&database, "messages", doc! { "to": "bob", "read": false }).await;
        let [second] = &unread[..] else { panic!("{unread:?}") };
        assert_eq!(second.get_str("text").unwrap(), "two");
        let all = found(&database, "messages", doc! { "from": "alice", "to": "bob" }).await;
        assert_eq!(all.len(), 2);
        let in_room = found(&database, "messages", doc! { "from": "alice", "room": "#ops" }).await;
        assert_eq!(in_room.len(), 3, "two are notes");
        let all = found(&database, "messages", doc! {}).await;
        assert!(all.iter().all(|message| !message.contains_key("imported")));
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn no_document_has_the_text_of_a_deleted_message() {
    let database = Database::fresh();
    let store = database.open(NodeId(1)).await.unwrap();
    let mut sample = Sample::new();
    take_all(&store, sample.secrets()).await;
    // Waits for the documents.
    store.load().await.unwrap();
    let edits = found(&database, "messages", doc! { "text": "a better secret" }).await;
    assert_eq!(edits.len(), 4);
    take_all(&store, sample.deletions()).await;
    store.close().await.unwrap();
    for collection in PLAIN {
        for document in found(&database, collection, doc! {}).await {
            let text = document.to_string();
            let in_hex = "736563726574";
            assert!(!text.contains(SECRET) && !text.contains(in_hex), "{collection}: {text}");
        }
    }
    let left = found(&database, "messages", doc! { "kind": 6_i64 }).await;
    assert_eq!(left.len(), 10, "five messages and five edits");
}
