//! Decides whether a follower has disk space for what the leader sends.
//!
//! A full follower keeps up with the log, since deletions arrive there. But it refuses a backlog
//! that would take its reserve. The leader then sends a snapshot, which has no deleted files.

use parking_lot::Mutex;
use rustchat_chat::ids::LogIndex;
use rustchat_store::disk::Disk;
use rustchat_wire::raft::{Append, Entry, Payload};
use std::time::Duration;
use tokio::time::Instant;

/// The leader's pause between snapshots for a server that lacks space.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_secs(3);
/// A refusal counts for this long, unless the leader's next attempt succeeds.
const REFUSAL_AGE: Duration = Duration::from_secs(15);

/// Why a follower does not catch up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shortage {
    /// It would take the reserve, and the others have a majority without this server.
    KeepsReserve,
    /// Even the reserve and the spare space are too small.
    NoSpace,
}

/// Remembers the last refusal.
#[derive(Default)]
pub(super) struct Intake(Mutex<Option<(Shortage, Instant)>>);

impl Intake {
    /// Whether `bytes` may be written, if `floor` bytes should stay free. A server that the
    /// majority needs goes below that: without it, nothing could be deleted.
    pub(super) fn admit(
        &self,
        disk: Disk,
        bytes: u64,
        floor: u64,
        is_needed: impl FnOnce() -> bool,
        draw_spare: impl FnOnce(u64) -> bool,
    ) -> bool {
        let shortage = if bytes + floor <= disk.free {
            None
        } else if is_needed() {
            let missing = (bytes + floor / 4).saturating_sub(disk.free);
            (missing > 0 && !draw_spare(missing)).then_some(Shortage::NoSpace)
        } else {
            Some(Shortage::KeepsReserve)
        };
        *self.0.lock() = shortage.map(|shortage| (shortage, Instant::now()));
        shortage.is_none()
    }

    pub(super) fn shortage(&self) -> Option<Shortage> {
        let (shortage, at) = (*self.0.lock())?;
        (at.elapsed() < REFUSAL_AGE).then_some(shortage)
    }
}

/// The bytes that stay free when a server with this disk catches up. A quarter of the free space
/// may always be used.
pub(super) fn floor(disk: Disk) -> u64 {
    disk.kept_from_copies().min(disk.free / 4 * 3)
}

/// The bytes of the batches in `append`, and of the committed entries that will follow. Those are
/// assumed to be as large, and to have at most `most` bytes.
pub(super) fn backlog(append: &Append, most: u64) -> u64 {
    let Some(last) = append.entries.last() else { return 0 };
    let batch = |entry: &Entry| match &entry.payload {
        Payload::Batch(batch) => batch.len() as u64,
        Payload::Blank | Payload::Membership(_) => 0,
    };
    let bytes: u64 = append.entries.iter().map(batch).sum();
    let later = append.commit.map_or(LogIndex::ZERO, |id| id.index).since(last.id.index);
    bytes + (bytes / append.entries.len() as u64).saturating_mul(later).min(most)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_needed_server_takes_its_reserve_for_a_backlog() {
        let intake = Intake::default();
        // In MiB. The reserve is 64, and 4 are spare.
        for (free, bytes, is_needed, shortage) in [
            (500, 404, false, None),
            (500, 405, false, Some(Shortage::KeepsReserve)),
            (500, 476, true, None),
            (8, 2, false, None),
            (8, 3, false, Some(Shortage::KeepsReserve)),
            (8, 10, true, None),
            (8, 11, true, Some(Shortage::NoSpace)),
        ] {
            let disk = Disk { free: free << 20, total: 1000 << 20 };
            let is_admitted = intake.admit(
                disk,
                bytes << 20,
                floor(disk),
                || is_needed,
                |bytes| bytes <= 4 << 20,
            );
            assert_eq!(intake.shortage(), shortage, "{bytes} of {free}");
            assert_eq!(is_admitted, shortage.is_none());
        }
        tokio::time::advance(REFUSAL_AGE).await;
        assert_eq!(intake.shortage(), None);
    }
}
