//! Decides when a snapshot is built, and how much of the log is purged after it.

use super::context::{NodeContext, Raft};
use super::node::Node;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How often to check whether a snapshot is due.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Deadline for building a snapshot. If it takes longer, nothing is purged.
const BUILD_TIME: Duration = Duration::from_secs(120);
/// Minimum time between snapshots that are built only to purge removed messages from the log.
const DISCARD_PAUSE: Duration = Duration::from_secs(60);

impl Node {
    /// Keeps the entries after `index` from being purged, until the next call. `None` lifts the
    /// limit.
    pub fn keep_log_after(&self, index: Option<u64>) {
        self.inner.ctx.log_size.keep_after(index);
    }
}

/// Builds snapshots and purges the log for as long as the node runs.
pub(super) async fn run(ctx: Arc<NodeContext>) {
    let mut discard_at = Instant::now();
    let mut purge = Purge::default();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let Some(raft) = ctx.raft() else { continue };
        purge.advance(&ctx, raft).await;
        let purged = raft.metrics().borrow_watched().purged.map_or(0, |id| id.index);
        if ctx.log_size.unwanted() > purged && Instant::now() >= discard_at {
            discard_at = Instant::now() + DISCARD_PAUSE;
        } else if !ctx.log_size.due() {
            continue;
        }
        let Some(applied) = ctx.applied.last() else { continue };
        ctx.log_size.snapshot_begun();
        // An error means that openraft has ended, and everything else ends too.
        if raft.trigger().snapshot().await.is_err() {
            return;
        }
        if built(raft, applied.index).await {
            purge.wanted = purge.wanted.max(purge_upto(&ctx, raft).unwrap_or(0));
            purge.advance(&ctx, raft).await;
        }
    }
}

/// A purge, which may have to wait for [`Node::keep_log_after`].
#[derive(Default)]
struct Purge {
    wanted: u64,
    done: u64,
}

impl Purge {
    async fn advance(&mut self, ctx: &NodeContext, raft: &Raft) {
        let upto = self.wanted.min(ctx.log_size.purge_limit());
        if upto > self.done && raft.trigger().purge_log(upto).await.is_ok() {
            tracing::debug!(upto, "purging the log");
            self.done = upto;
        }
    }
}

async fn built(raft: &Raft, index: u64) -> bool {
    let mut metrics = raft.metrics();
    let wait = async {
        while metrics.borrow_watched().snapshot.is_none_or(|id| id.index < index) {
            if metrics.changed().await.is_err() {
                return false;
            }
        }
        true
    };
    tokio::time::timeout(BUILD_TIME, wait).await.unwrap_or(false)
}

/// The last index to purge. Keeps half of `RaftConfig::snapshot_log_bytes` and, on the leader, what
/// a connected follower still needs, unless it lacks more than the whole of that size.
fn purge_upto(ctx: &NodeContext, raft: &Raft) -> Option<u64> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let tail = ctx.log_size.index_with_tail(ctx.log_size.tail()).unwrap_or(0);
    let mut upto = tail.max(ctx.log_size.unwanted()).min(metrics.snapshot?.index);
    if let (ServerState::Leader, Some(matched)) = (metrics.state, &metrics.replication) {
        let live = ctx.live();
        let lost = ctx.log_size.index_with_tail(ctx.log_size.snapshot_lag()).unwrap_or(0);
        for (_, matched) in matched.iter().filter(|(id, _)| live.contains(id)) {
            let matched = matched.map_or(0, |id| id.index);
            if matched >= lost {
                upto = upto.min(matched);
            }
        }
    }
    (upto > metrics.purged.map_or(0, |id| id.index)).then_some(upto)
}
