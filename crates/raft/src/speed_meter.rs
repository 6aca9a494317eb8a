//! Derives the figures of `speed` from the node's status and the reports of the other servers.

use super::context::NodeContext;
use super::node_status::NodeStatus;
use super::peers::PeerHealth;
use super::speed::{Figures, SLOW_COMMIT};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_wire::code::Role;
use rustchat_wire::peer::PeerPosition;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// A request may wait for the write before it, and a vote takes two syncs.
const SLACK_WRITES: u32 = 3;
/// Enough for syncs of 2 s. Disks that are slower than this allows count as failed.
const MAX_DISK_SLACK: Duration = Duration::from_secs(12);
/// A server sends its clients away if it alone hears or reaches the leader this late.
const OUTLIER_DELAY: Duration = Duration::from_millis(1500);
/// A leader that was replaced for slow commits sends its clients away for this long.
const REPLACED_TIME: Duration = Duration::from_secs(5);
/// For this long after slow commits on the leader, a slow forward is not blamed on the follower.
const SLOW_LEADER_MEMORY: Duration = Duration::from_secs(10);
/// A peak round trip counts for this long, even if its connection has ended.
const PEAK_MEMORY: Duration = Duration::from_secs(10);
/// Later entries get their sample when there is room again.
const MAX_SAMPLES: usize = 1024;

/// Entries that were first seen in the leader's log at one time.
struct Sample {
    last: LogIndex,
    bytes: u64,
    at: Instant,
}

#[derive(Clone, Copy)]
struct Peak {
    leader: NodeId,
    round_trip: Duration,
    at: Instant,
}

#[derive(Default)]
pub(super) struct SpeedMeter {
    tenure: (u64, Option<NodeId>),
    leaders_drops: Option<u32>,
    appended_bytes: u64,
    unapplied: VecDeque<Sample>,
    leader_slow_at: Option<Instant>,
    peak: Option<Peak>,
}

impl SpeedMeter {
    /// Call this before `status` is published: sessions then resubmit what is no longer in flight.
    pub(super) fn update(&mut self, ctx: &NodeContext, status: &NodeStatus) {
        let consensus = &ctx.consensus;
        self.detect_losses(ctx, status);
        self.sample_log(status, ctx.log_size.appended_bytes());

        let link = status.leader.and_then(|leader| consensus.mesh()?.health(leader));
        let leader_delay = link.map_or(Duration::ZERO, |link| link.delay);
        let majority = status.voters as usize / 2;
        let delays = of_voters(ctx, status, leader_delay, |other| other.leader_delay);
        let majority_delay = delays.into_iter().nth_back(majority).unwrap_or_default();
        let own_write = consensus.speed.writes.current();
        let writes = of_voters(ctx, status, own_write, |other| other.write_time);
        let write = writes.get(majority).copied().unwrap_or_default();

        let peaks = of_voters(ctx, status, Duration::MAX, |other| other.leader_peak);

        let idle_commit = commit_round_trips(ctx) + write;
        if consensus.applied.submissions.longest_wait() >= SLOW_COMMIT + 2 * idle_commit {
            consensus.speed.on_congestion();
        }
        consensus.speed.set_figures(Figures {
            disk_slack: (SLACK_WRITES * write).min(MAX_DISK_SLACK),
            idle_commit,
            entry_wait: self.unapplied.front().map_or(Duration::ZERO, |oldest| oldest.at.elapsed()),
            waiting_bytes: self.unapplied.iter().map(|sample| sample.bytes).sum(),
            leader_delay,
            majority_delay,
            leader_peak: self.leader_peak(ctx).unwrap_or_default(),
            others_peak: peaks.into_iter().nth_back(majority).unwrap_or_default(),
            is_slow: self.is_slow(ctx, status, link, majority_delay),
        });
    }

    /// Whether the other servers would serve this server's clients much sooner.
    fn is_slow(
        &mut self,
        ctx: &NodeContext,
        status: &NodeStatus,
        link: Option<PeerHealth>,
        majority_delay: Duration,
    ) -> bool {
        let consensus = &ctx.consensus;
        let limit = OUTLIER_DELAY + commit_round_trips(ctx);
        let is_outlier =
            link.is_some_and(|link| link.delay >= limit) && majority_delay < SLOW_COMMIT;

        let report = status.leader.and_then(|leader| status.positions.get(&leader));
        if report.is_some_and(|it| it.entry_wait.max(majority_delay) >= SLOW_COMMIT) {
            self.leader_slow_at = Some(Instant::now());
        }
        let longest_forward = limit + link.map_or(Duration::ZERO, |link| link.slack);
        let forward = consensus.speed.forwards.oldest().map(|it| it.since.elapsed());
        // A connection that keeps breaking restarts every other timer.
        let retry = consensus.applied.submissions.wait_since_loss();
        let retry = retry.map(|wait| wait.saturating_sub(consensus.disk_slack()));
        let forwards_slowly = forward.max(retry) >= Some(longest_forward)
            && self.leader_slow_at.is_none_or(|at| at.elapsed() >= SLOW_LEADER_MEMORY);

        let was_replaced = status.leader != Some(ctx.config().node_id)
            && consensus.elections.was_replaced_within(REPLACED_TIME);
        is_outlier || forwards_slowly || was_replaced
    }

    fn leader_peak(&mut self, ctx: &NodeContext) -> Option<Duration> {
        let leader = ctx.consensus.elections.last_leader()?;
        self.peak.take_if(|peak| peak.leader != leader || peak.at.elapsed() >= PEAK_MEMORY);
        if let Some(link) = ctx.consensus.mesh()?.health(leader)
            && self.peak.is_none_or(|peak| peak.round_trip <= link.idle_peak)
        {
            self.peak = Some(Peak { leader, round_trip: link.idle_peak, at: Instant::now() });
        }
        Some(self.peak?.round_trip)
    }

    fn detect_losses(&mut self, ctx: &NodeContext, status: &NodeStatus) {
        let submissions = &ctx.consensus.applied.submissions;
        let tenure = (status.term, status.leader);
        let drops = status.leader.and_then(|id| Some(status.positions.get(&id)?.dropped_batches));
        if status.term != self.tenure.0 {
            submissions.on_new_term();
        } else if tenure != self.tenure {
            submissions.on_leader_change();
        } else if drops != self.leaders_drops {
            submissions.on_loss();
        }
        submissions.expire();
        self.tenure = tenure;
        self.leaders_drops = drops;
    }

    fn sample_log(&mut self, status: &NodeStatus, appended_bytes: u64) {
        let bytes = appended_bytes.saturating_sub(self.appended_bytes);
        self.appended_bytes = appended_bytes;
        if let Some(last) = status.last.map(|id| id.index)
            && self.unapplied.back().is_none_or(|newest| newest.last < last)
            && self.unapplied.len() < MAX_SAMPLES
        {
            self.unapplied.push_back(Sample { last, bytes, at: Instant::now() });
        }
        self.unapplied.retain(|sample| status.role == Role::Leader && sample.last > status.applied);
    }
}

/// A follower does not know the leader's distance from its majority, so it assumes the longest.
fn commit_round_trips(ctx: &NodeContext) -> Duration {
    2 * ctx.consensus.longest_round_trip()
}

/// One figure of every connected voter, in ascending order. Earlier releases report zero.
fn of_voters(
    ctx: &NodeContext,
    status: &NodeStatus,
    own: Duration,
    figure: impl Fn(&PeerPosition) -> Duration,
) -> Vec<Duration> {
    let live = ctx.consensus.live();
    let voters = status.members.iter().filter(|it| it.voter && live.contains(&it.raft_id));
    let mut figures = Vec::from_iter(voters.map(|voter| match voter.raft_id == status.raft_id {
        true => own,
        false => status.positions.get(&voter.server.node_id).map(&figure).unwrap_or_default(),
    }));
    figures.sort_unstable();
    figures
}
