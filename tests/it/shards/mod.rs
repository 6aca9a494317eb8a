//! Clusters whose servers each hold a part of the history.

mod backlog;
mod backups;
mod cluster;
mod disks;
mod failures;
mod history;
#[cfg(feature = "mongodb")]
mod moves;
mod operators;
mod placement;
mod reads;
mod snapshots;
mod upgrade;

use cluster::Sharded;
use history::History;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(30);
