//! The pings of one connection, the round trips that they measure, and how long the other server
//! may therefore be silent. Without I/O: the time is passed in.

use rustchat_chat::limits::{PEER_PING, PEER_SILENCE};
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// The base round trip is the shortest of the last two periods of this length. So it outlasts the
/// queues of an upload, and still follows a new route.
const BASE_PERIOD: Duration = Duration::from_secs(60);
/// The longest round trip fades to about a third in this time.
const PEAK_MEMORY: Duration = Duration::from_secs(20);
/// The most slack on a line without distance, where a long round trip comes from a busy server.
const NEAR_SLACK: Duration = Duration::from_millis(500);
/// Distance allows this many base round trips more, in which TCP resends a packet three times.
const SLACK_ROUND_TRIPS: u32 = 10;
const MAX_SLACK: Duration = Duration::from_secs(4);
/// With this much more silence, a large fragment still arrives if the line narrows to 64 kbit/s.
const NARROWING: Duration = Duration::from_secs(3);
/// Pings beyond this many without an answer are not timed.
const TIMED_PINGS: usize = 128;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PeerHealth {
    /// When a frame last arrived.
    pub heard: Instant,
    /// The last round trip measured.
    pub round_trip: Option<Duration>,
    /// The round trip of the line without queues.
    pub base_round_trip: Option<Duration>,
    /// The longest recent round trip that did not queue behind long messages.
    pub idle_peak: Duration,
    /// The time to add to any wait for the other server: twice the longest recent round trip.
    pub slack: Duration,
    /// How long the oldest unanswered ping had waited when the last frame arrived. Unlike silence,
    /// this shows that frames arrive, but late.
    pub delay: Duration,
    /// Long messages were under way when the last frame arrived. They fill a line that narrows.
    pub is_loaded: bool,
}

#[derive(Clone, Copy)]
struct Ping {
    number: u64,
    sent: Instant,
}

pub(super) struct Pulse {
    next_ping: Instant,
    last_number: u64,
    unanswered: VecDeque<Ping>,
    heard: Instant,
    last: Option<Duration>,
    measured: Instant,
    /// The shortest round trip since `period_start`, and that of the period before.
    shortest: [Option<Duration>; 2],
    period_start: Instant,
    peak: Duration,
    idle_peak: Duration,
    loaded_until: Instant,
    is_loaded: bool,
}

impl Pulse {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            next_ping: now,
            last_number: 0,
            unanswered: VecDeque::new(),
            heard: now,
            last: None,
            measured: now,
            shortest: [None; 2],
            period_start: now,
            peak: Duration::ZERO,
            idle_peak: Duration::ZERO,
            loaded_until: now,
            is_loaded: false,
        }
    }

    pub(super) const fn next_ping(&self) -> Instant {
        self.next_ping
    }

    /// Makes a ping due.
    pub(super) const fn hasten(&mut self, now: Instant) {
        self.next_ping = now;
    }

    /// Returns the number for a ping that is sent now.
    pub(super) fn ping(&mut self, now: Instant) -> u64 {
        self.last_number += 1;
        self.next_ping = now + PEER_PING;
        if self.unanswered.len() < TIMED_PINGS {
            self.unanswered.push_back(Ping { number: self.last_number, sent: now });
        }
        self.last_number
    }

    /// Notes that a part of a long message was sent or has arrived.
    pub(super) fn on_load(&mut self, now: Instant) {
        self.loaded_until = now + PEER_SILENCE;
    }

    pub(super) fn on_frame(&mut self, now: Instant) {
        self.heard = now;
        self.is_loaded = now < self.loaded_until;
        // A growing queue counts before the answer has got through it.
        if let Some(oldest) = self.unanswered.front() {
            self.peak = self.peak.max(now - oldest.sent);
            if oldest.sent >= self.loaded_until {
                self.idle_peak = self.idle_peak.max(now - oldest.sent);
            }
        }
    }

    /// Of several pings that arrive together, the other side answers only the last one.
    pub(super) fn on_answer(&mut self, number: u64, now: Instant) {
        let Some(oldest) = self.unanswered.front().filter(|ping| ping.number <= number) else {
            return;
        };
        let took = now - oldest.sent;
        self.unanswered.retain(|ping| ping.number > number);
        let fading = 1.0 + (now - self.measured).div_duration_f64(PEAK_MEMORY);
        self.peak = self.peak.div_f64(fading).max(took);
        self.idle_peak = self.idle_peak.div_f64(fading);
        self.last = Some(took);
        self.measured = now;
        if now - self.period_start >= BASE_PERIOD {
            self.shortest = [None, self.shortest[0]];
            self.period_start = now;
        }
        self.shortest[0] = Some(self.shortest[0].map_or(took, |shortest| shortest.min(took)));
    }

    pub(super) const fn round_trip(&self) -> Option<Duration> {
        self.last
    }

    pub(super) fn health(&self) -> PeerHealth {
        let base_round_trip = self.shortest.into_iter().flatten().min();
        let slack = base_round_trip.map_or(NEAR_SLACK, |base| {
            (2 * self.peak).min(NEAR_SLACK + SLACK_ROUND_TRIPS * base).min(MAX_SLACK)
        });
        PeerHealth {
            heard: self.heard,
            round_trip: self.last,
            base_round_trip,
            idle_peak: self.idle_peak,
            slack,
            delay: self.unanswered.front().map_or(Duration::ZERO, |ping| self.heard - ping.sent),
            is_loaded: self.is_loaded,
        }
    }

    /// When the connection counts as dead, unless a frame arrives before.
    pub(super) fn dead_at(&self) -> Instant {
        let transit = if self.is_loaded { NARROWING } else { Duration::ZERO };
        self.heard + PEER_SILENCE + (2 * self.peak).min(MAX_SLACK) + transit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// Pings for `seconds`, one ping at a time.
    fn measure(pulse: &mut Pulse, round_trip_ms: u32, seconds: u64) -> PeerHealth {
        let end = pulse.heard + Duration::from_secs(seconds);
        while pulse.heard <= end {
            let sent = pulse.next_ping().max(pulse.heard);
            let number = pulse.ping(sent);
            pulse.on_frame(sent + round_trip_ms * MS);
            pulse.on_answer(number, sent + round_trip_ms * MS);
        }
        pulse.health()
    }

    #[test]
    fn the_base_round_trip_ignores_queues_and_follows_a_new_route() {
        let mut pulse = Pulse::new(Instant::now());
        assert_eq!(pulse.health().base_round_trip, None);
        measure(&mut pulse, 80, 50);
        assert_eq!(measure(&mut pulse, 300, 50).base_round_trip, Some(80 * MS));
        assert_eq!(measure(&mut pulse, 300, 50).base_round_trip, Some(300 * MS));
        assert_eq!(measure(&mut pulse, 20, 0).base_round_trip, Some(20 * MS));
    }

    #[test]
    fn the_slack_rises_at_once_and_fades_slowly() {
        let mut pulse = Pulse::new(Instant::now());
        assert_eq!(measure(&mut pulse, 250, 5).slack, 500 * MS);
        assert_eq!(measure(&mut pulse, 900, 0).slack, 1800 * MS);
        assert_eq!(pulse.dead_at(), pulse.heard + PEER_SILENCE + 1800 * MS);
        assert!(measure(&mut pulse, 250, 10).slack > 1000 * MS);
        assert_eq!(measure(&mut pulse, 250, 30).slack, 500 * MS);
    }

    #[test]
    fn a_near_server_that_once_stalled_gets_little_slack() {
        let mut pulse = Pulse::new(Instant::now());
        assert_eq!(measure(&mut pulse, 1, 5).slack, 2 * MS);
        assert_eq!(measure(&mut pulse, 1100, 0).slack, 510 * MS);
    }

    #[test]
    fn overlapping_pings_are_timed_each() {
        let start = Instant::now();
        let mut pulse = Pulse::new(start);
        let first = pulse.ping(start);
        let second = pulse.ping(start + 100 * MS);
        pulse.on_answer(first, start + 600 * MS);
        pulse.on_answer(second, start + 750 * MS);
        assert_eq!(pulse.round_trip(), Some(650 * MS));
    }

    #[test]
    fn a_loaded_line_may_narrow_but_sending_to_a_dead_server_prolongs_nothing() {
        let start = Instant::now();
        let mut pulse = Pulse::new(start);
        pulse.on_load(start + MS);
        assert_eq!(pulse.dead_at(), start + PEER_SILENCE);
        pulse.on_frame(start + 2 * MS);
        assert_eq!(pulse.dead_at(), pulse.heard + PEER_SILENCE + NARROWING);
        pulse.on_frame(start + 2 * PEER_SILENCE);
        assert_eq!(pulse.dead_at(), pulse.heard + PEER_SILENCE);
    }

    #[test]
    fn a_ping_behind_long_messages_does_not_raise_the_idle_peak() {
        let delay = Duration::from_secs(3);
        for (is_loaded, expected) in [(false, delay), (true, Duration::ZERO)] {
            let now = Instant::now();
            let mut pulse = Pulse::new(now);
            pulse.ping(now);
            if is_loaded {
                pulse.on_load(now);
            }
            pulse.on_frame(now + delay);
            assert_eq!(pulse.health().idle_peak, expected);
        }
    }
}
