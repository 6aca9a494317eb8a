//! Measures how long a repeated operation takes: the 99th percentile of the last ten seconds for
//! the status, and every value for the metrics.

use hdrhistogram::Histogram;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How many seconds of values are kept.
const WINDOW: u64 = 10;
/// The longest duration that can be recorded, in microseconds: ten minutes.
const LONGEST: u64 = 600_000_000;

pub(super) fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// Recent durations, for the status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TimingSummary {
    /// The 99th percentile; `None` if no operation has ended lately.
    pub p99: Option<Duration>,
    /// How long the oldest operation in progress has taken so far.
    pub pending: Option<Duration>,
}

/// Measures one kind of operation; cheap to clone.
#[derive(Clone)]
pub(super) struct Timing {
    data: Arc<Mutex<TimingData>>,
    metric: metrics::Histogram,
}

struct TimingData {
    begin: Instant,
    /// Recent values, by second since `begin`.
    seconds: BTreeMap<u64, Histogram<u32>>,
    /// Start times of the operations in progress, by number.
    under_way: BTreeMap<u64, Instant>,
    next: u64,
    /// The duration and the end of the last operation.
    last: Option<(Duration, Instant)>,
}

/// An operation in progress. It ends when this is dropped.
pub(super) struct Measurement {
    timing: Timing,
    number: u64,
    begin: Instant,
    is_recorded: bool,
}

impl Timing {
    /// Every value is also recorded in the metrics histogram of this name, in seconds.
    pub(super) fn new(metric: &'static str) -> Self {
        let data = TimingData {
            begin: Instant::now(),
            seconds: BTreeMap::new(),
            under_way: BTreeMap::new(),
            next: 0,
            last: None,
        };
        Self { data: Arc::new(Mutex::new(data)), metric: metrics::histogram!(metric) }
    }

    pub(super) fn begin(&self) -> Measurement {
        let begin = Instant::now();
        let mut data = self.data.lock();
        let number = data.next;
        data.next += 1;
        data.under_way.insert(number, begin);
        drop(data);
        Measurement { timing: self.clone(), number, begin, is_recorded: true }
    }

    /// Like [`Timing::begin`], for an operation of another size, which stays out of the histograms.
    pub(super) fn begin_unrecorded(&self) -> Measurement {
        let mut measurement = self.begin();
        measurement.is_recorded = false;
        measurement
    }

    /// How long the oldest operation in progress has taken so far.
    pub(super) fn pending(&self) -> Duration {
        self.data.lock().under_way.values().next().map_or(Duration::ZERO, Instant::elapsed)
    }

    /// How long the last operation took, unless one in progress has already taken longer.
    pub(super) fn current(&self) -> Duration {
        let last = self.data.lock().last;
        last.map_or(Duration::ZERO, |(took, _)| took).max(self.pending())
    }

    pub(super) fn is_idle_for(&self, time: Duration) -> bool {
        let data = self.data.lock();
        data.under_way.is_empty() && data.last.is_none_or(|(_, end)| end.elapsed() >= time)
    }

    pub(super) fn summary(&self) -> TimingSummary {
        let now = Instant::now();
        let mut data = self.data.lock();
        data.forget(now);
        let mut all: Option<Histogram<u32>> = None;
        for second in data.seconds.values() {
            match &mut all {
                None => all = Some(second.clone()),
                // This cannot fail: both have the same bounds.
                Some(all) => drop(all.add(second)),
            }
        }
        let p99 = all.filter(|all| !all.is_empty());
        TimingSummary {
            p99: p99.map(|all| Duration::from_micros(all.value_at_quantile(0.99))),
            pending: data.under_way.values().next().map(|at| now.duration_since(*at)),
        }
    }
}

impl TimingData {
    fn second(&self, now: Instant) -> u64 {
        now.duration_since(self.begin).as_secs()
    }

    fn forget(&mut self, now: Instant) {
        let oldest = self.second(now).saturating_sub(WINDOW);
        self.seconds.retain(|second, _| *second >= oldest);
    }

    fn record(&mut self, took: Duration, now: Instant) {
        let second = self.second(now);
        if !self.seconds.contains_key(&second) {
            self.forget(now);
            let Ok(empty) = Histogram::new_with_bounds(1, LONGEST, 2) else { return };
            self.seconds.insert(second, empty);
        }
        if let Some(values) = self.seconds.get_mut(&second) {
            let us = u64::try_from(took.as_micros()).unwrap_or(LONGEST);
            values.saturating_record(us.max(1));
        }
    }
}

impl Drop for Measurement {
    fn drop(&mut self) {
        let now = Instant::now();
        let took = now.duration_since(self.begin);
        let mut data = self.timing.data.lock();
        data.under_way.remove(&self.number);
        data.last = Some((took, now));
        if self.is_recorded {
            data.record(took, now);
            self.timing.metric.record(took.as_secs_f64());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn running_operations_are_reported_and_finished_ones_count_for_ten_seconds() {
        let timing = Timing::new("of_a_test_seconds");
        assert_eq!(timing.summary(), TimingSummary::default());
        let running = timing.begin();
        assert!(timing.summary().pending.is_some());
        drop(running);
        let reading = timing.summary();
        assert!(reading.pending.is_none() && reading.p99.is_some(), "{reading:?}");
        let mut data = timing.data.lock();
        let later = Instant::now() + Duration::from_secs(WINDOW + 1);
        data.record(Duration::from_millis(3), later);
        assert_eq!(data.seconds.len(), 1, "the old second is forgotten");
    }
}
