//! Every store keeps, copies and removes the chunks of files like messages.

use super::Backend;
use super::compare::{exported, same};
use super::retention::sweep;
use crate::Removals;
use crate::memory::Memory;
use crate::samples::{ALL_SEQS, Sample, chunks, noise, seqs, take, take_all};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::limits::FILE_CHUNK;

const CHUNK: usize = FILE_CHUNK as usize;

pub async fn chunks_come_in_pages_and_survive_a_restart(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    let data = noise(1, 23 * CHUNK + 5);
    take(&*store, sample.found()).await.unwrap();
    // The rows have the seqs 1 to 10, 11 to 22, and the rest.
    take_all(&*store, sample.send_file(&data, 12)).await;
    let store = backend.reopen(store).await;
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<_>>());
    let id = sample.shelf(1).id;
    for (wanted, bytes, from, to) in [
        (ALL_SEQS, usize::MAX, 0, 24),
        (ALL_SEQS, 1, 0, 10),
        (seqs(10, 11), usize::MAX, 0, 22),
        (seqs(21, 22), usize::MAX, 10, 22),
        (seqs(24, 24), 1, 22, 24),
    ] {
        let page = chunks(store.history(id, wanted, bytes).await.unwrap());
        assert!(page.concat() == data[from * CHUNK..data.len().min(to * CHUNK)], "{wanted:?}");
    }
    let page = store.export(None, LogIndex::MAX, CHUNK).await.unwrap().unwrap();
    assert_eq!(page.last.index, LogIndex(1), "chunks count towards the size of a page");
}

pub async fn removed_files_are_gone(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    let kept = noise(3, 100);
    take(&*store, sample.found()).await.unwrap();
    take_all(&*store, sample.send_file(&noise(1, CHUNK + 1), 1)).await;
    let id = sample.shelf(1).id;
    take(&*store, sample.delete(1)).await.unwrap();
    take_all(&*store, sample.replace_file(&noise(2, 100), &kept)).await;
    let removals = Removals::of(&sample.state);
    let before = exported(&*store, None).await;
    sweep(&*store, &sample).await;
    let store = backend.reopen(store).await;
    let page = store.history(id, ALL_SEQS, usize::MAX).await.unwrap();
    assert_eq!(chunks(page), ["deleted".into(), kept]);
    let after = exported(&*store, None).await;
    assert_eq!(removals.swept(before.clone()).unwrap(), after);
    let [before, after] = [before, after].map(|rows| {
        rows.into_iter().filter_map(|row| removals.comparable(row).unwrap()).collect::<Vec<_>>()
    });
    assert_eq!(before, after);
}

pub async fn files_arrive_with_a_snapshot(backend: &dyn Backend) {
    let source = Memory::new(NodeId(2));
    let target = backend.open().await;
    let mut sample = Sample::new();
    take(&source, sample.found()).await.unwrap();
    for replaces_all in [false, true] {
        take_all(&source, sample.send_file(&noise(replaces_all.into(), CHUNK + 1), 1)).await;
        target.begin_import(replaces_all).await.unwrap();
        target.import(exported(&source, None).await).await.unwrap();
        target.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
        same(&source, &*target, &sample).await;
    }
}
