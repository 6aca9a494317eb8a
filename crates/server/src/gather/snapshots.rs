//! Gathers the history for a snapshot: the receiver's slots, from whichever servers hold them.

use super::{GatherError, Holder, Merger, Pinned, View};
use crate::handle::ServerHandle;
use crate::shards::{self, CatchUp, Gaps, Shards};
use async_trait::async_trait;
use rand::seq::IteratorRandom as _;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::shards::Slots;
use rustchat_raft::snapshot_source::{
    HistoryPages, OutgoingSnapshot, ReceiverPosition, SnapshotSource, SourceError, Start,
};
use rustchat_store::record::{Checkpoint, Row};
use rustchat_store::transfer;
use rustchat_wire::raft::SnapshotProgress;
use std::sync::Weak;

/// Weak, because [`Shards`] has a handle of the node that owns this.
pub(super) struct Snapshots(pub Weak<Shards>);

struct GatheredHistory {
    shards: Weak<Shards>,
    /// The receiver's Raft ID, and the slots that it keeps.
    target: RaftId,
    slots: Slots,
    checkpoint: Checkpoint,
    /// `None` if messages are lost: another attempt may find other gaps.
    progress: Option<SnapshotProgress>,
    /// Becomes the merger at the start.
    pinned: Option<Pinned>,
    merger: Option<Merger<Pinned>>,
}

fn stopped() -> SourceError {
    SourceError::NotNow("this server is stopping".into())
}

#[async_trait]
impl SnapshotSource for Snapshots {
    async fn open(&self, target: RaftId) -> Result<OutgoingSnapshot, SourceError> {
        let shards = self.0.upgrade().ok_or_else(stopped)?;
        let is_voter = shards
            .server
            .node_status()
            .members
            .iter()
            .any(|one| one.raft_id == target && one.voter);
        // Before the first plan a learner would get all history, which may not fit on its disk.
        if !is_voter && shards::is_first_plan_due(&shards).await {
            return Err(SourceError::NotNow("the history is about to be sharded".into()));
        }
        let view = View::open(Holder::of(&shards.server)).await.ok_or_else(stopped)?;
        let View { checkpoint, state, shards: map, mut history } = view;
        history.except = Some(target);
        let history = Box::new(GatheredHistory {
            shards: self.0.clone(),
            target,
            slots: map.stored_by(target),
            checkpoint: checkpoint.clone(),
            progress: None,
            pinned: Some(history),
            merger: None,
        });
        Ok(OutgoingSnapshot { checkpoint, state, history })
    }
}

/// Transfers leadership to one of these servers.
async fn yield_to(server: &ServerHandle, node_ids: Vec<NodeId>) -> SourceError {
    // Chosen at random, since a particular one may be unable to lead.
    let chosen = node_ids.into_iter().choose(&mut rand::rng());
    if let Some(node_id) = chosen {
        tracing::info!(
            seat = node_id.0,
            "transferring leadership to the server whose log a member needs"
        );
        server.node.yield_to(node_id).await;
    }
    SourceError::NotNow("it catches up from the log of another server".into())
}

impl GatheredHistory {
    /// The messages that the snapshot will lack. Fails if another server may do better.
    async fn gaps(
        &self,
        shards: &Shards,
        receiver: &ReceiverPosition,
    ) -> Result<Gaps, SourceError> {
        match shards::catch_up(shards, self.target, receiver.applied) {
            CatchUp::Snapshot(gaps) => Ok(gaps),
            CatchUp::FromLog(node_ids) => Err(yield_to(&shards.server, node_ids).await),
            CatchUp::WaitFor(node_id) => Err(SourceError::NotNow(format!(
                "server {node_id} may have the log or the history that it needs: start, \
                 promote or remove that server, or let it rejoin"
            ))),
        }
    }

    /// Records the loss before the snapshot, so that no reader takes these slots for complete.
    async fn accept_loss(
        &self,
        shards: &Shards,
        receiver: &ReceiverPosition,
        lost: Slots,
    ) -> Result<(), SourceError> {
        if receiver.has_same_hash == Some(false) {
            return Err(SourceError::NotNow(
                "its state has diverged, and no other server has its history: back it up, \
                 then remove it"
                    .into(),
            ));
        }
        if !shards::record_loss(shards, lost, self.target).await {
            return Err(SourceError::NotNow(
                "no server has the messages that it missed; it catches up without them once \
                 all servers are up and have this version"
                    .into(),
            ));
        }
        Ok(())
    }

    /// Continues an unfinished snapshot if possible, and else the receiver's verified history.
    async fn resume(
        &self,
        server: &ServerHandle,
        receiver: &ReceiverPosition,
    ) -> Result<(Start, SnapshotProgress), SourceError> {
        let after = receiver.verified_end();
        let progress = SnapshotProgress::new(&self.checkpoint, self.slots, after);
        let has_cut_exports = server.state.read(|r| transfer::may_have_cut_exports(&r.state));
        if let Some(earlier) = receiver.unfinished
            && let Some(resumed) =
                transfer::resume(&*server.store, progress, earlier, has_cut_exports).await?
        {
            return Ok((Start::Continue, resumed));
        }
        Ok((Start::after(after), progress))
    }
}

#[async_trait]
impl HistoryPages for GatheredHistory {
    async fn start(&mut self, receiver: ReceiverPosition) -> Result<Start, SourceError> {
        let (shards, mut pinned) =
            self.shards.upgrade().zip(self.pinned.take()).ok_or_else(stopped)?;
        let gaps = self.gaps(&shards, &receiver).await?;
        let (start, after) = if gaps.lost.is_empty() {
            let (start, progress) = self.resume(&shards.server, &receiver).await?;
            self.progress = Some(progress);
            (start, progress.messages)
        } else {
            self.accept_loss(&shards, &receiver, gaps.lost).await?;
            // The receiver has the only copy of the earlier messages, so it must keep its history.
            let after = (receiver.applied > LogIndex::ZERO).then_some(receiver.end());
            (Start::after(after), after)
        };
        pinned.partial = gaps.partial;
        let merger =
            self.merger.insert(Merger::new(pinned, self.slots - (gaps.lost - gaps.partial)));
        let missing = merger.start(after).await? - gaps.lost;
        if missing.is_empty() { Ok(start) } else { Err(GatherError::NoHolder(missing).into()) }
    }

    async fn next(&mut self) -> Result<Option<Vec<Row>>, SourceError> {
        let merger = self.merger.as_mut().ok_or_else(stopped)?;
        let Some(progress) = &mut self.progress else { return Ok(merger.next().await?) };
        while let Some(page) = merger.next().await? {
            let lacking = transfer::advance(progress, &page)?;
            if !lacking.is_empty() {
                return Ok(Some(lacking));
            }
        }
        Ok(None)
    }

    fn progress(&self) -> Option<SnapshotProgress> {
        self.progress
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
