//! Disks that are slow to sync, and clocks that are wrong: libraries for `LD_PRELOAD`, built from
//! `slow_fsync.c` and `wrong_clock.c` on first use.

use std::path::PathBuf;
use std::process::{Command, Stdio};

/// The variable with the delay of each sync, in microseconds.
pub const DELAY: &str = "SLOW_FSYNC_US";

/// The variable with the name of a file, which holds the seconds by which the clock is ahead.
pub const CLOCK: &str = "WRONG_CLOCK";

/// The library that slows down syncs. If it cannot be built, the test fails and says what to
/// install.
#[track_caller]
pub fn library() -> PathBuf {
    built("slow-fsync")
}

/// The library that changes the clock.
#[track_caller]
pub fn clock() -> PathBuf {
    built("wrong-clock")
}

#[track_caller]
fn built(name: &str) -> PathBuf {
    let project = crate::project();
    let mut build = Command::new(project.join("tests/support/build"));
    let output = build.arg(name).stdin(Stdio::null()).output();
    let output = output.unwrap_or_else(|why| panic!("tests/support/build: {why}"));
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{name} could not be built:\n{printed}");
    project.join("target/support").join(name).join(name.replace('-', "_") + ".so")
}
