//! Rewrites this server's files, so that deleted and removed text is not left in any of them.

use super::{POLL_INTERVAL, files};
use crate::handle::ServerHandle;
use crate::history::History;
use rustchat_chat::ids::LogIndex;
use rustchat_os::threads::spawn_blocking;
use rustchat_store::{Removals, StoreError, Sweeper};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const HOUR: Duration = Duration::from_secs(3600);
/// Time between scrubs. Long, because each one rewrites the whole history.
const INTERVAL: Duration = Duration::from_secs(24 * 3600);
/// The log is purged at most once a minute, and may need two rounds.
const PURGE_TIME: Duration = Duration::from_secs(150);

#[derive(Debug, thiserror::Error)]
pub enum ScrubError {
    #[error("the disk is too full to rewrite the files: free twice their size and 128 MB")]
    DiskFull,
    #[error("the history is damaged: try again after its repair, which `rustchat status` shows")]
    Damaged,
    #[error("the log is not purged yet, since a server is behind or down: see `rustchat status`")]
    LogNeeded,
    #[error("the search index still has the words of deleted messages: {0}")]
    SearchIndex(io::Error),
    #[error("{0}")]
    Store(String),
}

#[derive(Clone, Copy, Debug)]
pub enum ScrubStage {
    Removing,
    /// A backup, a snapshot or `verify` has pinned the history.
    WaitingForReaders,
    Rewriting,
    PurgingLog,
}

/// Scrubs daily if anything was deleted, and soon after a start, when that is not known.
pub(super) async fn daily(server: &ServerHandle, history: &History) {
    // The servers of a cluster should not all rewrite their files at once.
    let mut pause = HOUR.mul_f64(1.0 + rand::random::<f64>());
    let mut scrubbed = (0, 0, 0);
    loop {
        sleep(std::mem::replace(&mut pause, INTERVAL)).await;
        // Cuts raise the version, and so does each count that lowers the deletions.
        let removed = server.state.read(|r| {
            let space = r.state.meta().space;
            (space.version, space.deletions, r.state.removals())
        });
        if scrubbed == removed {
            continue;
        }
        match scrub(server, history, |_| ()).await {
            Ok(()) => scrubbed = removed,
            Err(error) => {
                tracing::warn!(%error, "removed text may still be in this server's files");
                // A pending log purge completes without another scrub.
                pause = if matches!(error, ScrubError::LogNeeded) { INTERVAL } else { HOUR };
            }
        }
    }
}

/// Returns once no file has text that was deleted or cut off before the call.
pub async fn scrub(
    server: &ServerHandle,
    history: &History,
    report: impl Fn(ScrubStage),
) -> Result<(), ScrubError> {
    report(ScrubStage::Removing);
    let failed = |error: StoreError| {
        let text = error.to_string();
        if !error.is_temporary() {
            server.node.stop_for_store(error);
        }
        ScrubError::Store(text)
    };
    if !files::expire(server).await {
        return Err(ScrubError::LogNeeded);
    }
    let (removals, applied) = server.state.read(|r| (Removals::of(&r.state), r.applied));
    if !server.node.wait_applied(applied, PURGE_TIME).await {
        return Err(ScrubError::LogNeeded);
    }
    let mut sweeper = Sweeper::default();
    let end = Instant::now() + PURGE_TIME;
    while !sweeper.sweep(&*server.store, &removals).await.map_err(failed)? {
        if server.store.damage().get().is_some() {
            pause_before(end, ScrubError::Damaged).await?;
        } else {
            // No time limit, because the readers take as long as the history is large.
            report(ScrubStage::WaitingForReaders);
            sleep(POLL_INTERVAL).await;
        }
    }
    if server.store.damage().is_unreliable() {
        return Err(ScrubError::Damaged);
    }
    report(ScrubStage::Rewriting);
    // The store has no deleted text for readers any more, so the next index will have none.
    let index = Arc::clone(history.search_index());
    let cleared = spawn_blocking(move || index.clear()).await;
    cleared.map_err(io::Error::other).flatten().map_err(ScrubError::SearchIndex)?;
    if !server.store.scrub().await.map_err(failed)? {
        return Err(ScrubError::DiskFull);
    }
    let last = server.store.bounds().last.map_or(LogIndex::ZERO, |id| id.index);
    report(ScrubStage::PurgingLog);
    server.node.discard_log(last);
    let end = Instant::now() + PURGE_TIME;
    while server.store.bounds().purged.is_none_or(|id| id.index < last) {
        pause_before(end, ScrubError::LogNeeded).await?;
    }
    tracing::info!(event = "retention.scrubbed", "no file has deleted or removed text");
    Ok(())
}

async fn pause_before(end: Instant, late: ScrubError) -> Result<(), ScrubError> {
    sleep(POLL_INTERVAL).await;
    if Instant::now() < end { Ok(()) } else { Err(late) }
}
