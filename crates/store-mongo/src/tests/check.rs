//! The check of a stopped server's database.

use crate::inspect::open_stopped;
use crate::testing::{Database, doc};
use rustchat_chat::ids::NodeId;
use rustchat_store::StoreError;
use rustchat_store::check::check;
use rustchat_store::conformance::check::{Scenario, is_found_consistent, shows_nothing_deleted};
use rustchat_store::prelude::*;
use rustchat_store::samples::{Sample, take};
use std::io;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_database_is_found_consistent_and_replayed() {
    let database = Database::fresh();
    let store = database.open(NodeId(1)).await.unwrap();
    is_found_consistent(store, move || open_stopped(&database.location(NodeId(1)))).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn deleted_texts_in_a_database_are_not_missed() {
    let database = Database::fresh();
    let store = database.open(NodeId(1)).await.unwrap();
    shows_nothing_deleted(store, move || open_stopped(&database.location(NodeId(1)))).await;
}

/// Edits that someone may make in a database, and the inconsistency that the check must report.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn inconsistencies_in_a_database_are_found() {
    let edits = [
        ("log", doc! { "_id": 2_i64 }, None, "entry"),
        ("messages", doc! { "text": "two" }, None, "seq"),
        ("hashes", doc! { "_id": 9_i64 }, None, "hash"),
        ("applied", doc! {}, Some(doc! { "hash": "00".repeat(32) }), "hash"),
        ("messages", doc! { "text": "two" }, Some(doc! { "text": "forged" }), "messages"),
        ("users", doc! { "name": "bob" }, Some(doc! { "name": "eve" }), "state"),
        ("exports", doc! { "position": 1_i64 }, None, "predecessor"),
        ("exports", doc! { "position": 3_i64 }, None, "link 1 ends at position 2, not 3"),
        ("exports", doc! { "position": 2_i64 }, Some(doc! { "from": "eve" }), "another hash"),
        ("exports", doc! { "position": 3_i64 }, Some(doc! { "before": "00".repeat(32) }), "hash"),
        ("links", doc! {}, Some(doc! { "imported": 7_i64 }), "state"),
        ("conversations", doc! { "trail.count": 2_i64 }, Some(doc! { "trail": [] }), "state"),
        ("devices", doc! {}, Some(doc! { "token_hash": "00".repeat(32) }), "state"),
        ("rooms", doc! { "name": "#ops" }, Some(doc! { "topic": "forged" }), "state"),
        ("rooms", doc! { "name": "#ops" }, None, "unknown room"),
        ("members", doc! { "user_name": "bob" }, Some(doc! { "role": "owner" }), "state"),
        ("members", doc! { "user_name": "bob" }, None, "state"),
        ("messages", doc! { "note": "joined" }, None, "predecessor"),
        ("messages", doc! { "text": "@bob look" }, Some(doc! { "from": "eve" }), "messages"),
    ];
    for (collection, filter, change, found) in edits {
        let database = Database::fresh();
        let store = database.open(NodeId(1)).await.unwrap();
        let story = Scenario::written_to(&store).await;
        drop(store);
        database.edit(collection, filter.clone(), change.clone()).await;
        let location = database.location(NodeId(1));
        let report = tokio::task::spawn_blocking(move || story.check(&*open_stopped(&location)?))
            .await
            .unwrap();
        // Unreadable data is reported as an error, anything else as an inconsistency.
        let broken = report
            .map_or_else(|error| Some(error.to_string()), |report| report.broken)
            .unwrap_or_else(|| panic!("{collection} {filter} changed by {change:?} is not found"));
        assert!(broken.contains(found), "{collection} {filter}: {broken}");
    }
}

/// The newer format is in the cluster's document, or only among the rows of the last flush.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_newer_database_with_unreadable_documents_is_not_called_damaged() {
    for is_pending in [false, true] {
        let database = Database::fresh();
        let mut sample = Sample::new();
        let store = database.open(NodeId(1)).await.unwrap();
        take(&store, sample.found()).await.unwrap();
        store.close().await.unwrap();
        if is_pending {
            let meta = sample.newer_rows().remove(0);
            let binary = |bytes: &[u8]| mongodb::bson::Binary {
                subtype: mongodb::bson::spec::BinarySubtype::Generic,
                bytes: bytes.to_vec(),
            };
            let meta = doc! { "table": 1, "key": binary(&meta.key), "value": binary(&meta.value) };
            let pending = doc! { "pending": [meta, { "table": 99 }] };
            database.edit("applied", doc! {}, Some(pending)).await;
        } else {
            let newer = doc! { "format": 999, "registration": "by lottery" };
            database.edit("cluster", doc! {}, Some(newer)).await;
        }
        let location = database.location(NodeId(1));
        let look =
            move || check(&*open_stopped(&location)?, &mut io::sink(), &|_| Ok((0, vec![])), false);
        let checked = tokio::task::spawn_blocking(look).await.unwrap();
        assert!(matches!(checked, Err(StoreError::NewerFormat(_))), "{checked:?}");
        assert!(matches!(database.open(NodeId(1)).await, Err(StoreError::NewerFormat(_))));
    }
}
