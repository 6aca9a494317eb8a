//! Disks that stop responding, simulated by a library that is preloaded into the servers.

use super::{Cluster, Setup};
use crate::support::slow_fsync;
use tempfile::TempDir;

/// Makes the `fsync` calls of chosen servers hang. All disks respond again on drop.
pub struct HungDisks(TempDir);

impl HungDisks {
    pub fn none() -> Self {
        Self(TempDir::new().unwrap())
    }

    /// Preloads the library into all servers.
    pub fn install(&self, setup: Setup) -> Setup {
        setup
            .variable("LD_PRELOAD", slow_fsync::library().to_str().unwrap())
            .variable("SLOW_FSYNC_HANG_DIR", self.0.path().to_str().unwrap())
    }

    pub fn hang(&self, cluster: &mut Cluster, node_id: u32) {
        std::fs::write(self.0.path().join(cluster.node(node_id).pid().to_string()), "").unwrap();
    }

    pub fn release_all(&self) {
        for marker in std::fs::read_dir(&self.0).unwrap() {
            std::fs::remove_file(marker.unwrap().path()).unwrap();
        }
    }
}
