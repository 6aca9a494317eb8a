//! The log and the vote, as every store must keep them.

use super::Backend;
use crate::Store;
use crate::record::{LogBounds, LogEntry, LogId, Vote};
use crate::samples::{EAST, Sample, append, entry, receive, take};
use rustchat_chat::ids::{LogIndex, RaftId};
use std::sync::mpsc;

fn id(term: u64, index: u64) -> LogId {
    LogId { term, index: LogIndex(index) }
}

fn entries(term: u64, range: std::ops::Range<u64>) -> Vec<LogEntry> {
    range.map(|index| entry(term, index)).collect()
}

pub async fn a_fresh_store_is_empty(backend: &dyn Backend) {
    let store = backend.open().await;
    assert_eq!(store.bounds(), LogBounds::default());
    assert_eq!((store.vote(), store.committed()), (None, None));
    assert_eq!(store.checkpoint().applied, None);
    assert_eq!(store.read(LogIndex(0), LogIndex(10)).await.unwrap(), []);
    assert_eq!(store.load().await.unwrap(), []);
    assert_eq!(store.log_bytes(), 0);
    assert!(store.export(None, LogIndex::MAX, 1000).await.unwrap().is_none());
    assert_eq!(store.exports(EAST, 1, 1000).await.unwrap(), []);
    store.truncate(LogIndex(0)).await.unwrap();
}

pub async fn entries_are_read_back_in_order(backend: &dyn Backend) {
    let store = backend.open().await;
    append(&*store, entries(1, 0..5)).await.unwrap();
    append(&*store, entries(2, 5..8)).await.unwrap();
    assert!(store.log_bytes() > 0);
    let all: Vec<_> = entries(1, 0..5).into_iter().chain(entries(2, 5..8)).collect();
    let reads_all = async |store: &dyn Store| {
        assert_eq!(store.read(LogIndex(0), LogIndex(100)).await.unwrap(), all);
        assert_eq!(store.read(LogIndex(3), LogIndex(6)).await.unwrap(), all[3..6]);
        assert_eq!(store.read(LogIndex(6), LogIndex(6)).await.unwrap(), []);
        assert_eq!(store.read(LogIndex(8), LogIndex(9)).await.unwrap(), []);
        assert_eq!(store.bounds(), LogBounds { purged: None, last: Some(id(2, 7)) });
    };
    reads_all(&*store).await;
    let store = backend.reopen(store).await;
    reads_all(&*store).await;
    let drop_it = || Box::new(|_| ());
    assert!(store.append(entries(2, 9..10), drop_it()).await.is_err(), "a gap");
    assert!(store.append(entries(1, 8..9), drop_it()).await.is_err(), "an older term");
}

pub async fn a_truncated_log_accepts_appends(backend: &dyn Backend) {
    let store = backend.open().await;
    append(&*store, entries(1, 0..10)).await.unwrap();
    store.truncate(LogIndex(10)).await.unwrap();
    store.truncate(LogIndex(500)).await.unwrap();
    assert_eq!(store.bounds().last, Some(id(1, 9)));
    store.truncate(LogIndex(4)).await.unwrap();
    assert_eq!(store.bounds().last, Some(id(1, 3)));
    append(&*store, entries(2, 4..6)).await.unwrap();
    let store = backend.reopen(store).await;
    let all: Vec<_> = entries(1, 0..4).into_iter().chain(entries(2, 4..6)).collect();
    assert_eq!(store.read(LogIndex(0), LogIndex(100)).await.unwrap(), all);
    store.truncate(LogIndex(0)).await.unwrap();
    assert_eq!(store.bounds(), LogBounds::default());
    append(&*store, entries(3, 0..2)).await.unwrap();
    let store = backend.reopen(store).await;
    assert_eq!(store.read(LogIndex(0), LogIndex(100)).await.unwrap(), entries(3, 0..2));
}

pub async fn a_purged_log_accepts_appends(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take(&*store, sample.found()).await.unwrap();
    for n in 1..10 {
        take(&*store, sample.send(&[&n.to_string()])).await.unwrap();
    }
    store.purge(id(1, 3)).await.unwrap();
    store.purge(id(1, 2)).await.unwrap();
    assert_eq!(store.bounds(), LogBounds { purged: Some(id(1, 3)), last: Some(id(1, 9)) });
    assert_eq!(store.read(LogIndex(0), LogIndex(100)).await.unwrap(), entries(1, 4..10));
    let store = backend.reopen(store).await;
    assert_eq!(store.read(LogIndex(0), LogIndex(100)).await.unwrap(), entries(1, 4..10));
    store.truncate(LogIndex(0)).await.unwrap();
    assert_eq!(store.bounds().last, Some(id(1, 3)), "what is purged is never cut");
}

pub async fn the_vote_is_kept(backend: &dyn Backend) {
    let store = backend.open().await;
    for (term, committed) in [(1, false), (1, true), (7, false)] {
        let vote = Vote { term, node: RaftId(1002), committed };
        store.save_vote(vote).await.unwrap();
        assert_eq!(store.vote(), Some(vote));
    }
    append(&*store, entries(7, 0..1)).await.unwrap();
    let store = backend.reopen(store).await;
    assert_eq!(store.vote(), Some(Vote { term: 7, node: RaftId(1002), committed: false }));
}

pub async fn the_committed_index_is_a_hint(backend: &dyn Backend) {
    let store = backend.open().await;
    append(&*store, entries(1, 0..5)).await.unwrap();
    for committed in [Some(id(1, 2)), Some(id(1, 3)), None] {
        store.save_committed(committed).await.unwrap();
    }
    append(&*store, entries(1, 5..6)).await.unwrap();
    let store = backend.reopen(store).await;
    assert!(store.committed() <= Some(id(1, 3)));
}

pub async fn callbacks_come_in_order(backend: &dyn Backend) {
    let store = backend.open().await;
    let (done, wait) = mpsc::sync_channel(1000);
    for n in 0..200 {
        let done = done.clone();
        let on_durable = Box::new(move |result: Result<(), _>| {
            result.unwrap();
            done.send(n).unwrap();
        });
        store.append(entries(1, n..n + 1), on_durable).await.unwrap();
        assert_eq!(store.bounds().last, Some(id(1, n)), "readable on return");
    }
    for n in 0..200 {
        assert_eq!(receive(&wait, "a callback"), n);
    }
    assert!(store.syncs() >= 1);
}
