//! Runs the parts of sharding side by side.

use super::{Shards, mover, rounds};
use crate::history::History;
use std::sync::Arc;

/// Runs until the server stops.
pub(crate) async fn run(shards: Arc<Shards>, history: History) {
    let own = Arc::clone(&shards);
    let moves = async move { Some(mover::run(&own, &history).await) };
    let rounds = async {
        tokio::select! {
            biased;
            () = shards.server.stop.cancelled() => {}
            () = rounds::answer(&shards) => {}
            () = rounds::run(&shards) => {}
            error = rounds::sync(&shards) => shards.server.node.stop_for_store(error),
        }
    };
    tokio::join!(rounds, shards.server.run_upkeep("moves", moves));
}
