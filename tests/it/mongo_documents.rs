//! The documents that people find in the database after a chat: what was sent, to whom, and what
//! was read.

use crate::harness::{Cluster, Documents, PrintedMessage, Raw, Stores, wait_until};
use mongodb::bson::{Bson, DateTime, Document, doc};
use rustchat_chat::ids::{DeviceId, Seq};
use rustchat_wire::message::{MarkEntry, Reply, Request};
use std::time::Duration;

/// Documents follow an acknowledgement within this time.
const SOON: Duration = Duration::from_secs(10);
/// The collections that are meant to be read by people.
const PLAIN: [&str; 7] =
    ["users", "devices", "conversations", "cursors", "messages", "sends", "cluster"];

/// One document for each message, with the same content as in the chat.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn the_documents_say_what_was_sent_through_the_chat() {
    let mut cluster = Stores::Mongo.start(3);
    cluster.leader();
    let begun = DateTime::now();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let mut sent = alice.send("bob", &["one", "zwei ✓", "\u{1b}[31mthree"]);
    let answers = bob.send("alice", &["four"]);
    sent.extend(answers);
    sent.extend(alice.send("bob", &["five"]));
    let ended = DateTime::now();

    for node_id in cluster.node_ids() {
        let documents = Documents::of(cluster.node(node_id));
        wait_until(SOON, "the conversation has come so far in every database", || {
            let all = documents.find("conversations", doc! { "last_seq": 5_i64 });
            (all.len() == 1).then_some(())
        });
        // One flush writes these collections at the same time as the conversation.
        wait_until(SOON, "the other documents are written, too", || {
            let has = |collection, filter| !documents.find(collection, filter).is_empty();
            let people = ["alice", "bob"].into_iter().all(|name| {
                has("users", doc! { "name": name }) && has("devices", doc! { "user_name": name })
            });
            (people && has("sends", doc! {}) && has("cluster", doc! {})).then_some(())
        });
        let all = documents.find("messages", doc! {});
        assert_eq!(all.len(), sent.len(), "server {node_id}: {all:?}");
        for printed_message in &sent {
            let found = documents.find("messages", doc! { "id": &printed_message.id });
            let [message] = &found[..] else {
                panic!("server {node_id}: {printed_message:?}: {found:?}")
            };
            assert_says(message, printed_message);
            let at = message.get_datetime("at").unwrap();
            assert!(begun <= *at && *at <= ended, "{at} is not within {begun} and {ended}");
        }
        assert_people(&documents);
        assert_plain(&documents);
    }
}

#[track_caller]
fn assert_says(message: &Document, messages: &PrintedMessage) {
    let text = |field: &str| message.get_str(field).unwrap();
    assert_eq!((text("from"), text("text")), (&*messages.from, &*messages.text));
    assert_eq!(text("to"), if messages.from == "alice" { "bob" } else { "alice" });
    assert_eq!(message.get_i64("seq").unwrap().cast_unsigned(), messages.seq);
}

fn assert_people(documents: &Documents) {
    let names = |collection: &str, field: &str| {
        let all = documents.find(collection, doc! {});
        let mut names: Vec<_> =
            all.iter().map(|one| one.get_str(field).unwrap().to_owned()).collect();
        names.sort();
        names
    };
    assert_eq!(names("users", "name"), ["alice", "bob"]);
    let mut owners = names("devices", "user_name");
    owners.dedup();
    assert_eq!(owners, ["alice", "bob"]);
    let room = documents.only("conversations");
    // In the order of registration.
    assert_eq!(room.get_array("member_names").unwrap(), &["bob".into(), Bson::from("alice")]);
}

/// Checks that nothing in these collections is binary, not even inside arrays and documents.
fn assert_plain(documents: &Documents) {
    fn bytes(value: &Bson) -> bool {
        match value {
            Bson::Binary(_) => true,
            Bson::Array(all) => all.iter().any(bytes),
            Bson::Document(fields) => fields.values().any(bytes),
            _ => false,
        }
    }
    for collection in PLAIN {
        let all = documents.find(collection, doc! {});
        assert!(collection == "cursors" || !all.is_empty(), "{collection} is empty");
        for document in all {
            assert!(matches!(document.get("_id"), Some(Bson::String(_))), "{document}");
            assert!(!bytes(&Bson::Document(document.clone())), "{collection}: {document}");
        }
    }
}

/// `db.messages.find({to: "bob", read: false})` returns what bob has not read, before and after he
/// reads, even if he reads only a part.
#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn unread_messages_can_be_queried() {
    let mut cluster = Stores::Mixed.start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let mut bob = hello(&cluster, "bob");
    alice.send("bob", &["one", "two", "three"]);
    let documents = Documents::of(cluster.node(1));
    let unread = |of: &str| {
        let found = documents.find("messages", doc! { "to": of, "read": false });
        let mut found: Vec<_> = found
            .iter()
            .map(|message| (message.get_i64("seq").unwrap(), message.get_str("text").unwrap()))
            .map(|(seq, text)| (seq, text.to_owned()))
            .collect();
        found.sort();
        found.into_iter().map(|(_, text)| text).collect::<Vec<_>>()
    };
    let becomes = |of: &str, expected: &[&str]| {
        wait_until(SOON, &format!("unread of {of}: {expected:?}"), || {
            (unread(of) == expected).then_some(())
        });
    };
    becomes("bob", &["one", "two", "three"]);

    bob.resume(vec![]);
    let conversation = bob.until("the messages", |message| match message {
        Reply::Push { runs, .. } => runs.last().map(|run| run.conversation),
        _ => None,
    });
    let read = |bob: &mut Raw, read| {
        let mark = MarkEntry { conversation, user: None, delivered: Seq(3), read: Seq(read) };
        bob.send(&Request::Mark(vec![mark]));
    };
    read(&mut bob, 2);
    becomes("bob", &["three"]);
    let cursor = documents.find("cursors", doc! { "user_name": "bob" }).remove(0);
    let number = |field: &str| cursor.get_i64(field).unwrap();
    assert_eq!((number("delivered"), number("read")), (3, 2));
    assert_eq!(documents.find("messages", doc! { "to": "bob", "read": true }).len(), 2);

    read(&mut bob, 3);
    becomes("bob", &[]);
    alice.send("bob", &["four"]);
    becomes("bob", &["four"]);
    assert_eq!(unread("alice"), [""; 0], "her own messages are none that she has to read");
}

/// A user who has just registered.
fn hello(cluster: &Cluster, name: &str) -> Raw {
    let mut raw = Raw::connect(cluster.address(1), DeviceId([1; 16]));
    raw.register(name, "a long password");
    raw
}
