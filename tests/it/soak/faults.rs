//! The faults of the soak test.

use super::DEADLINE;
use super::servers::{ALL, SURVIVOR, Servers};
use crate::harness::{ends, wait_until};
use serde_json::Value;
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub enum Fault {
    KilledLeader,
    FrozenLeader,
    GracefulRestart,
    HungDisk,
    LostMajority,
    LostDisk,
    /// Not a fault, but the heaviest routine work.
    Backup,
}

impl Fault {
    pub const ALL: [Self; 7] = [
        Self::KilledLeader,
        Self::FrozenLeader,
        Self::GracefulRestart,
        Self::HungDisk,
        Self::LostMajority,
        Self::LostDisk,
        Self::Backup,
    ];

    /// Returns once all three servers are healthy again.
    pub fn inject_and_recover(self, servers: &mut Servers) {
        let any = rand::random_range(1..=3);
        let restartable = rand::random_range(2..=3);
        match self {
            Self::KilledLeader => {
                servers.cluster.make_leader(restartable);
                servers.cluster.kill(restartable);
                wait_for_successor(servers, restartable);
                servers.up(restartable, &[]);
            }
            Self::FrozenLeader => {
                servers.cluster.make_leader(any);
                servers.cluster.signal(any, "STOP");
                wait_for_successor(servers, any);
                servers.cluster.signal(any, "CONT");
            }
            Self::GracefulRestart => {
                servers.cluster.signal(restartable, "TERM");
                assert!(servers.cluster.node(restartable).ended(DEADLINE).success());
                servers.up(restartable, &[]);
            }
            Self::HungDisk => {
                servers.cluster.make_leader(any);
                servers.hung_disks.hang(&mut servers.cluster, any);
                wait_for_successor(servers, any);
                servers.hung_disks.release_all();
            }
            Self::LostMajority => {
                servers.cluster.make_leader(SURVIVOR);
                servers.cluster.kill(2);
                servers.cluster.kill(3);
                prolong();
                servers.up(2, &[]);
                servers.up(3, &[]);
            }
            Self::LostDisk => {
                servers.cluster.kill(restartable);
                std::fs::remove_dir_all(&servers.cluster.node(restartable).data).unwrap();
                servers.up(restartable, &["--rejoin"]);
            }
            Self::Backup => {
                let file = servers.cluster.home().join("soak.backup");
                let words = ["backup", "create", "--out", file.to_str().unwrap()];
                ends(&servers.cluster.rustchat(&words), 0);
                std::fs::remove_file(file).unwrap();
            }
        }
        // A server that rejoins has the whole history to copy.
        wait_until(4 * DEADLINE, &format!("the cluster recovers from {self:?}"), || {
            has_recovered(servers).then_some(())
        });
    }
}

/// Whether `status` finds nothing wrong, except that the leader changes often, as it must here.
fn has_recovered(servers: &Servers) -> bool {
    let status = servers.cluster.status_json();
    // `disk_low` is about the machine that runs the test.
    let is_expected = |reason: &Value| reason == "flapping" || reason == "disk_low";
    (status["verdict"] == "healthy" || status["verdict"] == "degraded")
        && status["reasons"].as_array().unwrap().iter().all(is_expected)
}

/// Waits until another server leads, and lets the load run without the old leader.
fn wait_for_successor(servers: &Servers, old: u32) {
    let others: Vec<_> = ALL.into_iter().filter(|id| *id != old).collect();
    wait_until(DEADLINE, &format!("server {old} is replaced as the leader"), || {
        servers.cluster.agreed_among(&others)
    });
    prolong();
}

/// Lets a fault last for a random time, so that it meets different timeouts.
fn prolong() {
    std::thread::park_timeout(Duration::from_millis(rand::random_range(0..8000)));
}
