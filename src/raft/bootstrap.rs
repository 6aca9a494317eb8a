//! Decides when a cluster is founded, and when a node without a leader campaigns. Both require that
//! enough servers are connected. Pure.

use super::{NodeConfig, RaftConfig};
use crate::wire::peer::PeerHello;
use crate::wire::raft::{Member, Membership};
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// Delay between the first campaigns of two connected voters, so that the first one is heard before
/// the second one campaigns.
const STAGGER: Duration = Duration::from_millis(15);
/// Random extra delay, for voters that do not see the same peers.
const JITTER: Duration = Duration::from_millis(10);
/// Delay before the same node campaigns again; up to as much is added at random. Two nodes that
/// campaign at the same moment each vote for themselves, and nobody is elected. The random part
/// lets one of them go first the next time.
pub(super) const RETRY: Duration = Duration::from_millis(250);
/// Lost elections double that delay up to this many times, because elections take longer on slow
/// disks.
const DOUBLED: u32 = 3;

/// Who may found the cluster when this node has no data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Founders {
    /// A majority of `nodes.conf`, if it names no `cluster_id`.
    #[default]
    Majority,
    /// All servers of `nodes.conf` together, so that none of them can have data.
    All,
    /// Nobody: the cluster exists, because this server had data of it.
    Nobody,
}

/// A hash of what all servers must agree on before the cluster is founded.
pub(super) fn digest(config: &RaftConfig) -> Bytes {
    let mut hasher = blake3::Hasher::new();
    let mut add = |part: &[u8]| {
        hasher.update(&(part.len() as u64).to_be_bytes());
        hasher.update(part);
    };
    add(config.cluster_name.as_bytes());
    let nodes: BTreeMap<u32, &NodeConfig> = config.nodes.iter().map(|s| (s.node_id, s)).collect();
    for node in nodes.values() {
        add(&node.node_id.to_be_bytes());
        add(node.host.as_bytes());
        add(&node.peer.to_be_bytes());
        add(&node.client.to_be_bytes());
    }
    // Differs from the digests of the other servers, so that they do not found a cluster with this
    // one.
    if config.founders == Founders::Nobody {
        add(b"founded");
    }
    Bytes::copy_from_slice(hasher.finalize().as_bytes())
}

/// Whether a node without data may write the first membership: enough servers of `nodes.conf` are
/// connected, and all connected servers have no data and the same `nodes.conf`. Several nodes that
/// do so write the same membership.
pub(super) fn may_found(config: &RaftConfig, peers: &BTreeMap<u32, PeerHello>) -> bool {
    let ours = digest(config);
    let configured = |node_id: &u32| config.nodes.iter().any(|s| s.node_id == *node_id);
    let same =
        |hello: &PeerHello| hello.pristine && !hello.rejoin && hello.membership_digest == ours;
    let live = 1 + peers.keys().filter(|node_id| configured(node_id)).count();
    let enough = match config.founders {
        Founders::Majority => config.cluster.is_none() && 2 * live > config.nodes.len(),
        Founders::All => live == config.nodes.len(),
        Founders::Nobody => false,
    };
    enough && !config.rejoin && peers.values().all(same)
}

/// Whether a node without data looks for others to found the cluster with. If `nodes.conf` names a
/// cluster, the node waits for the leader of that cluster instead.
pub(super) fn may_look_for_founders(config: &RaftConfig) -> bool {
    !config.rejoin && (config.cluster.is_none() || config.founders == Founders::All)
}

/// The first membership. Incarnations are left out, so that every founder writes the same.
pub(super) fn first_membership(config: &RaftConfig) -> Membership {
    let member = |node: &NodeConfig| Member {
        raft_id: node.node_id.into(),
        node_id: node.node_id,
        host: node.host.clone(),
        peer: node.peer,
        client: node.client,
        incarnation: None,
        held: false,
    };
    let nodes: BTreeMap<u32, &NodeConfig> = config.nodes.iter().map(|s| (s.node_id, s)).collect();
    let members: Vec<Member> = nodes.into_values().map(member).collect();
    Membership { configs: vec![members.iter().map(|m| m.raft_id).collect()], members }
}

/// The facts that decide whether to campaign.
#[derive(Clone, Debug, Default)]
pub(super) struct ElectionView {
    pub me: u64,
    /// The sets of voters; two while the membership changes.
    pub configs: Vec<BTreeSet<u64>>,
    /// Raft IDs of the connected servers and of this node.
    pub live: BTreeSet<u64>,
    /// A leader was heard within the lease, or this node leads.
    pub led: bool,
    /// This node is drained and lets the others campaign.
    pub spared: bool,
    /// Term and Raft ID of the candidate (maybe this node) that got this node's vote, as long as
    /// that candidate does not lead. It may be about to.
    pub voted: Option<(u64, u64)>,
}

impl ElectionView {
    /// Whether this node is a voter and connected with a majority of every set of voters.
    pub(super) fn majority(&self) -> bool {
        let heard = |set: &BTreeSet<u64>| 2 * set.intersection(&self.live).count() > set.len();
        !self.configs.is_empty()
            && self.configs.iter().any(|set| set.contains(&self.me))
            && self.configs.iter().all(heard)
    }

    /// Number of connected voters with a lower Raft ID.
    fn rank(&self) -> u32 {
        let voters: BTreeSet<u64> = self.configs.iter().flatten().copied().collect();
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
pub(super) struct Elections {
    allowed: bool,
    next: Option<Instant>,
    voted: Option<(u64, u64)>,
    /// Terms in which this node has voted for itself since there was a leader.
    rounds: u32,
}

impl Elections {
    /// Decides what to do. `chance` is a random number in 0..1 that spreads nodes which decide at
    /// the same moment.
    pub(super) fn on_view(
        &mut self,
        view: &ElectionView,
        now: Instant,
        chance: f64,
    ) -> Vec<ElectionStep> {
        let mut steps = Vec::new();
        let allowed = view.majority() && !view.spared;
        if allowed != self.allowed {
            self.allowed = allowed;
            steps.push(ElectionStep::Allow(allowed));
        }
        // A candidate that has just got this node's vote needs a moment to be heard as leader. A
        // campaign in that moment would depose it.
        let alone = view.live.len() == 1;
        let just_voted = view.voted.filter(|_| view.voted != self.voted && !alone);
        self.voted = view.voted;
        if !allowed || view.led {
            (self.next, self.rounds) = (None, 0);
            return steps;
        }
        let again = RETRY + RETRY.mul_f64(chance);
        if let Some((_, candidate)) = just_voted {
            self.rounds += u32::from(candidate == view.me);
            let lost = self.rounds.saturating_sub(1).min(DOUBLED);
            self.next = Some(now + again * (1 << lost));
        }
        let first = if alone { now } else { now + STAGGER * view.rank() + JITTER.mul_f64(chance) };
        let next = *self.next.get_or_insert(first);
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

    fn config(n: u32) -> RaftConfig {
        let node =
            |node_id| NodeConfig { node_id, host: "127.0.0.1".into(), peer: 7200, client: 7100 };
        RaftConfig {
            cluster_name: "west".into(),
            cluster: None,
            node_id: 1,
            nodes: (1..=n).map(node).collect(),
            listen: ([127, 0, 0, 1], 7200).into(),
            peers: None,
            incarnation: [1; 16],
            raft_id: 1,
            rejoin: false,
            snapshot_log_bytes: 1 << 20,
            draining: false,
            dir: None,
            founders: Founders::default(),
            doubted: false,
            format: 1,
        }
    }

    fn peers(config: &RaftConfig, node_ids: &[u32]) -> BTreeMap<u32, PeerHello> {
        let hello = |node_id: &u32| PeerHello {
            node_id: *node_id,
            raft_id: u64::from(*node_id),
            membership_digest: digest(config),
            pristine: true,
            ..PeerHello::default()
        };
        node_ids.iter().map(|node_id| (*node_id, hello(node_id))).collect()
    }

    #[test]
    fn a_cluster_is_founded_by_a_pristine_majority_that_agrees() {
        let five = config(5);
        assert!(!may_found(&five, &peers(&five, &[2])), "two of five");
        assert!(may_found(&five, &peers(&five, &[2, 4])), "three of five");
        let four = config(4);
        assert!(!may_found(&four, &peers(&four, &[2])), "two of four");
        assert!(may_found(&config(1), &BTreeMap::new()), "one of one");
        let mut mixed = peers(&five, &[2, 3, 4]);
        mixed.get_mut(&4).unwrap().pristine = false;
        assert!(!may_found(&five, &mixed), "one has data");
        mixed = peers(&five, &[2, 3, 4]);
        mixed.get_mut(&4).unwrap().membership_digest = digest(&config(4));
        assert!(!may_found(&five, &mixed), "another nodes.conf");
        let founded = RaftConfig { cluster: Some(Default::default()), ..config(5) };
        assert!(!may_found(&founded, &peers(&founded, &[2, 3])), "the cluster exists");
        let rejoining = RaftConfig { rejoin: true, ..config(5) };
        assert!(!may_found(&rejoining, &peers(&rejoining, &[2, 3])));
    }

    #[test]
    fn possible_data_loss_restricts_bootstrap() {
        let all = RaftConfig { founders: Founders::All, ..config(3) };
        assert!(!may_found(&all, &peers(&all, &[2])), "the third may have data");
        assert!(may_found(&all, &peers(&all, &[2, 3])));
        // `cluster_id` in nodes.conf is made with the keys: it does not prove that the cluster
        // exists.
        let named = RaftConfig { cluster: Some(Default::default()), ..all };
        assert!(may_found(&named, &peers(&named, &[2, 3])) && may_look_for_founders(&named));
        let told = RaftConfig { founders: Founders::Majority, ..named };
        assert!(!may_look_for_founders(&told));
        let knows = RaftConfig { founders: Founders::Nobody, ..config(3) };
        assert!(!may_found(&knows, &peers(&knows, &[2, 3])));
        let others = config(3);
        assert!(!may_found(&others, &peers(&knows, &[2])), "nor do others with one that knows");
    }

    #[test]
    fn every_founder_writes_the_same() {
        let other = RaftConfig { node_id: 3, raft_id: 3, incarnation: [3; 16], ..config(3) };
        assert_eq!(first_membership(&config(3)), first_membership(&other));
        assert_eq!(digest(&config(3)), digest(&other));
        assert_ne!(digest(&config(3)), digest(&config(5)));
    }

    fn view(live: &[u64]) -> ElectionView {
        let configs = vec![(1..=5).collect()];
        ElectionView {
            me: 1,
            configs,
            live: live.iter().copied().collect(),
            ..ElectionView::default()
        }
    }

    #[test]
    fn a_drained_node_leaves_it_to_the_others_for_a_while() {
        let (mut elections, now) = (Elections::default(), Instant::now());
        let spared = ElectionView { spared: true, ..view(&[1, 2, 3]) };
        assert_eq!(
            elections.on_view(&view(&[1, 2, 3]), now, 0.0),
            [ElectionStep::Allow(true), ElectionStep::Elect]
        );
        assert_eq!(
            elections.on_view(&spared, now, 0.0),
            [ElectionStep::Allow(false)],
            "nor by a timer"
        );
        let again = elections.on_view(&view(&[1, 2, 3]), now, 0.0);
        assert_eq!(again, [ElectionStep::Allow(true), ElectionStep::Elect], "nobody else has");
    }

    #[test]
    fn a_voter_gives_its_candidate_time_to_win() {
        let (mut elections, now) = (Elections::default(), Instant::now());
        let led = ElectionView { led: true, ..view(&[1, 2, 3]) };
        elections.on_view(&led, now, 0.0);
        // This node has transferred leadership, and voted for node 3 in term 2.
        let voted = ElectionView { voted: Some((2, 3)), ..view(&[1, 2, 3]) };
        assert_eq!(elections.on_view(&voted, now, 0.0), []);
        let later = now + RETRY.mul_f64(0.9);
        assert_eq!(elections.on_view(&voted, later, 0.0), [], "it waits, but not for ever");
        assert_eq!(elections.on_view(&voted, now + RETRY, 0.0), [ElectionStep::Elect]);
        let next = ElectionView { voted: Some((3, 2)), ..view(&[1, 2, 3]) };
        let later = now + 2 * RETRY;
        assert_eq!(elections.on_view(&next, later, 0.0), [], "another candidate, as long again");
        assert_eq!(elections.on_view(&next, later + RETRY, 0.0), [ElectionStep::Elect]);
    }

    /// Two nodes campaign at the same moment, several times in a row.
    #[test]
    fn a_split_vote_is_followed_by_another_election_soon_and_the_next_ones_later() {
        let (mut elections, mut now) = (Elections::default(), Instant::now());
        assert_eq!(elections.on_view(&view(&[1, 2, 3]), now, 0.0).len(), 2);
        for (term, factor) in (2..).zip([1, 2, 4, 8, 8]) {
            let split = ElectionView { voted: Some((term, 1)), ..view(&[1, 2, 3]) };
            assert_eq!(elections.on_view(&split, now, 0.0), [], "its votes may be on their way");
            now += RETRY * factor;
            let early = now - Duration::from_millis(1);
            assert_eq!(elections.on_view(&split, early, 0.0), []);
            assert_eq!(elections.on_view(&split, now, 0.0), [ElectionStep::Elect]);
        }
        elections.on_view(&ElectionView { led: true, ..view(&[1, 2, 3]) }, now, 0.0);
        elections.on_view(&ElectionView { voted: Some((9, 1)), ..view(&[1, 2, 3]) }, now, 0.0);
        assert_eq!(elections.next(), Some(now + RETRY), "somebody led in between");
    }

    #[test]
    fn without_a_majority_nothing_is_asked_and_the_third_brings_an_election() {
        let mut elections = Elections::default();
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
        let mut elections = Elections::default();
        let led = ElectionView { led: true, ..view(&[1, 2, 3]) };
        assert_eq!(elections.on_view(&led, now, 0.0), [ElectionStep::Allow(true)]);
        assert_eq!(elections.next(), None);
        let alone = ElectionView { configs: vec![BTreeSet::from([1])], ..view(&[1]) };
        let mut elections = Elections::default();
        assert_eq!(
            elections.on_view(&alone, now, 0.9),
            [ElectionStep::Allow(true), ElectionStep::Elect]
        );
        let learner = ElectionView { me: 9, ..view(&[1, 2, 3, 9]) };
        assert_eq!(Elections::default().on_view(&learner, now, 0.0), []);
    }
}
