//! Removes what retention has cut off from this server's store and log, and frees its space.

use super::POLL_INTERVAL;
use crate::handle::ServerHandle;
use rustchat_os::clock::now_ms;
use rustchat_store::{Recheck, Removals, StoreError, Sweeper};
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::Instant;

/// Freeing space rewrites the whole history, so the next time waits this many times as long as it
/// took, but at most a day.
const RECLAIM_PAUSE: u32 = 200;
const LONGEST_PAUSE: Duration = Duration::from_secs(24 * 3600);
/// When to try again if the disk or the database was too full or too slow.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// With less space for files than this, the pause is not longer either.
const TIGHT: u64 = 2 * rustchat_chat::limits::FILE_BYTES;

/// Runs until the store fails.
pub(super) async fn run(server: &ServerHandle) -> StoreError {
    let mut remover = Remover {
        server,
        sweeper: Sweeper::default(),
        recheck: Recheck::default(),
        removed: 0,
        // The last process may have removed rows without freeing their space.
        has_garbage: server.store.file_space() == Some(0),
        reclaimed_at: Instant::now(),
        reclaim_at: Instant::now(),
    };
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        match remover.sweep().await {
            Ok(()) => {}
            Err(error) if error.is_temporary() => {
                tracing::warn!(%error, "removed messages stay in the store for now");
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            Err(error) => return error,
        }
        if let Err(error) = remover.reclaim().await {
            return error;
        }
    }
}

struct Remover<'a> {
    server: &'a ServerHandle,
    sweeper: Sweeper,
    recheck: Recheck,
    /// The state's count of removals at the last complete sweep.
    removed: u64,
    has_garbage: bool,
    reclaimed_at: Instant,
    reclaim_at: Instant,
}

impl Remover<'_> {
    async fn sweep(&mut self) -> Result<(), StoreError> {
        let store = &*self.server.store;
        let removed = self.server.state.read(|r| r.state.removals());
        let began = Instant::now();
        let behind = &store.upkeep().behind_since_ms;
        if removed == 0 {
            return Ok(());
        } else if removed != self.removed || self.sweeper.is_outdated(store) {
            self.removed = 0;
            if behind.load(Ordering::Relaxed) == 0 {
                behind.store(now_ms(), Ordering::Relaxed);
            }
        } else if self.recheck.is_due(store) {
            self.sweeper.restart();
        } else {
            return Ok(());
        }
        let is_recheck = self.removed > 0;
        let (removals, applied) = self.server.state.read(|r| (Removals::of(&r.state), r.applied));
        if self.server.node.wait_applied(applied, POLL_INTERVAL).await
            && self.sweeper.sweep(store, &removals).await?
        {
            self.removed = removed;
            behind.store(0, Ordering::Relaxed);
            tracing::debug!(
                event = "retention.swept",
                removed,
                "the store has no removed messages"
            );
        }
        if is_recheck {
            self.recheck.done(began);
        }
        if let Some(index) = self.sweeper.last_entry.take() {
            self.server.node.discard_log(index);
            self.has_garbage = true;
        }
        Ok(())
    }

    async fn reclaim(&mut self) -> Result<(), StoreError> {
        let begin = Instant::now();
        // Whoever deletes files because new ones are refused should not wait for hours.
        let is_tight = self.server.store.disk().is_some_and(|(disk, _)| disk.file_space() < TIGHT);
        let is_due =
            begin >= self.reclaim_at || (is_tight && begin >= self.reclaimed_at + RETRY_INTERVAL);
        if !self.has_garbage || !is_due {
            return Ok(());
        }
        self.has_garbage = !self.server.store.reclaim().await?;
        let pause = if self.has_garbage {
            tracing::warn!(
                "the history cannot be rewritten without the removed messages yet: the disk is too \
                 full or too slow, or a file is damaged. See `rustchat status`"
            );
            RETRY_INTERVAL
        } else {
            (begin.elapsed() * RECLAIM_PAUSE).min(LONGEST_PAUSE)
        };
        self.reclaimed_at = Instant::now();
        self.reclaim_at = self.reclaimed_at + pause;
        Ok(())
    }
}
