//! openraft's state machine on top of a [`Machine`]: applies entries, and builds and installs
//! snapshots.

use super::machine::{Committed, Machine};
use super::stop::StopSignal;
use super::submissions::Submissions;
use super::type_config::{
    self, RaftEntry, RaftLogId, RaftMembership, RaftSnapshotMeta, RaftStoredMembership, TypeConfig,
};
use futures::{Stream, TryStreamExt as _};
use openraft::storage::{ApplyResponder, EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend, RaftSnapshotBuilder, alias};
use parking_lot::Mutex as SyncMutex;
use rustchat_chat::ids::{ClusterId, Format, LogIndex};
use rustchat_chat::limits;
use rustchat_os::threads::spawn_blocking;
use rustchat_store::{Store, StoreError};
use rustchat_wire::raft::{Batch, Membership};
use rustchat_wire::record::{Checkpoint, LogId, Row};
use std::io;
use std::sync::Arc;
use tokio::sync::{Mutex, MutexGuard, watch};

/// Snapshot data as openraft passes it around.
pub(super) enum SnapshotData {
    /// This node's own state, read when it is needed.
    Local(Arc<Mutex<Box<dyn Machine>>>),
    /// A received snapshot. Its history is in the store already, but not visible.
    Received(Checkpoint, Vec<Row>),
}

impl SnapshotData {
    /// The state and its position. Another thread encodes it, since heartbeats must go on.
    pub(super) async fn into_rows(self) -> io::Result<(Checkpoint, Vec<Row>)> {
        match self {
            Self::Received(checkpoint, rows) => Ok((checkpoint, rows)),
            Self::Local(machine) => {
                let machine = machine.lock_owned().await;
                Ok(spawn_blocking(move || (machine.checkpoint(), machine.state_rows())).await?)
            }
        }
    }
}

pub(super) type Snapshot = alias::SnapshotOf<TypeConfig, SnapshotData>;

/// Progress and facts of the applied state, for the rest of the node.
#[derive(Debug)]
pub(super) struct Applied {
    last: watch::Sender<Option<LogId>>,
    facts: SyncMutex<AppliedFacts>,
    /// The items of this node that are not applied yet.
    pub submissions: Submissions,
}

/// Facts that change only when entries are applied.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct AppliedFacts {
    /// The cluster's ID and generation, once it is founded.
    pub identity: Option<(ClusterId, u64)>,
    /// The format of the state.
    pub format: Format,
    /// The time of the last batch, in milliseconds of UNIX time. The next batch gets a later one.
    pub time_ms: u64,
}

impl Applied {
    pub(super) fn last(&self) -> Option<LogId> {
        *self.last.borrow()
    }

    pub(super) fn index(&self) -> LogIndex {
        self.last().map_or(LogIndex::ZERO, |id| id.index)
    }

    pub(super) fn next_index(&self) -> LogIndex {
        type_config::index_after(self.last())
    }

    pub(super) fn facts(&self) -> AppliedFacts {
        *self.facts.lock()
    }

    /// Waits until `index` is applied; false when the node is gone.
    pub(super) async fn wait(&self, index: LogIndex) -> bool {
        let mut last = self.last.subscribe();
        last.wait_for(|id| id.is_some_and(|id| id.index >= index)).await.is_ok()
    }

    fn set(&self, machine: &dyn Machine, stamped: Option<u64>) {
        {
            let mut facts = self.facts.lock();
            facts.identity = machine.identity();
            facts.format = machine.format();
            facts.time_ms = facts.time_ms.max(machine.time_ms()).max(stamped.unwrap_or_default());
        }
        self.last.send_replace(machine.checkpoint().applied);
    }
}

pub(super) struct StateMachine {
    machine: Arc<Mutex<Box<dyn Machine>>>,
    applied: Arc<Applied>,
    store: Arc<dyn Store>,
    stop: StopSignal,
}

impl StateMachine {
    /// `store` holds the state of `machine`.
    pub(super) fn new(machine: Box<dyn Machine>, store: Arc<dyn Store>, stop: StopSignal) -> Self {
        let facts = AppliedFacts {
            identity: machine.identity(),
            format: machine.format(),
            time_ms: machine.time_ms(),
        };
        let applied = Applied {
            last: watch::Sender::new(machine.checkpoint().applied),
            facts: SyncMutex::new(facts),
            submissions: Submissions::default(),
        };
        Self { machine: Arc::new(Mutex::new(machine)), applied: Arc::new(applied), store, stop }
    }

    pub(super) fn applied(&self) -> Arc<Applied> {
        Arc::clone(&self.applied)
    }

    /// Resolves when the write in progress, if any, has ended. After [`StopSignal::end`] no other
    /// write follows it.
    pub(super) fn write_finished(&self) -> impl Future<Output = ()> + Send + use<> {
        let machine = Arc::clone(&self.machine);
        async move { drop(machine.lock().await) }
    }

    /// Locks the machine for a write. Fails if the store was found unavailable or the node has
    /// stopped, because the state must not get ahead of a log that accepts nothing any more.
    async fn writable(&self) -> io::Result<MutexGuard<'_, Box<dyn Machine>>> {
        let machine = self.machine.lock().await;
        if self.stop.has_ended() {
            return Err(io::Error::other("the server has stopped"));
        }
        if let Err(error) = self.stop.check_store() {
            drop(machine);
            self.stop.wait_for_end().await;
            return Err(error);
        }
        Ok(machine)
    }

    /// Applies a page of entries as one write, then notifies their responders.
    async fn apply_page(&self, page: &mut ApplyBatch) -> io::Result<()> {
        let entries = std::mem::take(&mut page.entries);
        if entries.is_empty() {
            return Ok(());
        }
        // Only the leader has responders. It announces the commit first, so that its followers
        // apply at the same time.
        if !page.responders.is_empty() {
            tokio::task::yield_now().await;
        }
        let mut machine = self.writable().await?;
        // First, because a submitter may react to the outcome by submitting the item again.
        self.applied.submissions.on_apply(entries.iter().flat_map(|entry| &entry.items));
        if let Err(error) = machine.apply(entries).await {
            drop(machine);
            return Err(self.stop.stop_for_store_and_wait(error).await);
        }
        self.applied.set(machine.as_ref(), page.at_ms.take());
        drop(machine);
        page.responders.drain(..).for_each(|responder| responder.send(()));
        page.bytes = 0;
        Ok(())
    }

    async fn meta(&self) -> io::Result<Option<RaftSnapshotMeta>> {
        let checkpoint = self.machine.lock().await.checkpoint();
        let Some(id) = checkpoint.applied else { return Ok(None) };
        let last_membership = stored_membership(&checkpoint, &self.stop)?;
        Ok(Some(RaftSnapshotMeta { last_log_id: Some(type_config::log_id(id)), last_membership }))
    }
}

/// Entries that are applied together.
#[derive(Default)]
struct ApplyBatch {
    entries: Vec<Committed>,
    responders: Vec<ApplyResponder<TypeConfig>>,
    bytes: usize,
    at_ms: Option<u64>,
}

impl ApplyBatch {
    fn add(
        &mut self,
        entry: &RaftEntry,
        responder: Option<ApplyResponder<TypeConfig>>,
        stop: &StopSignal,
    ) -> io::Result<()> {
        let id = type_config::plain_id(&entry.log_id);
        let mut committed = Committed { id, at_ms: 0, items: Vec::new(), membership: None };
        match &entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Normal(data) => {
                let batch = Batch::decode(data.0.clone()).map_err(|e| {
                    stop.stop_for_store(StoreError::corrupt(format!(
                        "log entry {} holds {e}",
                        id.index
                    )))
                })?;
                self.bytes += data.0.len();
                self.at_ms = Some(batch.at_ms);
                committed.at_ms = batch.at_ms;
                committed.items = batch.items;
            }
            EntryPayload::Membership(m) => {
                committed.membership = Some(type_config::plain_membership(m).encode());
            }
        }
        self.entries.push(committed);
        self.responders.extend(responder);
        Ok(())
    }

    fn full(&self) -> bool {
        self.entries.len() >= limits::APPLY_ENTRIES || self.bytes >= limits::APPLY_BYTES
    }
}

/// The membership in a checkpoint.
pub(super) fn stored_membership(
    checkpoint: &Checkpoint,
    stop: &StopSignal,
) -> io::Result<RaftStoredMembership> {
    let Some(id) = checkpoint.membership_id else { return Ok(RaftStoredMembership::default()) };
    let plain = Membership::decode(checkpoint.membership.clone()).map_err(|e| {
        stop.stop_for_store(StoreError::corrupt(format!("the membership in the state is {e}")))
    })?;
    let membership: RaftMembership = type_config::membership(&plain);
    Ok(RaftStoredMembership::new(Some(type_config::log_id(id)), membership))
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotData;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(
        &mut self,
    ) -> Result<(Option<RaftLogId>, RaftStoredMembership), io::Error> {
        let checkpoint = self.machine.lock().await.checkpoint();
        Ok((
            checkpoint.applied.map(type_config::log_id),
            stored_membership(&checkpoint, &self.stop)?,
        ))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        let mut page = ApplyBatch::default();
        while let Some((entry, responder)) = entries.try_next().await? {
            page.add(&entry, responder, &self.stop)?;
            if page.full() {
                self.apply_page(&mut page).await?;
            }
        }
        self.apply_page(&mut page).await
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder {
            meta: self.meta().await,
            machine: Arc::clone(&self.machine),
            store: Arc::clone(&self.store),
            stop: self.stop.clone(),
        }
    }

    async fn install_snapshot(
        &mut self,
        _: &RaftSnapshotMeta,
        snapshot: SnapshotData,
    ) -> Result<(), io::Error> {
        let (checkpoint, rows) = snapshot.into_rows().await?;
        let mut machine = self.writable().await?;
        let installed = match self.store.install(checkpoint, rows).await {
            Ok(()) => machine.reload().await,
            failed => failed,
        };
        if let Err(error) = installed {
            drop(machine);
            return Err(self.stop.stop_for_store_and_wait(error).await);
        }
        self.applied.set(machine.as_ref(), None);
        self.applied.submissions.on_loss();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        let snapshot = SnapshotData::Local(Arc::clone(&self.machine));
        Ok(self.meta().await?.map(|meta| Snapshot { meta, snapshot }))
    }
}

/// Builds snapshots by making the state durable. Nothing else is needed, because a snapshot is read
/// from the current state when it is sent.
pub(super) struct SnapshotBuilder {
    meta: io::Result<Option<RaftSnapshotMeta>>,
    machine: Arc<Mutex<Box<dyn Machine>>>,
    store: Arc<dyn Store>,
    stop: StopSignal,
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotData;

    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        let meta = std::mem::replace(&mut self.meta, Ok(None))?.unwrap_or_default();
        if let Err(error) = self.store.persist().await {
            return Err(self.stop.stop_for_store_and_wait(error).await);
        }
        Ok(Snapshot { meta, snapshot: SnapshotData::Local(Arc::clone(&self.machine)) })
    }
}
