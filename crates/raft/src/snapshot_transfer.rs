//! Sends a snapshot to a follower that lacks entries which the log no longer holds: first the
//! history, only above the follower's position if the hashes there agree, then the rest of the
//! state. The follower keeps the history of an interrupted transfer for the next one.

use super::context::NodeContext;
use super::flow::{OpenCall, Step, Window};
use super::peers::{Mesh, slowest_transit};
use super::snapshot_source::{
    HistoryPages, OutgoingSnapshot, ReceiverPosition, SourceError, Start, StoredHistory,
};
use super::state_machine::{Snapshot, SnapshotData, stored_membership};
use super::stop::StopSignal;
use super::type_config::{self, RaftVote, plain_vote};
use bytes::Bytes;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::limits;
use rustchat_store::disk::DiskSpace;
use rustchat_store::{Store, StoreError};
use rustchat_wire::peer::MessageKind;
use rustchat_wire::raft::{
    Membership, SnapshotAccept, SnapshotDone, SnapshotOffer, SnapshotProgress, SnapshotRows,
};
use rustchat_wire::record::{Checkpoint, Row, Table};
use std::sync::Arc;
use std::time::Duration;

/// Pages in flight to a near receiver: one is read while it writes the other.
const NEAR_PAGES: usize = 2;
/// Deadline for the receiver to write a page.
const PAGE_TIME: Duration = Duration::from_secs(10);
/// Deadline for the receiver to install the snapshot.
const INSTALL_TIME: Duration = Duration::from_secs(60);

/// Sends this node's current state to the member `target`, and returns that member's vote.
///
/// # Errors
/// Why the snapshot was not delivered. Nothing of it is visible to the receiver then.
pub(super) async fn send(
    ctx: &Arc<NodeContext>,
    target: RaftId,
    vote: RaftVote,
    data: SnapshotData,
) -> Result<RaftVote, String> {
    let mesh = ctx.consensus.mesh_to(target).ok_or("not connected")?;
    let node_id = target.node_id();
    let on_error = |error| match error {
        SourceError::Store(error @ StoreError::Damaged(_)) => error.to_string(),
        SourceError::Store(error) => ctx.stop.stop_for_store(error).to_string(),
        SourceError::NotNow(why) => why,
    };
    let opened = match ctx.snapshot_source.get() {
        Some(source) => source.open(target).await,
        None => of_own_store(ctx, data).await,
    };
    let OutgoingSnapshot { checkpoint, state, history } = opened.map_err(on_error)?;
    let offer = offer(&checkpoint, &vote)?;
    let kind = MessageKind::SnapshotOffer;
    let accept = call(&mesh, node_id, kind, offer.encode(), PAGE_TIME).answer.await?;
    let accept = SnapshotAccept::decode(accept).map_err(|e| e.to_string())?;
    let mut pages =
        SnapshotPages::new(&*ctx.store, &accept, history, state).await.map_err(on_error)?;
    if ctx.conditions.disk_space_of(node_id) == DiskSpace::Spent {
        pages.begin_with_shelves();
    }
    tracing::info!(
        seat = node_id.0,
        upto = offer.last.index.0,
        all = pages.start == Start::Replace,
        continues = pages.start == Start::Continue,
        "sending a snapshot"
    );
    let mut window = Window::new(NEAR_PAGES);
    loop {
        let done = match window.next(std::future::ready(())).await {
            Step::Answer(done) => done,
            Step::Send(()) => match pages.next().await.map_err(on_error)? {
                Some(page) => {
                    let deadline = if page.last { INSTALL_TIME } else { PAGE_TIME };
                    let kind = MessageKind::SnapshotRows;
                    window.push(call(&mesh, node_id, kind, page.encode(), deadline));
                    continue;
                }
                None => window.answer().await.ok_or("the receiver did not install the snapshot")?,
            },
        };
        let done = SnapshotDone::decode(done?).map_err(|e| e.to_string())?;
        if let Some(error) = done.error {
            return Err(error);
        }
        if let Some(vote) = done.vote {
            return Ok(type_config::vote(vote));
        }
    }
}

async fn of_own_store(
    ctx: &NodeContext,
    data: SnapshotData,
) -> Result<OutgoingSnapshot, SourceError> {
    let pin = ctx.store.upkeep().pin().await;
    let (checkpoint, state) =
        data.into_rows().await.map_err(|error| SourceError::NotNow(error.to_string()))?;
    if state.iter().any(|row| row.table == Table::Shards) || ctx.store.damage().get().is_some() {
        return Err(SourceError::NotNow("the server is still starting".into()));
    }
    let upto = checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index);
    let history = Box::new(StoredHistory::new(Arc::clone(&ctx.store), pin, upto));
    Ok(OutgoingSnapshot { checkpoint, state, history })
}

pub(super) fn offer(checkpoint: &Checkpoint, vote: &RaftVote) -> Result<SnapshotOffer, String> {
    Ok(SnapshotOffer {
        vote: plain_vote(vote),
        last: checkpoint.applied.ok_or("there is no state yet")?,
        membership: Membership::decode(checkpoint.membership.clone()).map_err(|e| e.to_string())?,
        membership_id: checkpoint.membership_id,
        hash: checkpoint.hash,
    })
}

fn call(
    mesh: &Mesh,
    node_id: NodeId,
    kind: MessageKind,
    payload: Bytes,
    deadline: Duration,
) -> OpenCall<Result<Bytes, String>> {
    let deadline = deadline + slowest_transit(payload.len());
    mesh.begin_call(node_id, kind, payload, deadline)
        .map(|answer| answer.map_err(|e| e.to_string()))
}

/// The pages of a snapshot, in order. Page 0 is empty and tells the receiver whether to drop its
/// history. The last page has the end of the state.
pub(super) struct SnapshotPages {
    session: u64,
    number: u64,
    start: Start,
    progress: Option<SnapshotProgress>,
    /// `None` once all of it is sent.
    history: Option<Box<dyn HistoryPages>>,
    state: std::vec::IntoIter<Row>,
    /// Rows of the state that precede the history.
    shelves: std::vec::IntoIter<Row>,
    ended: bool,
}

impl SnapshotPages {
    /// The pages of a snapshot for a receiver that answered `accept`.
    ///
    /// # Errors
    /// The history cannot be read.
    pub(super) async fn new(
        store: &dyn Store,
        accept: &SnapshotAccept,
        mut history: Box<dyn HistoryPages>,
        state: Vec<Row>,
    ) -> Result<Self, SourceError> {
        let ours = match accept.above {
            Some(above) => store.hash_at(above).await?,
            None => None,
        };
        let receiver = ReceiverPosition {
            applied: accept.above.unwrap_or_default(),
            has_same_hash: ours.map(|ours| ours == accept.hash),
            unfinished: accept.unfinished,
        };
        let start = history.start(receiver).await?;
        Ok(Self {
            session: accept.session,
            number: 0,
            start,
            progress: history.progress(),
            history: Some(history),
            state: state.into_iter(),
            shelves: Default::default(),
            ended: false,
        })
    }

    /// See [`super::snapshot_space`].
    fn begin_with_shelves(&mut self) {
        let (shelves, rest): (Vec<_>, Vec<_>) =
            self.state.by_ref().partition(|row| row.table == Table::Shelves);
        self.shelves = shelves.into_iter();
        self.state = rest.into_iter();
    }

    /// The next page; `None` after the last.
    ///
    /// # Errors
    /// The history cannot be read.
    pub(super) async fn next(&mut self) -> Result<Option<SnapshotRows>, SourceError> {
        if self.ended {
            return Ok(None);
        }
        let rows = if self.number == 0 { Vec::new() } else { self.rows().await? };
        self.ended = self.history.is_none() && self.state.len() == 0;
        let page = SnapshotRows {
            session: self.session,
            number: self.number,
            rows,
            all: self.start == Start::Replace,
            continues: self.start == Start::Continue,
            progress: self.progress,
            last: self.ended,
        };
        self.number += 1;
        Ok(Some(page))
    }

    async fn rows(&mut self) -> Result<Vec<Row>, SourceError> {
        if self.shelves.len() > 0 {
            return Ok(take_page(&mut self.shelves));
        }
        if let Some(history) = &mut self.history {
            if let Some(rows) = history.next().await? {
                self.progress = history.progress();
                return Ok(rows);
            }
            self.history = None;
        }
        Ok(take_page(&mut self.state))
    }
}

fn take_page(state: &mut impl Iterator<Item = Row>) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut bytes = 0;
    while bytes < limits::SNAPSHOT_PAGE {
        let Some(row) = state.next() else { break };
        bytes += row.key.len() + row.value.len();
        rows.push(row);
    }
    rows
}

/// The receiving side. There is at most one transfer at a time, the newest.
#[derive(Default)]
pub(super) struct SnapshotReceiver {
    sessions: u64,
    current: Option<IncomingSnapshot>,
    /// The history that the store has imported. It counts while the checkpoint is at `applied`.
    unfinished: Option<SnapshotProgress>,
    applied: Option<LogIndex>,
}

struct IncomingSnapshot {
    session: u64,
    from: NodeId,
    offer: SnapshotOffer,
    next: u64,
    state: Vec<Row>,
}

impl SnapshotReceiver {
    /// Handles a leader's offer: ends an older transfer, and answers with this node's position.
    pub(super) fn offered(
        &mut self,
        from: NodeId,
        offer: SnapshotOffer,
        checkpoint: &Checkpoint,
    ) -> SnapshotAccept {
        self.sessions += 1;
        let session = self.sessions;
        self.current = Some(IncomingSnapshot { session, from, offer, next: 0, state: Vec::new() });
        let applied = checkpoint.applied.map(|id| id.index);
        if std::mem::replace(&mut self.applied, applied) != applied {
            self.unfinished = None;
        }
        SnapshotAccept {
            above: applied,
            hash: checkpoint.hash,
            session,
            unfinished: self.unfinished,
        }
    }

    /// Makes the next transfer send all history again.
    pub(super) fn start_over(&mut self) {
        self.current = None;
        self.unfinished = None;
    }

    /// Refuses the pages that were on their way when their transfer failed or was replaced.
    pub(super) fn expects(&self, from: NodeId, page: &SnapshotRows) -> Result<(), String> {
        let expected = self.current.as_ref().map(|open| (open.session, open.from, open.next));
        if expected != Some((page.session, from, page.number)) {
            return Err("the transfer has ended, or was replaced by another".into());
        }
        Ok(())
    }

    /// Handles a page. History goes into the store, still invisible. The last page returns the
    /// snapshot, to be installed.
    ///
    /// # Errors
    /// The reason, for the sender. The transfer is over, and an error of the store also stops the
    /// node.
    pub(super) async fn page(
        &mut self,
        store: &dyn Store,
        stop: &StopSignal,
        from: NodeId,
        page: SnapshotRows,
    ) -> Result<Option<(RaftVote, Snapshot)>, String> {
        self.expects(from, &page)?;
        let mut receiving = self.current.take().ok_or("no transfer is open")?;
        receiving.next += 1;
        let failed = |e: StoreError| stop.stop_for_store(e).to_string();
        // A lost connection may end this at any await. The page is then sent again.
        if page.number == 0 && !page.continues {
            self.unfinished = None;
            store.begin_import(page.all).await.map_err(failed)?;
        }
        let (history, state): (Vec<_>, Vec<_>) =
            page.rows.into_iter().partition(|row| is_history(row.table));
        if !history.is_empty() {
            store.import(history).await.map_err(failed)?;
        }
        receiving.state.extend(state);
        if page.last {
            self.unfinished = None;
            return receiving.finish(stop).map(Some);
        }
        self.unfinished = page.progress;
        // After a restart, the node applies the end of its own log while the first pages arrive.
        self.applied = store.checkpoint().applied.map(|id| id.index);
        self.current = Some(receiving);
        Ok(None)
    }
}

impl IncomingSnapshot {
    fn finish(self, stop: &StopSignal) -> Result<(RaftVote, Snapshot), String> {
        let checkpoint = Checkpoint {
            applied: Some(self.offer.last),
            hash: self.offer.hash,
            membership: self.offer.membership.encode(),
            membership_id: self.offer.membership_id,
        };
        let last_membership = stored_membership(&checkpoint, stop).map_err(|e| e.to_string())?;
        let last_log_id = Some(type_config::log_id(self.offer.last));
        let meta = type_config::RaftSnapshotMeta { last_log_id, last_membership };
        let snapshot = Snapshot { meta, snapshot: SnapshotData::Received(checkpoint, self.state) };
        Ok((type_config::vote(self.offer.vote), snapshot))
    }
}

fn is_history(table: Table) -> bool {
    matches!(table, Table::History | Table::SentIndex | Table::HistoryIndex | Table::Exports)
}
