//! Gathers the history for a snapshot: the receiver's slots, from whichever servers hold them.

use super::{GatherError, Holder, Merger, Pinned, View};
use crate::chat::shards::{ShardMap, Slots};
use crate::raft::snapshot_source::{HistoryPages, OutgoingSnapshot, SnapshotSource, SourceError};
use crate::server::context::ServerContext;
use crate::server::shards;
use crate::store::record::Row;
use crate::wire::peer::export::ExportPlace;
use async_trait::async_trait;
use std::sync::Weak;

/// Weak, because the context owns the node that owns this.
pub(super) struct Snapshots(pub Weak<ServerContext>);

struct GatheredHistory {
    ctx: Weak<ServerContext>,
    merger: Merger<Pinned>,
    /// Slots that were lost, and that the receiver alone has taken over.
    inherited: Slots,
}

fn stopped() -> SourceError {
    SourceError::NotNow("this server is stopping".into())
}

#[async_trait]
impl SnapshotSource for Snapshots {
    async fn open(&self, target: u64) -> Result<OutgoingSnapshot, SourceError> {
        let ctx = self.0.upgrade().ok_or_else(stopped)?;
        let is_voter = ctx.status().members.iter().any(|one| one.raft_id == target && one.voter);
        // Before the first plan a learner would get all history, which may not fit on its disk.
        if !is_voter && shards::is_first_plan_due(&ctx).await {
            return Err(SourceError::NotNow("the history is about to be sharded".into()));
        }
        let view = View::open(Holder::of(&ctx)).await.ok_or_else(stopped)?;
        let View { checkpoint, state, shards, mut history } = view;
        history.except = Some(target);
        let history = Box::new(GatheredHistory {
            ctx: self.0.clone(),
            merger: Merger::new(history, shards.kept_by(target)),
            inherited: inherited(&shards, target),
        });
        Ok(OutgoingSnapshot { checkpoint, state, history })
    }
}

fn inherited(shards: &ShardMap, target: u64) -> Slots {
    let others = shards.servers.iter().filter(|server| server.raft_id != target);
    others.fold(shards.incomplete, |slots, server| slots - server.held)
}

#[async_trait]
impl HistoryPages for GatheredHistory {
    async fn start(&mut self, applied: u64, after: Option<ExportPlace>) -> Result<(), SourceError> {
        let missing = self.merger.start(after).await?;
        if missing.is_empty() {
            return Ok(());
        }
        let ctx = self.ctx.upgrade().ok_or_else(stopped)?;
        if let Some(node_id) = shards::server_with_log(&ctx, applied) {
            tracing::info!(
                seat = node_id,
                "transferring leadership to the server whose log a member needs"
            );
            ctx.node.yield_to(node_id).await;
        } else if after.is_some()
            && (missing - self.inherited).is_empty()
            && ctx.status().peers.iter().all(|peer| peer.live)
        {
            // No server has these rows, so waiting does not help. The receiver keeps its own.
            return Ok(());
        }
        Err(GatherError::NoHolder(missing).into())
    }

    async fn next(&mut self) -> Result<Option<Vec<Row>>, SourceError> {
        Ok(self.merger.next().await?)
    }
}

impl From<GatherError> for SourceError {
    fn from(error: GatherError) -> Self {
        match error {
            GatherError::Store(error) => Self::Store(error),
            GatherError::NoHolder(_) => Self::NotNow(error.to_string()),
        }
    }
}
