//! Measures a server's resource usage, and decides whether it levels off.

use super::servers::{SURVIVOR, Servers};
use crate::operators::get;
use rustchat_store::embedded::MAX_OPEN_TABLES;
use std::fmt;
use std::fs;
use std::path::Path;

#[derive(Clone, Copy, Default)]
pub struct Usage {
    /// Resident memory without mapped files.
    memory_mib: u64,
    /// Without those of the table files.
    descriptors: u64,
    /// Grows with the data up to `MAX_OPEN_TABLES`, which an hour's data does not reach.
    table_files: usize,
    threads: u64,
    tasks: u64,
}

impl Usage {
    pub fn of_survivor(servers: &mut Servers) -> Self {
        let pid = servers.cluster.node(SURVIVOR).pid();
        let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
        let field = |name| -> u64 {
            let line = status.lines().find_map(|line| line.strip_prefix(name)).unwrap();
            line.split_whitespace().next().unwrap().parse().unwrap()
        };
        let (_, metrics) = get(servers.cluster.admin(SURVIVOR), "/metrics").unwrap();
        let tasks = |runtime| -> u64 {
            let name = format!("rustchat_tasks{{runtime=\"{runtime}\"}} ");
            metrics.lines().find_map(|line| line.strip_prefix(&name)).unwrap().parse().unwrap()
        };
        let open = fs::read_dir(format!("/proc/{pid}/fd")).unwrap();
        // A descriptor may be closed meanwhile.
        let (tables, others): (Vec<_>, Vec<_>) = open
            .filter_map(|descriptor| fs::read_link(descriptor.unwrap().path()).ok())
            .partition(|path| is_table_file(path));
        Self {
            memory_mib: field("RssAnon:") >> 10,
            descriptors: others.len() as u64,
            table_files: tables.len(),
            threads: field("Threads:"),
            tasks: tasks("main") + tasks("consensus"),
        }
    }
}

/// A deleted file does not count, because to keep it open is a leak.
fn is_table_file(path: &Path) -> bool {
    let name = path.to_string_lossy();
    name.contains("/state/keyspaces/") && !name.ends_with(" (deleted)")
}

impl fmt::Display for Usage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { memory_mib, descriptors, table_files, threads, tasks } = self;
        write!(
            f,
            "{memory_mib:>4} MiB {descriptors:>4} descriptors {table_files:>4} table files \
             {threads:>3} threads {tasks:>4} tasks"
        )
    }
}

/// Describes each resource whose median in the last third of the samples exceeds that in the middle
/// third by more than a tenth, plus its usual fluctuation. The first third fills the caches.
pub fn growing(samples: &[Usage]) -> Vec<String> {
    let third = samples.len() / 3;
    let (earlier, last) = samples.split_at(samples.len() - third);
    let middle = &earlier[earlier.len() - third..];
    let check = |name: &str, fluctuation: u64, value: fn(&Usage) -> u64| {
        let median = |samples: &[Usage]| {
            let mut values: Vec<_> = samples.iter().map(value).collect();
            values.sort_unstable();
            values[values.len() / 2]
        };
        let before = median(middle);
        let after = median(last);
        (after > before + before / 10 + fluctuation).then(|| format!("{name}: {before} to {after}"))
    };
    let most_tables = samples.iter().map(|usage| usage.table_files).max().unwrap_or_default();
    [
        (most_tables > MAX_OPEN_TABLES).then(|| format!("open table files: {most_tables}")),
        check("memory in MiB", 8, |usage| usage.memory_mib),
        check("file descriptors", 5, |usage| usage.descriptors),
        check("threads", 2, |usage| usage.threads),
        check("tasks", 10, |usage| usage.tasks),
    ]
    .into_iter()
    .flatten()
    .collect()
}

#[test]
fn a_leak_is_told_from_a_cache_that_fills() {
    let sample = |n: u64| Usage { memory_mib: 10 * n.min(30), tasks: 80 + n, ..Usage::default() };
    let samples: Vec<_> = (0..120).map(sample).collect();
    assert_eq!(growing(&samples), ["tasks: 140 to 180"]);
}

#[test]
fn open_table_files_may_grow_up_to_the_limit_of_the_store() {
    let up_to = |most| -> Vec<_> {
        (0..=most).map(|table_files| Usage { table_files, ..Usage::default() }).collect()
    };
    let too_many = MAX_OPEN_TABLES + 1;
    assert_eq!(growing(&up_to(MAX_OPEN_TABLES)), [""; 0]);
    assert_eq!(growing(&up_to(too_many)), [format!("open table files: {too_many}")]);
}
