//! Decides when a connected client looks for a better server, without I/O. Times are in
//! milliseconds.

/// A server has this long for its own work, besides the round trips, at each step of a silence.
const WORK_MS: u64 = 200;
/// The least time between two suspicions. Each costs another server a handshake.
const SUSPICION_PAUSE_MS: u64 = 10_000;
/// A silence this long is suspicious even during that pause.
const LONG_SILENCE_MS: u64 = 1000;
const FIRST_CHECK_MS: u64 = 2000;
/// The longest pause between two checks while a nearer server refuses the client.
const REFUSED_CHECK_MS: u64 = 16_000;
const LONGEST_CHECK_MS: u64 = 300_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Suspicion {
    #[default]
    None,
    Pinged,
    /// The ping is overdue: another server is asked.
    Raised,
}

/// Follows the silence of a server from which an answer is awaited.
#[derive(Debug, Default)]
pub(super) struct Silence {
    since: Option<u64>,
    suspicion: Suspicion,
    due: Option<u64>,
    paused_until: u64,
}

impl Silence {
    /// Returns the suspicion if it has changed. `heard_at` is the last sign of life, and `None`
    /// while nothing is awaited.
    pub(super) fn poll(
        &mut self,
        now: u64,
        heard_at: Option<u64>,
        round_trip: u64,
    ) -> Option<Suspicion> {
        let before = self.suspicion;
        let since = heard_at.map(|heard_at| self.since.unwrap_or(now).max(heard_at));
        if since != self.since {
            self.since = since;
            self.suspicion = Suspicion::None;
            self.due = since.map(|since| {
                let paused_until = self.paused_until.min(since + LONG_SILENCE_MS);
                (since + WORK_MS + round_trip).max(paused_until)
            });
        } else if self.due.take_if(|due| now >= *due).is_some() {
            if before == Suspicion::None {
                self.suspicion = Suspicion::Pinged;
                self.due = Some(now + WORK_MS + 3 * round_trip);
            } else {
                self.suspicion = Suspicion::Raised;
                self.paused_until = now + SUSPICION_PAUSE_MS;
            }
        }
        (self.suspicion != before).then_some(self.suspicion)
    }

    pub(super) const fn wake(&self) -> Option<u64> {
        self.due
    }
}

/// The times of the checks for a nearer server. `random` is any number, and spreads the clients.
#[derive(Debug, Default)]
pub(super) struct NearChecks {
    due: Option<u64>,
    pause: u64,
    /// Moves in quick succession, as to a server that welcomes the client and then drops it.
    moves: u32,
    moved_at: u64,
}

impl NearChecks {
    /// Checks soon, because the client's server or the cluster has changed.
    pub(super) fn restart(&mut self, now: u64, random: u64) {
        if now >= self.moved_at + 2 * LONGEST_CHECK_MS {
            self.moves = 0;
        }
        self.schedule(now, FIRST_CHECK_MS.saturating_mul(2_u64.saturating_pow(self.moves)), random);
    }

    /// Returns whether a check is due, and schedules the one after it.
    pub(super) fn poll(&mut self, now: u64, random: u64) -> bool {
        let is_due = self.due.is_some_and(|due| now >= due);
        if is_due {
            self.schedule(now, self.pause * 2, random);
        }
        is_due
    }

    /// Nobody tells the client when a drain ends.
    pub(super) fn on_refused(&mut self, now: u64, random: u64) {
        self.schedule(now, self.pause.min(REFUSED_CHECK_MS), random);
    }

    pub(super) const fn on_moved(&mut self, now: u64) {
        self.moves = self.moves.saturating_add(1);
        self.moved_at = now;
    }

    pub(super) const fn stop(&mut self) {
        self.due = None;
    }

    pub(super) const fn wake(&self) -> Option<u64> {
        self.due
    }

    fn schedule(&mut self, now: u64, pause: u64, random: u64) {
        self.pause = pause.clamp(FIRST_CHECK_MS, LONGEST_CHECK_MS);
        self.due = Some(now + self.pause - random % (self.pause / 2));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// When suspicions are raised within half a minute.
    fn raised(round_trip: u64, heard_at: impl Fn(u64) -> Option<u64>) -> Vec<u64> {
        let mut silence = Silence::default();
        (0..30_000)
            .filter(|&now| silence.poll(now, heard_at(now), round_trip) == Some(Suspicion::Raised))
            .collect()
    }

    #[test]
    fn a_silent_server_is_suspected_by_its_round_trip_once_an_answer_is_awaited() {
        let awaited_from_5000 = |now| (now >= 5000).then_some(0);
        assert_eq!(raised(2, awaited_from_5000), [5408]);
        assert_eq!(raised(300, awaited_from_5000), [6600]);
    }

    #[test]
    fn a_slow_server_is_suspected_rarely() {
        assert!(raised(150, |now| Some(now - now % 900)).is_empty());
        assert_eq!(raised(2, |now| Some(now - now % 900)).len(), 3);
    }

    #[test]
    fn a_long_silence_is_suspicious_soon_after_a_short_one() {
        assert_eq!(raised(2, |now| Some(if now < 500 { 0 } else { 500 })), [408, 1706]);
    }

    #[test]
    fn checks_become_rare_unless_a_nearer_server_refuses() {
        for (refuses, expected) in [(false, LONGEST_CHECK_MS), (true, REFUSED_CHECK_MS)] {
            let mut checks = NearChecks::default();
            let mut now = 0;
            checks.restart(now, 0);
            for _ in 0..20 {
                now = checks.wake().unwrap();
                assert!(!checks.poll(now - 1, 0) && checks.poll(now, 0));
                if refuses {
                    checks.on_refused(now, 0);
                }
            }
            assert_eq!(checks.wake(), Some(now + expected));
        }
    }

    #[test]
    fn a_near_server_that_drops_the_client_is_tried_ever_more_rarely() {
        let mut checks = NearChecks::default();
        let mut now = 0;
        let pauses = [(); 11].map(|()| {
            checks.restart(now, 0);
            let pause = checks.wake().unwrap() - now;
            now += pause;
            checks.on_moved(now);
            pause / 1000
        });
        assert_eq!(pauses, [2, 4, 8, 16, 32, 64, 128, 256, 300, 300, 300]);
        now += 3_600_000;
        checks.restart(now, 0);
        assert_eq!(checks.wake(), Some(now + FIRST_CHECK_MS));
    }
}
