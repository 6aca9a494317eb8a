//! Replaces a leader that holds the cluster back.
//!
//! If commits wait, a follower runs a trial commit without the leader. If that is much quicker, it
//! ends the leader's term: its pings tell all servers to ignore that leader, and an ordinary
//! election follows. The leader has to do nothing, so neither its disk nor its network can delay this.

use super::consensus::Leader;
use super::context::NodeContext;
use super::election::is_majority;
use super::speed::SLOW_COMMIT;
use super::trial_commit::{self, Trial, Voters};
use rustchat_chat::ids::NodeId;
use rustchat_wire::peer::Standing;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A healthy commit can take this many trials: it may queue behind two others.
const TRIALS_PER_COMMIT: u32 = 3;
/// After a slow trial, shorter waits than it justifies start no other for this long. Trials would
/// otherwise add much traffic where all network links are slow.
const TRIAL_MEMORY: Duration = Duration::from_secs(10);
/// A wait this long always starts a trial, since the other servers may have recovered.
const LONGEST_TOLERATED: Duration = Duration::from_secs(2);
const TRIAL_BACKOFF: Duration = Duration::from_millis(500);
/// For this long after a leader was replaced, its successor may be twice as slow.
const SETTLING_TIME: Duration = Duration::from_secs(60);
/// If no other leader was elected, the slow one may work for this long before the next attempt.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Round trips to the leader that exceed the followers' own by this much show an unreliable network.
const UNRELIABLE_PEAK: Duration = Duration::from_millis(400);

/// Commits that are waiting for a leader.
struct Backlog {
    leader: NodeId,
    term: u64,
    wait: Duration,
    bytes: u64,
}

/// Watches the leader for as long as the node runs.
pub(super) async fn run(ctx: Arc<NodeContext>) {
    let consensus = &ctx.consensus;
    let mut tolerated = Duration::ZERO;
    let mut last_trial = Trial::default();
    let mut tried_at = Instant::now();
    loop {
        sleep(POLL_INTERVAL).await;
        if tried_at.elapsed() >= TRIAL_MEMORY {
            tolerated = Duration::ZERO;
            last_trial = Trial::default();
        }
        let Some(before) = backlog(&ctx, last_trial) else { continue };
        let ended = consensus.elections.ended_term();
        let is_settling = ended.is_some_and(|it| it.since.elapsed() < SETTLING_TIME);
        let limit = |trial| longest_wait(trial, consensus.disk_slack(), is_settling);
        if before.wait < limit(Trial::default()).max(tolerated)
            || ended.is_some_and(|it| it.term == before.term && it.since.elapsed() < RETRY_INTERVAL)
            || consensus.elections.draining()
        {
            continue;
        }
        // A new leader may still be sending its predecessor's backlog, which it does not report.
        let bytes =
            if is_settling { before.bytes.max(trial_commit::MAX_BYTES) } else { before.bytes };
        let trial = trial_commit::run(&ctx, bytes, Voters::Except(before.leader)).await;
        last_trial = trial.unwrap_or_default();
        tried_at = Instant::now();
        let now = backlog(&ctx, last_trial);
        let Some(now) = now.filter(|now| now.term == before.term) else { continue };
        if let Some(trial) = trial.filter(|trial| now.wait >= limit(*trial)) {
            end_term(&ctx, &now, trial);
            tolerated = Duration::ZERO;
            continue;
        }
        tolerated = trial.map_or(LONGEST_TOLERATED, limit).min(LONGEST_TOLERATED);
        if now.wait >= tolerated {
            sleep(TRIAL_BACKOFF).await;
        }
    }
}

/// The longest wait for a commit that is no reason to replace the leader. Whatever slows all
/// servers also raises this limit, so the leadership does not flap.
fn longest_wait(trial: Trial, disk_slack: Duration, is_settling: bool) -> Duration {
    let least = if is_settling { 2 * SLOW_COMMIT } else { SLOW_COMMIT };
    least + TRIALS_PER_COMMIT * trial.time + trial.slack + disk_slack
}

/// The longest wait that is the leader's fault, and that another leader could end.
fn backlog(ctx: &NodeContext, trial: Trial) -> Option<Backlog> {
    let queued = queued_commits(ctx).filter(|it| is_majority_current(ctx, it.leader));
    queued.into_iter().chain(stall(ctx, trial)).max_by_key(|it| it.wait)
}

/// This server's own wait for the leader, if a majority has recently had such waits. A leader that
/// loses packets can keep committing, although its connections stall one after the other.
fn stall(ctx: &NodeContext, trial: Trial) -> Option<Backlog> {
    let consensus = &ctx.consensus;
    let vote = ctx.store.vote().filter(|it| it.committed && it.node != consensus.raft_id())?;
    let leader = vote.node.node_id();
    let usual_peak = trial.slack.max(consensus.longest_round_trip());
    if consensus.speed.figures().others_peak < usual_peak + UNRELIABLE_PEAK
        || ctx.conditions.lag().bytes > trial_commit::MAX_BYTES
        || consensus.elections.last_leader() != Some(leader)
    {
        return None;
    }
    let wait = match consensus.mesh()?.health(leader) {
        // The followers' own connections carry no such load, so they cannot be compared.
        Some(link) if link.is_loaded => return None,
        Some(link) => link.delay + link.heard.elapsed(),
        // A rejected connection is no sign of packet loss.
        None if consensus.leader_has_ended(leader) => return None,
        None => consensus.elections.leader_silence()?,
    };
    Some(Backlog { leader, term: vote.term, wait, bytes: trial_commit::MAX_BYTES })
}

fn queued_commits(ctx: &NodeContext) -> Option<Backlog> {
    let Leader::Other(leader) = ctx.consensus.leader() else { return None };
    let report = ctx.conditions.position_of(leader).unwrap_or_default();
    // The leader's report may itself be stuck in a queue. No commit is quicker than that delay.
    let wait = report.entry_wait.max(ctx.consensus.speed.figures().majority_delay);
    let mut backlog =
        Backlog { leader, term: ctx.store.vote()?.term, wait, bytes: report.waiting_bytes };
    if let Some(wait) = forward_wait(ctx, leader)
        && wait > backlog.wait
    {
        backlog.wait = wait;
        backlog.bytes = backlog.bytes.max(trial_commit::MAX_BYTES);
    }
    Some(backlog)
}

/// The wait of commands that have not even reached the leader.
fn forward_wait(ctx: &NodeContext, leader: NodeId) -> Option<Duration> {
    // Two servers with a slow link between them would otherwise keep replacing each other.
    if ctx.consensus.elections.was_replaced_within(SETTLING_TIME) {
        return None;
    }
    let oldest = ctx.consensus.speed.forwards.oldest()?;
    // If pings do not get through either, this server may be the only one that is cut off.
    let link = ctx.consensus.mesh()?.health(leader)?;
    let unanswered = link.delay + link.heard.elapsed();
    // This server's own link may be the slow one. So its lag is subtracted, the trial is as large
    // as possible, and only the part of the backlog that such a trial can match counts.
    let wait = oldest.since.elapsed().saturating_sub(unanswered + 2 * ctx.conditions.lag().time);
    let parts = u32::try_from(oldest.load.div_ceil(2 * trial_commit::MAX_BYTES)).ok()?;
    wait.checked_div(parts)
}

/// False if the leader may be waiting for followers to catch up, as any other leader would.
fn is_majority_current(ctx: &NodeContext, leader: NodeId) -> bool {
    let consensus = &ctx.consensus;
    let mut current = consensus.live();
    current.retain(|id| id.node_id() == leader || !ctx.conditions.lags(id.node_id()));
    ctx.conditions.lag().standing == Standing::Current
        && consensus.membership().is_some_and(|it| is_majority(&current, it.get_joint_config()))
}

fn end_term(ctx: &NodeContext, backlog: &Backlog, trial: Trial) {
    tracing::warn!(
        "replacing server {} as the leader: a commit has waited for {} ms, but the other servers \
         need only {} ms",
        backlog.leader,
        backlog.wait.as_millis(),
        trial.time.as_millis()
    );
    let consensus = &ctx.consensus;
    consensus.end_term(backlog.term, true);
    if let Some(mesh) = consensus.mesh() {
        consensus.live().into_iter().for_each(|id| mesh.ping(id.node_id()));
    }
}
