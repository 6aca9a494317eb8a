//! Decides when a node without a leader campaigns: only while a majority is connected. And when a
//! leader without a majority lets others campaign. Pure.

use rustchat_chat::ids::RaftId;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

pub(super) const HEARTBEAT_MS: u64 = 500;
/// Leader lease: for how long after a leader's last request its followers elect no other, besides
/// the line's slack. It only protects a leader from needless elections. No read or write relies on
/// it, so it may end early.
pub(super) const LEASE: Duration = Duration::from_millis(1500);
/// openraft's deadline for a vote. It must suit the slowest disks, since a granted vote should count
/// for as long as its term lasts.
pub(super) const OPENRAFT_VOTE_MS: u64 = 15_000;
/// openraft's own lease, which is fixed and longer than that deadline. `campaign` ends it on a
/// follower, and `inbound` overrides it on a leader.
pub(super) const OPENRAFT_LEASE_MS: u64 = 20_000;
/// Delay between the first campaigns of two connected voters, so that the first one is heard before
/// the second one campaigns.
const STAGGER: Duration = Duration::from_millis(15);
/// Random extra delay, for voters that do not see the same peers.
const JITTER: Duration = Duration::from_millis(10);
/// Delay before the same node campaigns again; up to as much is added at random. Two nodes that
/// campaign at the same moment each vote for themselves, and nobody is elected. The random part
/// lets one of them go first the next time.
pub(super) const RETRY: Duration = Duration::from_millis(250);
/// Lost elections double [`RETRY`] up to this many times, because elections take longer on slow
/// disks.
const MAX_DOUBLINGS: u32 = 3;

/// For how long a leader that is connected with a majority puts missing answers down to a slow
/// network.
const PATIENCE: Duration = Duration::from_secs(5);
/// Long enough for the followers' leases to end, and for an election.
const SILENT_PHASE: Duration = Duration::from_secs(3);

/// Whether `members` are more than half of every set of voters.
pub(super) fn is_majority(members: &BTreeSet<RaftId>, voters: &[BTreeSet<RaftId>]) -> bool {
    voters.iter().all(|set| 2 * set.intersection(members).count() > set.len())
}

/// The time that a candidate needs for a pre-vote and a vote.
pub(super) fn election_time(round_trip: Duration) -> Duration {
    RETRY + 2 * round_trip
}

/// For how long a node gives way to a rival whose pre-vote it has granted. Far servers ask before
/// they can hear each other, and would split the votes if both went on. This is less than
/// [`election_time`], so a rival that cannot win keeps nobody from winning.
pub(super) fn give_way_time(round_trip: Duration) -> Duration {
    STAGGER + round_trip * 3 / 2
}

/// Whether a leader sends no heartbeats, after no majority has answered it for this time. They would
/// keep a follower from voting that the others need. It tries again between such silent phases.
pub(super) fn withholds_heartbeats(unanswered: Duration, has_majority: bool) -> bool {
    let Some(late) = unanswered.checked_sub(if has_majority { PATIENCE } else { LEASE }) else {
        return false;
    };
    (late.as_millis() / SILENT_PHASE.as_millis()).is_multiple_of(2)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Candidacy {
    pub term: u64,
    pub candidate: RaftId,
}

/// The facts that decide whether to campaign.
#[derive(Clone, Debug, Default)]
pub(super) struct ElectionView {
    pub me: RaftId,
    /// The sets of voters; two while the membership changes.
    pub configs: Vec<BTreeSet<RaftId>>,
    /// Raft IDs of the connected servers and of this node.
    pub live: BTreeSet<RaftId>,
    /// A leader was heard within the lease, or this node leads.
    pub led: bool,
    /// This node is drained, or was too slow as the leader, and lets the others campaign.
    pub drained: bool,
    /// The candidate (maybe this node) that got this node's vote, as long as
    /// that candidate does not lead. It may be about to.
    pub voted: Option<Candidacy>,
    /// This node has just refused a candidate whose log is behind its own.
    pub refused_candidate: bool,
    /// To the farthest connected server.
    pub round_trip: Duration,
}

impl ElectionView {
    /// Whether this node is a voter and connected with a majority of every set of voters.
    pub(super) fn majority(&self) -> bool {
        let is_voter = self.configs.iter().any(|set| set.contains(&self.me));
        is_voter && is_majority(&self.live, &self.configs)
    }

    /// Number of connected voters with a lower Raft ID.
    fn rank(&self) -> u32 {
        let voters: BTreeSet<RaftId> = self.configs.iter().flatten().copied().collect();
        let before = voters.intersection(&self.live).filter(|id| **id < self.me).count();
        u32::try_from(before).unwrap_or_default()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ElectionStep {
    /// Whether openraft may campaign by its own timers.
    Allow(bool),
    /// Campaign now, with a pre-vote.
    Elect,
}

/// Decides when to campaign.
#[derive(Debug, Default)]
pub(super) struct ElectionTimer {
    allowed: bool,
    next: Option<Instant>,
    voted: Option<Candidacy>,
    /// Number of terms in which this node has voted for itself since there last was a leader.
    rounds: u32,
}

impl ElectionTimer {
    /// Decides what to do. `chance` is a random number in 0..1 that spreads nodes which decide at
    /// the same moment.
    pub(super) fn on_view(
        &mut self,
        view: &ElectionView,
        now: Instant,
        chance: f64,
    ) -> Vec<ElectionStep> {
        let mut steps = Vec::new();
        let allowed = view.majority() && !view.drained;
        if allowed != self.allowed {
            self.allowed = allowed;
            steps.push(ElectionStep::Allow(allowed));
        }
        // A candidate that has just got this node's vote needs a moment to be heard as leader. A
        // campaign in that moment would depose it.
        let alone = view.live.len() == 1;
        let just_voted = view.voted != self.voted && !alone;
        self.voted = view.voted;
        if !allowed || view.led {
            self.next = None;
            self.rounds = 0;
            return steps;
        }
        let again = election_time(view.round_trip).mul_f64(1.0 + chance);
        if just_voted && let Some(Candidacy { candidate, .. }) = view.voted {
            self.rounds += u32::from(candidate == view.me);
            let lost = self.rounds.saturating_sub(1).min(MAX_DOUBLINGS);
            self.next = Some(now + again * (1 << lost));
        }
        let first = if alone { now } else { now + STAGGER * view.rank() + JITTER.mul_f64(chance) };
        let next = self.next.get_or_insert(first);
        // The refused candidate no longer waits for a lease, and it may need this node to lead.
        if view.refused_candidate && view.voted.is_none() {
            *next = first.min(*next);
        }
        let next = *next;
        if now >= next {
            self.next = Some(now + again);
            steps.push(ElectionStep::Elect);
        }
        steps
    }

    /// When to decide again even if nothing changes.
    pub(super) const fn next(&self) -> Option<Instant> {
        self.next
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vote(term: u64, candidate: u64) -> Option<Candidacy> {
        Some(Candidacy { term, candidate: RaftId(candidate) })
    }

    fn view(live: &[u64]) -> ElectionView {
        let configs = vec![(1..=5).map(RaftId).collect()];
        ElectionView {
            me: RaftId(1),
            configs,
            live: live.iter().copied().map(RaftId).collect(),
            ..ElectionView::default()
        }
    }

    #[test]
    fn a_leader_without_answers_falls_silent_but_later_while_a_majority_is_connected() {
        let silent = |has_majority| {
            let seconds = (0..13).map(Duration::from_secs);
            let silent = seconds.filter(|time| withholds_heartbeats(*time, has_majority));
            silent.map(|time| time.as_secs()).collect::<Vec<_>>()
        };
        assert_eq!(silent(false), [2, 3, 4, 8, 9, 10]);
        assert_eq!(silent(true), [5, 6, 7, 11, 12]);
    }

    #[test]
    fn a_drained_node_does_not_campaign_for_a_while() {
        let mut elections = ElectionTimer::default();
        let now = Instant::now();
        let drained = ElectionView { drained: true, ..view(&[1, 2, 3]) };
        assert_eq!(
            elections.on_view(&view(&[1, 2, 3]), now, 0.0),
            [ElectionStep::Allow(true), ElectionStep::Elect]
        );
        assert_eq!(
            elections.on_view(&drained, now, 0.0),
            [ElectionStep::Allow(false)],
            "nor by a timer"
        );
        let again = elections.on_view(&view(&[1, 2, 3]), now, 0.0);
        assert_eq!(again, [ElectionStep::Allow(true), ElectionStep::Elect], "nobody else has");
    }

    #[test]
    fn a_voter_gives_its_candidate_time_to_win() {
        let mut elections = ElectionTimer::default();
        let now = Instant::now();
        let led = ElectionView { led: true, ..view(&[1, 2, 3]) };
        elections.on_view(&led, now, 0.0);
        // This node has transferred leadership, and voted for node 3 in term 2.
        let voted = ElectionView { voted: vote(2, 3), ..view(&[1, 2, 3]) };
        assert_eq!(elections.on_view(&voted, now, 0.0), []);
        let later = now + RETRY.mul_f64(0.9);
        assert_eq!(elections.on_view(&voted, later, 0.0), [], "it waits, but not for ever");
        assert_eq!(elections.on_view(&voted, now + RETRY, 0.0), [ElectionStep::Elect]);
        let next = ElectionView { voted: vote(3, 2), ..view(&[1, 2, 3]) };
        let later = now + 2 * RETRY;
        assert_eq!(
            elections.on_view(&next, later, 0.0),
            [],
            "it waits as long for another candidate"
        );
        assert_eq!(elections.on_view(&next, later + RETRY, 0.0), [ElectionStep::Elect]);
    }

    #[test]
    fn a_far_candidate_gets_two_round_trips_more() {
        let mut elections = ElectionTimer::default();
        let now = Instant::now();
        let round_trip = Duration::from_millis(600);
        let voted = ElectionView { voted: vote(2, 3), round_trip, ..view(&[1, 2, 3]) };
        elections.on_view(&voted, now, 0.0);
        assert_eq!(elections.on_view(&voted, now + 2 * round_trip, 0.0), []);
        assert_eq!(elections.on_view(&voted, now + 3 * round_trip, 0.0), [ElectionStep::Elect]);
    }

    /// Two nodes campaign at the same moment, several times in a row.
    #[test]
    fn a_split_vote_is_followed_by_another_election_soon_and_the_next_ones_later() {
        let mut elections = ElectionTimer::default();
        let mut now = Instant::now();
        assert_eq!(elections.on_view(&view(&[1, 2, 3]), now, 0.0).len(), 2);
        for (term, factor) in (2..).zip([1, 2, 4, 8, 8]) {
            let split = ElectionView { voted: vote(term, 1), ..view(&[1, 2, 3]) };
            assert_eq!(elections.on_view(&split, now, 0.0), [], "its votes may be on their way");
            now += RETRY * factor;
            let early = now - Duration::from_millis(1);
            assert_eq!(elections.on_view(&split, early, 0.0), []);
            assert_eq!(elections.on_view(&split, now, 0.0), [ElectionStep::Elect]);
        }
        elections.on_view(&ElectionView { led: true, ..view(&[1, 2, 3]) }, now, 0.0);
        elections.on_view(&ElectionView { voted: vote(9, 1), ..view(&[1, 2, 3]) }, now, 0.0);
        assert_eq!(elections.next(), Some(now + RETRY), "somebody led in between");
    }

    /// The others had not yet noticed that the leader is gone, when this node first asked.
    #[test]
    fn a_node_with_a_longer_log_than_a_candidate_asks_again_at_once() {
        let mut elections = ElectionTimer::default();
        let now = Instant::now();
        assert_eq!(elections.on_view(&view(&[1, 2, 3]), now, 0.0).len(), 2);
        assert_eq!(elections.on_view(&view(&[1, 2, 3]), now, 0.0), []);
        let refused = ElectionView { refused_candidate: true, ..view(&[1, 2, 3]) };
        assert_eq!(elections.on_view(&refused, now, 0.0), [ElectionStep::Elect]);
        let voted = ElectionView { voted: vote(2, 3), ..refused.clone() };
        assert_eq!(elections.on_view(&voted, now, 0.0), [], "its own candidate may be winning");
        assert_eq!(elections.on_view(&ElectionView { led: true, ..refused }, now, 0.0), []);
    }

    #[test]
    fn an_election_starts_only_once_a_majority_is_connected() {
        let mut elections = ElectionTimer::default();
        let start = Instant::now();
        for ms in 0..20_000 {
            let now = start + Duration::from_millis(ms);
            assert_eq!(elections.on_view(&view(&[1, 2]), now, 0.5), []);
        }
        let now = start + Duration::from_secs(20);
        let first = elections.on_view(&view(&[1, 2, 4]), now, 0.5);
        assert_eq!(first, [ElectionStep::Allow(true)]);
        let later = now + STAGGER * 3 + JITTER;
        assert_eq!(elections.on_view(&view(&[1, 2, 4]), later, 0.5), [ElectionStep::Elect]);
        assert_eq!(elections.on_view(&view(&[1, 2, 4]), later, 0.5), [], "once");
        assert_eq!(elections.on_view(&view(&[1, 2]), later, 0.5), [ElectionStep::Allow(false)]);
    }

    #[test]
    fn a_follower_does_not_campaign_and_a_single_node_does_at_once() {
        let now = Instant::now();
        let mut elections = ElectionTimer::default();
        let led = ElectionView { led: true, ..view(&[1, 2, 3]) };
        assert_eq!(elections.on_view(&led, now, 0.0), [ElectionStep::Allow(true)]);
        assert_eq!(elections.next(), None);
        let alone = ElectionView { configs: vec![BTreeSet::from([RaftId(1)])], ..view(&[1]) };
        let mut elections = ElectionTimer::default();
        assert_eq!(
            elections.on_view(&alone, now, 0.9),
            [ElectionStep::Allow(true), ElectionStep::Elect]
        );
        let learner = ElectionView { me: RaftId(9), ..view(&[1, 2, 3, 9]) };
        assert_eq!(ElectionTimer::default().on_view(&learner, now, 0.0), []);
    }
}
