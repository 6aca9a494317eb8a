//! Writes that were given up, or whose answer was lost, arrive after newer ones; and slow
//! connections.

use crate as mongo;
use crate::testing::{Database, doc};
use bytes::Bytes;
use mongodb::bson::Document;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::messages::Body;
use rustchat_store::Store;
use rustchat_store::prelude::*;
use rustchat_store::record::{LogEntry, LogId, Vote};
use rustchat_store::samples::{Sample, append, entry, seqs, take, take_all, texts};

/// Every write (vote, end of the log, truncation, purge, checkpoints, documents) arrives again
/// after newer ones, in the original order and in others.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_repeated_write_does_not_undo_a_newer_one() {
    for seed in 0..4 {
        let (database, line) = Database::behind_proxy();
        line.keep();
        let store = database.open_patiently().await;
        let mut sample = Sample::new();
        take(&store, sample.found()).await.unwrap();
        take(&store, sample.send(&["one", "two"])).await.unwrap();
        store.save_vote(Vote { term: 3, node: RaftId(1), committed: false }).await.unwrap();
        append(&store, (2..6).map(|index| entry(1, index)).collect()).await.unwrap();
        store.truncate(LogIndex(2)).await.unwrap();
        sample.term = 4;
        take(&store, sample.read_by_bob(1)).await.unwrap();
        store.persist().await.unwrap();
        let vote = Vote { term: 4, node: RaftId(2), committed: true };
        store.save_vote(vote).await.unwrap();
        take(&store, sample.send(&["three"])).await.unwrap();
        take(&store, sample.read_by_bob(2)).await.unwrap();
        store.persist().await.unwrap();
        let log = store.read(LogIndex(0), LogIndex(99)).await.unwrap();

        assert!(line.again(seed) > 10);
        store.close().await.unwrap();
        let store = database.open_patiently().await;
        assert_eq!(store.vote(), Some(vote), "order {seed}");
        assert_eq!(store.read(LogIndex(0), LogIndex(99)).await.unwrap(), log, "order {seed}");
        assert_eq!(store.checkpoint(), sample.checkpoint, "order {seed}");
        assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<_>>());
        assert_eq!(unread(&database).await, ["three"], "order {seed}");
        store.close().await.unwrap();
    }
}

/// The texts of messages that the documents show as unread by bob.
async fn unread(database: &Database) -> Vec<String> {
    let client = mongodb::Client::with_uri_str(&database.url).await.unwrap();
    let messages = client.default_database().unwrap().collection::<Document>("messages");
    let mut found = messages.find(doc! { "to": "bob", "read": false }).await.unwrap();
    let mut texts = Vec::new();
    while found.advance().await.unwrap() {
        texts.push(found.deserialize_current().unwrap().get_str("text").unwrap().to_owned());
    }
    texts
}

/// Writes of a history that a snapshot has replaced arrive late.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_replaced_history_does_not_come_back() {
    let (database, line) = Database::behind_proxy();
    line.keep();
    let store = database.open_patiently().await;
    let mut other = Sample::new();
    take(&store, other.found()).await.unwrap();
    take(&store, other.send(&["another", "history", "and", "longer"])).await.unwrap();
    take(&store, other.read_by_bob(4)).await.unwrap();
    store.persist().await.unwrap();

    let source = rustchat_store::memory::Memory::new(NodeId(2));
    let mut sample = Sample::new();
    sample.term = 2;
    take(&source, sample.found()).await.unwrap();
    take(&source, sample.send(&["one", "two"])).await.unwrap();
    let rows = source.export(None, LogIndex::MAX, 1 << 20).await.unwrap().unwrap().rows;
    store.begin_import(true).await.unwrap();
    store.import(rows).await.unwrap();
    store.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
    store.purge(sample.checkpoint.applied.unwrap()).await.unwrap();
    line.again(0);

    let conversation = sample.conversation();
    let page = async |store: &dyn Store| {
        texts(store.history(conversation, seqs(1, 99), 1 << 20).await.unwrap())
    };
    let own =
        |all: &[&str]| (1..).zip(all.iter().map(|text| (*text).to_owned())).collect::<Vec<_>>();
    assert_eq!(page(&store).await, own(&["one", "two"]));
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<_>>());
    // New messages take the positions of the late ones.
    take(&store, sample.send(&["three", "four", "five"])).await.unwrap();
    store.close().await.unwrap();
    let store = database.open_patiently().await;
    assert_eq!(page(&store).await, own(&["one", "two", "three", "four", "five"]));
    assert_eq!(store.checkpoint(), sample.checkpoint);
    store.close().await.unwrap();
}

/// A version without write numbers has used the database in between; the documents that it wrote
/// are valid.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn documents_without_write_numbers_are_valid() {
    let database = Database::fresh();
    let store = database.open_patiently().await;
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    store.begin_import(true).await.unwrap();
    store.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
    take(&store, sample.send(&["one", "two"])).await.unwrap();
    store.close().await.unwrap();

    // Simulates that version, which takes over the database and rewrites all documents without
    // numbers.
    let client = mongodb::Client::with_uri_str(&database.url).await.unwrap();
    let all = client.default_database().unwrap();
    for name in ["messages", "hashes", "users", "devices", "conversations", "sends", "cluster"] {
        let forget = doc! { "$unset": { "written": "" } };
        all.collection::<Document>(name).update_many(doc! {}, forget).await.unwrap();
    }
    for name in ["node", "applied"] {
        let next = doc! { "$inc": { "epoch": 1_i64 } };
        all.collection::<Document>(name).update_many(doc! {}, next).await.unwrap();
    }
    let store = database.open_patiently().await;
    let page = store.history(sample.conversation(), seqs(1, 99), 1 << 20).await.unwrap();
    assert_eq!(texts(page).len(), 2);
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<_>>());
    take(&store, sample.send(&["three"])).await.unwrap();
    store.close().await.unwrap();
}

/// A node that rejoins in the same database is not affected by late writes of its predecessors.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn late_writes_do_not_touch_a_node_that_rejoins() {
    let (database, line) = Database::behind_proxy();
    line.keep();
    for life in 1..5 {
        let store = database.open_patiently().await;
        line.again(life);
        assert_eq!(
            (store.checkpoint().applied, store.bounds().last, store.vote()),
            (None, None, None)
        );
        store.close().await.unwrap();
        let store = database.open_patiently().await;
        assert_eq!(
            (store.checkpoint().applied, store.bounds().last, store.vote()),
            (None, None, None)
        );
        assert_eq!(store.load().await.unwrap(), []);
        let mut sample = Sample::new();
        sample.term = life;
        take(&store, sample.found()).await.unwrap();
        take(&store, sample.send(&["one", "two"])).await.unwrap();
        store.save_vote(Vote { term: life, node: RaftId(1), committed: false }).await.unwrap();
        line.again(0);
        store.close().await.unwrap();
        let store = database.open_patiently().await;
        assert_eq!(
            (store.checkpoint(), store.bounds().last),
            (sample.checkpoint.clone(), sample.checkpoint.applied)
        );
        assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<_>>());
        store.close().await.unwrap();
        assert!(crate::aside::move_aside(&database.location(NodeId(1))).await.unwrap().is_some());
    }
}

/// The data takes longer to transfer than the timeout of one attempt.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_slow_connection_delays_a_start_and_does_not_prevent_it() {
    const LARGE: usize = 60_000;
    let (database, line) = Database::behind_proxy();
    let store = database.open_patiently().await;
    let large = |index: u64| LogEntry {
        id: LogId { term: 1, index: LogIndex(index) },
        payload: Bytes::from(vec![index as u8; LARGE]),
    };
    let entries: Vec<LogEntry> = (0..50).map(large).collect();
    append(&store, entries.clone()).await.unwrap();
    store.close().await.unwrap();

    // 3 MB at 1 MB a second.
    line.slow(Some(1_000_000));
    let store = database.open_patiently().await;
    assert_eq!(store.read(LogIndex(0), LogIndex(99)).await.unwrap(), entries);
    line.slow(None);
    store.close().await.unwrap();
}

/// The edits have 6 MB, which takes longer than all attempts of one query together.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_message_with_many_long_edits_is_deleted_over_a_slow_connection() {
    let (database, line) = Database::behind_proxy();
    let store = database.open_patiently().await;
    let mut sample = Sample::new();
    take_all(&store, sample.secrets()).await;
    let edits = vec![Body::edit("x".repeat(15_000), sample.message(2)); 10];
    take_all(&store, (0..40).map(|_| sample.send_bodies(edits.clone())).collect()).await;
    store.persist().await.unwrap();
    line.slow(Some(500_000));
    take(&store, sample.send_bodies(vec![Body::deletion(sample.message(2))])).await.unwrap();
    line.slow(None);
    let all = texts(store.history(sample.conversation(), seqs(4, 999), 1 << 20).await.unwrap());
    assert_eq!(all.iter().filter(|(_, text)| text == "deleted").count(), 401);
    store.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_snapshot_does_not_validate_the_documents_of_an_interrupted_flush() {
    let database = Database::fresh();
    let store = database.open_patiently().await;
    let mut sample = Sample::new();
    take_all(&store, vec![sample.found(), sample.send(&["valid"])]).await;
    store.persist().await.unwrap();
    let rows = sample.send(&["secret"]).rows;
    let unfinished = mongo::batches::MessageBatches::of(rows.iter(), None).next().unwrap();
    store.flush.put_messages(unfinished.unwrap()).await.unwrap();
    store.begin_import(false).await.unwrap();
    store.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
    let all = texts(store.history(sample.conversation(), seqs(1, 9), 1 << 20).await.unwrap());
    assert_eq!(all, [(1, "valid".into())]);
    store.close().await.unwrap();
}
