//! Stores that hold a part of the history, compared with one that has all of it. Cases that expect
//! removed rows first stop late writes, since a late insert restores documents.

use super::deletions::check;
use super::search::probe;
use super::{StoreKind, catch_up, exported, same};
use crate::history_row::HistoryRow;
use crate::memory::Memory;
use crate::record::{Row, Table};
use crate::samples::{Sample, SampleEntry, device, shed_all, take, take_all, texts};
use crate::shards::{Adoption, Shed, filter_page, history_values, shed};
use crate::{Removals, Store, Sweeper, clear_deleted, keeps_deleted_text};
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use rustchat_chat::ids::ConversationId;
use rustchat_chat::message::Body;
use rustchat_chat::shards::{RANGE_MESSAGES, Slot, Slots, slot_of};
use std::sync::Arc;

/// A store with some slots, and one with all.
struct Pair {
    part: Arc<dyn Store>,
    full: Memory,
    kept: Slots,
}

impl Pair {
    async fn new(place: &StoreKind, kept: Slots) -> Self {
        Self { part: place.open().await, full: Memory::new(2), kept }
    }

    async fn take(&self, steps: Vec<SampleEntry>) {
        for step in steps {
            take(&*self.part, step.clone().kept(self.kept)).await.unwrap();
            take(&self.full, step).await.unwrap();
        }
    }

    async fn expected(&self) -> Vec<Row> {
        filter_page(&self.full, self.kept, true, exported(&self.full, None).await).await.unwrap()
    }
}

async fn values(store: &dyn Store, id: ConversationId) -> Vec<(u64, Bytes)> {
    store.history(id, 1, u64::MAX, usize::MAX).await.unwrap()
}

async fn firsts(store: &dyn Store, id: ConversationId) -> Vec<u64> {
    values(store, id).await.into_iter().map(|(first, _)| first).collect()
}

pub(super) async fn a_history_with_gaps_is_read(place: &StoreKind) {
    let pair = Pair::new(place, Slots::NONE).await;
    let mut sample = Sample::new();
    let id = sample.conversation();
    pair.take(vec![sample.found(), sample.shard(Slots::NONE)]).await;
    pair.take((0..5).map(|_| sample.send(&["disk", "full"])).collect()).await;
    let some = values(&pair.full, id).await.into_iter().skip(1).step_by(2).collect();
    assert!(Adoption::begin(&*pair.part).await.write(id, some, 0).await.unwrap());
    let store = place.reopen(pair.part).await;
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<_>>());
    assert_eq!(store.durably_applied(), 6);
    for (seqs, rows, matches, at_ms) in [
        ((1, 10), &[3, 7][..], &[3, 7][..], 1003),
        ((4, 7), &[3, 7], &[7], 1003),
        ((5, 9), &[7], &[7], 1005),
        ((5, 6), &[], &[], 0),
    ] {
        let page = store.history(id, seqs.0, seqs.1, 1 << 20).await.unwrap();
        assert_eq!(page.iter().map(|(first, _)| *first).collect::<Vec<_>>(), rows);
        let found = store.find(id, seqs, &probe("disk", None), 1 << 20).await.unwrap();
        assert_eq!(found.runs.iter().map(|run| run.first_seq).collect::<Vec<_>>(), matches);
        assert_eq!((found.from, found.at_ms), (seqs.0, at_ms));
    }
    for number in 1..=10 {
        let found = store.sent_index(device(1), 0, number).await.unwrap();
        assert_eq!(found.is_some(), [3, 4, 7, 8].contains(&number), "{number}");
    }
}

pub(super) async fn copies_lose_what_was_deleted_since(place: &StoreKind) {
    let pair = Pair::new(place, Slots::NONE).await;
    let mut sample = Sample::new();
    pair.take(sample.secrets()).await;
    let mut copies = Vec::new();
    for (id, ..) in sample.state.histories() {
        copies.push((id, values(&pair.full, id).await));
    }
    pair.take(sample.deletions()).await;
    check(&*pair.part, &sample).await;
    assert_eq!(pair.part.sent_index(device(1), 0, 1).await.unwrap(), None);
    let store = place.reopen(pair.part).await;
    let adoption = Adoption::begin(&*store).await;
    for (id, values) in copies.iter().chain(&copies).cloned() {
        assert!(adoption.write(id, values, 0).await.unwrap());
    }
    same(&pair.full, &*store, &sample).await;
}

/// A row that is rebuilt from the log has the text of an edit that came after the deletion. It keeps
/// it once retention has cut the deletion off, as in a commit, although the store still has that.
#[tokio::test]
async fn a_copied_late_edit_loses_its_text_unless_the_deletion_is_cut_off() {
    for (removed_upto, text) in [(0, "deleted"), (3, "deleted"), (4, "secret")] {
        let store = Memory::new(1);
        let mut sample = Sample::new();
        let mut steps = [sample.secrets(), sample.deletions()].concat();
        let mut late = sample.send_bodies(vec![Body::edit("secret", sample.message(1))]);
        let rows = late.rows.drain(..).filter(|row| row.table == Table::History);
        let id = sample.conversation();
        let copy = rows.map(|row| (8, row.value)).collect();
        steps.push(SampleEntry { writes: Vec::new(), ..late });
        take_all(&store, steps).await;
        assert!(Adoption::begin(&store).await.write(id, copy, removed_upto).await.unwrap());
        assert_eq!(texts(values(&store, id).await).pop(), Some((8, text.into())));
    }
}

/// Rows come back after their deletion, as with a late insert. One of them also has an edit that is
/// not deleted, so it stays.
pub(super) async fn a_restored_row_shows_no_deleted_text_and_is_dropped(place: &StoreKind) {
    place.calm();
    let store = place.open().await;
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
    shed_all(store, &sample, Slots::NONE).await;
    assert_eq!(firsts(store, id).await, [4, 6]);
    assert!(!keeps_deleted_text(store, &exported(store, None).await).await.unwrap());
}

pub(super) async fn copies_wait_for_their_entries_and_are_swept(place: &StoreKind) {
    place.calm();
    let pair = Pair::new(place, Slots::NONE).await;
    let mut sample = Sample::new();
    let store = &*pair.part;
    let id = sample.conversation();
    pair.take(vec![sample.found(), sample.shard(Slots::NONE), sample.send(&["old"])]).await;
    take_all(&pair.full, vec![sample.send(&["new"]), sample.cut(|_, _| 1)]).await;
    let adoption = Adoption::begin(store).await;
    let copy = values(&pair.full, id).await;
    assert!(!adoption.write(id, copy.clone(), 0).await.unwrap(), "not committed here");
    catch_up(&pair.full, store, &sample, Slots::NONE).await;
    assert!(!adoption.write(id, copy.clone(), 0).await.unwrap(), "a snapshot came between");
    assert_eq!(values(store, id).await, []);
    let mut sweeper = Sweeper::default();
    let removals = Removals::of(&sample.state);
    assert!(sweeper.sweep(store, &removals).await.unwrap() && !sweeper.is_outdated(store));
    assert!(Adoption::begin(store).await.write(id, copy, 0).await.unwrap());
    assert!(sweeper.is_outdated(store) && sweeper.sweep(store, &removals).await.unwrap());
    assert_eq!(texts(values(store, id).await), [(2, "new".into())]);
}

pub(super) async fn rows_on_a_border_and_common_rows_are_not_shed(place: &StoreKind) {
    const END: u64 = RANGE_MESSAGES;
    place.calm();
    let store = place.open().await;
    let mut sample = Sample::new();
    let id = sample.conversation();
    let second = Slots::from_iter([slot_of(id, END + 1)]);
    take_all(&*store, vec![sample.found(), sample.shard(second), sample.send(&["a"])]).await;
    sample.skip_to(END - 4);
    let edit = Body::edit("c", sample.message(1));
    let mut steps = vec![sample.send(&["b"]), sample.send_bodies(vec![edit]), sample.send(&["d"])];
    steps.extend([sample.send(&["e", "f"]).kept(second), sample.send(&["g"]).kept(second)]);
    take_all(&*store, steps).await;
    let pin = store.upkeep().pin().await;
    assert_eq!(shed(&*store, id, (1, END), second).await.unwrap(), Shed::Pinned);
    drop(pin);
    assert_eq!(firsts(&*store, id).await, [1, END - 3, END - 2, END - 1, END, END + 2]);
    assert!(shed_all(&*store, &sample, second).await > 0);
    assert_eq!(firsts(&*store, id).await, [END - 2, END, END + 2]);
    assert_eq!(shed_all(&*store, &sample, second).await, 0);
    assert_eq!(store.sent_index(device(1), 0, 1).await.unwrap(), None);
    let rows = filter_page(&*store, second, false, exported(&*store, None).await).await.unwrap();
    assert_eq!(rows.len(), 6, "two with their indexes");
    shed_all(&*store, &sample, Slots::NONE).await;
    assert_eq!(firsts(&*store, id).await, [END - 2]);
    assert_eq!(exported(&*store, None).await.len(), 3);
    let store = place.reopen(store).await;
    assert_eq!(store.checkpoint(), sample.checkpoint);
}

pub(super) async fn a_sharded_store_matches_a_full_one_while_slots_move(place: &StoreKind) {
    place.calm();
    moves(place, &mut StdRng::seed_from_u64(1), 4).await;
}

#[test]
fn a_sharded_store_matches_a_full_one_over_many_seeds() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    rustchat_chat::scripts::seeds(60, |rng| runtime.block_on(moves(&StoreKind::memory(), rng, 8)));
}

/// In each round the store gets other slots, and copies them while more entries are committed.
async fn moves(place: &StoreKind, rng: &mut StdRng, rounds: u32) {
    let mut pair = Pair::new(place, Slots::NONE).await;
    let mut sample = Sample::new();
    pair.take(sample.secrets()).await;
    pair.take(vec![sample.shard(Slots::NONE)]).await;
    sample.skip_to(RANGE_MESSAGES - 6);
    let mut sent = Vec::new();
    for round in 0..rounds {
        pair.kept = (0..=Slot::MAX).filter(|_| rng.random()).collect();
        let mut copies = Vec::new();
        for (id, last, _) in sample.state.histories() {
            let ranges = rustchat_chat::shards::ranges((1, last));
            for (from, to) in ranges.filter(|seqs| pair.kept.touches(id, *seqs)) {
                copies.push((id, pair.full.history(id, from, to, usize::MAX).await.unwrap()));
            }
        }
        let mut steps: Vec<_> = (0..8).flat_map(|_| sample.random(rng, &mut sent)).collect();
        let missed = steps.split_off(rng.random_range(0..=steps.len()));
        pair.take(steps).await;
        take_all(&pair.full, missed).await;
        catch_up(&pair.full, &*pair.part, &sample, pair.kept).await;
        let store = &*pair.part;
        for (id, values) in copies {
            assert!(Adoption::begin(store).await.write(id, values, 0).await.unwrap());
        }
        shed_all(store, &sample, pair.kept).await;
        if round == rounds - 1 {
            pair.take(vec![sample.cut(|_, last| last.saturating_sub(5))]).await;
            for store in [store, &pair.full] {
                let removals = Removals::of(&sample.state);
                assert!(Sweeper::default().sweep(store, &removals).await.unwrap());
            }
        }
        let own = filter_page(store, pair.kept, true, exported(store, None).await).await.unwrap();
        assert_eq!(own, pair.expected().await, "round {round}");
    }
}
