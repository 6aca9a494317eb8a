//! Memory use must not grow with the number of messages. Measured in a separate process, so that
//! other tests do not count.

use crate::prelude::*;
use crate::record::LogId;
use crate::samples::{Sample, take};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::limits::{APPLY_ENTRIES, SNAPSHOT_LOG_BYTES, SNAPSHOT_PAGE};
use rustchat_os::background;
use rustchat_os::task_thread::TaskThread;
use rustchat_wire::peer::export::ExportKey;
use std::io::Write as _;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

const DIR: &str = "RUSTCHAT_TEST_MEMORY_DIR";
const BATCH: &str = "RUSTCHAT_TEST_MEMORY_BATCH";
const MESSAGES: usize = 400_000;
/// Growth is measured from this number of messages on. Until then the caches are still filling.
const FIRST: usize = 200_000;
/// Maximum growth in bytes.
const GROWTH: u64 = 20 << 20;
/// The number of arenas that glibc uses on two cores.
const ARENAS: usize = 16;
/// Maximum growth in bytes after the first scan. With a new thread for each part it is 29 MiB.
const SCAN_GROWTH: u64 = 10 << 20;
/// Parts of the history that are scanned separately. Together they exceed the block cache.
const PARTS: u64 = 3;
/// Log entries in each part, of 32 KB each.
const PART_ENTRIES: u64 = 600;

fn resident() -> u64 {
    let text = std::fs::read_to_string("/proc/self/statm").unwrap();
    text.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() * 4096
}

/// The process that is measured. Does nothing unless the test starts it for that purpose.
#[tokio::test]
async fn process_that_is_measured() {
    let Ok(dir) = std::env::var(DIR) else { return };
    let batch: usize = std::env::var(BATCH).unwrap().parse().unwrap();
    let store = super::open(Path::new(&dir), NodeId(1), None).unwrap();
    let text = "x".repeat(100);
    let texts = vec![text.as_str(); batch];
    let mut sample = Sample::new();
    let mut sent = 0;
    take(&store, sample.found()).await.unwrap();
    let mut at_first = 0;
    let mut highest = 0;
    let mut purges = 0;
    let mut purged_at = LogIndex::ZERO;
    while sent < MESSAGES {
        // Small entries are applied together, as many as a node applies at once under load.
        let mut writes = Vec::new();
        let mut rows = Vec::new();
        let mut mark = None;
        for _ in 0..APPLY_ENTRIES.min((300 / batch).max(1)) {
            let step = sample.send(&texts);
            store.append(vec![step.entry], Box::new(|done| done.unwrap())).await.unwrap();
            writes.extend(step.writes);
            rows.extend(step.rows);
            mark = Some(step.checkpoint);
            sent += batch;
        }
        let mark = mark.unwrap();
        let id = mark.applied.unwrap();
        store.commit(mark, writes, rows).await.unwrap();
        // On a busy machine, rows would otherwise pile up in the write buffer, by a varying amount.
        store.persist().await.unwrap();
        if store.log_bytes() >= SNAPSHOT_LOG_BYTES {
            // Half of the log stays, as on a real node, for followers that were away for a short
            // time.
            let half = id.index.since(purged_at) / 2;
            store.purge(LogId { index: id.index - half, ..id }).await.unwrap();
            purged_at = id.index;
            purges += 1;
        }
        if sent < FIRST {
            at_first = resident();
        }
        highest = resident().max(highest);
    }
    let mut out = std::io::stdout().lock();
    writeln!(out, "\n@ {at_first} {highest} {purges} {}", store.syncs()).unwrap();
    drop(out);
    store.close().await.unwrap();
}

fn measure(batch: usize) -> (u64, u64) {
    let temp = tempfile::tempdir().unwrap();
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "embedded::memory_use::process_that_is_measured", "--nocapture"])
        .env(DIR, temp.path())
        .env(BATCH, batch.to_string())
        // Makes the C library return freed memory: how much it keeps varies between runs by as much
        // as this test measures.
        .env("MALLOC_ARENA_MAX", "1")
        .env("MALLOC_TRIM_THRESHOLD_", "131072")
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let line = text.lines().find_map(|line| line.strip_prefix("@ "));
    let line = line.unwrap_or_else(|| panic!("{text}{}", String::from_utf8_lossy(&output.stderr)));
    let numbers: Vec<u64> = line.split(' ').map(|number| number.parse().unwrap()).collect();
    writeln!(
        std::io::stderr(),
        "batches of {batch}: {} KiB after {FIRST} messages, at most {} KiB, {} purges, {} syncs",
        numbers[0] >> 10,
        numbers[1] >> 10,
        numbers[2],
        numbers[3]
    )
    .unwrap();
    (numbers[0], numbers[1])
}

#[test]
#[ignore = "slow: tests/all"]
fn memory_does_not_grow_with_messages() {
    for batch in [300, 20, 1] {
        let (first, highest) = measure(batch);
        assert!(highest - first <= GROWTH, "batches of {batch}: from {first} to {highest} bytes");
    }
}

/// Scans a history that is larger than the block cache again and again, as `verify` and backups do.
/// Does nothing unless the test starts it for that purpose.
#[tokio::test]
async fn process_that_scans() {
    let Ok(dir) = std::env::var(DIR) else { return };
    // Like a server, it has more threads than the allocator has arenas.
    let _threads: Vec<_> = (0..ARENAS).map(|_| TaskThread::start("idle").unwrap()).collect();
    let store = Arc::new(super::open(Path::new(&dir), NodeId(1), None).unwrap());
    let text = "x".repeat(4000);
    let mut sample = Sample::new();
    take(&*store, sample.found()).await.unwrap();
    for _ in 0..PARTS * PART_ENTRIES {
        take(&*store, sample.send(&[text.as_str(); 8])).await.unwrap();
    }
    store.persist().await.unwrap();
    let scan = |part: u64| {
        let store = Arc::clone(&store);
        background::run("scan", async move {
            let upto = LogIndex((part + 1) * PART_ENTRIES);
            // The cache keeps what is read repeatedly, like blocks with many rows.
            for _ in 0..3 {
                let mut after = Some(ExportKey::end_of(upto - PART_ENTRIES));
                while let Some(page) = store.export(after, upto, SNAPSHOT_PAGE).await.unwrap() {
                    after = Some(page.last);
                }
            }
        })
    };
    for part in 0..PARTS {
        scan(part).await.unwrap();
    }
    let after_first = resident();
    for part in (0..PARTS).cycle().take(ARENAS - PARTS as usize) {
        scan(part).await.unwrap();
    }
    let after_last = resident();
    store.close().await.unwrap();
    assert!(after_last <= after_first + SCAN_GROWTH, "from {after_first} to {after_last} bytes");
}

#[test]
#[ignore = "slow: tests/all"]
fn memory_does_not_grow_with_scans() {
    let temp = tempfile::tempdir().unwrap();
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "embedded::memory_use::process_that_scans"])
        .env(DIR, temp.path())
        .env("MALLOC_ARENA_MAX", ARENAS.to_string())
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains("1 passed"), "{text}");
}
