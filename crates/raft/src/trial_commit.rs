//! Trial commits: a follower finds out how quickly it would commit if it were the leader.
//!
//! It sends filler to the other voters. Each of them writes to its disk, waits until it has applied
//! what it knows to be committed, and answers. The trial ends when a majority has done so. It uses
//! everything that a commit uses, so it is slow whatever the cause, but it changes nothing.

use super::consensus::Leader;
use super::context::NodeContext;
use super::election::is_majority;
use super::speed::SLOW_WRITE;
use super::type_config::index_or_zero;
use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::watch::WatchReceiver as _;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_chat::limits::FILE_CHUNK;
use rustchat_store::disk::DiskSpace;
use rustchat_wire::peer::MessageKind;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// A trial fills several packets, and is at most as large as two chunks of a file.
const MIN_BYTES: u64 = 4 * 1024;
pub(super) const MAX_BYTES: u64 = 2 * FILE_CHUNK;
/// Deadline of a trial, besides the slack.
const TRIAL_TIME: Duration = Duration::from_secs(1);
/// TCP's slow start needs four round trips for the largest trial.
const SLOW_START_ROUND_TRIPS: u32 = 4;
const TRIAL_ROUND_TRIPS: u32 = SLOW_START_ROUND_TRIPS + 2;
/// The pause between two trials of a preferred leader, and the pause after repeated failures.
const PROOF_INTERVAL: Duration = Duration::from_secs(1);
const FAILED_PROOF_INTERVAL: Duration = Duration::from_secs(4);
/// An idle disk that was slow is tried again after this time.
const RECHECK_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Trial {
    /// Until a majority had answered, extrapolated if the trial was smaller than requested.
    pub time: Duration,
    /// The time that this server's own part took.
    pub own_time: Duration,
    /// The largest slack of the connections to that majority.
    pub slack: Duration,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Voters {
    /// Servers of earlier releases, which know no trials, count as having answered.
    All,
    /// The servers that could replace this leader.
    Except(NodeId),
}

/// Runs a trial with about this many bytes. `None` if no majority has answered in time.
pub(super) async fn run(ctx: &NodeContext, bytes: u64, voters: Voters) -> Option<Trial> {
    let consensus = &ctx.consensus;
    let configs = consensus.membership()?.get_joint_config().clone();
    let own = consensus.raft_id();
    let filler = Bytes::from(vec![0; bytes.clamp(MIN_BYTES, MAX_BYTES) as usize]);
    let deadline = TRIAL_TIME + allowance(ctx);
    let ask = async |voter: RaftId| {
        if voter == own {
            return take_part(ctx).await.then_some(voter);
        }
        let mesh = consensus.mesh_to(voter)?;
        let kind = MessageKind::TrialCommit;
        if !mesh.peers().borrow().get(&voter.node_id())?.knows(kind) {
            return (voters == Voters::All).then_some(voter);
        }
        mesh.call(voter.node_id(), kind, filler.clone(), deadline).await.ok().map(|_| voter)
    };
    let mut asked: BTreeSet<RaftId> = configs.iter().flatten().copied().collect();
    asked.retain(|voter| voters != Voters::Except(voter.node_id()));
    let mut answers: FuturesUnordered<_> = asked.into_iter().map(&ask).collect();

    let begin = Instant::now();
    let mut trial = Trial::default();
    let mut answered = BTreeSet::new();
    while !answered.contains(&own) || !is_majority(&answered, &configs) {
        let answer = tokio::time::timeout_at(begin + deadline, answers.next()).await.ok()??;
        let Some(voter) = answer else { continue };
        answered.insert(voter);
        trial.time = begin.elapsed();
        trial.slack = trial.slack.max(consensus.slack_of(voter.node_id()));
        if voter == own {
            trial.own_time = trial.time;
        }
    }
    let latency =
        trial.own_time + SLOW_WRITE + SLOW_START_ROUND_TRIPS * consensus.longest_round_trip();
    let further_parts = u32::try_from(bytes.saturating_sub(1) / MAX_BYTES).ok()?;
    trial.time += trial.time.saturating_sub(latency) * further_parts;
    Some(trial)
}

/// The time that distance and the majority's disks may add to a trial.
fn allowance(ctx: &NodeContext) -> Duration {
    TRIAL_ROUND_TRIPS * ctx.consensus.longest_round_trip() + ctx.consensus.disk_slack()
}

/// Does this server's part of a trial, and returns whether it succeeded in time.
pub(super) async fn take_part(ctx: &NodeContext) -> bool {
    let consensus = &ctx.consensus;
    let Some(raft) = consensus.raft() else { return false };
    let deadline = TRIAL_TIME + consensus.disk_slack();
    // Further writes to a hung disk would only pile up.
    let is_stuck = consensus.speed.writes.pending() >= deadline;
    if is_stuck || ctx.conditions.own_disk_space() != DiskSpace::Enough {
        return false;
    }
    let committed = index_or_zero(raft.metrics().borrow_watched().local_committed);
    let part = async { write(ctx).await && consensus.applied.wait(committed).await };
    timeout(deadline, part).await == Ok(true)
}

/// Has [`serve_writes`] make a write that begins after this call, and waits for it.
async fn write(ctx: &NodeContext) -> bool {
    let requested = Instant::now();
    let mut done = ctx.trial_writes.last_begin.subscribe();
    ctx.trial_writes.wanted.notify_one();
    done.wait_for(|begin| *begin >= Some(requested)).await.is_ok()
}

/// Makes the writes for all trials, one at a time. It also keeps the write time of a slow disk up
/// to date while the log is idle.
pub(super) async fn serve_writes(ctx: Arc<NodeContext>) {
    let writes = &ctx.consensus.speed.writes;
    while ctx.stop.reason().is_none() {
        let is_wanted = timeout(PROOF_INTERVAL, ctx.trial_writes.wanted.notified()).await.is_ok();
        let is_outdated = writes.current() >= SLOW_WRITE && writes.is_idle_for(RECHECK_INTERVAL);
        if (!is_wanted && !is_outdated) || ctx.stop.reason().is_some() {
            continue;
        }
        let begin = Instant::now();
        let _running = writes.begin();
        match ctx.store.test_write().await {
            Ok(()) => drop(ctx.trial_writes.last_begin.send_replace(Some(begin))),
            Err(error) => drop(ctx.stop.stop_for_store(error)),
        }
    }
}

/// While a preferred server waits for the leadership, it keeps proving that it commits quickly.
pub(super) async fn prove_preferred(ctx: Arc<NodeContext>) {
    if !ctx.config().preferred_leader {
        return;
    }
    let consensus = &ctx.consensus;
    // One bit for each of the last eight trials.
    let mut failures = 0_u8;
    loop {
        let waits = matches!(consensus.leader(), Leader::Other(leader)
            if !ctx.conditions.position_of(leader).is_some_and(|it| it.preferred));
        let has_failed = waits && !consensus.elections.draining() && !is_quick(&ctx).await;
        failures = failures << 1 | u8::from(has_failed);
        // A single failure may come from a lost packet. The leader waits for longer than two trials.
        let is_unproven = failures.count_ones() >= 2;
        if !consensus.speed.is_unproven.swap(is_unproven, Ordering::Relaxed) && is_unproven {
            tracing::warn!(
                "this preferred leader would commit too slowly, so another server keeps leading; \
                 run `rustchat selftest disk` and `rustchat selftest network`"
            );
        }
        sleep(if is_unproven && has_failed { FAILED_PROOF_INTERVAL } else { PROOF_INTERVAL }).await;
    }
}

async fn is_quick(ctx: &NodeContext) -> bool {
    let limit = SLOW_WRITE + allowance(ctx);
    let trial = timeout(limit, run(ctx, FILE_CHUNK, Voters::All)).await.ok().flatten();
    trial.is_some_and(|trial| trial.own_time < SLOW_WRITE.max(ctx.consensus.disk_slack()))
}
