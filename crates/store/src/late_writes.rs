//! Decides when removals are repeated. Nothing stops an insert that was given up from reaching a
//! database later, and restoring messages that were removed or deleted meanwhile.

use super::HistoryStore;
use std::time::Duration;
use tokio::time::Instant;

/// The pause is this fraction of the time since a write was given up: the longer ago that was, the
/// less likely the write is still on its way.
const AGE_DIVISOR: u32 = 10;
/// The pause is at least this many times as long as the last check took.
const COST_FACTOR: u32 = 20;
const SHORTEST_PAUSE: Duration = Duration::from_secs(2);
const LONGEST_PAUSE: Duration = Duration::from_secs(24 * 3600);

#[derive(Debug)]
pub struct Recheck {
    checked_at: Instant,
    took: Duration,
}

impl Default for Recheck {
    fn default() -> Self {
        Self { checked_at: Instant::now(), took: Duration::ZERO }
    }
}

impl Recheck {
    pub fn is_due(&self, store: &dyn HistoryStore) -> bool {
        store.abandoned_write().is_some_and(|at| self.checked_at.elapsed() >= self.pause(at))
    }

    /// Records a check that began at this time and has just ended.
    pub fn done(&mut self, began: Instant) {
        *self = Self { checked_at: Instant::now(), took: began.elapsed() };
    }

    fn pause(&self, abandoned_at: Instant) -> Duration {
        let age = self.checked_at.saturating_duration_since(abandoned_at);
        (age / AGE_DIVISOR).max(self.took * COST_FACTOR).clamp(SHORTEST_PAUSE, LONGEST_PAUSE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checks_get_rarer_until_the_next_write_is_given_up() {
        let start = Instant::now();
        let seconds = Duration::from_secs;
        let after = |age, took| Recheck { checked_at: start + seconds(age), took: seconds(took) };
        assert_eq!(after(1, 0).pause(start), seconds(2));
        assert_eq!(after(600, 0).pause(start), seconds(60));
        assert_eq!(after(600, 5).pause(start), seconds(100));
        assert_eq!(after(9_000_000, 0).pause(start), seconds(86_400));
        assert_eq!(after(600, 0).pause(start + seconds(610)), seconds(2));
    }
}
