//! Runs the parts of retention side by side, in the background.

use super::{deletions, files, leader, removal, scrub};
use crate::handle::ServerHandle;
use crate::history::History;

/// Runs until the server stops.
pub(crate) async fn run(server: ServerHandle, history: History) {
    let own = server.clone();
    let work = async move {
        tokio::select! {
            () = leader::run(&own, &history) => None,
            () = deletions::run(&own, &history) => None,
            () = files::run(&own) => None,
            () = scrub::daily(&own, &history) => None,
            error = removal::run(&own) => Some(error),
        }
    };
    server.run_upkeep("retention", Box::pin(work)).await;
}
