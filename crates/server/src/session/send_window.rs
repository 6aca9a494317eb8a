//! Limits how much of one device's messages may be on its way through the log. Everybody else's
//! messages queue behind those bytes, so the limit follows the time that commits take. Sans-IO.
//!
//! The rule is that of FAST TCP: a device may have in flight what it commits in the target time,
//! plus a fixed share. Devices that compete therefore converge to equal rates, on any server.

use rustchat_chat::limits::{BODY_BYTES, WINDOW_BYTES};
use std::time::Duration;
use tokio::time::Instant;

/// The bytes that a device may always have in flight.
const SHARE: usize = BODY_BYTES;
/// How long messages may spend in queues.
const QUEUE_TIME: Duration = Duration::from_millis(200);
/// The most that one commit multiplies the window by. A link may pass a burst above its rate.
const GROWTH: f64 = 8.0;
/// The rate that a burst assumes, in bytes a second. Distant servers would otherwise spend many
/// round trips on growing the window.
const BURST_RATE: f64 = 1.4e6;
/// With quicker commits, the window grows soon enough without a burst.
const BURST_FROM_COMMIT: Duration = Duration::from_millis(100);
/// The window starts over after a pause of this length, since the network may have changed.
const IDLE: Duration = Duration::from_secs(2);

/// Messages that were submitted together.
#[derive(Clone, Copy, Debug)]
pub(super) struct Flight {
    pub bytes: usize,
    /// The device's bytes in flight at that time, including these.
    pub load: usize,
    pub since: Instant,
}

#[derive(Debug)]
pub(super) struct SendWindow {
    size: usize,
    set_at: Instant,
    /// Until then, the size follows from a commit under load.
    unmeasured_from: Instant,
    /// How long a commit takes if nothing queues.
    pub idle_commit: Duration,
}

impl SendWindow {
    pub(super) const fn new(now: Instant) -> Self {
        Self { size: SHARE, set_at: now, unmeasured_from: now, idle_commit: Duration::ZERO }
    }

    pub(super) fn size(&self, now: Instant) -> usize {
        if now >= self.set_at + IDLE { SHARE } else { self.size }
    }

    /// Grows a window that has not been measured under load, if `may_burst` allows that.
    pub(super) fn burst(&mut self, now: Instant, may_burst: impl FnOnce() -> bool) -> bool {
        let size = SHARE + (BURST_RATE * self.idle_commit.as_secs_f64()) as usize;
        let grows = self.idle_commit >= BURST_FROM_COMMIT
            && now >= self.unmeasured_from
            && self.size(now) < size
            && may_burst();
        if grows {
            self.size = size;
            self.set_at = now;
        }
        grows
    }

    pub(super) fn on_commit(&mut self, flight: Flight, now: Instant) {
        let target = QUEUE_TIME + 2 * self.idle_commit;
        let took = now - flight.since;
        let factor = target.div_duration_f64(took).min(GROWTH);
        let fitting = SHARE + (flight.load as f64 * factor) as usize;
        // A small flight that was quick does not show that a large window is too large.
        let size = if took <= target { fitting.max(self.size(now)) } else { fitting };
        self.size = size.min(2 * WINDOW_BYTES as usize);
        self.set_at = now;
        if 2 * flight.load > SHARE {
            self.unmeasured_from = now + took + IDLE;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lets devices fill their windows through one link, and returns the time of the last round.
    fn compete(windows: &mut [SendWindow], rate: f64, rounds: u32, now: &mut Instant) -> Duration {
        let mut took = Duration::ZERO;
        for _ in 0..rounds {
            let since = *now;
            let total: usize = windows.iter().map(|window| window.size(since)).sum();
            took = Duration::from_secs_f64(total as f64 / rate);
            *now += took;
            for window in &mut *windows {
                let bytes = window.size(since);
                window.on_commit(Flight { bytes, load: bytes, since }, *now);
            }
        }
        took
    }

    #[test]
    fn only_a_window_that_was_not_measured_under_load_bursts() {
        let mut now = Instant::now();
        let mut windows = [SendWindow::new(now)];
        windows[0].idle_commit = Duration::from_millis(160);
        assert!(!windows[0].burst(now, || false));
        assert!(windows[0].burst(now, || true));
        assert!(windows[0].size(now) > 10 * SHARE);
        compete(&mut windows, 62_500.0, 1, &mut now);
        assert!(!windows[0].burst(now, || true));
        assert!(windows[0].size(now) < 4 * SHARE);
    }

    #[test]
    fn a_fast_link_is_filled_and_a_slow_one_is_shared_equally_with_a_short_queue() {
        let mut now = Instant::now();
        let mut windows = vec![SendWindow::new(now)];
        compete(&mut windows, 1e8, 2, &mut now);
        assert!(windows[0].size(now) >= WINDOW_BYTES as usize);
        assert_eq!(windows[0].size(now + IDLE), SHARE);

        windows.push(SendWindow::new(now));
        let took = compete(&mut windows, 62_500.0, 6, &mut now);
        assert!(took < Duration::from_secs(1), "{took:?}");
        assert!(windows[0].size(now).abs_diff(windows[1].size(now)) < 100, "{windows:?}");
    }
}
