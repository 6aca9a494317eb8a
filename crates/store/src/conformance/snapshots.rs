//! Snapshots, which every store must install alike.

use super::Backend;
use super::compare::{exported, filled, same};
use crate::StoreError;
use crate::memory::Memory;
use crate::samples::{ALL_SEQS, Sample, take, texts};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_wire::peer::export::ExportKey;

pub async fn a_snapshot_of_a_newer_format_is_refused(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take(&*store, sample.found()).await.unwrap();
    store.begin_import(true).await.unwrap();
    let refused = store.install(sample.clone().send(&["a"]).checkpoint, sample.newer_rows()).await;
    assert!(matches!(refused, Err(StoreError::NewerFormat(_))), "{refused:?}");
    let store = backend.reopen(store).await;
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<_>>());
}

pub async fn a_snapshot_adds_to_history(backend: &dyn Backend) {
    let source = Memory::new(NodeId(2));
    let target = backend.open().await;
    let mut sample = Sample::new();
    filled(&source, &mut sample, 0, 10).await;
    filled(&*target, &mut Sample::new(), 0, 10).await;
    let after = ExportKey::end_of(target.checkpoint().applied.unwrap().index);
    filled(&source, &mut sample, 10, 20).await;
    target.begin_import(false).await.unwrap();
    target.import(exported(&source, Some(after)).await).await.unwrap();
    target.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
    target.purge(sample.checkpoint.applied.unwrap()).await.unwrap();
    same(&source, &*target, &sample).await;
    assert!(target.hash_at(LogIndex(9)).await.unwrap().is_some(), "older hashes stay");
}

pub async fn a_snapshot_replaces_history(backend: &dyn Backend) {
    let source = Memory::new(NodeId(2));
    let target = backend.open().await;
    let mut sample = Sample::new();
    filled(&source, &mut sample, 0, 10).await;
    // The target has a different, longer history.
    let mut other = Sample::new();
    other.term = 2;
    filled(&*target, &mut other, 0, 40).await;
    sample.term = 9;
    filled(&source, &mut sample, 10, 12).await;
    for _ in 0..2 {
        target.begin_import(true).await.unwrap();
        target.import(exported(&source, None).await).await.unwrap();
    }
    let old = target.history(other.conversation(), ALL_SEQS, 1 << 20).await.unwrap();
    assert!(texts(old).len() > 30, "the old history stays until the new one is whole");
    target.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
    target.purge(sample.checkpoint.applied.unwrap()).await.unwrap();
    assert_eq!(target.bounds().last, sample.checkpoint.applied, "the other log is gone");
    same(&source, &*target, &sample).await;
    assert_eq!(target.hash_at(LogIndex(39)).await.unwrap(), None);
    let target = backend.reopen(target).await;
    same(&source, &*target, &sample).await;
}

pub async fn an_unfinished_snapshot_leaves_nothing(backend: &dyn Backend) {
    let source = Memory::new(NodeId(2));
    let target = backend.open().await;
    let mut sample = Sample::new();
    filled(&source, &mut sample, 0, 10).await;
    let mut mine = Sample::new();
    filled(&*target, &mut mine, 0, 3).await;
    let before = (target.checkpoint(), exported(&*target, None).await);
    target.begin_import(true).await.unwrap();
    target.import(exported(&source, None).await).await.unwrap();
    let target = backend.reopen(target).await;
    target.begin_import(false).await.unwrap();
    assert_eq!((target.checkpoint(), exported(&*target, None).await), before);
    filled(&*target, &mut mine, 3, 10).await;
    same(&source, &*target, &sample).await;
}
