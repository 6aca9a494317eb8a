//! The long jobs. They need their own servers, since they kill them, fill them with data, or link
//! several clusters.

mod cluster_control;
pub(crate) mod connections;
pub(crate) mod failover;
pub(crate) mod history;
pub(crate) mod links;
mod numbers;
pub(crate) mod presence;
mod probe;
pub(crate) mod shards;

pub(crate) use cluster_control::{ClusterControl, DiskUse};
