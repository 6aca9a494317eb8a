//! Checks and raises the limit of open files.

use anyhow::bail;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Maximum number of files that a process has open besides the connections of clients.
const OTHER_FILES: u64 = 512;

/// Raises the limit of open files for this process and the servers it starts, if it is too low for
/// this many clients. One server may hold all connections, and this process needs half as many
/// again while clients look for another server.
///
/// # Errors
///
/// The system does not allow such a limit. The message says how to raise the limit, and that
/// `option` sets the number of clients.
pub(super) fn allow(clients: u32, option: &str) -> anyhow::Result<()> {
    let needed = needed(clients);
    let Rlimit { current: now, maximum: most } = getrlimit(Resource::Nofile);
    if now.is_none_or(|now| now >= needed) {
        return Ok(());
    }
    if setrlimit(Resource::Nofile, Rlimit { current: Some(needed), maximum: most }).is_ok() {
        return Ok(());
    }
    let now = now.unwrap_or(u64::MAX);
    let most = most.unwrap_or(u64::MAX);
    bail!(
        "{clients} clients need {needed} open files in one process, and {now} are allowed here \
         (at most {most}): raise that with `ulimit -n {needed}`, as root with `ulimit -Hn` first, \
         or use fewer clients with {option} {}",
        fitting(most)
    )
}

fn needed(clients: u32) -> u64 {
    u64::from(clients) * 3 / 2 + OTHER_FILES
}

/// The number of clients for which this many files are enough.
fn fitting(files: u64) -> u64 {
    files.saturating_sub(OTHER_FILES) / 3 * 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn as_many_clients_as_are_advised_fit() {
        assert_eq!(needed(10_000), 15_512);
        for files in [0, 1, 600, 1024, 4096, 20_000, 65_536] {
            let clients = u32::try_from(fitting(files)).unwrap();
            assert!(clients == 0 || needed(clients) <= files, "{clients} for {files}");
        }
    }
}
