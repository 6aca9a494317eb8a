//! Shows progress on standard error.

use std::io::Write;
use std::time::{Duration, Instant};

/// Pause between two lines.
const PAUSE: Duration = Duration::from_secs(1);

/// The progress of one step.
pub(super) struct Progress {
    shown: bool,
    all: u64,
    what: &'static str,
    printed_at: Instant,
}

impl Progress {
    /// Starts at 0 of `all` items. `what` ends each line, as in "3 of 10 received".
    pub(super) fn new(shown: bool, all: u64, what: &'static str) -> Self {
        Self { shown, all, what, printed_at: Instant::now() }
    }

    /// Shows that `done` items are done, unless the last line was shown just before.
    pub(super) fn update(&mut self, done: u64) {
        if !self.shown || self.printed_at.elapsed() < PAUSE {
            return;
        }
        self.printed_at = Instant::now();
        let mut out = std::io::stderr().lock();
        // A progress line that cannot be written is no reason to stop measuring.
        drop(writeln!(out, "{done} of {} {}", self.all, self.what));
    }
}

/// Prints a line at once, if `shown`.
pub(super) fn print_line(shown: bool, what: &str) {
    if shown {
        // A progress line that cannot be written is no reason to stop measuring.
        drop(writeln!(std::io::stderr().lock(), "{what}"));
    }
}
