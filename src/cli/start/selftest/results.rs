//! The results of a self-test.

use serde::Serialize;
use serde_json::{Value, json};
use std::time::Duration;

/// The default limit for a sync, and for what a round trip takes beyond the distance. It is a small
/// part of the silence after which servers elect a new leader.
pub(super) const MAX_DELAY: Duration = Duration::from_millis(75);

/// The result of one check.
#[derive(Serialize)]
pub(super) struct CheckResult {
    pub name: &'static str,
    pub ok: bool,
    pub text: String,
    /// The figures from `text`, for `--json`.
    pub measured: Value,
}

impl CheckResult {
    pub(super) fn new(name: &'static str, ok: bool, text: String) -> Self {
        Self { name, ok, text, measured: Value::Null }
    }

    /// Judges times by their 99th percentile.
    pub(super) fn of_times(name: &'static str, mut times: Vec<Duration>, limit: Duration) -> Self {
        times.sort_unstable();
        let count = times.len();
        let [p50, p99, max] = [50, 99, 100].map(|percent| percentile(&times, percent));
        Self {
            name,
            ok: count > 0 && p99 <= limit,
            text: format!(
                "p50 {p50:.1?}, p99 {p99:.1?} (limit {limit:?}), longest of {count} {max:.1?}"
            ),
            measured: json!({
                "count": count, "max_seconds": max.as_secs_f64(),
                "p50_seconds": p50.as_secs_f64(), "p99_seconds": p99.as_secs_f64(),
            }),
        }
    }
}

pub(super) fn percentile(sorted: &[Duration], percent: usize) -> Duration {
    let rank = (sorted.len() * percent).div_ceil(100);
    sorted.get(rank.saturating_sub(1)).copied().unwrap_or_default()
}

/// The checks of one directory or server.
#[derive(Serialize)]
pub(super) struct Subject {
    pub name: String,
    pub checks: Vec<CheckResult>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_time_in_a_hundred_may_exceed_the_limit() {
        let passes = |slow: usize, fast: usize| {
            let times = [vec![Duration::from_secs(2); slow], vec![Duration::ZERO; fast]];
            CheckResult::of_times("sync", times.concat(), Duration::from_secs(1)).ok
        };
        assert!(passes(0, 1) && passes(1, 99));
        assert!(!passes(2, 98) && !passes(1, 9) && !passes(0, 0));
    }
}
