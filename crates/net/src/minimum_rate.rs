//! Limits how long a frame may take from its first byte to its last. Sans-IO.

use rustchat_chat::limits;
use std::time::Duration;
use tokio::time::Instant;

/// The times of the incomplete frame.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MinimumRate {
    /// `None` between two frames.
    arrival: Option<Arrival>,
}

/// When the first byte of a frame arrived, and when its latest one did.
#[derive(Clone, Copy, Debug)]
struct Arrival {
    first: Instant,
    last: Instant,
}

impl MinimumRate {
    /// Call this when bytes have arrived.
    pub(super) fn on_bytes(&mut self, now: Instant) {
        let first = self.arrival.map_or(now, |arrival| arrival.first);
        self.arrival = Some(Arrival { first, last: now });
    }

    /// Call this when a frame is complete. `more` is true if bytes of the next frame arrived with
    /// its last ones.
    pub(super) fn on_frame(&mut self, more: bool) {
        self.arrival = match self.arrival {
            Some(Arrival { last, .. }) if more => Some(Arrival { first: last, last }),
            _ => None,
        };
    }

    /// Extends the deadline by a period in which this side did not read.
    pub(super) fn extend_deadline(&mut self, unread: Duration) {
        if let Some(arrival) = &mut self.arrival {
            arrival.first += unread;
            arrival.last += unread;
        }
    }

    /// The deadline of the frame if no more bytes arrive; `None` between two frames. `length` is
    /// the announced length of the frame in bytes, once it is known.
    pub(super) fn deadline(&self, length: Option<usize>) -> Option<Instant> {
        let Arrival { first, last } = self.arrival?;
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
        let mut rate = MinimumRate::default();
        let start = Instant::now();
        assert_eq!(rate.deadline(None), None);
        for n in 0..20 {
            rate.on_bytes(start + STEP * n);
            assert_eq!(rate.deadline(None), Some(start + FRAME_TIME));
            assert_eq!(rate.deadline(Some(FRAME_LONG)), Some(start + FRAME_TIME));
        }
    }

    #[test]
    fn a_long_frame_has_more_time_while_its_bytes_keep_coming() {
        let mut rate = MinimumRate::default();
        let start = Instant::now();
        rate.on_bytes(start);
        let long = Some(FRAME_LONG + 1);
        assert_eq!(rate.deadline(long), Some(start + FRAME_TIME));
        rate.on_bytes(start + FRAME_TIME / 2);
        assert_eq!(rate.deadline(long), Some(start + FRAME_TIME / 2 + FRAME_TIME));
        rate.on_bytes(start + FRAME_TIME_LONG - STEP);
        assert_eq!(rate.deadline(long), Some(start + FRAME_TIME_LONG));
    }

    #[test]
    fn the_next_frame_begins_with_its_own_first_byte() {
        let mut rate = MinimumRate::default();
        let start = Instant::now();
        rate.on_bytes(start);
        rate.on_bytes(start + STEP);
        rate.on_frame(true);
        rate.on_frame(true);
        assert_eq!(rate.deadline(None), Some(start + STEP + FRAME_TIME));
        rate.extend_deadline(STEP * 5);
        assert_eq!(rate.deadline(None), Some(start + STEP * 6 + FRAME_TIME));
        rate.on_frame(false);
        assert_eq!(rate.deadline(None), None);
    }
}
