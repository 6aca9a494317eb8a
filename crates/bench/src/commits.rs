//! Measures how soon after its commit a message reaches its receivers. No client sees the commit
//! itself, so it counts from when the first client, sender or receiver, learned of it.

use std::sync::atomic::{AtomicU64, Ordering};

/// When each message of one sender was known to be committed.
pub(super) struct CommitTimes {
    /// Send number of the first message.
    first_number: u64,
    /// In nanoseconds of Unix time; 0 for messages that nobody knows to be committed.
    times: Vec<AtomicU64>,
    acknowledged: AtomicU64,
}

impl CommitTimes {
    pub(super) fn new(first_number: u64, messages: u64) -> Self {
        let times = (0..messages).map(|_| AtomicU64::new(0)).collect();
        Self { first_number, times, acknowledged: AtomicU64::new(0) }
    }

    /// The sender learns at `now_ns` that its next `count` messages are committed.
    pub(super) fn on_acknowledged(&self, count: u64, now_ns: u64) {
        let before = self.acknowledged.fetch_add(count, Ordering::Relaxed);
        for offset in before..before + count {
            self.age_ns(self.first_number + offset, now_ns);
        }
    }

    /// A client learns at `now_ns` that a message is committed. Returns the nanoseconds since the
    /// first client did; 0 if this is the first.
    pub(super) fn age_ns(&self, number: u64, now_ns: u64) -> u64 {
        let offset = usize::try_from(number.wrapping_sub(self.first_number));
        let Some(time) = offset.ok().and_then(|offset| self.times.get(offset)) else { return 0 };
        match time.compare_exchange(0, now_ns, Ordering::Relaxed, Ordering::Relaxed) {
            Ok(_) => 0,
            Err(first_ns) => now_ns.saturating_sub(first_ns),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_counts_from_the_first_client_that_knows_of_the_commit() {
        let commits = CommitTimes::new(11, 3);
        assert_eq!(commits.age_ns(11, 100), 0, "a receiver is the first");
        commits.on_acknowledged(2, 120);
        assert_eq!(commits.age_ns(11, 150), 50);
        assert_eq!(commits.age_ns(12, 150), 30);
        commits.on_acknowledged(1, 200);
        assert_eq!(commits.age_ns(13, 230), 30);
        assert_eq!(commits.age_ns(13, 190), 0, "threads may overtake each other");
        assert_eq!([commits.age_ns(10, 500), commits.age_ns(14, 500)], [0, 0], "other messages");
    }
}
