//! Keepalive of a connection: when to ping the server, and when the server counts as dead.

/// Ping interval of an idle connection, in milliseconds.
const IDLE_MS: u64 = 15_000;
/// Ping interval while an answer is outstanding, in milliseconds.
const WAITING_MS: u64 = 1000;
/// After a ping, something must arrive within this time, in milliseconds.
const ANSWER_MS: u64 = 3000;

/// Result of [`Keepalive::poll`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeepaliveAction {
    Rest,
    Ping,
    Dead,
}

/// Keepalive state of a connection.
#[derive(Debug)]
pub(super) struct Keepalive {
    heard_at: u64,
    pinged_at: u64,
    waiting_since: Option<u64>,
    first_round_trip_ms: Option<u64>,
}

impl Keepalive {
    pub(super) const fn new(now: u64) -> Self {
        Self { heard_at: now, pinged_at: now, waiting_since: None, first_round_trip_ms: None }
    }

    /// The time from the hello to the first bytes of its answer.
    pub(super) const fn first_round_trip_ms(&self) -> Option<u64> {
        self.first_round_trip_ms
    }

    /// Records that something was received, or that the client is not reading.
    pub(super) fn heard(&mut self, now: u64) {
        self.first_round_trip_ms.get_or_insert(now.saturating_sub(self.heard_at));
        self.heard_at = now;
        self.waiting_since = None;
    }

    /// The time of the last sign of life.
    pub(super) const fn heard_at(&self) -> u64 {
        self.heard_at
    }

    /// Returns what to do now. `outstanding` means that an answer is awaited.
    pub(super) fn poll(&mut self, now: u64, outstanding: bool) -> KeepaliveAction {
        if self.waiting_since.is_some_and(|since| now >= since + ANSWER_MS) {
            return KeepaliveAction::Dead;
        }
        if now < self.wake(outstanding) {
            return KeepaliveAction::Rest;
        }
        self.pinged_at = now;
        self.waiting_since = self.waiting_since.or(Some(now));
        KeepaliveAction::Ping
    }

    /// When [`Keepalive::poll`] has something to do next.
    pub(super) fn wake(&self, outstanding: bool) -> u64 {
        // The server drops silent clients, so a client that only receives must ping, too.
        let idle = self.pinged_at + IDLE_MS;
        let silent = match self.waiting_since {
            Some(since) => since + ANSWER_MS,
            None if outstanding => self.heard_at.max(self.pinged_at) + WAITING_MS,
            None => self.heard_at + IDLE_MS,
        };
        idle.min(silent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dead_server_is_noticed_within_four_seconds_while_something_waits() {
        let mut keepalive = Keepalive::new(0);
        let dead =
            (0..10_000).step_by(50).find(|&now| keepalive.poll(now, true) == KeepaliveAction::Dead);
        assert_eq!(dead, Some(4000));
    }

    #[test]
    fn an_idle_connection_is_pinged_and_an_answer_keeps_it() {
        let mut keepalive = Keepalive::new(0);
        let mut pings = Vec::new();
        for now in (0..60_000).step_by(50) {
            match keepalive.poll(now, false) {
                KeepaliveAction::Ping => {
                    pings.push(now);
                    keepalive.heard(now + 20);
                }
                KeepaliveAction::Dead => panic!("dead at {now}"),
                KeepaliveAction::Rest => {}
            }
        }
        assert_eq!(pings.len(), 3, "{pings:?}");
    }

    #[test]
    fn a_client_that_only_listens_is_heard() {
        let mut keepalive = Keepalive::new(0);
        let mut pings = 0;
        for now in (0..60_000).step_by(50) {
            keepalive.heard(now);
            pings += u32::from(keepalive.poll(now, false) == KeepaliveAction::Ping);
        }
        assert_eq!(pings, 3);
    }
}
