//! Rewrites the files of the history without the removed rows. `fjall` does that by itself only as
//! new rows arrive, which takes months on a quiet server.

use super::failure::failed;
use super::history_tables::History;
use crate::StoreError;
use fjall::{AbstractTree as _, Keyspace};
use rustchat_os::background::blocking_step;
use std::io;
use std::time::{Duration, Instant};

/// A key that no table has. Writing it gives a keyspace something to flush.
pub(super) const SCRATCH: [u8; 2] = [0, 3];
/// Time limit for a flush, since one that has failed never ends.
const FLUSH_TIME: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Compacts each keyspace of a history for which `free` bytes suffice, so that many messages do not
/// keep files from being freed. Returns whether that was all of them. Blocks.
pub(super) fn compact(state: &Keyspace, history: &History, free: u64) -> Result<bool, StoreError> {
    let mut is_complete = true;
    for keyspace in history.keyspaces() {
        is_complete &= compact_keyspace(state, keyspace, free)?;
    }
    release(state).map(|()| is_complete)
}

fn compact_keyspace(state: &Keyspace, keyspace: &Keyspace, free: u64) -> Result<bool, StoreError> {
    if !fits(rewritten_bytes(keyspace) + keyspace.tree.active_memtable().size(), free) {
        return Ok(false);
    }
    flush(keyspace)?;
    // Long values have files of their own. One pass finds those that are unused, the next one
    // drops them.
    let passes = if keyspace.blob_file_count() > 0 { 2 } else { 1 };
    for _ in 0..passes {
        release(state)?;
        if !fits(rewritten_bytes(keyspace), free) {
            return Ok(false);
        }
        blocking_step(|| keyspace.major_compact()).map_err(failed)?;
    }
    Ok(true)
}

/// The new files are written before the old ones are deleted, and must not fill the disk.
const fn fits(rewritten: u64, free: u64) -> bool {
    rewritten <= free / 2
}

/// A compaction rewrites all tables, and the long values that share a file with an unused one.
fn rewritten_bytes(keyspace: &Keyspace) -> u64 {
    let version = keyspace.tree.current_version();
    let mut unused = version.gc_stats().clone();
    unused.prune(&version.blob_files);
    let affected = version.blob_files.iter().filter(|file| unused.contains_key(&file.id()));
    let affected = affected.filter_map(|file| file.path().metadata().ok()).map(|file| file.len());
    let tables = keyspace.disk_space().saturating_sub(version.blob_files.on_disk_size());
    tables + affected.sum::<u64>().saturating_sub(unused.stale_bytes())
}

/// Whether a compaction should come before more chunks are removed. Each of the `removals` since
/// the last one may have touched another file of long values. `fjall` rewrites all of these at
/// once, also in compactions of its own, which do not look at the free space.
pub(super) fn is_due(chunks: &Keyspace, removals: u64, free: u64) -> bool {
    let files = chunks.blob_file_count() as u64;
    let file_bytes = chunks.tree.current_version().blob_files.on_disk_size() / files.max(1);
    removals > 0 && !fits(files.min(removals + 1) * file_bytes, free)
}

/// Lets `fjall` forget old versions of rows and delete old files, which it does with each flush.
pub(super) fn release(state: &Keyspace) -> Result<(), StoreError> {
    // Dummy writes, because `fjall` keeps the versions that the last write has replaced.
    state.insert(SCRATCH, SCRATCH).map_err(failed)?;
    state.remove(SCRATCH).map_err(failed)?;
    flush(state)
}

/// Writes the rows in memory to tables. Fails with `TimedOut` after [`FLUSH_TIME`].
#[expect(clippy::disallowed_methods, reason = "a simulation has no embedded store")]
pub(super) fn flush(keyspace: &Keyspace) -> Result<(), StoreError> {
    keyspace.rotate_memtable().map_err(failed)?;
    let until = Instant::now() + FLUSH_TIME;
    while keyspace.sealed_memtable_count() > 0 {
        if Instant::now() >= until {
            let text = "the disk is too slow to rewrite the store's files: try again later";
            return Err(io::Error::new(io::ErrorKind::TimedOut, text).into());
        }
        std::thread::park_timeout(POLL_INTERVAL);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::prelude::*;
    use crate::samples::{Sample, noise, take, take_all};
    use crate::{Removals, Sweeper, embedded};
    use rustchat_chat::ids::NodeId;

    const FILE: u64 = 256 << 10;

    #[tokio::test]
    async fn freeing_a_file_needs_space_only_for_its_neighbours() {
        let temp = tempfile::tempdir().unwrap();
        let store = embedded::open(&temp.path().join("data"), NodeId(1), None).unwrap();
        let state = &store.inner.state;
        let chunks = state.shared.with(|open| Ok(open.history.chunks.clone())).unwrap();
        let mut sample = Sample::new();
        take(&store, sample.found()).await.unwrap();
        // Four files of long values, each with the chunks of two messages.
        for seed in 0..8 {
            take_all(&store, sample.send_file(&noise(seed, FILE as usize), 1)).await;
            if seed % 2 == 1 {
                store.persist().await.unwrap();
                flush(&chunks).unwrap();
            }
        }
        // Four new tables make `fjall` start a compaction of its own, which must not overlap ours.
        chunks.major_compact().unwrap();
        assert!(
            !is_due(&chunks, 0, 0) && !is_due(&chunks, 1, 9 * FILE) && is_due(&chunks, 2, 9 * FILE)
        );
        assert!(!is_due(&chunks, 1000, 17 * FILE), "all of them can be rewritten");
        for number in [1, 2, 3] {
            take(&store, sample.delete(number)).await.unwrap();
        }
        assert!(Sweeper::default().sweep(&store, &Removals::of(&sample.state)).await.unwrap());
        assert!(!state.reclaim(FILE).unwrap());
        assert!(state.reclaim(3 * FILE).unwrap());
        let files = std::fs::read_dir(chunks.path().join("blobs")).unwrap();
        let bytes: u64 = files.map(|file| file.unwrap().metadata().unwrap().len()).sum();
        assert_eq!(bytes / FILE, 5);
    }
}
