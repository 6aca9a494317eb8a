//! Waits for a condition with a deadline, or checks that nothing happens.

use std::fmt::Display;
use std::time::{Duration, Instant};

/// Minimum pause between two checks of a condition.
const MIN_PAUSE: Duration = Duration::from_millis(25);
/// Maximum pause between them.
const MAX_PAUSE: Duration = Duration::from_millis(250);
/// Interval between two checks that nothing has happened. A check may start a few processes.
const WATCH: Duration = Duration::from_millis(250);

/// Deadlines are meant for a quiet machine. A busy one, or a slow database, gets this many times as
/// long: a test that passes does not wait for it.
pub const SLOWDOWN: u32 = 3;

/// Calls `look` until it returns something. After the deadline, the test fails with `what`.
#[track_caller]
pub fn wait_until<T>(
    deadline: Duration,
    what: &(impl Display + ?Sized),
    mut look: impl FnMut() -> Option<T>,
) -> T {
    let start = Instant::now();
    let deadline = deadline * SLOWDOWN;
    loop {
        let check = Instant::now();
        if let Some(found) = look() {
            return found;
        }
        assert!(start.elapsed() < deadline, "not within {deadline:?}: {what}");
        // An expensive check takes the processor from those that it waits for.
        let pause = (check.elapsed() * 10).min(start.elapsed() / 2);
        std::thread::park_timeout(pause.clamp(MIN_PAUSE, MAX_PAUSE));
    }
}

/// Calls `look` again and again for `time`. The first `Err` fails the test at once.
#[track_caller]
pub fn watch(time: Duration, what: &str, mut look: impl FnMut() -> Result<(), String>) {
    let start = Instant::now();
    while start.elapsed() < time {
        if let Err(seen) = look() {
            panic!("{what}, but after {:?}: {seen}", start.elapsed());
        }
        std::thread::park_timeout(WATCH);
    }
}
