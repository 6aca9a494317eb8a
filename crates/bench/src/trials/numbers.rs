//! Sizes and percentiles for the reports of the long jobs.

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
