//! Tests of fault injection.

use super::*;
use crate::StoreError;
use crate::disk::DiskSpace;
use crate::prelude::*;
use crate::record::{LogId, Vote};
use crate::samples::{Sample, append, entry, take};
use rand::SeedableRng;
use rand::rngs::StdRng;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId, SeqRange};
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::oneshot;

#[tokio::test]
async fn held_syncs_come_in_order_when_released() {
    let store = Arc::new(Memory::new(NodeId(1)));
    store.hold_syncs();
    let (done, mut wait) = tokio::sync::mpsc::channel(10);
    for index in 0..3 {
        let done = done.clone();
        let call = Box::new(move |result: Result<(), StoreError>| {
            result.unwrap();
            done.try_send(index).unwrap();
        });
        store.append(vec![entry(1, index)], call).await.unwrap();
    }
    let voter = Arc::clone(&store);
    let vote = Vote { term: 2, node: RaftId(1), committed: false };
    let voted = tokio::spawn(async move { voter.save_vote(vote).await });
    tokio::task::yield_now().await;
    assert!(wait.try_recv().is_err() && !voted.is_finished(), "nothing is durable yet");
    assert_eq!(store.bounds().last, Some(LogId { term: 1, index: LogIndex(2) }), "but readable");
    store.release_syncs();
    voted.await.unwrap().unwrap();
    for index in 0..3 {
        assert_eq!(wait.recv().await, Some(index));
    }
}

#[tokio::test]
async fn an_injected_fault_fails_all_later_writes() {
    let store = Memory::new(NodeId(1));
    append(&store, vec![entry(1, 0)]).await.unwrap();
    store.fail_next_append();
    assert!(append(&store, vec![entry(1, 1)]).await.is_err());
    assert!(append(&store, vec![entry(1, 2)]).await.is_err());
    assert!(store.persist().await.is_err());

    let store = Memory::new(NodeId(1));
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    let before = store.checkpoint();
    store.fail_next_commit();
    assert!(take(&store, sample.send(&["lost"])).await.is_err());
    assert_eq!(store.checkpoint(), before, "nothing of it is visible");
    assert!(take(&store, sample.send(&["later"])).await.is_err());
}

#[tokio::test]
async fn while_it_is_unavailable_nothing_becomes_durable_and_nothing_is_kept() {
    let store = Memory::new(NodeId(1));
    append(&store, vec![entry(1, 0)]).await.unwrap();
    store.hold_syncs();
    let (done, result_of_sync) = oneshot::channel();
    let call = Box::new(move |result| drop(done.send(result)));
    store.append(vec![entry(1, 1)], call).await.unwrap();
    store.set_unavailable(true);
    let gone = |result| matches!(result, Err(StoreError::Unavailable(_)));
    assert!(gone(result_of_sync.await.unwrap()), "the held one fails");
    assert!(gone(append(&store, vec![entry(1, 2)]).await));
    assert_eq!(store.read(LogIndex(2), LogIndex(3)).await.unwrap().len(), 1, "but it can be read");
    assert!(gone(store.save_vote(Vote::default()).await) && gone(store.persist().await));
    assert!(matches!(store.failed().await, StoreError::Unavailable(_)));
    store.set_unavailable(false);
    store.release_syncs();
    assert_eq!(store.bounds().last, Some(LogId { term: 1, index: LogIndex(1) }));
    append(&store, vec![entry(1, 2)]).await.unwrap();
    assert!(store.vote().is_none() && store.owns_data());
    store.set_taken_over(true);
    assert!(!store.owns_data());
}

#[tokio::test]
async fn a_crash_loses_any_suffix_of_what_was_not_synced() {
    let store = Memory::new(NodeId(1));
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    store.persist().await.unwrap();
    store.hold_syncs();
    let step = sample.send(&["unsynced"]);
    store.append(vec![step.entry], Box::new(Result::unwrap)).await.unwrap();
    let mut commit = store.commit(step.checkpoint, step.writes, step.rows);
    tokio::select! {
        biased;
        _ = &mut commit => panic!("a commit waits for its entry"),
        () = store.sync_wanted() => store.sync_held(),
    }
    store.append(vec![entry(1, 2), entry(1, 3)], Box::new(drop)).await.unwrap();
    commit.await.unwrap();
    let found = |store: &Memory| {
        let applied = store.checkpoint().applied.unwrap().index.0;
        assert_eq!(store.contains_bytes(b"unsynced"), applied == 1);
        (applied, store.bounds().last.unwrap().index.0)
    };
    let rng = &mut StdRng::seed_from_u64(1);
    let outcomes: BTreeSet<_> = (0..200).map(|_| found(&store.crash(rng))).collect();
    assert_eq!(Vec::from_iter(outcomes), [(0, 1), (0, 2), (0, 3), (1, 1), (1, 2), (1, 3)]);
    assert_eq!(found(&store.reopen()), (1, 3));
}

#[test]
fn the_free_space_sets_the_level_and_outlasts_a_restart() {
    let store = Memory::new(NodeId(1));
    let level = |store: &Memory| store.disk().unwrap().1;
    assert_eq!(level(&store), DiskSpace::Enough);
    store.set_free_bytes(0);
    assert_eq!([level(&store), level(&store.reopen())], [DiskSpace::Spent; 2]);
}

#[tokio::test]
async fn writes_use_up_a_disk_with_a_size() {
    let store = Memory::new(NodeId(1));
    store.set_size(1 << 20);
    let free = || store.disk().unwrap().0.free;
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    let before = free();
    let text = "x".repeat(5000);
    take(&store, sample.send(&[&text])).await.unwrap();
    assert!(before - free() >= 10_000, "it is in the journal and in a table");

    store.set_free_bytes(0);
    assert!(take(&store, sample.send(&[&text])).await.is_err());
    assert!(store.ran_out_of_space());
    assert!(matches!(store.close().await, Err(StoreError::Unavailable(_))));
    store.set_free_bytes(u64::MAX);
    store.persist().await.unwrap();
    assert!(!store.ran_out_of_space());
}

#[tokio::test]
async fn damage_fails_reads_until_its_row_is_replaced() {
    let store = Memory::new(NodeId(1));
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    take(&store, sample.send(&["old"])).await.unwrap();
    let copy = store.export(None, LogIndex(u64::MAX), usize::MAX).await.unwrap().unwrap();
    let (id, seq) = store.damage_a_row(&mut StdRng::seed_from_u64(1), |_| true).unwrap();
    let seqs = SeqRange::new(seq, seq);
    let store = store.reopen();
    assert!(store.inspect(id, seqs).is_none() && !store.has_known_damage());
    assert!(matches!(store.history(id, seqs, 1).await, Err(StoreError::Damaged(_))));
    assert!(store.has_known_damage());
    store.adopt(copy.rows).await.unwrap();
    assert!(!store.is_damaged() && !store.has_known_damage());
}
