//! Exponential backoff between attempts.

/// Upper limit of the first wait, in milliseconds.
const FIRST_MS: u64 = 50;
/// Longest wait if servers are unreachable, in milliseconds.
const MOST_MS: u64 = 2000;
/// Longest wait if servers are full, in milliseconds.
const MOST_FULL_MS: u64 = 4000;
/// If servers are full, the backoff starts as after this many attempts, so the next wait is up to
/// 1600 ms.
const FULL_TRIES: u32 = 5;

/// Waits that double up to a maximum, with full jitter, so that clients that lost the same server
/// do not return all at once.
#[derive(Debug, Default)]
pub(super) struct Backoff {
    tries: u32,
    server_full: bool,
}

impl Backoff {
    /// The next wait, in milliseconds; `random` is uniform in 0..1.
    pub(super) fn next(&mut self, random: f64) -> u64 {
        let longest = if self.server_full { MOST_FULL_MS } else { MOST_MS };
        let most = FIRST_MS.saturating_mul(1 << self.tries.min(10)).min(longest);
        self.tries = self.tries.saturating_add(1);
        #[expect(
            clippy::cast_precision_loss,
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "between 0 and 4000"
        )]
        let wait = (most as f64 * random) as u64;
        wait
    }

    /// Records whether the last server was full. Thousands of clients may be waiting then. If all
    /// of them retried soon, the server would do nothing but turn them away.
    pub(super) fn set_server_full(&mut self, server_full: bool) {
        self.server_full = server_full;
        if server_full {
            self.tries = self.tries.max(FULL_TRIES);
        }
    }

    pub(super) const fn reset(&mut self) {
        self.tries = 0;
        self.server_full = false;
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
    fn a_busy_server_lengthens_the_backoff_until_login() {
        let mut backoff = Backoff::default();
        backoff.set_server_full(true);
        assert_eq!([1.0; 4].map(|most| backoff.next(most)), [1600, 3200, 4000, 4000]);
        backoff.set_server_full(true);
        assert_eq!(backoff.next(1.0), 4000);
        backoff.set_server_full(false);
        assert_eq!(backoff.next(1.0), 2000);
        backoff.reset();
        assert_eq!([1.0; 7].map(|most| backoff.next(most)).last(), Some(&2000));
    }
}
