//! Keepalives of a running server, with its last status, for supervision.

use super::handle::ServerHandle;
use rustchat_chat::limits;
use rustchat_raft::NodeStatus;
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior};

/// A server's last keepalive.
#[derive(Clone, Debug, Default)]
pub struct Liveness {
    /// Counts keepalives. Increases while Raft responds, with or without a leader, or while the
    /// server waits for its database.
    pub beats: u64,
    /// Time of the last keepalive; `None`: there was none yet.
    pub at: Option<Instant>,
    /// The node's status; `None` while the server waits for its database.
    pub node: Option<NodeStatus>,
    /// The reason why the server cannot serve yet.
    pub unavailable: Option<String>,
}

fn record(liveness: &watch::Sender<Liveness>, node: Option<NodeStatus>) {
    liveness.send_modify(|liveness| {
        liveness.beats += 1;
        liveness.at = Some(Instant::now());
        liveness.node = node;
    });
}

/// Sends a keepalive whenever the node's main loop responds.
pub(super) async fn follow(server: ServerHandle, liveness: watch::Sender<Liveness>) {
    let mut beats = server.node.beats();
    while beats.changed().await.is_ok() {
        record(&liveness, Some(server.node_status()));
    }
}

/// Does `work` while no node runs, and sends keepalives meanwhile.
pub(super) async fn alive_during<T>(
    liveness: &watch::Sender<Liveness>,
    work: impl Future<Output = T>,
) -> T {
    let mut work = std::pin::pin!(work);
    let mut every = tokio::time::interval(limits::LIVENESS_INTERVAL);
    every.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            done = &mut work => return done,
            _ = every.tick() => record(liveness, None),
        }
    }
}
