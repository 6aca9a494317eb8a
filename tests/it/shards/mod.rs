//! Clusters whose servers each hold a part of the history.

mod backlog;
pub mod backups;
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

pub use cluster::Sharded;
pub use disks::dropped;
pub use history::History;
pub use snapshots::caught_up;
use std::time::Duration;

pub const SOON: Duration = Duration::from_secs(30);
