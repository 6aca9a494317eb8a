//! Damages every file and directory of a closed store in many ways and reopens it. Everything must
//! be there, or an error must name the way to recover.

use super::damage::copy;
use super::{Embedded, recover};
use crate::StoreError;
use crate::prelude::*;
use crate::record::{Checkpoint, LogId};
use crate::samples::{Sample, seqs, take, texts};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::rows::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::Duration;

/// Entries of 16 long messages each: enough data that some of it is written to tables.
const ENTRIES: usize = 50;
const LENGTH: usize = 15_000;
/// The log is purged up to this index.
const PURGED: u64 = 30;
const CASES: u64 = 40;

/// Random, because a table would compress repeated text to almost nothing.
static TEXTS: LazyLock<Vec<String>> = LazyLock::new(|| {
    let mut rng = StdRng::seed_from_u64(0);
    let text = |_| (0..LENGTH).map(|_| char::from(rng.random_range(b' '..b'~'))).collect();
    (0..ENTRIES * 16).map(text).collect()
});

fn open(dir: &Path) -> Result<Embedded, StoreError> {
    recover::open(dir, NodeId(1), None, 1 << 20)
}

/// Passes each step of the sample to `act`, in order.
async fn each(mut act: impl AsyncFnMut(crate::samples::SampleEntry)) -> Sample {
    let mut sample = Sample::new();
    act(sample.found()).await;
    for entry in TEXTS.chunks(16) {
        act(sample.send(&entry.iter().map(String::as_str).collect::<Vec<_>>())).await;
    }
    sample
}

#[derive(Debug, PartialEq)]
struct Contents {
    checkpoint: Checkpoint,
    state: Vec<Write>,
    messages: usize,
}

async fn contents(store: &Embedded, sample: &Sample) -> Result<Contents, StoreError> {
    let mut next = 1;
    let mut messages = 0;
    loop {
        let page = store.history(sample.conversation(), seqs(next, u64::MAX), 1 << 20).await?;
        let page = texts(page);
        let Some((last, _)) = page.last() else { break };
        next = last + 1;
        messages += page.len();
    }
    Ok(Contents { checkpoint: store.checkpoint(), state: store.load().await?, messages })
}

/// Lists every file and directory below `dir`.
fn all(dir: &Path, found: &mut Vec<PathBuf>) {
    let mut paths: Vec<_> = fs::read_dir(dir).unwrap().map(|file| file.unwrap().path()).collect();
    paths.sort();
    for path in paths {
        found.push(path.clone());
        if path.is_dir() {
            all(&path, found);
        }
    }
}

fn remove(path: &Path) {
    if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }.unwrap();
}

/// Removes most of the preallocated space from the journals, so that they are copied faster.
fn shorten(dir: &Path) {
    let mut paths = Vec::new();
    all(dir, &mut paths);
    for path in paths.iter().filter(|path| path.extension().is_some_and(|kind| kind == "jnl")) {
        let mut bytes = fs::read(path).unwrap();
        let used = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        bytes.truncate(used + 8192);
        fs::write(path, bytes).unwrap();
    }
}

/// Applies one random kind of damage and names it.
fn damage(path: &Path, rng: &mut StdRng) -> &'static str {
    let way = rng.random_range(0..8);
    if way == 0 || path.is_dir() {
        remove(path);
        if way % 2 == 0 {
            return "missing";
        }
        fs::write(path, "a file").unwrap();
        return "a file in its place";
    }
    let mut bytes = fs::read(path).unwrap();
    let at = rng.random_range(0..bytes.len().max(1));
    let what = match way {
        1 => {
            remove(path);
            fs::create_dir(path).unwrap();
            return "a directory in its place";
        }
        2 => {
            bytes.clear();
            "empty"
        }
        3 => {
            bytes.truncate(at);
            "cut"
        }
        4 => {
            bytes.iter_mut().skip(at).take(5000).for_each(|byte| *byte = 0);
            "zeros"
        }
        5 => {
            bytes.iter_mut().skip(at).take(500).for_each(|byte| *byte = rng.random());
            "garbage"
        }
        6 => {
            bytes.iter_mut().for_each(|byte| *byte = rng.random());
            "all garbage"
        }
        _ => {
            bytes.iter_mut().skip(at).take(1).for_each(|byte| *byte ^= 1 << (at % 8));
            "a bit"
        }
    };
    fs::write(path, bytes).unwrap();
    what
}

/// Whether the store has all data; false if it reported damage, at opening or when read.
async fn has_all(dir: &Path, sample: &Sample, whole: &Contents, what: &str) -> bool {
    let refused = |error: StoreError| {
        let right =
            matches!(error, StoreError::Corrupt(_)) && error.to_string().contains("serve --rejoin");
        assert!(right, "{what}: {error}");
        false
    };
    let store = match open(dir) {
        Ok(store) => store,
        Err(error) => return refused(error),
    };
    // Entries that the state lacks must be in the log, from which they are applied again.
    let mark = store.checkpoint().applied.map_or(LogIndex::ZERO, |applied| applied.index + 1);
    let log = store.read(mark, LogIndex::MAX).await.unwrap();
    assert_eq!(log.len() as u64, ENTRIES as u64 + 1 - mark.0, "{what}: entries are missing");
    let mut failed = None;
    each(async |step| {
        if failed.is_none() {
            failed = store.commit(step.checkpoint, step.writes, step.rows).await.err();
        }
    })
    .await;
    let contents = match failed {
        Some(error) => Err(error),
        None => contents(&store, sample).await,
    };
    match contents {
        Ok(contents) => assert_eq!(&contents, whole, "{what}"),
        Err(StoreError::Damaged(_)) => {
            assert!(store.damage().get().is_some(), "{what}");
            store.salvage(false).await.unwrap_or_else(|error| panic!("{what}: {error}"));
            return false;
        }
        Err(error) => {
            // [`crate::Lifecycle::failed`] must report the damage too, not only the read that found
            // it.
            let reported = tokio::time::timeout(Duration::from_secs(10), store.failed()).await;
            assert!(
                matches!(reported, Ok(StoreError::Corrupt(_))),
                "{what}: {error}, {reported:?}"
            );
            return refused(error);
        }
    }
    true
}

#[tokio::test]
#[ignore = "slow: tests/all"]
async fn any_damage_is_harmless_or_reported_with_a_remedy() {
    let temp = tempfile::tempdir().unwrap();
    let original = temp.path().join("kept");
    let store = open(&original).unwrap();
    let sample = each(async |step| take(&store, step).await.unwrap()).await;
    store.purge(LogId { term: 1, index: LogIndex(PURGED) }).await.unwrap();
    let whole = contents(&store, &sample).await.unwrap();
    assert_eq!(whole.messages, ENTRIES * 16);
    store.close().await.unwrap();
    shorten(&original);
    let first = std::env::var("SEED").ok().and_then(|seed| seed.parse().ok()).unwrap_or(1_u64);
    let mut refused = 0;
    for seed in first..first + CASES {
        let dir = temp.path().join("damaged");
        copy(&original, &dir);
        let mut paths = Vec::new();
        let mut rng = StdRng::seed_from_u64(seed);
        all(&dir, &mut paths);
        let path = &paths[rng.random_range(0..paths.len())];
        let what = damage(path, &mut rng);
        let what = format!("{what}: {} (SEED={seed})", path.display());
        refused += u64::from(!has_all(&dir, &sample, &whole, &what).await);
        fs::remove_dir_all(&dir).unwrap();
    }
    assert!(refused > CASES / 4, "{refused} of {CASES} refused");
}

#[tokio::test]
async fn a_misplaced_directory_is_reported_with_a_remedy() {
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("data");
    open(&dir).unwrap().close().await.unwrap();
    for misplaced in ["lost+found", "1/tables/99", "1/blobs/99"] {
        let path = dir.join(super::dir::STATE).join("keyspaces").join(misplaced);
        fs::create_dir_all(&path).unwrap();
        let Err(StoreError::Corrupt(why)) = open(&dir) else { panic!("{misplaced} is accepted") };
        let text = why.to_string();
        assert!(text.contains(misplaced) && text.contains("serve --rejoin"), "{text}");
        fs::remove_dir(path).unwrap();
    }
}
