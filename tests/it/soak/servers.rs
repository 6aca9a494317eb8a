//! The cluster of the soak test.

use super::memory_limit::MemoryLimit;
use super::{Plan, paging};
use crate::harness::{Cluster, HungDisks, PROGRAM, Person};
use crate::hooks::create_ops;
use crate::push::Ntfy;
use crate::{irc, web};
use std::collections::BTreeMap;
use std::path::PathBuf;

pub const ALL: [u32; 3] = [1, 2, 3];
/// This server is never restarted, so whatever it leaks adds up.
pub const SURVIVOR: u32 = 1;
const MEMORY_LIMIT: u64 = 1 << 30;

pub struct Servers {
    pub cluster: Cluster,
    /// Dropped after the cluster, because only an empty cgroup can be removed. Empty in the short
    /// run, which needs no root privileges.
    limits: BTreeMap<u32, MemoryLimit>,
    /// A server's syncs hang while this directory has a file named after its process ID.
    pub hung_disks: HungDisks,
    binary: PathBuf,
}

impl Servers {
    pub fn start(ntfy: &Ntfy, plan: &Plan) -> Self {
        let hung_disks = HungDisks::none();
        let cluster = ntfy
            .allow(hung_disks.install(Cluster::setup()))
            .option("--urgent-interval", &format!("{}s", paging::ROUND.as_secs()))
            // The pages exceed ntfy's default rate limit, which `status` would report.
            .option("--push-unlimited", &ntfy.host)
            .variable("RUSTCHAT_LOG", "info")
            .of(3);
        let limits = if plan.is_long() {
            ALL.map(|id| (id, MemoryLimit::new(id, MEMORY_LIMIT))).into()
        } else {
            BTreeMap::new()
        };
        let binary = std::env::var_os("RUSTCHAT_TEST_SOAK_BINARY").unwrap_or(PROGRAM.into());
        let binary = std::path::absolute(binary).unwrap();
        let mut servers = Self { cluster, limits, hung_disks, binary };
        for id in ALL {
            servers.up(id, &[]);
        }
        create_ops(&servers.cluster);
        servers
    }

    pub fn up(&mut self, id: u32, options: &[&str]) {
        let irc = irc::address(&self.cluster, id).to_string();
        self.cluster.node(id).runs_on(&self.binary);
        web::serve_page(&mut self.cluster, id, &[&["--irc", &irc], options].concat());
        if let Some(limit) = self.limits.get(&id) {
            limit.add(self.cluster.node(id).pid());
        }
    }

    pub fn person(&self, name: &str) -> Person {
        self.cluster.person(name).with_program(&self.binary)
    }

    /// Fails if a server has ended by itself, for example because it ran out of memory.
    pub fn check_running(&mut self) -> Result<(), String> {
        let ended = ALL.into_iter().find(|id| !self.cluster.node(*id).runs());
        ended.map_or(Ok(()), |id| Err(format!("server {id} has ended")))
    }

    pub fn print_peak_memory(&self) {
        for (id, limit) in &self.limits {
            eprintln!("server {id}: at most {} MiB, with the page cache", limit.peak() >> 20);
        }
    }
}
