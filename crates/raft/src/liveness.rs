//! The liveness signal of consensus: a number that rises for as long as openraft's loop answers,
//! with or without a leader.

use super::consensus::Consensus;
use rustchat_chat::limits;
use std::sync::Arc;
use tokio::sync::watch;
use tokio::time::MissedTickBehavior;

/// Queries openraft's loop periodically. Before openraft runs, while the node waits for a majority,
/// the number rises without it.
pub(super) async fn run(consensus: Arc<Consensus>, beats: watch::Sender<u64>) {
    let mut every = tokio::time::interval(limits::LIVENESS_INTERVAL);
    every.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        every.tick().await;
        if let Some(raft) = consensus.raft()
            && raft.with_raft_state(|_| ()).await.is_err()
        {
            return;
        }
        beats.send_modify(|beats| *beats += 1);
    }
}
