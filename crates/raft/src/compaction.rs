//! Decides when a snapshot is built, and how much of the log is purged after it.

use super::conditions::Conditions;
use super::consensus::{Consensus, Raft};
use super::log_size::LogSize;
use super::type_config::index_or_zero;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use rustchat_chat::ids::LogIndex;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How often to check whether a snapshot is due.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Deadline for building a snapshot. If it takes longer, nothing is purged.
const BUILD_TIME: Duration = Duration::from_secs(120);
/// Minimum time between snapshots that are built only to purge removed messages from the log.
const DISCARD_PAUSE: Duration = Duration::from_secs(60);

/// Builds snapshots and purges the log for as long as the node runs.
pub(super) async fn run(
    consensus: Arc<Consensus>,
    conditions: Arc<Conditions>,
    log_size: Arc<LogSize>,
) {
    let mut discard_at = Instant::now();
    let mut purge = Purge::default();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let Some(raft) = consensus.raft() else { continue };
        purge.advance(&log_size, raft).await;
        let purged = index_or_zero(raft.metrics().borrow_watched().purged);
        let refused = refused_entry(&consensus, &conditions, raft);
        if let Some(index) = refused.filter(|index| *index > purge.target.max(purged)) {
            // That follower then gets a snapshot.
            if raft.trigger().snapshot().await.is_ok() && built(raft, index).await {
                purge.target = index;
            }
        }
        let Some(applied) = consensus.applied.last() else { continue };
        if log_size.discard_upto() > purged && Instant::now() >= discard_at {
            discard_at = Instant::now() + DISCARD_PAUSE;
        } else if !log_size.due(applied.index) {
            continue;
        }
        log_size.snapshot_begun(applied.index);
        // An error means that openraft has ended, and everything else ends too.
        if raft.trigger().snapshot().await.is_err() {
            return;
        }
        if built(raft, applied.index).await {
            purge.target = purge
                .target
                .max(purge_upto(&consensus, &conditions, &log_size, raft).unwrap_or_default());
            purge.advance(&log_size, raft).await;
        }
    }
}

/// On the leader, an applied entry at which a follower has stopped for lack of space.
fn refused_entry(consensus: &Consensus, conditions: &Conditions, raft: &Raft) -> Option<LogIndex> {
    let matched = raft.metrics().borrow_watched().replication.clone()?;
    let waiting = matched.into_iter().filter(|(id, _)| conditions.waits_for_space(id.node_id()));
    let next = waiting.map(|(id, matched)| {
        // A new leader may not have matched any entry.
        let applied = conditions.position_of(id.node_id()).unwrap_or_default().applied;
        index_or_zero(matched).max(applied) + 1
    });
    next.filter(|index| *index <= consensus.applied.index()).max()
}

/// A purge, which may have to wait for [`crate::Node::keep_log_after`].
#[derive(Default)]
struct Purge {
    target: LogIndex,
    done: LogIndex,
}

impl Purge {
    async fn advance(&mut self, log_size: &LogSize, raft: &Raft) {
        let upto = self.target.min(log_size.purge_limit());
        if upto > self.done && raft.trigger().purge_log(upto.0).await.is_ok() {
            tracing::debug!(upto = upto.0, "purging the log");
            self.done = upto;
        }
    }
}

async fn built(raft: &Raft, index: LogIndex) -> bool {
    let mut metrics = raft.metrics();
    let wait = async {
        while metrics.borrow_watched().snapshot.is_none_or(|id| id.index < index.0) {
            if metrics.changed().await.is_err() {
                return false;
            }
        }
        true
    };
    tokio::time::timeout(BUILD_TIME, wait).await.unwrap_or(false)
}

/// The last index to purge. Keeps half of `RaftConfig::snapshot_log_bytes` and, on the leader, what
/// a connected follower still needs, unless it lacks more than the whole of that size or the
/// space for it.
fn purge_upto(
    consensus: &Consensus,
    conditions: &Conditions,
    log_size: &LogSize,
    raft: &Raft,
) -> Option<LogIndex> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let tail = log_size.index_with_tail(log_size.tail()).unwrap_or_default();
    let mut upto = tail.max(log_size.discard_upto()).min(LogIndex(metrics.snapshot?.index));
    if let (ServerState::Leader, Some(matched)) = (metrics.state, &metrics.replication) {
        let live = consensus.live();
        let lost = log_size.index_with_tail(log_size.snapshot_lag()).unwrap_or_default();
        for (id, matched) in matched.iter().filter(|(id, _)| live.contains(id)) {
            let matched = index_or_zero(*matched);
            if matched >= lost && !conditions.waits_for_space(id.node_id()) {
                upto = upto.min(matched);
            }
        }
    }
    (upto > index_or_zero(metrics.purged)).then_some(upto)
}
