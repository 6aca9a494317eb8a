//! Limits the memory of a server with a cgroup of either version.

use std::fs;
use std::path::{Path, PathBuf};

const ROOT: &str = "/sys/fs/cgroup";

pub struct MemoryLimit {
    group: PathBuf,
    peak_file: &'static str,
}

impl MemoryLimit {
    pub fn new(node_id: u32, bytes: u64) -> Self {
        let own = fs::read_to_string("/proc/self/cgroup").unwrap();
        let version_1 = own.lines().find_map(|line| Some(line.split_once(":memory:")?.1));
        // In version 2, a group that has processes, such as ours, cannot limit its child groups.
        let (parent, limit_file, peak_file) = match version_1 {
            Some(own) => (
                format!("{ROOT}/memory{own}"),
                "memory.limit_in_bytes",
                "memory.max_usage_in_bytes",
            ),
            None => (ROOT.to_owned(), "memory.max", "memory.peak"),
        };
        let name = format!("rustchat-soak-{}-{node_id}", std::process::id());
        let group = Path::new(&parent).join(name);
        fs::create_dir(&group).unwrap_or_else(|error| {
            panic!("cannot create {}: {error}. Run the long soak test as root", group.display())
        });
        let limit = Self { group, peak_file };
        fs::write(limit.group.join(limit_file), bytes.to_string()).unwrap();
        // Swap would hide a leak. These files exist only if the kernel accounts for it.
        for (file, value) in [("memory.memsw.limit_in_bytes", bytes), ("memory.swap.max", 0)] {
            let file = limit.group.join(file);
            if file.exists() {
                fs::write(file, value.to_string()).unwrap();
            }
        }
        limit
    }

    pub fn add(&self, pid: u32) {
        fs::write(self.group.join("cgroup.procs"), pid.to_string()).unwrap();
    }

    pub fn peak(&self) -> u64 {
        fs::read_to_string(self.group.join(self.peak_file)).unwrap().trim().parse().unwrap()
    }
}

impl Drop for MemoryLimit {
    fn drop(&mut self) {
        drop(fs::remove_dir(&self.group));
    }
}
