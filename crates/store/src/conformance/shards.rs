//! Stores that hold a part of the history, compared with one that has all of it.

use super::Backend;
use super::compare::{catch_up, exported, same};
use super::deletions::check;
use super::search::word_filter;
use crate::history_row::HistoryRow;
use crate::memory::Memory;
use crate::samples::{
    ALL_SEQS, Sample, SampleEntry, device, seqs, shed_all, take, take_all, texts,
};
use crate::shards::{Adoption, Shed, filter_page, history_values, required_rows, shed};
use crate::{Removals, Store, Sweeper, clear_deleted, keeps_deleted_text};
use bytes::Bytes;
use rustchat_chat::ids::{ConversationId, LogIndex, NodeId, Seq};
use rustchat_chat::messages::Body;
use rustchat_chat::shards::{RANGE_MESSAGES, Slots, slot_of};
use std::sync::Arc;

/// A store with some slots, and one with all.
struct Pair {
    part: Arc<dyn Store>,
    full: Memory,
    slots: Slots,
}

impl Pair {
    async fn new(backend: &dyn Backend, slots: Slots) -> Self {
        Self { part: backend.open().await, full: Memory::new(NodeId(2)), slots }
    }

    async fn take(&self, steps: Vec<SampleEntry>) {
        for step in steps {
            take(&*self.part, step.clone().retaining(self.slots)).await.unwrap();
            take(&self.full, step).await.unwrap();
        }
    }
}

pub(super) async fn values(store: &dyn Store, id: ConversationId) -> Vec<(Seq, Bytes)> {
    store.history(id, ALL_SEQS, usize::MAX).await.unwrap()
}

async fn firsts(store: &dyn Store, id: ConversationId) -> Vec<u64> {
    values(store, id).await.into_iter().map(|(first, _)| first.0).collect()
}

pub async fn a_history_with_gaps_is_read(backend: &dyn Backend) {
    let pair = Pair::new(backend, Slots::NONE).await;
    let mut sample = Sample::new();
    let id = sample.conversation();
    pair.take(vec![sample.found(), sample.shard(Slots::NONE)]).await;
    pair.take((0..5).map(|_| sample.send(&["disk", "full"])).collect()).await;
    let some = values(&pair.full, id).await.into_iter().skip(1).step_by(2).collect();
    assert!(Adoption::begin(&*pair.part).await.write(id, some, Seq::ZERO).await.unwrap());
    let store = backend.reopen(pair.part).await;
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<_>>());
    assert_eq!(store.durably_applied(), LogIndex(6));
    for ((from, to), rows, matches, at_ms) in [
        ((1, 10), &[3, 7][..], &[3, 7][..], 1003),
        ((4, 7), &[3, 7], &[7], 1003),
        ((5, 9), &[7], &[7], 1005),
        ((5, 6), &[], &[], 0),
    ] {
        let page = store.history(id, seqs(from, to), 1 << 20).await.unwrap();
        assert_eq!(page.iter().map(|(first, _)| first.0).collect::<Vec<_>>(), rows);
        let found =
            store.find(id, seqs(from, to), &word_filter("disk", None), 1 << 20).await.unwrap();
        assert_eq!(found.runs.iter().map(|run| run.first_seq.0).collect::<Vec<_>>(), matches);
        assert_eq!((found.from.0, found.at_ms), (from, at_ms));
    }
    for number in 1..=10 {
        let found = store.sent_index(device(1), 0, number).await.unwrap();
        assert_eq!(found.is_some(), [3, 4, 7, 8].contains(&number), "{number}");
    }
}

pub async fn copies_lose_what_was_deleted_since(backend: &dyn Backend) {
    let pair = Pair::new(backend, Slots::NONE).await;
    let mut sample = Sample::new();
    pair.take(sample.secrets()).await;
    let mut copies = Vec::new();
    for (id, ..) in sample.state.histories() {
        copies.push((id, values(&pair.full, id).await));
    }
    pair.take(sample.deletions()).await;
    check(&*pair.part, &sample).await;
    assert_eq!(pair.part.sent_index(device(1), 0, 1).await.unwrap(), None);
    let store = backend.reopen(pair.part).await;
    let adoption = Adoption::begin(&*store).await;
    for (id, values) in copies.iter().chain(&copies).cloned() {
        assert!(adoption.write(id, values, Seq::ZERO).await.unwrap());
    }
    same(&pair.full, &*store, &sample).await;
}

/// Rows come back after their deletion, as with a late insert. Those with edits stay.
pub async fn a_restored_row_shows_no_deleted_text_and_is_dropped(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    let store = &*store;
    let id = sample.conversation();
    let mut steps = vec![sample.found(), sample.shard(Slots::NONE), sample.send(&["secret", "a"])];
    let [edit, other] = ["secret", "b"].map(|text| Body::edit(text, sample.message(2)));
    steps.push(sample.send_bodies(vec![edit]));
    steps.push(sample.send_bodies(vec![Body::text("secret"), other]));
    take_all(store, steps).await;
    let late = HistoryRow::decode_all(values(store, id).await).unwrap();
    let deletions = [1, 3, 4].map(|number| Body::deletion(sample.message(number)));
    let read_earlier = exported(store, None).await;
    take(store, sample.send_bodies(deletions.into())).await.unwrap();
    assert!(!keeps_deleted_text(store, &read_earlier).await.unwrap());
    let clean = exported(store, None).await;

    store.adopt(late.into_iter().flat_map(HistoryRow::encode).collect()).await.unwrap();
    let mut rows = exported(store, None).await;
    assert!(keeps_deleted_text(store, &rows).await.unwrap());
    clear_deleted(store, Slots::NONE, history_values(&mut rows)).await.unwrap();
    assert_eq!(rows, clean);
    shed_all(store, &sample.state, Slots::NONE).await.unwrap();
    assert_eq!(firsts(store, id).await, [3, 4, 6]);
    assert!(!keeps_deleted_text(store, &exported(store, None).await).await.unwrap());
}

/// Only its tombstone shows a server that the reactions to an edit belong to a deleted message.
pub async fn the_edit_of_a_deleted_message_stays_on_every_server(backend: &dyn Backend) {
    let old = backend.open().await;
    let mut sample = Sample::new();
    let id = sample.conversation();
    let mut steps = vec![sample.found(), sample.shard(Slots::NONE), sample.send(&["secret"])];
    steps.push(sample.send_bodies(vec![Body::edit("a better secret", sample.message(1))]));
    steps.push(sample.send_bodies(vec![Body::deletion(sample.message(1))]));
    take_all(&*old, steps).await;
    shed_all(&*old, &sample.state, Slots::NONE).await.unwrap();
    let new = Memory::new(NodeId(2));
    catch_up(&*old, &new, &sample, Slots::NONE).await;
    for store in [&*old, &new] {
        assert_eq!(firsts(store, id).await, [2, 3]);
        assert!(store.sent_index(device(1), 0, 2).await.unwrap().is_some());
        let rows = exported(store, None).await;
        assert!(!keeps_deleted_text(store, &rows).await.unwrap());
        let required = required_rows(store, Slots::NONE, rows).await.unwrap();
        assert_eq!(required.len(), 3, "the deletion with its indexes, as on a server of 0.2.0");
    }
}

pub async fn copies_wait_for_their_entries_and_are_swept(backend: &dyn Backend) {
    let pair = Pair::new(backend, Slots::NONE).await;
    let mut sample = Sample::new();
    let store = &*pair.part;
    let id = sample.conversation();
    pair.take(vec![sample.found(), sample.shard(Slots::NONE), sample.send(&["old"])]).await;
    take_all(&pair.full, vec![sample.send(&["new"]), sample.cut(|_, _| 1)]).await;
    let adoption = Adoption::begin(store).await;
    let copy = values(&pair.full, id).await;
    assert!(!adoption.write(id, copy.clone(), Seq::ZERO).await.unwrap(), "not committed here");
    catch_up(&pair.full, store, &sample, Slots::NONE).await;
    assert!(!adoption.write(id, copy.clone(), Seq::ZERO).await.unwrap(), "a snapshot came between");
    assert_eq!(values(store, id).await, []);
    let mut sweeper = Sweeper::default();
    let removals = Removals::of(&sample.state);
    assert!(sweeper.sweep(store, &removals).await.unwrap() && !sweeper.is_outdated(store));
    assert!(Adoption::begin(store).await.write(id, copy, Seq::ZERO).await.unwrap());
    assert!(sweeper.is_outdated(store) && sweeper.sweep(store, &removals).await.unwrap());
    assert_eq!(texts(values(store, id).await), [(2, "new".into())]);
}

pub async fn rows_on_a_border_and_common_rows_are_not_shed(backend: &dyn Backend) {
    const END: u64 = RANGE_MESSAGES;
    let store = backend.open().await;
    let mut sample = Sample::new();
    let id = sample.conversation();
    let second = Slots::from_iter([slot_of(id, Seq(END + 1))]);
    take_all(&*store, vec![sample.found(), sample.shard(second), sample.send(&["a"])]).await;
    sample.skip_to(END - 4);
    let edit = Body::edit("c", sample.message(1));
    let mut steps = vec![sample.send(&["b"]), sample.send_bodies(vec![edit]), sample.send(&["d"])];
    steps.extend([
        sample.send(&["e", "f"]).retaining(second),
        sample.send(&["g"]).retaining(second),
    ]);
    take_all(&*store, steps).await;
    let pin = store.upkeep().pin().await;
    assert_eq!(shed(&*store, id, seqs(1, END), second).await.unwrap(), Shed::Pinned);
    drop(pin);
    assert_eq!(firsts(&*store, id).await, [1, END - 3, END - 2, END - 1, END, END + 2]);
    assert!(shed_all(&*store, &sample.state, second).await.unwrap() > 0);
    assert_eq!(firsts(&*store, id).await, [END - 2, END, END + 2]);
    assert_eq!(shed_all(&*store, &sample.state, second).await.unwrap(), 0);
    assert_eq!(store.sent_index(device(1), 0, 1).await.unwrap(), None);
    let rows = filter_page(&*store, second, false, exported(&*store, None).await).await.unwrap();
    assert_eq!(rows.len(), 6, "two with their indexes");
    shed_all(&*store, &sample.state, Slots::NONE).await.unwrap();
    assert_eq!(firsts(&*store, id).await, [END - 2]);
    assert_eq!(exported(&*store, None).await.len(), 3);
    let store = backend.reopen(store).await;
    assert_eq!(store.checkpoint(), sample.checkpoint);
}
