//! Copies and removals of slots that were interrupted within the documents of one entry, or whose
//! writes arrive late.

use crate::Mongo;
use crate::fields::MESSAGES;
use crate::testing::{Database, doc};
use bytes::Bytes;
use rustchat_chat::ids::{LogIndex, NodeId, Seq};
use rustchat_chat::messages::Body;
use rustchat_chat::shards::Slots;
use rustchat_store::StoreError;
use rustchat_store::prelude::*;
use rustchat_store::samples::{Sample, seqs, shed_all, take, take_all, texts};
use rustchat_store::shards::Adoption;

/// A store with the rows `a b`, `c d` and `e`, whose server holds these slots. Bob has read `c`.
async fn filled(database: &Database, held: Slots) -> (Mongo, Sample) {
    let store = database.open(NodeId(1)).await.unwrap();
    let mut sample = Sample::new();
    let mut steps = vec![sample.found(), sample.send(&["a", "b"]), sample.send(&["c", "d"])];
    steps.extend([sample.send(&["e"]), sample.read_by_bob(3), sample.shard(held)]);
    take_all(&store, steps).await;
    store.load().await.unwrap();
    (store, sample)
}

async fn values(store: &Mongo, sample: &Sample) -> Result<Vec<(Seq, Bytes)>, StoreError> {
    store.history(sample.conversation(), seqs(1, 5), 1 << 20).await
}

async fn tear(store: &Mongo) {
    store.flush.db.delete(MESSAGES, vec![doc! { "seq": { "$in": [1, 4] } }]).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_part_of_a_row_is_damage_in_a_held_slot() {
    let (store, sample) = filled(&Database::fresh(), Slots::ALL).await;
    tear(&store).await;
    assert!(matches!(values(&store, &sample).await, Err(StoreError::Damaged(_))));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn parts_of_rows_are_completed_or_dropped() {
    let (store, mut sample) = filled(&Database::fresh(), Slots::NONE).await;
    let copy = values(&store, &sample).await.unwrap();
    tear(&store).await;
    store.export(None, LogIndex(9), 1 << 20).await.unwrap();
    let deletion = Body::deletion(sample.message(2));
    take(&store, sample.send_bodies(vec![deletion])).await.unwrap();
    assert!(
        Adoption::begin(&store).await.write(sample.conversation(), copy, Seq::ZERO).await.unwrap()
    );
    let found = texts(values(&store, &sample).await.unwrap()).into_iter().map(|(_, text)| text);
    assert_eq!(found.collect::<Vec<_>>(), ["a", "deleted", "c", "d", "e"]);
    let read = store.flush.db.find(MESSAGES, doc! { "to": "bob", "read": true }).await.unwrap();
    assert_eq!(read.len(), 3);

    tear(&store).await;
    shed_all(&store, &sample.state, Slots::NONE).await.unwrap();
    assert_eq!(store.flush.db.find(MESSAGES, doc! {}).await.unwrap().len(), 1, "the deletion");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_late_removal_spares_a_slot_that_came_back() {
    let (database, line) = Database::behind_proxy();
    let (store, sample) = filled(&database, Slots::NONE).await;
    let copy = values(&store, &sample).await.unwrap();
    let documents = store.flush.db.find(MESSAGES, doc! {}).await.unwrap();
    line.keep();
    shed_all(&store, &sample.state, Slots::NONE).await.unwrap();
    // The old documents are there, as if the removal were still on its way.
    store.flush.db.insert(MESSAGES, documents).await.unwrap();
    let adoption = Adoption::begin(&store).await;
    assert!(adoption.write(sample.conversation(), copy.clone(), Seq::ZERO).await.unwrap());
    for seed in 0..8 {
        assert!(line.again(seed) > 0);
        assert_eq!(values(&store, &sample).await.unwrap(), copy, "order {seed}");
    }
}
