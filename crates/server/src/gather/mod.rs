//! Reads the history at one log index from all servers that hold parts of it, for snapshots and
//! backups.
//!
//! ```text
//! view       the state at one index, and pins on all servers that keep its history readable
//! merger     the pages of several holders → one sequence in the order of the log
//! holder     answers the requests of other servers
//! snapshots  the snapshot for a member that the log cannot bring up to date
//! ```

mod holder;
mod merger;
mod snapshots;
mod view;

pub use holder::Holder;
pub use merger::{GatherError, Holders, Merger};
pub use view::{Pinned, View};

use super::shards::Shards;
use std::sync::Arc;

/// Provides the node's snapshots and answers the other servers, until this one stops.
pub(super) async fn run(shards: Arc<Shards>) {
    shards.server.node.set_snapshot_source(Box::new(snapshots::Snapshots(Arc::downgrade(&shards))));
    shards.server.stop.run_until_cancelled(Holder::of(&shards.server).serve()).await;
}
