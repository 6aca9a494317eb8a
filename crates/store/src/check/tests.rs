//! A check must show all data, change nothing, and report every inconsistency.

use super::*;
use crate::samples::{SECRET, Sample, SampleEntry, append, entry, take};
use crate::{Store, embedded};
use rustchat_chat::shards::{RANGE_MESSAGES, slot_of};
#[cfg(feature = "mongodb")]
use rustchat_store_mongo::testing::{Database, doc};
use std::fs;
use std::io;
use std::path::Path;

/// Reads every file except lock files.
fn content(dir: &Path, into: &mut BTreeMap<PathBuf, Vec<u8>>) {
    for file in fs::read_dir(dir).unwrap() {
        let path = file.unwrap().path();
        if path.is_dir() {
            content(&path, into);
        } else if !path.to_string_lossy().to_lowercase().ends_with("lock") {
            into.insert(path.clone(), fs::read(path).unwrap());
        }
    }
}

#[tokio::test]
async fn a_dump_shows_everything_and_changes_nothing() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("data");
    let store = embedded::open(&dir, 1, None).unwrap();
    let place = DataLocation::Directory(dir.clone());
    let look = || check(&place, &mut io::sink(), &|_| Ok((0, vec![])), false);
    assert!(matches!(look(), Err(StoreError::NotOurs(_))), "in use");
    store.save_vote(Vote { term: 1, node: 3, committed: true }).await.unwrap();
    let mut sample = Sample::new();
    take(&store, sample.found()).await.unwrap();
    take(&store, sample.send(&["first", "second\n\u{1b}[2J"])).await.unwrap();
    take(&store, sample.link()).await.unwrap();
    take(&store, sample.tell(&["over there"])).await.unwrap();
    take(&store, sample.room()).await.unwrap();
    take(&store, sample.post(&["@bob look"])).await.unwrap();
    append(&store, vec![entry(1, 6)]).await.unwrap();
    store.close().await.unwrap();
    drop(store);

    let mut before = BTreeMap::new();
    content(&dir, &mut before);
    let mut out = Vec::new();
    let third = sample.command(&["third"]);
    let decode = |entry: &LogEntry| {
        assert_eq!(entry.id.index, 6, "only what is not applied");
        Ok((0, vec![third.clone()]))
    };
    let report = check(&place, &mut out, &decode, false).unwrap();
    let mut after = BTreeMap::new();
    content(&dir, &mut after);
    assert!(before == after, "nothing is changed");

    let text = String::from_utf8(out).unwrap();
    assert_eq!((report.users, report.conversations, report.rooms), (3, 2, 1));
    assert_eq!(report.messages, 7, "three are notes");
    assert_eq!((report.pending, report.broken.clone()), (1, None));
    for part in [
        "seat 1",
        "vote term 1 for raft-id 3 which led",
        "name alice",
        "seq 1 from alice text first\n",
        "seq 2 from alice text second\\n\\u{1b}[2J\n",
        "seq 1 from alice text over there\n",
        "members alice,carol@east\n",
        "room 3 name #ops settings - last-seq 4 members alice:owner,bob:member topic the database \
         is down\n",
        "conversation 3 seq 2 from bob note joined\n",
        "conversation 3 seq 3 from alice note topic the database is down\n",
        "conversation 3 seq 4 from alice text @bob look\n",
        "link 1 cluster 02020202020202020202020202020202 trust trusted imported 0 generation 0 \
         exported 1 turned-down 0 rows 1 alias east name east\n",
        "seq - from alice text third\n",
        "whole\n",
    ] {
        assert!(text.contains(part), "{part:?} in\n{text}");
    }
    assert_eq!(look().unwrap(), report);
}

/// A sequence of entries written to a store, with a decoder for them.
struct Scenario {
    sample: Sample,
    commands: Vec<(u64, Vec<Command>)>,
}

impl Scenario {
    async fn written_to(store: &dyn Store) -> Self {
        let mut sample = Sample::new();
        let steps = [
            sample.found(),
            sample.send(&["one"]),
            sample.send(&["two"]),
            sample.send(&["three"]),
            sample.room(),
            sample.post(&["@bob look"]),
            sample.link(),
            sample.tell(&["four", "five"]),
            sample.answered("six"),
            sample.send(&["seven"]),
        ];
        Self::of(store, sample, steps).await
    }

    async fn of(
        store: &dyn Store,
        sample: Sample,
        steps: impl IntoIterator<Item = SampleEntry>,
    ) -> Self {
        let mut commands = Vec::new();
        for (step, index) in steps.into_iter().zip(0..) {
            commands.push((1000 + index, step.commands.clone()));
            take(store, step).await.unwrap();
            // Flushes each entry separately: the rows of the last flush are stored with the
            // checkpoint too, which would hide edits of their documents.
            store.persist().await.unwrap();
        }
        store.close().await.unwrap();
        Self { sample, commands }
    }

    fn check(&self, place: &DataLocation) -> Result<Report, StoreError> {
        self.dump(place, &mut io::sink())
    }

    fn dump(&self, place: &DataLocation, out: &mut dyn Out) -> Result<Report, StoreError> {
        let decode = |entry: &LogEntry| Ok(self.commands[entry.id.index as usize].clone());
        check(place, out, &decode, true)
    }
}

async fn is_found_consistent(store: impl Store, place: DataLocation) {
    let story = Scenario::written_to(&store).await;
    drop(store);
    tokio::task::spawn_blocking(move || {
        let report = story.check(&place).unwrap();
        assert_eq!(report.broken, None);
        assert_eq!(report.replay, Some(Replay::Whole));
        assert_eq!((report.users, report.rooms, report.messages), (3, 1, 11));
        assert_eq!(report.checkpoint, story.sample.checkpoint);
    })
    .await
    .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_directory_is_found_consistent_and_replayed() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("data");
    let store = embedded::open(&dir, 1, None).unwrap();
    is_found_consistent(store, DataLocation::Directory(dir)).await;
}

#[cfg(feature = "mongodb")]
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_database_is_found_consistent_and_replayed() {
    let database = Database::fresh();
    let store = database.open(1).await.unwrap();
    is_found_consistent(store, DataLocation::Database(database.place(1))).await;
}

async fn shows_nothing_deleted(store: impl Store, place: DataLocation) {
    let mut sample = Sample::new();
    let mut steps = sample.secrets();
    steps.extend(sample.deletions());
    let story = Scenario::of(&store, sample, steps).await;
    drop(store);
    tokio::task::spawn_blocking(move || {
        let mut out = Vec::new();
        let report = story.dump(&place, &mut out).unwrap();
        assert_eq!((report.broken, report.replay), (None, Some(Replay::Whole)));
        let text = String::from_utf8(out).unwrap();
        assert!(!text.contains(SECRET), "{text}");
        let id = format!("{}-{}-0-1", "01".repeat(16), "01".repeat(16));
        for part in [" from alice deleted\n", &format!(" from alice deletes {id}\n")] {
            assert!(text.contains(part), "{part:?} in\n{text}");
        }
    })
    .await
    .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn deleted_texts_in_a_directory_are_not_missed() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("data");
    let store = embedded::open(&dir, 1, None).unwrap();
    shows_nothing_deleted(store, DataLocation::Directory(dir)).await;
}

#[cfg(feature = "mongodb")]
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn deleted_texts_in_a_database_are_not_missed() {
    let database = Database::fresh();
    let store = database.open(1).await.unwrap();
    shows_nothing_deleted(store, DataLocation::Database(database.place(1))).await;
}

/// Edits that someone may make in a database, and the inconsistency that the check must report.
#[cfg(feature = "mongodb")]
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn inconsistencies_in_a_database_are_found() {
    let edits = [
        ("log", doc! { "_id": 2_i64 }, None, "entry"),
        ("messages", doc! { "text": "two" }, None, "seq"),
        ("hashes", doc! { "_id": 9_i64 }, None, "hash"),
        ("applied", doc! {}, Some(doc! { "hash": "00".repeat(32) }), "hash"),
        ("messages", doc! { "text": "two" }, Some(doc! { "text": "forged" }), "messages"),
        ("users", doc! { "name": "bob" }, Some(doc! { "name": "eve" }), "state"),
        ("exports", doc! { "position": 1_i64 }, None, "predecessor"),
        ("exports", doc! { "position": 3_i64 }, None, "link 1 ends at position 2, not 3"),
        ("exports", doc! { "position": 2_i64 }, Some(doc! { "from": "eve" }), "another hash"),
        ("exports", doc! { "position": 3_i64 }, Some(doc! { "before": "00".repeat(32) }), "hash"),
        ("links", doc! {}, Some(doc! { "imported": 7_i64 }), "state"),
        ("conversations", doc! { "trail.count": 2_i64 }, Some(doc! { "trail": [] }), "state"),
        ("devices", doc! {}, Some(doc! { "token_hash": "00".repeat(32) }), "state"),
        ("rooms", doc! { "name": "#ops" }, Some(doc! { "topic": "forged" }), "state"),
        ("rooms", doc! { "name": "#ops" }, None, "unknown room"),
        ("members", doc! { "user_name": "bob" }, Some(doc! { "role": "owner" }), "state"),
        ("members", doc! { "user_name": "bob" }, None, "state"),
        ("messages", doc! { "note": "joined" }, None, "predecessor"),
        ("messages", doc! { "text": "@bob look" }, Some(doc! { "from": "eve" }), "messages"),
    ];
    for (collection, filter, change, found) in edits {
        let database = Database::fresh();
        let store = database.open(1).await.unwrap();
        let story = Scenario::written_to(&store).await;
        drop(store);
        database.edit(collection, filter.clone(), change.clone()).await;
        let place = DataLocation::Database(database.place(1));
        let report = tokio::task::spawn_blocking(move || story.check(&place)).await.unwrap();
        // Unreadable data is reported as an error, anything else as an inconsistency.
        let broken = report
            .map_or_else(|error| Some(error.to_string()), |report| report.broken)
            .unwrap_or_else(|| panic!("{collection} {filter} changed by {change:?} is not found"));
        assert!(broken.contains(found), "{collection} {filter}: {broken}");
    }
}

#[tokio::test]
async fn messages_may_be_missing_only_below_the_cut() {
    use crate::{Removals, Sweeper};
    for (swept, broken) in [(0, None), (2, None), (3, None), (4, Some("has no seq 4"))] {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join("data");
        let store = embedded::open(&dir, 1, None).unwrap();
        let mut sample = Sample::new();
        let mut steps = vec![sample.found()];
        steps.extend([["a", "b"], ["c", "d"], ["e", "f"]].map(|texts| sample.send(&texts)));
        let mut other = sample.clone();
        other.cut(|_, _| swept);
        steps.push(sample.cut(|_, _| 3));
        let commands: Vec<_> = steps.iter().map(|step| step.commands.clone()).collect();
        crate::samples::take_all(&store, steps).await;
        Sweeper::default().sweep(&store, &Removals::of(&other.state)).await.unwrap();
        store.close().await.unwrap();
        drop(store);
        let decode = |e: &LogEntry| Ok((1000 + e.id.index, commands[e.id.index as usize].clone()));
        let report = check(&DataLocation::Directory(dir), &mut io::sink(), &decode, true).unwrap();
        assert_eq!(report.replay, Some(Replay::Whole));
        assert_eq!(report.broken, broken.map(|what| format!("conversation 1 {what}")));
    }
}

#[tokio::test]
async fn a_sharded_server_needs_its_own_slots_and_no_others() {
    let direct = Slots::from_iter([slot_of(Sample::new().conversation(), 1)]);
    for (held, kept, broken) in [
        (direct, direct, None),
        (!direct, !direct, None),
        (Slots::NONE, direct, None),
        (direct, !direct, Some("conversation 1 has no seq 1")),
    ] {
        let temp = tempfile::tempdir().unwrap();
        let mut sample = Sample::new();
        let dir = temp.path().join("data");
        let steps = [sample.secrets(), vec![sample.shard(held)], sample.deletions()].concat();
        let steps = steps.into_iter().map(|step| step.kept(kept));
        let story = Scenario::of(&embedded::open(&dir, 1, None).unwrap(), sample, steps).await;
        let report = story.check(&DataLocation::Directory(dir)).unwrap();
        assert_eq!((report.broken.as_deref(), report.replay), (broken, Some(Replay::Whole)));
        assert_eq!(report.part(), Some(format!("{} of 256 slots", held.len())));
    }
}

#[test]
fn a_gap_counts_in_each_slot_that_it_touches() {
    let mut sample = Sample::new();
    let mut seqs = Seqs::default();
    let mut steps = vec![sample.found(), sample.send(&["a"])];
    for last in [RANGE_MESSAGES + 5, 3 * RANGE_MESSAGES - 1] {
        sample.skip_to(last);
        steps.push(sample.send(&["b"]));
    }
    sample.send(&["missing"]);
    for write in steps.iter().flat_map(|step| &step.writes) {
        if let Write::History { runs, .. } = write {
            runs.iter().for_each(|run| seqs.take(run));
        }
    }
    let slot = |range| Slots::from_iter([slot_of(sample.conversation(), range * RANGE_MESSAGES)]);
    let end = |range| seqs.end(&sample.state, slot(range)).unwrap_or_default();
    assert_eq!(end(1), "conversation 1 has no seq 2");
    assert_eq!(end(2), "conversation 1 has no seq 16385");
    assert_eq!(end(3), "conversation 1 has no seq 32769");
    assert_eq!(end(4), "conversation 1 ends at seq 49152, not 49153");
    assert_eq!(end(5), "");
    let incomplete = slot(1) | slot(2) | slot(3) | slot(4);
    sample.state.load(Write::Shards(ShardMap { version: 1, incomplete, ..ShardMap::default() }));
    assert_eq!(seqs.end(&sample.state, Slots::ALL), None);
}

#[tokio::test]
async fn a_newer_state_with_unreadable_rows_is_not_called_damaged() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("data");
    let mut sample = Sample::new();
    let store = embedded::open(&dir, 1, None).unwrap();
    let founding = sample.found();
    take(&store, SampleEntry { rows: sample.newer_rows(), ..founding }).await.unwrap();
    store.close().await.unwrap();
    drop(store);
    let place = DataLocation::Directory(dir.clone());
    let checked = check(&place, &mut io::sink(), &|_| Ok((0, vec![])), false);
    assert!(matches!(checked, Err(StoreError::NewerFormat(_))), "{checked:?}");
    assert!(matches!(embedded::open(&dir, 1, None), Err(StoreError::NewerFormat(_))));
}

/// The newer format is in the cluster's document, or only among the rows of the last flush.
#[cfg(feature = "mongodb")]
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_newer_database_with_unreadable_documents_is_not_called_damaged() {
    for is_pending in [false, true] {
        let database = Database::fresh();
        let mut sample = Sample::new();
        let store = database.open(1).await.unwrap();
        take(&store, sample.found()).await.unwrap();
        store.close().await.unwrap();
        if is_pending {
            let meta = sample.newer_rows().remove(0);
            let binary = |bytes: &[u8]| mongodb::bson::Binary {
                subtype: mongodb::bson::spec::BinarySubtype::Generic,
                bytes: bytes.to_vec(),
            };
            let meta = doc! { "table": 1, "key": binary(&meta.key), "value": binary(&meta.value) };
            let pending = doc! { "pending": [meta, { "table": 99 }] };
            database.edit("applied", doc! {}, Some(pending)).await;
        } else {
            let newer = doc! { "format": 999, "registration": "by lottery" };
            database.edit("cluster", doc! {}, Some(newer)).await;
        }
        let place = DataLocation::Database(database.place(1));
        let look = move || check(&place, &mut io::sink(), &|_| Ok((0, vec![])), false);
        let checked = tokio::task::spawn_blocking(look).await.unwrap();
        assert!(matches!(checked, Err(StoreError::NewerFormat(_))), "{checked:?}");
        assert!(matches!(database.open(1).await, Err(StoreError::NewerFormat(_))));
    }
}
