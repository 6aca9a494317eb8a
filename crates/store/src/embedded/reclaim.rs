//! Rewrites the files of the history without the removed rows. `fjall` does that by itself only as
//! new rows arrive, which takes months on a quiet server.

use super::failure::failed;
use super::history_tables::History;
use crate::StoreError;
use fjall::Keyspace;
use rustchat_os::background::blocking_step;
use std::io;
use std::time::{Duration, Instant};

/// A key that no table has. Writing it gives a keyspace something to flush.
pub(super) const SCRATCH: [u8; 2] = [0, 3];
/// Time limit for a flush, since one that has failed never ends.
const FLUSH_TIME: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Compacts the keyspaces of a history. Returns false if `free` bytes do not suffice. Blocks.
pub(super) fn compact(state: &Keyspace, history: &History, free: u64) -> Result<bool, StoreError> {
    let runs = history.runs();
    let index = &history.index;

    // The new files are written before the old ones are deleted, and must not fill the disk.
    if free / 2 < runs.disk_space().max(index.disk_space()) {
        return Ok(false);
    }
    flush(runs)?;
    flush(index)?;
    // Long values have files of their own. One pass finds those that are unused, the next one
    // drops them.
    let again = (runs.blob_file_count() > 0).then_some(runs);
    for keyspace in [runs, index].into_iter().chain(again) {
        release(state)?;
        blocking_step(|| keyspace.major_compact()).map_err(failed)?;
    }
    release(state).map(|()| true)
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
