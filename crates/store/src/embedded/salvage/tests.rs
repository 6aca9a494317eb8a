//! Flips bits in real files, and compares the repaired store with a sound one.

use super::*;
use crate::deletions::carry_out_postponed;
use crate::embedded::dir::STATE;
use crate::embedded::{Embedded, open, reclaim};
use crate::memory::Memory;
use crate::prelude::*;
use crate::record::Row;
use crate::samples::{SECRET, Sample, SampleEntry, noise, seqs, take_all, texts};
use crate::shards::Adoption;
use crate::{Removals, Store, Sweeper};
use crate::{reliable_page, repair};
use fjall::{AbstractTree as _, Keyspace};
use rustchat_chat::ids::{LogIndex, NodeId, Seq};
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use tokio::time::{Duration, Instant};

/// A store with all its rows in files, and a sound copy.
struct Fixture {
    store: Embedded,
    sound: Memory,
    sample: Sample,
    dir: tempfile::TempDir,
}

async fn rows(store: &dyn Store) -> Result<Vec<Row>, StoreError> {
    Ok(store.export(None, LogIndex::MAX, usize::MAX).await?.unwrap().rows)
}

fn flip(path: &Path, percent: u64) {
    let file = fs::File::options().read(true).write(true).open(path).unwrap();
    let at = file.metadata().unwrap().len() * percent / 100;
    let mut byte = [0];
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ 1], at).unwrap();
}

impl Fixture {
    /// The last message has a file.
    async fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let store = open(dir.path(), NodeId(1), None).unwrap();
        let mut fixture = Self { store, sound: Memory::new(NodeId(2)), sample: Sample::new(), dir };
        fixture.apply(Sample::secrets).await;
        for seed in 0..60 {
            fixture.apply(|sample| vec![sample.send(&[&hex::encode(noise(seed, 150))])]).await;
        }
        fixture.apply(|sample| sample.send_file(&noise(1, 200_000), 1)).await;
        fixture.store.persist().await.unwrap();
        // Compacted, so that no block is cached, and no compaction is about to run.
        assert!(fixture.store.reclaim().await.unwrap());
        fixture
    }

    async fn apply(&mut self, entries: impl FnOnce(&mut Sample) -> Vec<SampleEntry>) {
        let entries = entries(&mut self.sample);
        take_all(&self.sound, entries.clone()).await;
        take_all(&self.store, entries).await;
    }

    fn shared(&self) -> &StateShared {
        &self.store.inner.state.shared
    }

    /// The tables of messages, of the index and of chunks, and the file with the chunks' values.
    fn files(&self) -> [PathBuf; 4] {
        let history = self.shared().with(|open| Ok(open.history.clone())).unwrap();
        let table = |keyspace: &Keyspace| {
            keyspace.tree.current_version().iter_tables().next().unwrap().path.to_path_buf()
        };
        let [runs, index, chunks] = history.keyspaces().map(table);
        let version = history.chunks.tree.current_version();
        [runs, index, chunks, version.blob_files.iter().next().unwrap().path().to_owned()]
    }

    async fn reopen(&mut self) {
        self.store.close().await.unwrap();
        self.store = open(self.dir.path(), NodeId(1), None).unwrap();
    }

    /// Takes what is unreadable from these earlier rows, and from the sound copy.
    async fn repair(&self, earlier: &Memory) {
        repair::adopt_exports(&self.store, &rows(earlier).await.unwrap()).await.unwrap();
        repair::adopt_exports(&self.store, &rows(&self.sound).await.unwrap()).await.unwrap();
        for (id, last, _) in self.sample.state.histories() {
            let copy = earlier.history(id, seqs(1, last.0), usize::MAX).await.unwrap();
            assert!(Adoption::begin(&self.store).await.write(id, copy, Seq::ZERO).await.unwrap());
            let own = self.store.history(id, seqs(1, last.0), usize::MAX).await.unwrap();
            carry_out_postponed(&self.store, own, Seq::ZERO).await.unwrap();
        }
    }

    async fn assert_sound(&self, what: &str) {
        let own = rows(&self.store).await.unwrap();
        let sound = rows(&self.sound).await.unwrap();
        own.iter().zip(&sound).for_each(|(own, sound)| assert_eq!(own, sound, "{what}"));
        assert_eq!(own.len(), sound.len(), "{what}");
        self.shared().check_files().unwrap();
        assert!(self.store.reclaim().await.unwrap(), "{what}");
    }
}

async fn flip_delete_and_repair(files: &[usize], percents: &[u64]) {
    let what = format!("files {files:?} at {percents:?} %");
    let mut fixture = Fixture::new().await;
    let earlier = fixture.sound.reopen();
    for file in files {
        percents.iter().for_each(|percent| flip(&fixture.files()[*file], *percent));
    }
    assert!(matches!(fixture.shared().check_files(), Err(StoreError::Damaged(_))), "{what}");
    fixture.apply(Sample::deletions).await;
    fixture.store.salvage(false).await.unwrap();
    fixture.reopen().await;
    assert!(fixture.store.damage().get().is_some(), "{what}");
    let first = reliable_page(&fixture.store, fixture.sample.conversation(), seqs(1, 1), 1).await;
    assert!(!format!("{:?}", first.map(texts)).contains(SECRET), "{what}");
    fixture.repair(&earlier).await;
    fixture.assert_sound(&what).await;
    assert!(repair::forget_damage(&fixture.store, fixture.store.damage().count()).await.unwrap());
    fixture.reopen().await;
    assert_eq!(fixture.store.damage().get(), None, "{what}");
}

#[tokio::test]
async fn a_copy_from_before_a_deletion_repairs_a_block_without_the_deleted_text() {
    flip_delete_and_repair(&[0], &[5]).await;
}

#[tokio::test]
#[ignore = "slow: tests/all"]
async fn flipped_bits_in_any_files_of_the_history_are_repaired() {
    for files in [&[0][..], &[1], &[2], &[3], &[0, 1, 2, 3]] {
        for percents in [&[3][..], &[30], &[55], &[80], &[93], &[10, 60]] {
            flip_delete_and_repair(files, percents).await;
        }
    }
}

#[tokio::test]
async fn files_that_are_dropped_for_space_are_unreadable_until_they_are_copied() {
    let fixture = Fixture::new().await;
    flip(&fixture.files()[3], 80);
    fixture.store.salvage(true).await.unwrap();
    let first = fixture
        .store
        .history(fixture.sample.shelf(fixture.sample.number()).id, seqs(1, 1), 1)
        .await;
    assert!(matches!(first, Err(StoreError::Damaged(_))));
    fixture.repair(&fixture.sound).await;
    fixture.assert_sound("").await;
}

#[tokio::test]
async fn rows_that_are_cut_off_need_no_copy() {
    let mut fixture = Fixture::new().await;
    let [runs, .., values] = fixture.files();
    fixture.apply(|sample| vec![sample.delete(sample.number()), sample.cut(|_, last| last)]).await;
    flip(&values, 50);
    [5, 85].into_iter().for_each(|percent| flip(&runs, percent));
    assert!(!fixture.store.reclaim().await.unwrap());
    fixture.store.salvage(false).await.unwrap();
    assert!(matches!(rows(&fixture.store).await, Err(StoreError::Damaged(_))));
    let removals = Removals::of(&fixture.sample.state);
    assert!(Sweeper::default().sweep(&fixture.store, &removals).await.unwrap());
    assert!(Sweeper::default().sweep(&fixture.sound, &removals).await.unwrap());
    fixture.assert_sound("").await;
}

#[tokio::test]
async fn commits_continue_after_a_compaction_of_fjall_has_met_damage() {
    let mut fixture = Fixture::new().await;
    flip(&fixture.files()[0], 30);
    let deadline = Instant::now() + Duration::from_secs(60);
    while fixture.store.damage().get().is_none() {
        assert!(Instant::now() < deadline, "no compaction has met the damage");
        fixture.apply(|sample| vec![sample.send(&["more"])]).await;
        fixture.store.persist().await.unwrap();
        fixture.shared().change(|open| reclaim::flush(&open.history.runs)).unwrap();
    }
    fixture.reopen().await;
    assert_eq!(fixture.store.damage().get(), Some(Damage::Unreadable));
    fixture.repair(&fixture.sound).await;
    fixture.assert_sound("").await;
}

#[tokio::test]
async fn a_crash_during_the_swap_loses_nothing() {
    let mut fixture = Fixture::new().await;
    fixture.store.close().await.unwrap();
    let state = fixture.dir.path().join(STATE);
    fs::rename(&state, state.with_extension(OLD)).unwrap();
    fs::create_dir(state.with_extension(NEW)).unwrap();
    fixture.store = open(fixture.dir.path(), NodeId(1), None).unwrap();
    fixture.assert_sound("").await;
    assert!(!state.with_extension(NEW).exists());
}
