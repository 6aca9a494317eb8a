//! Sizes and percentiles for the reports of the long jobs.

use crate::figures::ms_at;
use hdrhistogram::Histogram;
use serde::Serialize;

pub(super) const MIB: u64 = 1024 * 1024;

/// Sizes of several servers as text, in MiB.
pub(super) fn mib(bytes: &[u64]) -> String {
    let each: Vec<_> = bytes.iter().map(|bytes| (bytes / MIB).to_string()).collect();
    each.join(", ")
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

    pub(super) fn text(&self) -> String {
        format!("p50 {:.2} ms, p99 {:.2} ms", self.p50_ms, self.p99_ms)
    }
}
