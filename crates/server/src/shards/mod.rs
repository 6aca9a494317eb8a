//! Keeps each slot of the history on the servers that shall hold it.
//!
//! ```text
//! rounds: asks the members → survey → how much of the log is kept
//!                                   → on the leader: planner, rendezvous → Plan, Release
//! mover:  copies planned slots → Hold; merges lost ones → Hold; drops released ones
//! survey → backlog:  whether a server may stop, leave, or lose its log
//!        → catch_up: whether a member gets a snapshot, and what is lost then
//! ```

mod backlog;
#[cfg(test)]
mod backlog_tests;
mod catch_up;
mod mover;
mod planner;
mod rendezvous;
mod rounds;
mod status;
mod survey;
mod task;
#[cfg(test)]
mod tests;

pub use backlog::Shortfall;
pub(super) use catch_up::{CatchUp, Gaps};
pub use rounds::is_first_plan_due;
pub(super) use task::run;

use super::config::ShardSettings;
use super::handle::ServerHandle;
use backlog::Departure;
use catch_up::Receiver;
use parking_lot::Mutex;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId, SeqRange};
use rustchat_chat::shards::{SLOTS, ShardCommand, ShardMap, Slots, ranges, slot_of};
use rustchat_chat::state::State;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use survey::Survey;
use tokio::sync::watch;
use tokio::time::Instant;

/// How often the members are asked, and the map is checked for work.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long the slot sizes are cached. Computing them scans all conversations, and blocks apply.
const SIZES_MAX_AGE: Duration = Duration::from_secs(1);
/// How long a snapshot waits until the map has recorded what it lacks.
const RECORD_TIME: Duration = Duration::from_secs(2);

/// This server's part in sharding.
pub struct Shards {
    pub server: ServerHandle,
    settings: watch::Receiver<ShardSettings>,
    survey: Mutex<Survey>,
    log_held_for: Mutex<Option<RaftId>>,
    /// Slots that a snapshot from this server lacks, and that the map does not call incomplete yet.
    unrecorded_losses: Mutex<Slots>,
    sizes: Mutex<Option<(Instant, Box<[u64; SLOTS]>)>>,
    copied_bytes: AtomicU64,
    /// The log index up to which the store is known to be on disk.
    synced: AtomicU64,
}

impl Shards {
    pub(super) fn new(server: ServerHandle, settings: watch::Receiver<ShardSettings>) -> Self {
        Self {
            server,
            settings,
            survey: Mutex::default(),
            log_held_for: Mutex::default(),
            unrecorded_losses: Mutex::default(),
            sizes: Mutex::default(),
            copied_bytes: AtomicU64::default(),
            synced: AtomicU64::default(),
        }
    }

    fn settings(&self) -> ShardSettings {
        *self.settings.borrow()
    }

    /// Bytes of messages in each slot, assuming that all messages of a conversation have the same
    /// size.
    fn sizes(&self) -> [u64; SLOTS] {
        let mut cached = self.sizes.lock();
        cached.take_if(|(at, _)| at.elapsed() > SIZES_MAX_AGE);
        let count = || (Instant::now(), Box::new(self.server.state.read(|r| sizes(&r.state))));
        *cached.get_or_insert_with(count).1
    }

    /// Bytes copied from other servers since the start.
    fn copied_bytes(&self) -> u64 {
        self.copied_bytes.load(Ordering::Relaxed)
    }

    /// Raft ID of a server that is down or stuck, for which this one does not purge its log.
    fn log_held_for(&self) -> Option<RaftId> {
        *self.log_held_for.lock()
    }

    /// Whether a member answers, and has applied what this server had a moment ago.
    pub fn is_current(&self, raft_id: RaftId) -> bool {
        self.survey.lock().is_current(raft_id)
    }

    /// Whether a member lacks so much of the log that its history cannot be read.
    fn is_behind(&self, raft_id: RaftId) -> bool {
        self.survey.lock().members.get(&raft_id).is_some_and(|member| member.is_behind)
    }

    /// Node ID of another server that this member answers.
    pub fn reached_by(&self, raft_id: RaftId) -> Option<NodeId> {
        self.survey.lock().members.get(&raft_id)?.reached_by.map(RaftId::node_id)
    }

    /// The effect of a server's loss on the messages in these slots that a holder still
    /// lacks. Copies on the `stopped` servers do not count.
    pub fn shortfall(
        &self,
        node_id: NodeId,
        slots: Slots,
        stopped: &[NodeId],
    ) -> Option<Shortfall> {
        let map = self.map();
        let survey = self.survey.lock();
        Departure::of(&survey, &map, node_id)?.shortfall(&survey, &map, slots, stopped)
    }

    fn map(&self) -> ShardMap {
        self.server.state.read(|r| r.state.shards().clone())
    }
}

fn sizes(state: &State) -> [u64; SLOTS] {
    let mut sizes = [0; SLOTS];
    for (id, last, space) in state.histories() {
        for seqs in ranges(SeqRange::new(space.removed_upto + 1, last)) {
            let part = seqs.count() as f64 / last.since(space.removed_upto) as f64;
            sizes[usize::from(slot_of(id, seqs.from))] += (space.bytes as f64 * part) as u64;
        }
    }
    sizes
}

/// How the member with this Raft ID catches up, which has applied the log up to `applied`.
pub(super) fn catch_up(shards: &Shards, raft_id: RaftId, applied: LogIndex) -> CatchUp {
    let map = shards.map();
    let emptied = shards.server.node.awaiting_admission();
    let receiver = Receiver { raft_id, applied };
    catch_up::decide(&shards.survey.lock(), &map, shards.server.node.raft_id(), receiver, &emptied)
}

/// Has the map record that these slots lack messages. Returns whether `receiver` may get a snapshot
/// without them: once that is recorded, or if nothing can be committed until it has caught up.
pub(super) async fn record_loss(shards: &Shards, slots: Slots, receiver: RaftId) -> bool {
    let slots = slots & shards.server.state.read(|r| slots_with_messages(&r.state));
    *shards.unrecorded_losses.lock() |= slots;
    let end = Instant::now() + RECORD_TIME;
    while !(slots - shards.map().incomplete).is_empty() {
        if Instant::now() >= end {
            return !shards.survey.lock().has_majority_without(receiver);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    true
}

fn slots_with_messages(state: &State) -> Slots {
    let slots = state.histories().flat_map(|(id, last, space)| {
        ranges(SeqRange::new(space.removed_upto + 1, last)).map(move |seqs| slot_of(id, seqs.from))
    });
    slots.collect()
}

/// The command may be lost: callers watch the map, and submit it again.
fn submit(server: &ServerHandle, command: ShardCommand) {
    if let Err(error) = server.submit(&Command::Shards(command)) {
        tracing::debug!(%error, "a change of the shards was not submitted");
    }
}
