//! Measures a disk with appends that are each followed by a sync.

use super::args::TestOptions;
use super::results::{CheckResult, MAX_DELAY, Subject};
use rand::Rng;
use rustchat_cli_core::config::founded::absolute;
use rustchat_cli_core::machine::archive::failed;
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::outcome::Failure;
use rustchat_store::disk::Disk;
use serde_json::json;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Sizes of a log entry with a few messages, and of one under full load.
const SMALL: usize = 4 << 10;
const LARGE: usize = 1 << 20;
/// The test file stays below this size, so that it cannot fill the disk of a running server.
const FILE_BYTES: usize = 64 << 20;

pub(super) fn test(
    dir: Option<&Path>,
    min_rate: u64,
    options: &TestOptions,
) -> Result<Subject, Failure> {
    let dir = match dir {
        Some(dir) if dir.is_dir() => absolute(dir),
        Some(other) => {
            return Err(Failure::usage(format!("{} is not a directory", other.display())));
        }
        None => data_disk(options)?,
    };
    let mut checks: Vec<CheckResult> = Disk::of(&dir).map(space).into_iter().collect();
    if checks.iter().all(|check| check.ok) {
        let part = options.duration / 5;
        let small = append(&dir, SMALL, part * 4).map_err(|why| failed(&dir, &why))?;
        checks.push(CheckResult::of_times("sync", small, options.max_p99.unwrap_or(MAX_DELAY)));
        checks.push(rate(&append(&dir, LARGE, part).map_err(|why| failed(&dir, &why))?, min_rate));
    }
    if is_in_memory(&dir) {
        let text = "this file system is in memory: a restart of the machine loses its data";
        checks.push(CheckResult::new("durable", false, text.to_owned()));
    }
    Ok(Subject { name: dir.display().to_string(), checks })
}

/// The data directory, or before the first start the directory in which it will be created.
fn data_disk(options: &TestOptions) -> Result<PathBuf, Failure> {
    let machine = Machine::of_server(None, options.nodes.as_deref())?;
    let nodes = machine.nodes()?;
    let unknown = |_| Failure::usage("cannot tell which server this machine is: name a directory");
    let data =
        absolute(&machine.data(&nodes, machine.own(&nodes, None).map_err(unknown)?.node_id)?);
    Ok(data.ancestors().find(|dir| dir.is_dir()).unwrap_or(&data).to_owned())
}

/// The time of each append with its sync. The file has no name, so nothing is ever left behind.
fn append(dir: &Path, size: usize, duration: Duration) -> io::Result<Vec<Duration>> {
    let mut file = tempfile::tempfile_in(dir)?;
    // Random, because some file systems compress.
    let mut block = vec![0; size];
    rand::rng().fill_bytes(&mut block);
    let begun = Instant::now();
    let mut times = Vec::new();
    loop {
        let start = Instant::now();
        file.write_all(&block)?;
        file.sync_data()?;
        times.push(start.elapsed());
        if begun.elapsed() >= duration || times.len() * size >= FILE_BYTES {
            return Ok(times);
        }
    }
}

fn space(disk: Disk) -> CheckResult {
    let needed = disk.reserve() + 2 * FILE_BYTES as u64;
    CheckResult {
        name: "space",
        ok: disk.free >= needed,
        text: format!("{} MiB free (at least {})", disk.free >> 20, needed >> 20),
        measured: json!({ "free_bytes": disk.free, "total_bytes": disk.total }),
    }
}

fn rate(times: &[Duration], least: u64) -> CheckResult {
    let micros = u64::try_from(times.iter().sum::<Duration>().as_micros()).unwrap_or(u64::MAX);
    let rate = (times.len() * LARGE) as u64 * 1_000_000 / micros.max(1);
    CheckResult {
        name: "write",
        ok: rate >= least,
        text: format!("{} MiB/s with a sync after each MiB (at least {})", rate >> 20, least >> 20),
        measured: json!({ "bytes_per_second": rate }),
    }
}

#[cfg(target_os = "linux")]
fn is_in_memory(dir: &Path) -> bool {
    const TMPFS_MAGIC: i128 = 0x0102_1994;
    rustix::fs::statfs(dir).is_ok_and(|found| i128::from(found.f_type) == TMPFS_MAGIC)
}

#[cfg(not(target_os = "linux"))]
fn is_in_memory(_: &Path) -> bool {
    false
}
