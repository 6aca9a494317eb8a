//! Signals to processes.

use super::wait::wait_until;
use std::fs::{read_dir, read_to_string};
use std::process::Command;
use std::time::Duration;

/// Sends a signal (`TERM`, `STOP`, …) to a process, with the `kill` that every shell has. After
/// `STOP` it waits for every thread, since they stop one by one.
pub fn signal(pid: u32, name: &str) {
    let status = Command::new("sh").arg("-c").arg(format!("kill -{name} {pid}")).status();
    assert!(status.is_ok_and(|status| status.success()), "kill -{name} {pid}");
    if name == "STOP" {
        wait_until(Duration::from_secs(10), "the process stops", || (!runs(pid)).then_some(()));
    }
}

/// Whether a thread of the process is running or may wake up.
fn runs(pid: u32) -> bool {
    read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten().any(|thread| {
        let stat = read_to_string(thread.path().join("stat")).unwrap_or_default();
        stat.rsplit(") ").next().is_some_and(|state| state.starts_with(['R', 'S']))
    })
}
