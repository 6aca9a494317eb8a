//! Federation with other clusters: pulls their exports and proposes them here, answers their pulls,
//! resolves user names, and relays guests. [`LocalCluster`] is what it needs of this cluster.

pub mod announcement;
pub mod copy;
pub mod dial;
pub mod discovery;
pub mod guest_access;
pub mod guest_slots;
pub(crate) mod link_statuses;
pub(crate) mod local_cluster;
mod presence;
pub mod pull_loop;
pub(crate) mod pull_protocol;
pub mod serve;

pub use link_statuses::{ConnectionState, LinkStatus, LinkStatuses};
pub use local_cluster::{LocalCluster, LocalIdentity};
