//! Runs the parts of retention side by side.

use super::{leader, removal, scrub};
use crate::handle::ServerHandle;
use crate::history::History;

/// Runs until the server stops.
pub(crate) async fn run(server: ServerHandle, history: History) {
    let error = tokio::select! {
        biased;
        () = server.stop.cancelled() => return,
        () = leader::run(&server, &history) => return,
        () = scrub::daily(&server) => return,
        error = removal::run(&server) => error,
    };
    server.node.stop_for_store(error);
}
