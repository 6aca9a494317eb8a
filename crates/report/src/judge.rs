//! Derives the verdict on a cluster and the reasons for it from the nodes' status. Does no I/O; see
//! [`super`].

use super::links::{LinkCondition, LinkState};
use super::reason::Reason;
use super::{FailureCause, NodeReport, backup_job, gateways, indirect, paging, push, shards};
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_wire::code::Role;
use rustchat_wire::status::Status;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Reasons that a node may report about itself. Codes from newer versions are ignored; their
/// meaning is in the node's `why` text.
const SELF_REPORTED: [Reason; 23] = [
    Reason::Diverged,
    Reason::PoisonEntry,
    Reason::ApplyBacklog,
    Reason::ClockSkew,
    Reason::DiskFull,
    Reason::DiskLow,
    Reason::Draining,
    Reason::GatewayUnusable,
    Reason::CertificatePending,
    Reason::HistoryDamaged,
    Reason::Lagging,
    Reason::Learner,
    Reason::LogAhead,
    Reason::NoLeader,
    Reason::NotCreated,
    Reason::ReloadFailed,
    Reason::SlowDisk,
    Reason::SlowCommits,
    Reason::CommitsStalled,
    Reason::StorageUnavailable,
    Reason::TlsCertExpiring,
    Reason::TlsRenewalFailed,
    Reason::OrderFailed,
];
/// A leader that has not been confirmed by a majority for this long no longer counts as leader.
const QUORUM_AGE: Duration = Duration::from_secs(3);
/// The same for a server that still claims to lead. It allows more time if all disks are slow.
const SLOW_QUORUM_AGE: Duration = Duration::from_secs(15);
/// Entries that a node may be behind before it counts as lagging, whatever it reports itself.
const LAG: u64 = 1000;
/// The log goes on while a distant node is asked, and entries are in flight to it. So each such
/// span in the round trips to a node and to the leader allows `LAG` more.
const LAG_ROUND_TRIP_MS: u128 = 100;
/// How long a cluster without a leader counts as electing, before the verdict is that there is
/// none. Three times a leader's lease.
const ELECTING: Duration = Duration::from_millis(4500);
/// Tolerated difference between clocks, in milliseconds.
pub const SKEW_MS: i64 = 1000;
/// Certificates that expire within this time, in milliseconds, are reported: 30 days.
const EXPIRING_MS: u64 = 30 * 24 * 3600 * 1000;
/// This many leader changes within 15 minutes are too many. A rolling restart of three nodes causes
/// three.
const FLAPPING: u64 = 4;

/// The state of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// No problems.
    Healthy,
    /// Messages are accepted, but there is at least one problem.
    Degraded,
    /// There is a leader with a majority, but messages wait and none is committed.
    Stalled,
    /// A majority is up and has been without a leader only for a moment.
    Electing,
    /// A majority is up but has no leader for longer than an election should take.
    NoLeader,
    NoQuorum,
    /// Two nodes lead in the same term, which is a bug.
    SplitView,
    Unreachable,
}

impl Verdict {
    /// The word used in JSON.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Degraded => "degraded",
            Self::Stalled => "stalled",
            Self::Electing => "electing",
            Self::NoLeader => "no_leader",
            Self::NoQuorum => "no_quorum",
            Self::SplitView => "split_view",
            Self::Unreachable => "unreachable",
        }
    }

    /// The label used on the screen.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Healthy => "OK",
            Self::Degraded => "DEGRADED",
            Self::Stalled => "STALLED",
            Self::Electing => "ELECTING",
            Self::NoLeader => "NO LEADER",
            Self::NoQuorum => "NO QUORUM",
            Self::SplitView => "SPLIT VIEW",
            Self::Unreachable => "NO DATA",
        }
    }
}

/// The leader of a cluster, whether or not it answers the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KnownLeader {
    /// Its index in the rows.
    pub index: usize,
    pub node_id: NodeId,
    pub term: u64,
}

/// The result of [`judge`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    pub verdict: Verdict,
    /// The reasons of the cluster and of all its nodes.
    pub reasons: BTreeSet<Reason>,
    /// The reasons that concern one node, by its index in the rows.
    pub of_node: BTreeMap<usize, BTreeSet<Reason>>,
    /// The leader's index in the rows, if the leader answered.
    pub leader: Option<usize>,
    /// The leader, by its own answer or by that of a follower.
    pub known_leader: Option<KnownLeader>,
    /// The voters that are alive but do not answer the caller, each with its index in the rows.
    pub unreachable: BTreeMap<NodeId, usize>,
    /// Number of voters in the cluster; `None` if no node answered.
    pub voters: Option<u32>,
    /// Number of voters that are known to be up.
    pub live: u32,
    /// Those of them that answered.
    pub answered: u32,
    /// Those of them that are behind.
    pub lagging: u32,
}

impl Judgement {
    /// Whether a rolling restart may go on. Gateways and push may differ meanwhile, since such a
    /// restart is the way to turn them on. It may also be the remedy for their failures, and for
    /// those of the backup job.
    pub fn allows_restart(&self) -> bool {
        let serves = matches!(self.verdict, Verdict::Healthy | Verdict::Degraded);
        let excused = [
            Reason::GatewayMissing,
            Reason::OrderFailed,
            Reason::HookPagesNobody,
            Reason::PushPaused,
            Reason::PushFailing,
            Reason::PushMissing,
            Reason::BackupCopyFailed,
            Reason::BackupRecipientsMissing,
        ];
        serves && self.reasons.iter().all(|reason| excused.contains(reason))
    }

    /// Number of voters in a majority.
    pub fn needed(&self) -> Option<u32> {
        self.voters.map(|voters| voters / 2 + 1)
    }

    /// Number of voters that can still fail before messages wait. Only those that answered count,
    /// because the others may be lagging.
    pub fn can_lose(&self) -> Option<u32> {
        self.needed().map(|needed| self.answered.saturating_sub(needed + self.lagging))
    }

    /// For example "server 2 is unreachable from here"; `None` if there is no such server.
    pub fn unreachable_text(&self) -> Option<String> {
        let ids: Vec<_> = self.unreachable.keys().map(NodeId::to_string).collect();
        match ids.as_slice() {
            [] => None,
            [id] => Some(format!("server {id} is unreachable from here")),
            _ => Some(format!("servers {} are unreachable from here", ids.join(", "))),
        }
    }

    /// Whether the cluster may be working although the caller sees no leader: a server still
    /// follows one, or the silent servers could form a majority behind a network partition.
    pub fn may_work_elsewhere(&self, rows: &[NodeReport]) -> bool {
        let is_stopped = |row: &NodeReport| {
            row.error.as_ref().is_some_and(|error| error.cause == FailureCause::Refused)
        };
        let silent = rows.iter().filter(|row| row.fresh().is_none() && !is_stopped(row)).count();
        let is_led = rows.iter().filter_map(NodeReport::fresh).any(|s| s.leader.is_some());
        matches!(self.verdict, Verdict::NoQuorum | Verdict::NoLeader)
            && rows.iter().any(|row| row.fresh().is_none())
            && (is_led || self.needed().is_some_and(|needed| silent >= needed as usize))
    }

    /// Number of entries that the node at `index` is behind the leader.
    pub fn lag(&self, rows: &[NodeReport], index: usize) -> Option<u64> {
        let leader = rows.get(self.leader?)?.fresh()?;
        let status = rows.get(index)?.fresh()?;
        Some(leader.commit.since(status.applied))
    }
}

/// Derives the verdict and the reasons from the nodes' status.
pub fn judge(rows: &[NodeReport]) -> Judgement {
    let statuses: Vec<&Status> = rows.iter().filter_map(NodeReport::fresh).collect();
    let newest = newest(&statuses);
    let mut judgement = leader_and_quorum(rows, &statuses, newest);
    for (index, row) in rows.iter().enumerate() {
        let reasons = of_node(rows, index, &judgement, newest);
        if reasons.contains(&Reason::Lagging) {
            judgement.lagging += live(row.fresh().as_slice(), newest);
        }
        judgement.reasons.extend(&reasons);
        judgement.of_node.insert(index, reasons);
    }
    let Some(needed) = judgement.needed() else { return judgement };
    let enough = judgement.live >= needed;
    if !enough {
        judgement.reasons.insert(Reason::NoQuorum);
    }
    if judgement.known_leader.is_none() {
        judgement.reasons.insert(Reason::NoLeader);
    }
    if statuses.iter().any(|s| s.elections.changes_15m >= FLAPPING) {
        judgement.reasons.insert(Reason::Flapping);
    }
    let links = super::links::links(rows);
    if links.iter().any(|link| link.state == LinkCondition::Stopped) {
        judgement.reasons.insert(Reason::LinkStopped);
    }
    // Only the leader connects to other clusters, so only its answer shows that a link is up.
    let is_leader_silent = judgement.known_leader.is_some() && judgement.leader.is_none();
    if !is_leader_silent && links.iter().any(LinkState::is_down) {
        judgement.reasons.insert(Reason::LinkDown);
    }
    if links.iter().any(|link| link.is_open() && link.has_undelivered) {
        judgement.reasons.insert(Reason::LinkTurnedDown);
    }
    judgement.reasons.extend(shards::sharded(rows).into_iter().flat_map(shards::reasons));
    judgement.reasons.extend(paging::reason(rows));
    if is_split(&statuses) {
        judgement.reasons.insert(Reason::SplitView);
    }
    judgement.verdict = match (judgement.known_leader, enough) {
        _ if judgement.reasons.contains(&Reason::SplitView) => Verdict::SplitView,
        (_, false) => Verdict::NoQuorum,
        (None, true) if leaderless(&statuses) <= ELECTING => Verdict::Electing,
        (None, true) => Verdict::NoLeader,
        (Some(_), true) if is_stalled(rows, &judgement) => Verdict::Stalled,
        (Some(_), true) if judgement.reasons.is_empty() => Verdict::Healthy,
        (Some(_), true) => Verdict::Degraded,
    };
    judgement
}

/// Finds the leader and counts the voters. The result has no verdict or reasons yet.
fn leader_and_quorum(
    rows: &[NodeReport],
    statuses: &[&Status],
    newest: Option<&Status>,
) -> Judgement {
    let unreachable = newest.map(|s| indirect::unreachable_voters(rows, s)).unwrap_or_default();
    let answering = leader(rows);
    let followers =
        statuses.iter().filter(|s| newest.is_some_and(|n| indirect::is_same_cluster(s, n)));
    let followed = followers.filter_map(|s| {
        let node_id = s.leader?;
        Some(KnownLeader { index: *unreachable.get(&node_id)?, node_id, term: s.term })
    });
    let known_leader = followed.chain(answering).max_by_key(|leader| leader.term);
    let answered = live(statuses, newest);
    let mut judgement = Judgement {
        verdict: Verdict::Unreachable,
        reasons: BTreeSet::new(),
        of_node: BTreeMap::new(),
        leader: answering.filter(|_| answering == known_leader).map(|leader| leader.index),
        known_leader,
        voters: newest.map(|s| s.voters.max(1)),
        live: answered + u32::try_from(unreachable.len()).unwrap_or(0),
        answered,
        unreachable,
        lagging: 0,
    };
    // A leader stops its heartbeats when it loses its majority. So a leader that is still followed
    // has one, even if the follower is not connected to all of it.
    if known_leader != answering {
        judgement.live = judgement.live.max(judgement.needed().unwrap_or(0));
    }
    judgement
}

/// Whether nothing is committed anywhere, as opposed to on one slow server.
fn is_stalled(rows: &[NodeReport], judgement: &Judgement) -> bool {
    let statuses = || rows.iter().filter_map(NodeReport::fresh);
    let stalls = |status: &Status| Reason::CommitsStalled.is_reported_by(status);
    // A server that waits although it lacks nothing shows that the others apply nothing either.
    let furthest = statuses().map(|s| s.applied).max();
    let is_current = |s: &Status| Some(s.applied) == furthest && !Reason::Lagging.is_reported_by(s);
    // If the leader has nothing to do, only that server's commands are not getting through.
    let leader = judgement.leader.and_then(|index| rows.get(index)?.fresh());
    let is_leader_idle = leader.is_some_and(|s| s.last_index <= s.applied && !stalls(s));
    !is_leader_idle && statuses().any(|s| stalls(s) && is_current(s))
}

/// The node whose view of the membership counts: the one that has applied most.
fn newest<'a>(statuses: &[&'a Status]) -> Option<&'a Status> {
    statuses.iter().copied().max_by_key(|s| (s.role != Role::Down, s.generation, s.applied, s.term))
}

/// Number of voters that answer.
fn live(statuses: &[&Status], newest: Option<&Status>) -> u32 {
    let members = newest.map(|s| s.members.as_slice()).unwrap_or_default();
    let votes = |s: &Status| match members.iter().find(|m| m.raft_id == s.raft_id) {
        Some(member) => member.voter,
        None => members.is_empty() && s.role != Role::Learner,
    };
    let live = statuses.iter().filter(|s| s.role != Role::Down && votes(s)).count();
    u32::try_from(live).unwrap_or(u32::MAX)
}

/// How long there has been no leader: the shortest time that any node reports.
fn leaderless(statuses: &[&Status]) -> Duration {
    let running = statuses.iter().filter(|s| s.role != Role::Down);
    let shortest = running.filter_map(|s| s.elections.leaderless_ms).min();
    Duration::from_millis(shortest.unwrap_or(0))
}

fn is_split(statuses: &[&Status]) -> bool {
    let mut terms = BTreeSet::new();
    statuses.iter().filter(|s| s.role == Role::Leader).any(|s| !terms.insert((s.cluster, s.term)))
}

/// The node that claims to lead in the highest term, if a majority still confirms it.
fn leader(rows: &[NodeReport]) -> Option<KnownLeader> {
    let claim = |(index, row): (usize, &NodeReport)| {
        let status = row.fresh().filter(|s| s.role == Role::Leader)?;
        let age = Duration::from_millis(status.quorum_ack_age_ms.unwrap_or_default());
        let limit =
            if status.leader == Some(status.node_id) { SLOW_QUORUM_AGE } else { QUORUM_AGE };
        Some((status.term, index, status.node_id, age <= limit))
    };
    let (term, index, node_id, is_confirmed) = rows.iter().enumerate().filter_map(claim).max()?;
    is_confirmed.then_some(KnownLeader { index, node_id, term })
}

fn of_node(
    rows: &[NodeReport],
    index: usize,
    judgement: &Judgement,
    newest: Option<&Status>,
) -> BTreeSet<Reason> {
    let mut reasons = BTreeSet::new();
    let Some(row) = rows.get(index) else { return reasons };
    let members = newest.map(|s| s.members.as_slice()).unwrap_or_default();
    if row.node_id.is_some_and(|node_id| judgement.unreachable.contains_key(&node_id)) {
        return BTreeSet::from([Reason::UnreachableFromHere]);
    }
    let Some(status) = row.fresh() else {
        let own: Vec<_> =
            members.iter().filter(|m| row.node_id == Some(m.server.node_id)).collect();
        // Without an ID it may be a removed server, unless a voter is missing.
        let missing = judgement.voters.is_none_or(|voters| judgement.live < voters);
        let unknown = row.node_id.is_none() && missing;
        if members.is_empty() || unknown || own.iter().any(|m| m.voter) {
            reasons.insert(Reason::VoterDown);
        } else if own.iter().any(|m| !m.held) {
            // For example a member left over from a recovery. A learner whose promotion an
            // administrator has deferred is no fault: it may not have been started yet.
            reasons.insert(Reason::Learner);
        } else if own.is_empty() && newest.is_some_and(|s| Reason::NotJoined.is_reported_by(s)) {
            // Not taken from that report alone: a server reads its `nodes.conf` only at its start.
            reasons.insert(Reason::NotJoined);
        }
        return reasons;
    };
    reasons.extend(SELF_REPORTED.into_iter().filter(|reason| reason.is_reported_by(status)));
    compared(rows, status, &mut reasons);
    if is_skewed(rows, row) {
        reasons.insert(Reason::ClockSkew);
    }
    if !members.is_empty() && members.iter().all(|m| m.raft_id != status.raft_id) {
        reasons.insert(Reason::Stray);
    }
    if status.gateways.iter().any(|gateway| gateways::is_missing(rows, gateway)) {
        reasons.insert(Reason::GatewayMissing);
    }
    reasons.extend(push::reason(rows, row));
    reasons.extend(backup_job::reasons(row));
    let left = |until: u64| until.saturating_sub(status.now_ms);
    if status.certificate_until_ms.is_some_and(|until| left(until) < EXPIRING_MS) {
        reasons.insert(Reason::CertExpiring);
    }
    if status.role == Role::Down {
        return reasons;
    }
    if status.role == Role::Learner {
        reasons.insert(Reason::Learner);
    }
    if status.leader.is_none() {
        reasons.insert(Reason::NoLeader);
    }
    let leader = judgement.leader.and_then(|leader| rows.get(leader));
    if judgement.lag(rows, index).is_some_and(|lag| is_too_far_behind(lag, row, leader)) {
        reasons.insert(Reason::Lagging);
    }
    if status.commit.since(status.applied) > LAG {
        reasons.insert(Reason::ApplyBacklog);
    }
    if is_partly_cut(rows, status, judgement) {
        reasons.insert(Reason::PartialPartition);
    }
    reasons
}

fn is_too_far_behind(lag: u64, row: &NodeReport, leader: Option<&NodeReport>) -> bool {
    let round_trips: Duration =
        leader.into_iter().chain([row]).filter_map(|it| it.round_trip).sum();
    u128::from(lag) > u128::from(LAG) * (1 + round_trips.as_millis() / LAG_ROUND_TRIP_MS)
}

/// Adds the reasons that only a comparison with other nodes shows.
fn compared(rows: &[NodeReport], status: &Status, reasons: &mut BTreeSet<Reason>) {
    let others = rows.iter().filter_map(NodeReport::fresh);
    let anybody = |differs: &dyn Fn(&Status) -> bool| others.clone().any(differs);
    let named = |s: &Status| s.cluster != ClusterId::default();
    if named(status) && anybody(&|s| named(s) && s.cluster != status.cluster) {
        reasons.insert(Reason::ClusterMismatch);
    } else if named(status) && anybody(&|s| named(s) && s.generation != status.generation) {
        reasons.insert(Reason::GenerationMismatch);
    }
    if anybody(&|s| s.version != status.version) {
        reasons.insert(Reason::VersionSkew);
    }
    if shards::sharded(rows).is_some_and(|all| shards::has_last_copy(all, status.node_id)) {
        reasons.insert(Reason::LastCopy);
    }
    let same = |s: &Status| s.applied == status.applied && s.cluster == status.cluster;
    let has_hashes = |s: &Status| !s.hash.is_empty() && !status.hash.is_empty();
    if anybody(&|s| same(s) && has_hashes(s) && s.hash != status.hash) {
        reasons.insert(Reason::Diverged);
    }
}

/// Whether the node's clock is far from the median.
fn is_skewed(rows: &[NodeReport], row: &NodeReport) -> bool {
    let fresh = rows.iter().filter(|row| row.fresh().is_some());
    let mut all: Vec<i64> = fresh.filter_map(|row| row.skew_ms).collect();
    all.sort_unstable();
    // With only two clocks there is no majority, so each is compared with the local clock.
    let middle = if all.len() == 2 { 0 } else { all.get(all.len() / 2).copied().unwrap_or(0) };
    row.skew_ms.is_some_and(|skew| (skew - middle).abs() > SKEW_MS)
}

/// Whether the node has no connection to another node that is up.
fn is_partly_cut(rows: &[NodeReport], status: &Status, judgement: &Judgement) -> bool {
    let up = rows
        .iter()
        .filter_map(NodeReport::fresh)
        .filter(|s| s.role != Role::Down)
        .map(|s| s.node_id)
        .chain(judgement.unreachable.keys().copied());
    let mut missing =
        up.filter(|node_id| *node_id != status.node_id && !status.links.contains(node_id));
    missing.next().is_some()
}
