//! Keeps each slot of the history on the servers that shall hold it.
//!
//! ```text
//! rounds: asks the members → survey → how much of the log is kept
//!                                   → on the leader: planner, rendezvous → Plan, Release
//! mover:  copies wanted slots → Hold; drops released ones
//! ```

mod mover;
mod planner;
mod rendezvous;
mod rounds;
mod survey;
#[cfg(test)]
mod tests;

use super::ShardSettings;
use super::context::{ServerContext, lock};
use super::replica::StateReader;
use crate::chat::command::Command;
use crate::chat::shards::{SLOTS, ShardCommand, ShardMap, ranges, slot_of};
use crate::chat::state::{SHARDS_FORMAT, State};
use crate::raft::node_id_of;
use crate::wire::log;
use rand::seq::IteratorRandom as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use survey::Survey;
use tokio::sync::watch;

/// How often the members are asked, and the map is checked for work.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long the slot sizes are cached. Computing them scans all conversations, and blocks apply.
const SIZES_MAX_AGE: Duration = Duration::from_secs(1);

/// This server's part in sharding, for status and metrics.
pub(crate) struct Shards {
    settings: watch::Receiver<ShardSettings>,
    state: StateReader,
    survey: Mutex<Survey>,
    log_held_for: Mutex<Option<u64>>,
    sizes: Mutex<Option<(Instant, Box<[u64; SLOTS]>)>>,
    copied_bytes: AtomicU64,
    /// The log index up to which the store is known to be on disk.
    synced: AtomicU64,
}

impl Shards {
    pub(super) fn new(settings: watch::Receiver<ShardSettings>, state: StateReader) -> Self {
        let (survey, log_held_for, sizes, copied_bytes, synced) = Default::default();
        Self { settings, state, survey, log_held_for, sizes, copied_bytes, synced }
    }

    pub(crate) fn settings(&self) -> ShardSettings {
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

/// Node ID of another running voter whose log has all entries after `index`.
pub(super) fn server_with_log(ctx: &ServerContext, index: u64) -> Option<u32> {
    let survey = lock(&ctx.shards.survey);
    let voters = survey.members.values().filter(|member| member.is_voter && member.is_current);
    let with_log = voters.filter_map(|voter| voter.answer).filter(|answer| answer.purged <= index);
    let node_ids = with_log.map(|answer| node_id_of(answer.raft_id));
    // Chosen at random, since a particular one may be unable to lead.
    node_ids.filter(|id| *id != ctx.setup.node_id).choose(&mut rand::rng())
}

/// The command may be lost: callers watch the map, and submit it again.
fn submit(ctx: &ServerContext, command: ShardCommand) {
    if let Err(error) = ctx.node.submit(log::encode_command(&Command::Shards(command)), 1) {
        tracing::debug!(%error, "a change of the shards was not submitted");
    }
}
