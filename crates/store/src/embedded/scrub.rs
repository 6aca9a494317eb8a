//! Deletes the files that may still contain removed text. Neither `fjall` nor `raft-log` closes a
//! file before it is full, which takes months on a quiet server. So this module fills them.

use super::failure::failed;
use super::history_tables::History;
use super::journal::journals;
use super::reclaim::{self, SCRATCH, flush, release};
use super::records::Records;
use crate::StoreError;
use fjall::{Database, Keyspace, PersistMode};
use raft_log::RaftLog;
use raft_log::api::raft_log_writer::RaftLogWriter as _;
use rustchat_os::background::blocking_step;
use std::io;
use std::path::Path;

/// `fjall` begins a new journal with the first flush after this many bytes.
const JOURNAL_BYTES: usize = 64_000_000;
/// Just too short for the journal to compress it.
const FILLER: [u8; 4000] = [0; 4000];
/// Rows between two flushes, or records that are written at a time. Appends wait for those.
const STEP: usize = 1000;
/// Rows of filler between two syncs. The log is on the same disk, and waits for all of such a sync.
const SYNC_ROWS: usize = 50;

/// Rewrites the state in `dir`. Returns false if `free` bytes do not suffice. Blocks.
pub(super) fn state(
    dir: &Path,
    db: &Database,
    state: &Keyspace,
    history: &History,
    free: u64,
) -> Result<bool, StoreError> {
    let Some(free) = free.checked_sub(2 * JOURNAL_BYTES as u64) else { return Ok(false) };
    let old = journals(dir)?.pop();
    if !reclaim::compact(state, history, free)? {
        return Ok(false);
    }
    for _ in 0..=JOURNAL_BYTES / FILLER.len() / STEP {
        if journals(dir)?.pop() != old {
            break;
        }
        for _ in 0..STEP / SYNC_ROWS {
            blocking_step(|| fill_journal(db, state)).map_err(failed)?;
        }
        blocking_step(|| release(state))?;
    }
    // A journal is deleted once all its rows are in tables.
    history.keyspaces().into_iter().try_for_each(flush)?;
    release(state)?;
    state.major_compact().map_err(failed)?;
    release(state).map(|()| true)
}

fn fill_journal(db: &Database, state: &Keyspace) -> fjall::Result<()> {
    (0..SYNC_ROWS).try_for_each(|_| state.insert(SCRATCH, FILLER))?;
    db.persist(PersistMode::SyncData)
}

/// Writes the current vote [`STEP`] times as filler. Returns whether that closed the log's open
/// file.
pub(super) fn fill_log(log: &mut RaftLog<Records>) -> io::Result<bool> {
    let Some(vote) = log.log_state().vote().cloned() else { return Ok(true) };
    let open = log.stat().open_chunk.chunk_id;
    std::iter::repeat_n(vote, STEP).try_for_each(|vote| log.save_vote(vote).map(drop))?;
    Ok(log.stat().open_chunk.chunk_id != open)
}
