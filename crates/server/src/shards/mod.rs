//! Keeps each slot of the history on the servers that shall hold it.
//!
//! ```text
//! rounds: asks the members → survey → how much of the log is kept
//!                                   → on the leader: planner, rendezvous → Plan, Release
//! mover:  copies wanted slots → Hold; drops released ones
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
mod survey;
#[cfg(test)]
mod tests;

pub(super) use backlog::Shortfall;
pub(super) use catch_up::CatchUp;

use super::ShardSettings;
use super::context::{ServerContext, lock};
use super::replica::StateReader;
use backlog::Departure;
use catch_up::Receiver;
use rustchat_chat::command::Command;
use rustchat_chat::shards::{SLOTS, ShardCommand, ShardMap, Slots, ranges, slot_of};
use rustchat_chat::state::{SHARDS_FORMAT, State};
use rustchat_raft::node_id_of;
use rustchat_wire::log;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use survey::Survey;
use tokio::sync::watch;

/// How often the members are asked, and the map is checked for work.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long the slot sizes are cached. Computing them scans all conversations, and blocks apply.
const SIZES_MAX_AGE: Duration = Duration::from_secs(1);
/// How long a snapshot waits until the map has recorded what it lacks.
const RECORD_TIME: Duration = Duration::from_secs(2);

/// This server's part in sharding, for status and metrics.
pub struct Shards {
    settings: watch::Receiver<ShardSettings>,
    state: StateReader,
    survey: Mutex<Survey>,
    log_held_for: Mutex<Option<u64>>,
    /// Slots that a snapshot from this server lacks, and that the map does not call incomplete yet.
    unrecorded_losses: Mutex<Slots>,
    sizes: Mutex<Option<(Instant, Box<[u64; SLOTS]>)>>,
    copied_bytes: AtomicU64,
    /// The log index up to which the store is known to be on disk.
    synced: AtomicU64,
}

impl Shards {
    pub(super) fn new(settings: watch::Receiver<ShardSettings>, state: StateReader) -> Self {
        Self {
            settings,
            state,
            survey: Mutex::default(),
            log_held_for: Mutex::default(),
            unrecorded_losses: Mutex::default(),
            sizes: Mutex::default(),
            copied_bytes: AtomicU64::default(),
            synced: AtomicU64::default(),
        }
    }

    pub fn settings(&self) -> ShardSettings {
        *self.settings.borrow()
    }

    /// Bytes of messages in each slot, assuming that all messages of a conversation have the same
    /// size.
    pub(crate) fn sizes(&self) -> [u64; SLOTS] {
        let mut known = lock(&self.sizes);
        known.take_if(|(at, _)| at.elapsed() > SIZES_MAX_AGE);
        let count = || (Instant::now(), Box::new(self.state.read(|r| sizes(&r.state))));
        *known.get_or_insert_with(count).1
    }

    /// Bytes copied from other servers since the start.
    pub(crate) fn copied_bytes(&self) -> u64 {
        self.copied_bytes.load(Ordering::Relaxed)
    }

    /// Raft ID of a server that is down or stuck, for which this one does not purge its log.
    pub(crate) fn log_held_for(&self) -> Option<u64> {
        *lock(&self.log_held_for)
    }

    /// Whether a member answers, and has applied what this server had a moment ago.
    pub(crate) fn is_current(&self, raft_id: u64) -> bool {
        lock(&self.survey).is_current(raft_id)
    }

    /// Whether a member lacks so much of the log that its history cannot be read.
    pub(crate) fn is_behind(&self, raft_id: u64) -> bool {
        lock(&self.survey).members.get(&raft_id).is_some_and(|member| member.is_behind)
    }

    /// Node ID of another server that this member answers.
    pub(crate) fn reached_by(&self, raft_id: u64) -> Option<u32> {
        lock(&self.survey).members.get(&raft_id)?.reached_by.map(node_id_of)
    }

    /// What the loss of a server would mean for the messages in these slots that a holder still
    /// lacks. Copies on the `stopped` servers do not count.
    pub(crate) fn shortfall(
        &self,
        node_id: u32,
        slots: Slots,
        stopped: &[u32],
    ) -> Option<Shortfall> {
        let map = self.map();
        let survey = lock(&self.survey);
        Departure::of(&survey, &map, node_id)?.shortfall(&survey, &map, slots, stopped)
    }

    fn map(&self) -> ShardMap {
        self.state.read(|r| r.state.shards().clone())
    }
}

fn sizes(state: &State) -> [u64; SLOTS] {
    let mut sizes = [0; SLOTS];
    for (id, last, space) in state.histories() {
        for (from, to) in ranges((space.removed_upto + 1, last)) {
            let part = (to - from + 1) as f64 / (last - space.removed_upto) as f64;
            sizes[usize::from(slot_of(id, from))] += (space.bytes as f64 * part) as u64;
        }
    }
    sizes
}

/// Runs until the server stops.
pub(super) async fn run(ctx: Arc<ServerContext>) {
    tokio::select! {
        biased;
        () = ctx.stop.cancelled() => {}
        () = rounds::answer(&ctx) => {}
        () = rounds::run(&ctx) => {}
        error = rounds::sync(&ctx) => ctx.node.stop_for_store(error),
        error = mover::run(&ctx) => ctx.node.stop_for_store(error),
    }
}

/// Whether the leader is about to shard the history. Asks the members, because followers keep no
/// survey before the first plan.
pub(super) async fn is_first_plan_due(ctx: &ServerContext) -> bool {
    let format = ctx.setup.state.read(|r| r.state.meta().format);
    if format < SHARDS_FORMAT || ctx.shards.map().is_sharded() {
        return false;
    }
    let mut survey = Survey::default();
    rounds::ask(ctx, &mut survey).await;
    let status = ctx.status();
    let is_member = |node_id| status.members.iter().any(|member| member.server.seat == node_id);
    let others = status.peers.iter().filter(|peer| peer.live && is_member(peer.seat)).count();
    survey.calls_for_shards(others + 1)
}

/// How the member with this Raft ID catches up, which has applied the log up to `applied`.
pub(super) fn catch_up(ctx: &ServerContext, raft_id: u64, applied: u64) -> CatchUp {
    let map = ctx.shards.map();
    let emptied = ctx.node.awaiting_admission();
    let receiver = Receiver { raft_id, applied };
    catch_up::decide(&lock(&ctx.shards.survey), &map, ctx.node.raft_id(), receiver, &emptied)
}

/// Has the map record that these slots lack messages. Returns whether `receiver` may get a snapshot
/// without them: once that is recorded, or if nothing can be committed until it has caught up.
pub(super) async fn record_loss(ctx: &ServerContext, slots: Slots, receiver: u64) -> bool {
    let slots = slots & ctx.setup.state.read(|r| slots_with_messages(&r.state));
    *lock(&ctx.shards.unrecorded_losses) |= slots;
    let end = Instant::now() + RECORD_TIME;
    while !(slots - ctx.shards.map().incomplete).is_empty() {
        if Instant::now() >= end {
            return !lock(&ctx.shards.survey).has_majority_without(receiver);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    true
}

fn slots_with_messages(state: &State) -> Slots {
    let slots = state.histories().flat_map(|(id, last, space)| {
        ranges((space.removed_upto + 1, last)).map(move |(seq, _)| slot_of(id, seq))
    });
    slots.collect()
}

/// The command may be lost: callers watch the map, and submit it again.
fn submit(ctx: &ServerContext, command: ShardCommand) {
    if let Err(error) = ctx.node.submit(log::encode_command(&Command::Shards(command)), 1) {
        tracing::debug!(%error, "a change of the shards was not submitted");
    }
}
