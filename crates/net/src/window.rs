//! Decides how many bytes of files may be on their way: enough to fill a line, and so few that a
//! text behind them is hardly delayed. Routers and proxies queue without telling, so the only
//! measure is the time until an answer. Sans-IO. Cases: `tests/shared/window.json`.

use std::ops::RangeInclusive;
use std::time::Duration;
use tokio::time::Instant;

/// The most that a window grows in a round trip. A line may pass a short burst above its rate.
const GROWTH: u64 = 4;

/// Sizes are in bytes.
#[derive(Debug)]
pub struct WindowLimits {
    pub first: u64,
    pub least: u64,
    pub most: u64,
    /// Bytes may spend a further round trip in queues, but within this range.
    pub queue_ms: RangeInclusive<u64>,
    /// The window starts over after a pause of this length, since the line may have changed.
    pub idle: Duration,
}

/// Bytes that await their answer.
#[derive(Clone, Copy, Debug)]
pub struct Flight {
    /// The bytes that were in flight before these.
    ahead: u64,
    length: u64,
    pub sent_at: Instant,
}

#[derive(Debug)]
pub struct Window {
    limits: &'static WindowLimits,
    size: u64,
    in_flight: u64,
    /// The round trip without queues.
    base_ms: u64,
    answered_at: Option<Instant>,
}

impl Window {
    /// `round_trip_ms` was measured without load.
    pub fn new(limits: &'static WindowLimits, round_trip_ms: Option<u64>) -> Self {
        let base_ms = round_trip_ms.unwrap_or(u64::MAX);
        Self { limits, size: limits.first, in_flight: 0, base_ms, answered_at: None }
    }

    /// Returns how many bytes may be in flight.
    pub fn size(&self, now: Instant) -> u64 {
        let is_outdated = self.answered_at.is_some_and(|at| now >= at + self.limits.idle);
        if is_outdated { self.size.min(self.limits.first) } else { self.size }
    }

    /// The last flight may exceed the size, so a window never blocks a part for being too large.
    pub const fn is_open(&self) -> bool {
        self.in_flight < self.size
    }

    pub fn on_sent(&mut self, length: u64, now: Instant) -> Flight {
        let flight = Flight { ahead: self.in_flight, length, sent_at: now };
        self.size = self.size(now);
        self.in_flight += length;
        flight
    }

    /// Ends a flight whose time says nothing about the line.
    pub const fn on_dropped(&mut self, flight: Flight) {
        self.in_flight -= flight.length;
    }

    pub fn on_answer(&mut self, flight: Flight, now: Instant) {
        let WindowLimits { least, most, ref queue_ms, .. } = *self.limits;
        self.in_flight -= flight.length;
        self.answered_at = Some(now);
        let took_ms = ((now - flight.sent_at).as_millis() as u64).max(1);
        self.base_ms = self.base_ms.min(took_ms);
        let allowed_ms = self.base_ms + self.base_ms.clamp(*queue_ms.start(), *queue_ms.end());
        let load = flight.ahead + flight.length;
        if took_ms <= allowed_ms {
            let fitting = (load * allowed_ms / took_ms).min(GROWTH * load);
            self.size = fitting.clamp(self.size, most);
            return;
        }
        self.size = (flight.ahead * allowed_ms / took_ms).clamp(least, self.size);
        if load <= least {
            // Fewer bytes cannot be sent, so the delay is distance or other people's traffic.
            self.base_ms = took_ms;
        }
    }
}
