//! The clocks of this machine, and the text form of times. [`now_ms`] is for display and storage
//! and may jump; [`steady`] never does. Consensus and timeouts use [`std::time::Instant`].

use jiff::Timestamp;
use rustix::time::{ClockId, clock_gettime};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Includes the time that the machine sleeps, as the wall clock does.
#[cfg(target_os = "linux")]
const STEADY: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const STEADY: ClockId = ClockId::Monotonic;

/// Milliseconds of UNIX time; 0 before 1970.
#[must_use]
pub(crate) fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Time since the machine started, including sleep. Unlike the wall clock, it cannot be set.
#[must_use]
pub(crate) fn steady() -> Duration {
    let time = clock_gettime(STEADY);
    let (seconds, nanos) = (u64::try_from(time.tv_sec), u32::try_from(time.tv_nsec));
    Duration::new(seconds.unwrap_or_default(), nanos.unwrap_or_default())
}

/// Formats milliseconds of UNIX time as RFC 3339 in UTC, always with three decimals, so that texts
/// sort like times. Times beyond the format's range are clamped.
#[must_use]
pub(crate) fn rfc3339(ms: u64) -> String {
    let at = i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    format!("{:.3}", at.unwrap_or(Timestamp::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_sort_chronologically() {
        let random = (0..10_000).map(|_| rand::random_range(0..250_000_000_000_000));
        let near = (0..3000).map(|ms| 1_700_000_000_000 + ms);
        let mut times: Vec<u64> = random.chain(near).chain([0, u64::MAX]).collect();
        times.sort_unstable();
        let texts: Vec<String> = times.iter().map(|ms| rfc3339(*ms)).collect();
        assert!(texts.is_sorted());
        for (ms, text) in times.iter().zip(&texts) {
            assert_eq!(text.len(), "2023-11-14T22:13:20.000Z".len(), "{text}");
            let back: Timestamp = text.parse().unwrap();
            assert!(*ms == u64::MAX || back.as_millisecond().unsigned_abs() == *ms, "{text}");
        }
        assert_eq!(rfc3339(1_700_000_000_000), "2023-11-14T22:13:20.000Z");
    }
}
