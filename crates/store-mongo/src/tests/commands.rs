//! Tests of the commands that the driver sends: every write waits for a majority's journal, none
//! needs a transaction, and few are needed for an acknowledgement.

use crate::Mongo;
use crate::fields::durable;
use crate::tap::is_beat;
use crate::testing::Database;
use mongodb::bson::{Document, doc};
use mongodb::event::EventHandler;
use mongodb::event::command::CommandEvent;
use parking_lot::Mutex;
use rustchat_chat::ids::LogIndex;
use rustchat_store::prelude::*;
use rustchat_store::samples::{Sample, append, entry, take};
use rustchat_testing::mongod::mongo_uri;
use std::sync::Arc;

const WRITES: [&str; 6] = ["insert", "update", "delete", "findAndModify", "createIndexes", "drop"];

pub(super) type Commands = Arc<Mutex<Vec<Document>>>;

/// Opens a store and records every command that it sends, except those that measure the disk.
pub(super) async fn watched(database: &Database) -> (Mongo, Commands) {
    let commands = Commands::default();
    let seen = Arc::clone(&commands);
    let handler = EventHandler::callback(move |event| {
        if let CommandEvent::Started(event) = event
            && event.command_name != "dbStats"
        {
            seen.lock().push(event.command);
        }
    });
    let store = database.open_with(|options| options.command_event_handler = Some(handler)).await;
    (store.unwrap(), commands)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn every_write_waits_for_a_majoritys_journal() {
    let client = mongodb::Client::with_uri_str(mongo_uri()).await.unwrap();
    let hello = client.database("admin").run_command(doc! { "hello": 1 }).await.unwrap();
    let (store, commands) = watched(&Database::fresh()).await;
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    take(&store, sample.send(&["one"])).await.unwrap();
    store.save_vote(Default::default()).await.unwrap();
    append(&store, vec![entry(1, 2)]).await.unwrap();
    store.truncate(LogIndex(2)).await.unwrap();
    store.begin_import(true).await.unwrap();
    store.import(vec![]).await.unwrap();
    store.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
    store.purge(sample.checkpoint.applied.unwrap()).await.unwrap();
    store.close().await.unwrap();
    let commands = commands.lock();
    let mut kinds = std::collections::BTreeSet::new();
    for command in commands.iter() {
        let name = command.keys().next().unwrap().as_str();
        assert!(!command.contains_key("startTransaction"), "{command}");
        assert_bounded(command);
        if WRITES.contains(&name) {
            kinds.insert(name.to_owned());
            let concern = command.get_document("writeConcern");
            assert_eq!(concern.ok(), Some(&durable(&hello)), "{command}");
        }
    }
    assert!(kinds.len() >= 4, "{kinds:?}");
}

/// Reads must have a limit. Updates and deletes must name the documents and the write number that
/// protects newer ones.
#[track_caller]
fn assert_bounded(command: &Document) {
    assert!(!command.contains_key("find") || command.contains_key("limit"), "{command}");
    for field in ["updates", "deletes"] {
        let all = command.get_array(field).map(Vec::as_slice).unwrap_or_default();
        for one in all {
            let filter = one.as_document().unwrap().get_document("q").unwrap();
            let numbered = filter.contains_key("written") || filter.contains_key("beat");
            assert!(numbered && filter.contains_key("_id"), "{command}");
        }
    }
}

/// An entry is acknowledged after two commands: one inserts the entry, one records how far the log
/// reaches.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn two_round_trips_make_an_entry_durable() {
    let (store, commands) = watched(&Database::fresh()).await;
    let mut sample = Sample::new();
    append(&store, vec![sample.found().entry]).await.unwrap();
    for _ in 0..5 {
        let step = sample.send(&["one", "two", "three"]);
        commands.lock().clear();
        append(&store, vec![step.entry]).await.unwrap();
        let sent = commands.lock();
        let sent: Vec<String> =
            sent.iter().filter(|c| !is_beat(c)).map(|c| c.keys().next().unwrap().clone()).collect();
        assert_eq!(sent, ["insert", "update"]);
    }
}

/// A hundred concurrent entries share round trips; each message is one document.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn writes_are_batched() {
    let (store, commands) = watched(&Database::fresh()).await;
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    store.persist().await.unwrap();
    commands.lock().clear();
    let count = 100;
    let each = ["a", "b", "c"];
    for _ in 0..count {
        let step = sample.send(&each);
        store.append(vec![step.entry], Box::new(|done| done.unwrap())).await.unwrap();
        store.commit(step.checkpoint, step.writes, step.rows).await.unwrap();
    }
    // The vote is queued after all appends.
    store.save_vote(Default::default()).await.unwrap();
    store.persist().await.unwrap();
    let commands = commands.lock();
    let of = |name: &str, collection: &str| {
        let all = commands.iter().filter(|c| c.get_str(name).is_ok_and(|of| of == collection));
        all.cloned().collect::<Vec<_>>()
    };
    let inserts = of("insert", "messages");
    let documents: usize = inserts.iter().map(|c| c.get_array("documents").unwrap().len()).sum();
    assert_eq!(documents, count * each.len());
    let log = of("insert", "log").len();
    assert!(log <= count / 2, "{log} inserts into the log for {count} entries");
    assert!(inserts.len() <= count / 2, "{} inserts of messages", inserts.len());
}

#[test]
fn only_a_standalone_server_is_not_asked_for_a_majority() {
    assert_eq!(durable(&doc! { "ismaster": true }), doc! { "w": 1, "j": true });
    for hello in
        [doc! { "setName": "rs0" }, doc! { "isreplicaset": true }, doc! { "msg": "isdbgrid" }]
    {
        assert_eq!(durable(&hello), doc! { "w": "majority", "j": true }, "{hello}");
    }
}
