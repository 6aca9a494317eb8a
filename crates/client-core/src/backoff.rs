//! Exponential backoff between attempts.

use rustchat_chat::limits::LOGIN_QUEUE_TIME;
use rustchat_net::dial::Patience;
use std::time::Duration;

/// Upper limit of the first wait, in milliseconds.
const FIRST_MS: u64 = 50;
/// Longest wait, in milliseconds.
const MOST_MS: u64 = 2000;
/// If a server is full, the backoff continues as after this many attempts, so the next wait is up to
/// 1600 ms.
const FULL_TRIES: u32 = 5;

/// Waits that double up to a maximum, with full jitter, so that clients that lost the same server
/// do not return all at once. Times are in milliseconds.
#[derive(Debug, Default)]
pub(super) struct Backoff {
    tries: u32,
    /// When the last attempt began.
    dialled_at: u64,
    patience: Patience,
}

impl Backoff {
    /// The next wait; `random` is uniform in 0..1.
    pub(super) fn next(&mut self, random: f64) -> u64 {
        let most = FIRST_MS.saturating_mul(1 << self.tries.min(10)).min(MOST_MS);
        self.tries = self.tries.saturating_add(1);
        #[expect(
            clippy::cast_precision_loss,
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "between 0 and 2000"
        )]
        let wait = (most as f64 * random) as u64;
        wait
    }

    pub(super) const fn on_dial(&mut self, now: u64, patience: Patience) {
        self.dialled_at = now;
        self.patience = patience;
    }

    /// Whether to return at once, with patience, to the server that has ended this attempt: it has
    /// a queue, which is longer than a short attempt waits. Each further short attempt would cost
    /// work that is missing for the logins.
    pub(super) fn queues_again(&self, now: u64) -> bool {
        self.patience == Patience::Short && self.has_queued(now)
    }

    fn has_queued(&self, now: u64) -> bool {
        Duration::from_millis(now.saturating_sub(self.dialled_at)) >= LOGIN_QUEUE_TIME
    }

    /// Records that a server was full. Thousands of clients may be waiting then. If all of them
    /// retried soon, the server would do nothing but turn them away. A client that has waited in the
    /// server's queue has had its pause, and retries soon.
    pub(super) fn on_server_full(&mut self, now: u64) {
        self.tries = if self.has_queued(now) { 0 } else { self.tries.max(FULL_TRIES) };
    }

    pub(super) const fn reset(&mut self) {
        self.tries = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_double_up_to_two_seconds() {
        let mut backoff = Backoff::default();
        let waits: Vec<_> = (0..8).map(|_| backoff.next(1.0)).collect();
        assert_eq!(waits, [50, 100, 200, 400, 800, 1600, 2000, 2000]);
        backoff.reset();
        assert_eq!((backoff.next(0.0), backoff.next(0.5)), (0, 50));
    }

    #[test]
    fn a_full_server_lengthens_the_backoff_unless_it_has_kept_the_client_waiting() {
        let mut backoff = Backoff::default();
        backoff.on_dial(1000, Patience::Short);
        backoff.on_server_full(1000);
        assert_eq!(backoff.next(1.0), 1600);
        backoff.on_dial(3000, Patience::Short);
        backoff.on_server_full(4400);
        assert_eq!([1.0; 2].map(|most| backoff.next(most)), [50, 100]);
        backoff.reset();
        assert_eq!(backoff.next(1.0), 50);
    }

    #[test]
    fn a_client_returns_once_to_a_server_that_has_queued_it() {
        let mut backoff = Backoff::default();
        backoff.on_dial(1000, Patience::Short);
        assert!(!backoff.queues_again(1010), "the server has no queue, or no place in it");
        assert!(backoff.queues_again(2400));
        backoff.on_dial(2400, Patience::Long);
        assert!(!backoff.queues_again(24_000), "another server may have room");
    }
}
