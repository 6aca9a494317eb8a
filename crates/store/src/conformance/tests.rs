//! Runs the suite on the stores of this crate, and the cases that need only one of them.

use super::Backend;
use super::compare::exported;
use super::random::{live, live_with_files};
use super::retention::{history, sweep};
use super::shards::values;
use crate::memory::Memory;
use crate::prelude::*;
use crate::record::Table;
use crate::samples::{Sample, SampleEntry, take, take_all, texts};
use crate::shards::Adoption;
use crate::{Removals, Store, conformance_suite, embedded, keeps_deleted_text};
use async_trait::async_trait;
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ClusterId, Format, MessageId, NodeId, Seq};
use rustchat_chat::messages::Body;
use rustchat_chat::scripts::seeds;
use rustchat_testing::long::usual_or_long;
use std::sync::Arc;

struct Directory(tempfile::TempDir);

#[async_trait]
impl Backend for Directory {
    async fn open(&self) -> Arc<dyn Store> {
        Arc::new(embedded::open(&self.0.path().join("data"), NodeId(1), None).unwrap())
    }
}

fn memory() -> Arc<Memory> {
    Arc::new(Memory::new(NodeId(1)))
}

conformance_suite! {
    #[tokio::test]
    mod in_memory = super::memory();
}

conformance_suite! {
    #[tokio::test]
    mod on_disk = super::Directory(tempfile::tempdir().unwrap());
}

#[tokio::test]
async fn a_change_reads_no_more_rows_after_many_earlier_ones() {
    type Make = fn(MessageId, u8) -> Body;
    let edit: Make = |id, _| Body::edit("edit", id);
    let deletion: Make = |id, _| Body::deletion(id);
    let of_another_origin: Make =
        |id, round| Body::deletion(MessageId { origin: ClusterId([round + 2; 16]), ..id });
    for kinds in [
        &[edit][..],
        &[deletion],
        &[edit, deletion],
        &[edit, of_another_origin],
        &[deletion, edit, edit],
    ] {
        let store = Memory::new(NodeId(1));
        let mut sample = Sample::new();
        take_all(&store, sample.secrets()).await;
        let mut costs = Vec::new();
        for round in 0..40 {
            let before = store.rows_read();
            for make in kinds {
                let bodies = vec![make(sample.message(1), round); 5];
                take(&store, sample.send_bodies(bodies)).await.unwrap();
            }
            costs.push(store.rows_read() - before);
        }
        assert!(costs[1] > 0 && costs[39] <= costs[1], "{costs:?}");
    }
}

#[tokio::test]
async fn deleted_text_in_an_export_is_noticed() {
    let store = Memory::new(NodeId(1));
    let mut sample = Sample::new();
    take_all(&store, sample.secrets()).await;
    let mut exports = exported(&store, None).await;
    exports.retain(|row| row.table == Table::Exports);
    take_all(&store, sample.deletions()).await;
    store.adopt(exports).await.unwrap();
    assert!(keeps_deleted_text(&store, &exported(&store, None).await).await.unwrap());
}

#[test]
fn the_text_of_an_edit_is_compared_after_a_cut() {
    let mut sample = Sample::new();
    sample.secrets();
    let rows = ["one", "other"].map(|text| {
        let edit = sample.clone().send_bodies(vec![Body::edit(text, sample.message(2))]);
        edit.rows.into_iter().find(|row| row.table == Table::History).unwrap()
    });
    sample.cut(|_, _| 1);
    for (format, differs) in [
        (Format(Feature::StrictChanges.since().0 - 1), false),
        (Feature::StrictChanges.since(), true),
    ] {
        sample.state.apply(1, &[Command::SetFormat(format)]);
        let removals = Removals::of(&sample.state);
        let [one, other] = rows.clone().map(|row| removals.comparable(row).unwrap());
        assert_eq!(one != other, differs, "format {format}");
    }
}

#[tokio::test]
async fn the_files_of_the_embedded_store_shrink() {
    fn bytes(path: &std::path::Path) -> u64 {
        match std::fs::read_dir(path) {
            Ok(files) => files.flatten().map(|file| bytes(&file.path())).sum(),
            Err(_) => path.metadata().map_or(0, |file| file.len()),
        }
    }
    let temp = tempfile::tempdir().unwrap();
    let mut sample = Sample::new();
    let store = embedded::open(&temp.path().join("data"), NodeId(1), None).unwrap();
    take(&store, sample.found()).await.unwrap();
    // Short and long values are in different files.
    for length in [600, 8000].repeat(50) {
        let text: String = (0..length).map(|_| rand::random_range('a'..='z')).collect();
        take(&store, sample.send(&[&text])).await.unwrap();
    }
    store.persist().await.unwrap();
    assert!(store.reclaim().await.unwrap());
    let tables = temp.path().join("data/state/keyspaces");
    let before = bytes(&tables);
    take(&store, sample.cut(|_, last| last - 4)).await.unwrap();
    sweep(&store, &sample).await;
    assert!(store.reclaim().await.unwrap());
    assert!(bytes(&tables) < before / 4, "{} of {before} bytes", bytes(&tables));
    assert_eq!(history(&store, &sample).await.len(), 4);
}

/// A row that is rebuilt from the log has the text of an edit that came after the deletion. It
/// keeps it once retention has cut the deletion off, as in a commit, although the store still has
/// that.
#[tokio::test]
async fn a_copied_late_edit_loses_its_text_unless_the_deletion_is_cut_off() {
    for (removed_upto, text) in [(0, "deleted"), (3, "deleted"), (4, "secret")] {
        let store = Memory::new(NodeId(1));
        let mut sample = Sample::new();
        let mut steps = [sample.secrets(), sample.deletions()].concat();
        let mut late = sample.send_bodies(vec![Body::edit("secret", sample.message(1))]);
        let rows = late.rows.drain(..).filter(|row| row.table == Table::History);
        let id = sample.conversation();
        let copy = rows.map(|row| (Seq(8), row.value)).collect();
        steps.push(SampleEntry { writes: Vec::new(), ..late });
        take_all(&store, steps).await;
        assert!(Adoption::begin(&store).await.write(id, copy, Seq(removed_upto)).await.unwrap());
        assert_eq!(texts(values(&store, id).await).pop(), Some((8, text.into())));
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn a_store_in_memory_survives_a_random_life() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    seeds(usual_or_long(8, 1000), |rng| runtime.block_on(live(&mut memory(), rng)));
}

#[test]
fn a_store_in_memory_survives_a_life_with_files() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    seeds(usual_or_long(4, 500), |rng| runtime.block_on(live_with_files(&mut memory(), rng)));
}

#[test]
fn exports_and_indexes_are_compared_after_a_file_is_removed() {
    let mut sample = Sample::new();
    let rows = sample.secrets().into_iter().flat_map(|entry| entry.rows);
    sample.replace_file(&"one".into(), &"other".into());
    let removals = Removals::of(&sample.state);
    for row in rows {
        assert_eq!(removals.comparable(row.clone()).unwrap(), Some(row));
    }
}
