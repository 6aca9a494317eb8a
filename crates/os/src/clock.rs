//! The clocks of this machine. [`now_ms`] is for display and storage
//! and may jump; [`steady`] never does. Consensus and timeouts use [`tokio::time::Instant`],
//! which follows the time of a simulation.

use rustix::time::{ClockId, clock_gettime};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Includes the time that the machine sleeps, as the wall clock does.
#[cfg(target_os = "linux")]
const STEADY: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const STEADY: ClockId = ClockId::Monotonic;

/// The wall clock.
#[expect(clippy::disallowed_methods, reason = "this is the seam")]
pub fn system_time() -> SystemTime {
    #[cfg(feature = "simulation")]
    if let Some(clocks) = crate::simulation::clocks() {
        return clocks.wall;
    }
    SystemTime::now()
}

/// Milliseconds of UNIX time; 0 before 1970.
pub fn now_ms() -> u64 {
    let since = system_time().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Time since the machine started, including sleep. Unlike the wall clock, it cannot be set.
#[expect(clippy::disallowed_methods, reason = "this is the seam")]
pub fn steady() -> Duration {
    #[cfg(feature = "simulation")]
    if let Some(clocks) = crate::simulation::clocks() {
        return clocks.steady;
    }
    let time = clock_gettime(STEADY);
    let seconds = u64::try_from(time.tv_sec);
    let nanos = u32::try_from(time.tv_nsec);
    Duration::new(seconds.unwrap_or_default(), nanos.unwrap_or_default())
}
