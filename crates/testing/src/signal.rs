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
        let runs = || thread_states(pid).any(|state| matches!(state, 'R' | 'S'));
        wait_until(Duration::from_secs(10), "the process stops", || (!runs()).then_some(()));
    }
}

/// Whether a process exists and has not ended.
pub fn alive(pid: u32) -> bool {
    thread_states(pid).any(|state| !matches!(state, 'Z' | 'X'))
}

/// Whether a process has been stopped by a signal.
pub fn is_stopped(pid: u32) -> bool {
    thread_states(pid).any(|state| state == 'T')
}

/// The state of each thread of a process: `R` for running, `S` for sleeping, `Z` for ended, …
fn thread_states(pid: u32) -> impl Iterator<Item = char> {
    read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten().filter_map(|thread| {
        let stat = read_to_string(thread.path().join("stat")).ok()?;
        stat.rsplit_once(") ")?.1.chars().next()
    })
}
