//! Tracks the size of the log: when the next snapshot is due, and how much of the log may be purged
//! after it.

use parking_lot::Mutex;
use rustchat_chat::ids::LogIndex;
use rustchat_wire::record::LogBounds;
use std::collections::VecDeque;

/// Log positions remembered per threshold of bytes.
const SAMPLES: u64 = 64;

/// Approximate size of the log, by index.
#[derive(Debug)]
pub(super) struct LogSize {
    threshold: u64,
    inner: Mutex<LogSizeInner>,
}

#[derive(Debug, Default)]
struct LogSizeInner {
    /// Bytes in the log at start plus all bytes appended since. Truncated entries are not
    /// subtracted.
    total: u64,
    /// `total` after the last entry that the last snapshot covers.
    snapshot: u64,
    /// The entries up to this index are to be purged, however short the log is.
    discard_upto: LogIndex,
    /// The entries after this index must not be purged.
    keep_after: Option<LogIndex>,
    /// Oldest first: up to `SAMPLES` per threshold of bytes.
    samples: VecDeque<Sample>,
}

impl LogSizeInner {
    /// `total` after this entry, or after the next one that is remembered.
    fn total_at(&self, index: LogIndex) -> u64 {
        let next = self.samples.iter().find(|sample| sample.index >= index);
        next.map_or(self.total, |sample| sample.total)
    }
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    index: LogIndex,
    /// [`LogSizeInner::total`] after that entry.
    total: u64,
}

impl LogSize {
    /// A snapshot is due every `threshold` bytes. The log already holds `bytes` within
    /// `bounds`, which are assumed to be spread evenly over its entries.
    pub(super) fn new(threshold: u64, bytes: u64, bounds: LogBounds) -> Self {
        let first = bounds.purged.map_or(LogIndex::ZERO, |id| id.index);
        let entries = bounds.last.map_or(LogIndex::ZERO, |id| id.index).since(first);
        let share = |of: u64, step: u64| of / SAMPLES * step + of % SAMPLES * step / SAMPLES;
        let samples = (1..=SAMPLES)
            .map(|step| Sample { index: first + share(entries, step), total: share(bytes, step) });
        let samples = if entries == 0 { VecDeque::new() } else { samples.collect() };
        let inner = LogSizeInner { total: bytes, samples, ..LogSizeInner::default() };
        Self { threshold: threshold.max(1), inner: Mutex::new(inner) }
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, LogSizeInner> {
        self.inner.lock()
    }

    /// Approximate bytes since the last snapshot.
    pub(super) fn since_snapshot(&self) -> u64 {
        let inner = self.lock();
        inner.total.saturating_sub(inner.snapshot)
    }

    /// Counts an entry of `bytes` that was appended at `index`.
    pub(super) fn appended(&self, index: LogIndex, bytes: usize) {
        let mut inner = self.lock();
        inner.total += bytes as u64;
        let total = inner.total;
        let due =
            inner.samples.back().is_none_or(|last| total - last.total >= self.threshold / SAMPLES);
        if due {
            inner.samples.push_back(Sample { index, total });
        }
        let first = total.saturating_sub(2 * self.threshold);
        while inner.samples.front().is_some_and(|sample| sample.total < first) {
            inner.samples.pop_front();
        }
    }

    /// Forgets the entries from `from` on, which were truncated.
    pub(super) fn truncated(&self, from: LogIndex) {
        let mut inner = self.lock();
        while inner.samples.back().is_some_and(|sample| sample.index >= from) {
            inner.samples.pop_back();
        }
    }

    /// Whether the next snapshot is due. Entries after `applied` do not count, because it would not
    /// cover them.
    pub(super) fn due(&self, applied: LogIndex) -> bool {
        let inner = self.lock();
        inner.total_at(applied).saturating_sub(inner.snapshot) >= self.threshold
    }

    /// Asks for the entries up to `index` to be purged.
    pub(super) fn discard(&self, index: LogIndex) {
        let mut inner = self.lock();
        inner.discard_upto = inner.discard_upto.max(index);
    }

    /// The highest index given to [`LogSize::discard`].
    pub(super) fn discard_upto(&self) -> LogIndex {
        self.lock().discard_upto
    }

    pub(super) fn keep_after(&self, index: Option<LogIndex>) {
        self.lock().keep_after = index;
    }

    /// The last index that may be purged.
    pub(super) fn purge_limit(&self) -> LogIndex {
        self.lock().keep_after.unwrap_or(LogIndex::MAX)
    }

    /// Restarts the count after `applied`, because a snapshot up to that entry was begun.
    pub(super) fn snapshot_begun(&self, applied: LogIndex) {
        let mut inner = self.lock();
        inner.snapshot = inner.total_at(applied);
    }

    /// The last remembered index that is followed by at least `bytes` of log.
    pub(super) fn index_with_tail(&self, bytes: u64) -> Option<LogIndex> {
        let inner = self.lock();
        let enough = |sample: &&Sample| inner.total - sample.total >= bytes;
        inner.samples.iter().rev().find(enough).map(|sample| sample.index)
    }

    /// The entries after `index` have at least this many bytes.
    pub(super) fn bytes_after(&self, index: LogIndex) -> u64 {
        let inner = self.lock();
        inner.total - inner.total_at(index)
    }

    /// A count that rises by the size of every appended entry.
    pub(super) fn appended_bytes(&self) -> u64 {
        self.lock().total
    }

    /// Bytes of log to keep after a snapshot: half the threshold.
    pub(super) fn tail(&self) -> u64 {
        self.threshold / 2
    }

    /// A follower that lacks more bytes than this gets a snapshot instead of the log.
    pub(super) fn snapshot_lag(&self) -> u64 {
        self.threshold
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_wire::record::LogId;

    #[test]
    fn a_snapshot_is_due_after_the_threshold_and_half_of_it_stays() {
        let log_size = LogSize::new(6400, 0, LogBounds::default());
        for index in 1..=63 {
            log_size.appended(LogIndex(index), 100);
            assert!(!log_size.due(LogIndex(index)), "after {index}");
        }
        log_size.appended(LogIndex(64), 100);
        assert!(log_size.due(LogIndex(64)));
        log_size.snapshot_begun(LogIndex(64));
        assert!(!log_size.due(LogIndex(64)));
        assert_eq!(log_size.index_with_tail(log_size.tail()), Some(LogIndex(32)));
        assert_eq!(log_size.index_with_tail(u64::MAX), None);
        assert_eq!(log_size.bytes_after(LogIndex(60)), 400);
    }

    #[test]
    fn entries_that_a_snapshot_leaves_out_count_towards_the_next_one() {
        for last in [200, 1_000] {
            let log_size = LogSize::new(6400, 0, LogBounds::default());
            (1..=last).for_each(|index| log_size.appended(LogIndex(index), 100));
            assert!(log_size.due(LogIndex(100)));
            log_size.snapshot_begun(LogIndex(100));
            assert!(!log_size.due(LogIndex(100)), "nothing more is applied");
            assert!(log_size.due(LogIndex(last)), "all {last} entries are applied");
        }
    }

    #[test]
    fn tracking_is_bounded_and_follows_a_truncation() {
        let log_size = LogSize::new(640, 0, LogBounds::default());
        for index in 1..=10_000 {
            log_size.appended(LogIndex(index), 10);
        }
        assert!(log_size.lock().samples.len() as u64 <= 2 * SAMPLES + 1);
        log_size.truncated(LogIndex(9_990));
        assert!(log_size.index_with_tail(0) < Some(LogIndex(9_990)));
    }

    #[test]
    fn entries_from_before_the_start_can_be_purged() {
        let at = |index| Some(LogId { term: 1, index: LogIndex(index) });
        let bounds = LogBounds { purged: at(100), last: at(740) };
        let log_size = LogSize::new(1000, 1000, bounds);
        assert!(log_size.due(LogIndex(740)));
        assert_eq!(log_size.index_with_tail(log_size.tail()), Some(LogIndex(420)));
        assert_eq!(log_size.index_with_tail(0), Some(LogIndex(740)));
    }
}
