//! A check must show all data, change nothing, and report every inconsistency.

use super::*;
use crate::conformance::check::{Scenario, is_found_consistent, shows_nothing_deleted};
use crate::prelude::*;
use crate::record::{LogEntry, Vote};
use crate::samples::{Sample, SampleEntry, append, entry, take};
use crate::{StoreError, embedded};
use rustchat_chat::ids::{LogIndex, NodeId, RaftId, Seq};
use rustchat_chat::rows::Write;
use rustchat_chat::shards::{RANGE_MESSAGES, ShardMap, Slots, slot_of};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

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
    let store = embedded::open(&dir, NodeId(1), None).unwrap();

    let look =
        || check(&embedded::open_stopped(&dir)?, &mut io::sink(), &|_| Ok((0, vec![])), false);
    assert!(matches!(look(), Err(StoreError::NotOurs(_))), "in use");
    store.save_vote(Vote { term: 1, node: RaftId(3), committed: true }).await.unwrap();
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
        assert_eq!(entry.id.index, LogIndex(6), "only what is not applied");
        Ok((0, vec![third.clone()]))
    };
    let report = check(&embedded::open_stopped(&dir).unwrap(), &mut out, &decode, false).unwrap();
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

#[tokio::test]
async fn a_server_belongs_to_its_cluster_once_it_has_applied_the_founding() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("data");
    for cluster in [None, Some(ClusterId([1; 16]))] {
        let store = embedded::open(&dir, NodeId(1), None).unwrap();
        store.save_vote(Vote { term: 1, node: RaftId(3), committed: true }).await.unwrap();
        if cluster.is_some() {
            take(&store, Sample::new().found()).await.unwrap();
        }
        assert_eq!(store.identity().cluster, None, "it stops before it has saved the ID");
        store.close().await.unwrap();
        drop(store);

        let stopped = embedded::open_stopped(&dir).unwrap();
        assert_eq!(survey(&stopped).unwrap().identity.cluster, cluster);
        let report = check(&stopped, &mut io::sink(), &|_| Ok((0, vec![])), false).unwrap();
        assert_eq!(report.identity.cluster, cluster);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_directory_is_found_consistent_and_replayed() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("data");
    let store = embedded::open(&dir, NodeId(1), None).unwrap();
    is_found_consistent(store, move || Ok(Box::new(embedded::open_stopped(&dir)?))).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn deleted_texts_in_a_directory_are_not_missed() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("data");
    let store = embedded::open(&dir, NodeId(1), None).unwrap();
    shows_nothing_deleted(store, move || Ok(Box::new(embedded::open_stopped(&dir)?))).await;
}

#[tokio::test]
async fn messages_may_be_missing_only_below_the_cut() {
    use crate::{Removals, Sweeper};
    for (swept, broken) in [(0, None), (2, None), (3, None), (4, Some("has no seq 4"))] {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join("data");
        let store = embedded::open(&dir, NodeId(1), None).unwrap();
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
        let decode =
            |e: &LogEntry| Ok((1000 + e.id.index.0, commands[e.id.index.0 as usize].clone()));
        let report =
            check(&embedded::open_stopped(&dir).unwrap(), &mut io::sink(), &decode, true).unwrap();
        assert_eq!(report.replay, Some(Replay::Whole));
        assert_eq!(report.broken, broken.map(|what| format!("conversation 1 {what}")));
    }
}

#[tokio::test]
async fn a_sharded_server_needs_its_own_slots_and_no_others() {
    let direct = Slots::from_iter([slot_of(Sample::new().conversation(), Seq::FIRST)]);
    for (held_slots, stored_slots, broken) in [
        (direct, direct, None),
        (!direct, !direct, None),
        (Slots::NONE, direct, None),
        (direct, !direct, Some("conversation 1 has no seq 1")),
    ] {
        let temp = tempfile::tempdir().unwrap();
        let mut sample = Sample::new();
        let dir = temp.path().join("data");
        let steps = [sample.secrets(), vec![sample.shard(held_slots)], sample.deletions()].concat();
        let steps = steps.into_iter().map(|step| step.retaining(stored_slots));
        let story =
            Scenario::of(&embedded::open(&dir, NodeId(1), None).unwrap(), sample, steps).await;
        let report = story.check(&embedded::open_stopped(&dir).unwrap()).unwrap();
        assert_eq!((report.broken.as_deref(), report.replay), (broken, Some(Replay::Whole)));
        assert_eq!(report.part(), Some(format!("{} of 256 slots", held_slots.len())));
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
    let slot =
        |range| Slots::from_iter([slot_of(sample.conversation(), Seq(range * RANGE_MESSAGES))]);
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
    let store = embedded::open(&dir, NodeId(1), None).unwrap();
    let founding = sample.found();
    take(&store, SampleEntry { rows: sample.newer_rows(), ..founding }).await.unwrap();
    store.close().await.unwrap();
    drop(store);

    let checked = embedded::open_stopped(&dir)
        .and_then(|stopped| check(&stopped, &mut io::sink(), &|_| Ok((0, vec![])), false));
    assert!(matches!(checked, Err(StoreError::NewerFormat(_))), "{checked:?}");
    assert!(matches!(embedded::open(&dir, NodeId(1), None), Err(StoreError::NewerFormat(_))));
}
