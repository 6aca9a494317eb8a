//! Federation with other clusters: pulls their exports and proposes them here, answers their pulls,
//! resolves user names, and relays guests. [`LocalCluster`] is what it needs of this cluster.
//!
//! Start at [`pull_loop::run`] for the side that imports, and at [`serve::run`] for the other one.

pub mod announcement;
pub mod copy;
pub mod dial;
pub mod discovery;
pub mod guest_access;
pub mod guest_slots;
mod link_statuses;
mod local_cluster;
mod presence;
pub mod pull_loop;
mod pull_protocol;
pub mod serve;

pub use link_statuses::{ConnectionState, LinkStatus, LinkStatuses, Pulled};
pub use local_cluster::{LocalCluster, LocalIdentity};
