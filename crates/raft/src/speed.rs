//! How quickly this node and its cluster currently commit. `speed_meter` keeps these figures up to
//! date, and every ping reports some of them.

use super::timing::Timing;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::time::Duration;
use tokio::time::Instant;

/// A write that takes this long is slow.
pub(super) const SLOW_WRITE: Duration = Duration::from_millis(250);
/// A commit that takes this long is slow, unless distance or the majority's disks explain it.
pub(super) const SLOW_COMMIT: Duration = Duration::from_millis(800);
/// For this long after commits have queued, no sender may burst.
const CONGESTION_MEMORY: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Figures {
    /// The time to add to any wait that depends on the disks of a majority. One slow disk does not
    /// raise it, unless the majority needs that disk.
    pub disk_slack: Duration,
    /// About how long a small item of this node takes to commit if nothing queues.
    pub idle_commit: Duration,
    /// On the leader: the age of its oldest entry that is not applied.
    pub entry_wait: Duration,
    /// On the leader: the size of the entries that are not applied.
    pub waiting_bytes: u64,
    /// On a follower: by how much the leader's messages are delayed.
    pub leader_delay: Duration,
    /// The delay that a majority of the voters sees at least.
    pub majority_delay: Duration,
    /// On a follower: the longest recent round trip to the leader.
    pub leader_peak: Duration,
    /// The peak that enough other voters have seen to form a majority with this node.
    pub others_peak: Duration,
    /// Clients would be served much sooner by the other servers.
    pub is_slow: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Forward {
    pub since: Instant,
    bytes: u64,
    /// Its own size, plus that of the batches that were ahead of it.
    pub load: u64,
}

/// The forwarded batches that the leader has not answered, in order.
#[derive(Default)]
pub(super) struct Forwards(Mutex<VecDeque<Forward>>);

impl Forwards {
    pub(super) fn on_sent(&self, bytes: u64) {
        let mut all = self.0.lock();
        let load = bytes + all.iter().map(|ahead| ahead.bytes).sum::<u64>();
        all.push_back(Forward { since: Instant::now(), bytes, load });
    }

    pub(super) fn on_answer(&self) {
        self.0.lock().pop_front();
    }

    pub(super) fn clear(&self) {
        self.0.lock().clear();
    }

    pub(super) fn oldest(&self) -> Option<Forward> {
        self.0.lock().front().copied()
    }
}

pub(super) struct Speed {
    /// How long entries and votes take to become durable here.
    pub writes: Timing,
    /// This preferred leader has not passed a trial commit.
    pub is_unproven: AtomicBool,
    /// Counts the batches that were dropped for lack of a leader. Some may have been forwarded.
    pub dropped_batches: AtomicU32,
    pub forwards: Arc<Forwards>,
    figures: Mutex<Figures>,
    next_burst: Mutex<Instant>,
}

impl Speed {
    pub(super) fn new() -> Self {
        Self {
            writes: Timing::new("rustchat_storage_fsync_duration_seconds"),
            is_unproven: AtomicBool::default(),
            dropped_batches: AtomicU32::default(),
            forwards: Arc::default(),
            figures: Mutex::default(),
            next_burst: Mutex::new(Instant::now()),
        }
    }

    /// See [`crate::Node::take_burst`].
    pub(super) fn take_burst(&self) -> bool {
        let mut next = self.next_burst.lock();
        let is_due = Instant::now() >= *next;
        if is_due {
            *next = Instant::now() + SLOW_COMMIT + 3 * self.figures().idle_commit;
        }
        is_due
    }

    pub(super) fn on_congestion(&self) {
        *self.next_burst.lock() = Instant::now() + CONGESTION_MEMORY;
    }

    pub(super) fn figures(&self) -> Figures {
        *self.figures.lock()
    }

    pub(super) fn set_figures(&self, figures: Figures) {
        *self.figures.lock() = figures;
    }
}
