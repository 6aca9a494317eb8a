//! The state becomes durable by itself, but never before its entries are in this node's log.

use crate::testing::Database;
use rustchat_chat::ids::NodeId;
use rustchat_store::prelude::*;
use rustchat_store::samples::{Sample, append, take};
use rustchat_testing::wait::wait_until;
use std::time::Duration;

/// Longer than the interval of lease renewals, which also store the committed index.
const BEATS: Duration = Duration::from_millis(1500);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn the_flushed_state_and_the_committed_index_wait_for_the_log() {
    let database = Database::fresh();
    let store = database.open(NodeId(1)).await.unwrap();
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    store.persist().await.unwrap();
    let before = store.checkpoint();
    let step = sample.send(&["not in the log yet"]);
    let id = step.entry.id;
    store.commit(step.checkpoint.clone(), step.writes, step.rows).await.unwrap();
    store.save_committed(Some(id)).await.unwrap();
    assert_eq!(store.checkpoint(), step.checkpoint, "readers see it");
    let flushed = tokio::time::timeout(BEATS, store.persist()).await;
    assert!(flushed.is_err(), "the state is ahead of the log: {flushed:?}");

    // The process ends here and is started again.
    drop(store);
    database.declare_free().await;
    let store = database.open(NodeId(1)).await.unwrap();
    assert_eq!(store.checkpoint(), before);
    let last = store.bounds().last;
    assert!(store.committed() <= last, "{:?} is not in a log up to {last:?}", store.committed());

    let again = step.entry.clone();
    append(&store, vec![again]).await.unwrap();
    let mut sample = Sample::new();
    sample.found();
    let step = sample.send(&["not in the log yet"]);
    store.commit(step.checkpoint.clone(), step.writes, step.rows).await.unwrap();
    store.persist().await.unwrap();
    store.close().await.unwrap();
    assert_eq!(database.open(NodeId(1)).await.unwrap().checkpoint(), step.checkpoint);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn an_idle_store_makes_its_last_entry_durable() {
    let database = Database::fresh();
    let store = database.open(NodeId(1)).await.unwrap();
    take(&store, Sample::new().found()).await.unwrap();
    let last = store.checkpoint();
    let is_flushed = || store.flush.state.flushed() == last.applied.map(|id| id.index);
    wait_until(Duration::from_secs(30), "a flush", || is_flushed().then_some(()));
    drop(store);
    database.declare_free().await;
    assert_eq!(database.open(NodeId(1)).await.unwrap().checkpoint(), last);
}
