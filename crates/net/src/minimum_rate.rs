//! Limits how long a frame may take from its first byte to its last. Sans-IO.

use rustchat_chat::limits;
use std::time::{Duration, Instant};

/// The times of the incomplete frame.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MinimumRate {
    /// Arrival of its first byte and of its latest one.
    begun: Option<(Instant, Instant)>,
}

impl MinimumRate {
    /// Call this when bytes have arrived.
    pub(super) fn on_bytes(&mut self, now: Instant) {
        let first = self.begun.map_or(now, |(first, _)| first);
        self.begun = Some((first, now));
    }

    /// Call this when a frame is complete. `more` is true if bytes of the next frame arrived with
    /// its last ones.
    pub(super) fn on_frame(&mut self, more: bool) {
        self.begun = self.begun.filter(|_| more).map(|(_, last)| (last, last));
    }

    /// Extends the deadline by a period in which this side did not read.
    pub(super) fn extend_deadline(&mut self, unread: Duration) {
        self.begun = self.begun.map(|(first, last)| (first + unread, last + unread));
    }

    /// The deadline of the frame if no more bytes arrive; `None` between two frames. `length` is
    /// the announced length of the frame in bytes, once it is known.
    #[must_use]
    pub(super) fn deadline(&self, length: Option<usize>) -> Option<Instant> {
        let (first, last) = self.begun?;
        if length.is_some_and(|length| length > limits::FRAME_LONG) {
            return Some((first + limits::FRAME_TIME_LONG).min(last + limits::FRAME_TIME));
        }
        Some(first + limits::FRAME_TIME)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::limits::{FRAME_LONG, FRAME_TIME, FRAME_TIME_LONG};

    const STEP: Duration = Duration::from_secs(1);

    #[test]
    fn bytes_that_drip_give_a_short_frame_no_more_time() {
        let mut pace = MinimumRate::default();
        let start = Instant::now();
        assert_eq!(pace.deadline(None), None);
        for n in 0..20 {
            pace.on_bytes(start + STEP * n);
            assert_eq!(pace.deadline(None), Some(start + FRAME_TIME));
            assert_eq!(pace.deadline(Some(FRAME_LONG)), Some(start + FRAME_TIME));
        }
    }

    #[test]
    fn a_long_frame_has_more_time_while_its_bytes_keep_coming() {
        let mut pace = MinimumRate::default();
        let start = Instant::now();
        pace.on_bytes(start);
        let long = Some(FRAME_LONG + 1);
        assert_eq!(pace.deadline(long), Some(start + FRAME_TIME));
        pace.on_bytes(start + FRAME_TIME / 2);
        assert_eq!(pace.deadline(long), Some(start + FRAME_TIME / 2 + FRAME_TIME));
        pace.on_bytes(start + FRAME_TIME_LONG - STEP);
        assert_eq!(pace.deadline(long), Some(start + FRAME_TIME_LONG));
    }

    #[test]
    fn the_next_frame_begins_with_its_own_first_byte() {
        let mut pace = MinimumRate::default();
        let start = Instant::now();
        pace.on_bytes(start);
        pace.on_bytes(start + STEP);
        pace.on_frame(true);
        pace.on_frame(true);
        assert_eq!(pace.deadline(None), Some(start + STEP + FRAME_TIME));
        pace.extend_deadline(STEP * 5);
        assert_eq!(pace.deadline(None), Some(start + STEP * 6 + FRAME_TIME));
        pace.on_frame(false);
        assert_eq!(pace.deadline(None), None);
    }
}
