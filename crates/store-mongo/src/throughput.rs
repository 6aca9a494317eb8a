//! Estimates how fast the connection to the database is.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// Bytes in a portion on a fast connection, and on the slowest one.
const BYTES: usize = 1 << 20;
const BYTES_MIN: usize = 1 << 12;
/// The time within which a portion should arrive.
const PORTION: Duration = Duration::from_millis(500);

/// Bytes that arrive within [`PORTION`], estimated from earlier portions.
#[derive(Debug)]
pub(super) struct Throughput(AtomicUsize);

impl Default for Throughput {
    fn default() -> Self {
        Self(AtomicUsize::new(BYTES))
    }
}

impl Throughput {
    pub(super) fn bytes(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }

    fn set(&self, bytes: usize) {
        self.0.store(bytes.clamp(BYTES_MIN, BYTES), Ordering::Relaxed);
    }

    /// Updates the estimate with the size and duration of a portion.
    pub(super) fn learn(&self, bytes: usize, took: Duration) {
        if took > PORTION {
            self.set((bytes as f64 * PORTION.as_secs_f64() / took.as_secs_f64()) as usize);
        } else if took < PORTION / 2 {
            self.set(self.bytes().saturating_mul(2));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batch_size_follows_the_speed_of_the_connection() {
        let pace = Throughput::default();
        pace.learn(BYTES, Duration::from_secs(2));
        assert_eq!(pace.bytes(), BYTES / 4);
        pace.learn(BYTES / 4, Duration::from_millis(400));
        assert_eq!(pace.bytes(), BYTES / 4);
        pace.learn(BYTES / 4, Duration::from_millis(20));
        assert_eq!(pace.bytes(), BYTES / 2);
        pace.learn(100, Duration::from_secs(2));
        assert_eq!(pace.bytes(), BYTES_MIN);
    }
}
