//! Limits how often one device is paged. Pages that must wait are merged into its next push.

use std::time::Duration;
use tokio::time::Instant;

/// This many new pages are pushed without a gap.
const BURST: u32 = 4;
/// Further new pages are pushed this many times per `urgent_interval`.
const PER_INTERVAL: u32 = 4;

/// A token bucket for new pages, and a timer for repeats.
#[derive(Clone, Copy)]
pub(super) struct Pace {
    interval: Duration,
    /// When the whole burst is available again.
    full_at: Instant,
    repeat_at: Instant,
}

impl Pace {
    pub(super) const fn new(interval: Duration, now: Instant) -> Self {
        Self { interval, full_at: now, repeat_at: now }
    }

    pub(super) fn allows_new_page(&self, now: Instant) -> bool {
        self.full_at <= now + self.interval / PER_INTERVAL * (BURST - 1)
    }

    pub(super) fn allows_repeat(&self, now: Instant) -> bool {
        self.repeat_at <= now
    }

    /// Counts an attempt, whatever its result, so that a storm cannot flood a failing endpoint.
    pub(super) fn on_new_page(&mut self, now: Instant) {
        self.full_at = self.full_at.max(now) + self.interval / PER_INTERVAL;
    }

    pub(super) fn on_paged(&mut self, started_at: Instant) {
        // With the whole interval, delays would add up until a round is skipped.
        self.repeat_at = started_at + self.interval * 15 / 16;
    }

    pub(super) fn is_idle(&self, now: Instant) -> bool {
        self.full_at.max(self.repeat_at) <= now
    }
}
