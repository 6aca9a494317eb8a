//! Sizes and percentiles for the reports.

use hdrhistogram::Histogram;
use serde::Serialize;
use std::fmt;
use std::time::Duration;

pub(super) const MIB: u64 = 1024 * 1024;

/// Sizes of several servers as text, in MiB.
pub(super) fn mib(bytes: &[u64]) -> String {
    list(bytes.iter().map(|bytes| bytes / MIB))
}

/// The percentile of `sorted` by the nearest-rank method. `sorted` must be in ascending order.
pub(super) fn nearest_rank<T>(sorted: &[T], percent: usize) -> Option<&T> {
    sorted.get((sorted.len() * percent).div_ceil(100).max(1) - 1)
}

#[derive(Clone, Copy, Debug, Serialize)]
pub struct Latency {
    pub count: u64,
    pub p50_ms: f64,
    pub p99_ms: f64,
}

impl Latency {
    pub(super) fn of(ns: &Histogram<u64>) -> Self {
        Self { count: ns.len(), p50_ms: ms_at(ns, 0.5), p99_ms: ms_at(ns, 0.99) }
    }
}

/// A quantile of a histogram in nanoseconds, converted to milliseconds.
pub(super) fn ms_at(histogram: &Histogram<u64>, quantile: f64) -> f64 {
    ns_to_ms(histogram.value_at_quantile(quantile))
}

#[expect(clippy::cast_precision_loss, reason = "times far below 2^52 ns")]
pub(super) fn ns_to_ms(ns: u64) -> f64 {
    ns as f64 / 1e6
}

impl fmt::Display for Latency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "p50 {:.2} ms, p99 {:.2} ms", self.p50_ms, self.p99_ms)
    }
}

/// The times from being due to being acknowledged.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Acks {
    pub ack_p50_ms: f64,
    pub ack_p99_ms: f64,
    pub ack_max_ms: f64,
}

impl Acks {
    pub(super) fn of(ns: &Histogram<u64>) -> Self {
        Self {
            ack_p50_ms: ms_at(ns, 0.5),
            ack_p99_ms: ms_at(ns, 0.99),
            ack_max_ms: ns_to_ms(ns.max()),
        }
    }

    pub(super) fn text(&self) -> String {
        spread(self.ack_p50_ms, self.ack_p99_ms, self.ack_max_ms)
    }
}

pub(super) fn spread(p50_ms: f64, p99_ms: f64, max_ms: f64) -> String {
    format!("p50 {p50_ms:.2} ms, p99 {p99_ms:.2} ms, max {max_ms:.2} ms")
}

pub(super) fn median(values: &[f64]) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    nearest_rank(&sorted, 50).copied().unwrap_or_default()
}

pub(super) fn ms(time: Duration) -> f64 {
    time.as_secs_f64() * 1e3
}

pub(super) fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    let each: Vec<_> = items.into_iter().map(|item| item.to_string()).collect();
    each.join(", ")
}
