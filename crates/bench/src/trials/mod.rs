//! The long jobs. They need their own servers, since they kill them, fill them with data, or link
//! several clusters.

mod cluster_control;
pub mod connections;
pub mod failover;
pub mod files;
pub mod history;
pub mod links;
pub mod presence;
mod probe;
pub mod push;
pub mod shards;

pub use cluster_control::{ClusterControl, DiskUse};
