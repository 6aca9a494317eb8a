//! Decides which server a client should use: the leader sends new clients to its followers in turn.
//! Pure.

use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::limits;
use rustchat_raft::NodeStatus;
use rustchat_wire::code::Role;
use rustchat_wire::peer::Standing;
use rustchat_wire::status::{MemberView, PeerView};
use std::time::Duration;

/// A follower that lacks more entries than this gets no new clients: they would wait there. This is
/// for earlier releases, which do not report their lag.
const LAG_ENTRIES: u64 = 1_000;
/// A follower whose recent round trips were this much longer than another's gets no new clients.
const UNRELIABLE_PEAK: Duration = Duration::from_millis(800);

/// Why a server sends its clients away.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dismissal {
    Drained,
    /// It is behind, and another server can take them.
    Behind,
    /// It is slow or stuck, and another server can take them.
    Slow,
}

impl Dismissal {
    pub(crate) fn of(status: &NodeStatus) -> Option<Self> {
        if status.draining {
            return Some(Self::Drained);
        }
        let has_successor = has_successor(status);
        if status.is_slow && has_successor {
            return Some(Self::Slow);
        }
        (status.lag.standing == Standing::Behind && has_successor).then_some(Self::Behind)
    }

    pub(crate) const fn is_unhealthy(self) -> bool {
        matches!(self, Self::Behind | Self::Slow)
    }

    pub(crate) const fn text(self) -> &'static str {
        match self {
            Self::Drained => "this server is drained",
            Self::Behind | Self::Slow => "this server is behind the others: use another one",
        }
    }
}

fn has_successor(status: &NodeStatus) -> bool {
    status.positions.values().any(|other| other.serves)
}

/// Whether the gateways must be closed: this server would fail every webhook, and another one would
/// not. `stuck_for` is the age of a status that has stopped changing. Closed gateways stay closed
/// until the server is no longer behind.
pub(crate) fn closes_gateways(status: &NodeStatus, stuck_for: Duration, are_closed: bool) -> bool {
    let is_behind = status.lag.standing == Standing::Behind && has_successor(status);
    stuck_for >= limits::HOOK_COMMIT_TIME
        || is_behind && (are_closed || status.lag.time >= limits::HOOK_COMMIT_TIME)
}

/// Which server a client should use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Destination {
    /// This server.
    Here,
    /// The server with this node ID.
    At(NodeId),
    /// Any other server, since this one is behind.
    Elsewhere,
    /// No leader is known yet: the client asks again later.
    Nowhere,
}

/// The leader's round-robin position: the follower that got the last client.
#[derive(Debug, Default)]
pub(crate) struct Placement {
    last: NodeId,
}

impl Placement {
    /// Chooses a server for a client that connected here. `placed` means that another server sent
    /// it.
    pub(crate) fn choose(
        &mut self,
        placed: bool,
        node_id: NodeId,
        status: &NodeStatus,
    ) -> Destination {
        // A drained server sends all clients away, even those that another server sent here.
        let elsewhere = status.leader.filter(|leader| status.draining && *leader != node_id);
        if let Some(leader) = elsewhere {
            return Destination::At(leader);
        }
        // Without a leader, a client that reaches no other server may still read here.
        let is_behind =
            Dismissal::of(status).is_some_and(Dismissal::is_unhealthy) && status.leader.is_some();
        let here = if is_behind { Destination::Elsewhere } else { Destination::Here };
        if placed {
            return here;
        }
        match status.leader {
            Some(leader) if leader != node_id => return Destination::At(leader),
            Some(_) if status.role == Role::Leader && status.leads_with_quorum => {}
            _ => return Destination::Nowhere,
        }
        let last_index = status.last.map_or(LogIndex::ZERO, |id| id.index);
        let able = |peer: &&PeerView| {
            let standing = status.positions.get(&peer.node_id).map(|other| other.standing);
            let is_close = peer.matched.is_some_and(|matched| match standing {
                Some(Standing::Current) => true,
                // Its acknowledgement is newer than its last ping.
                Some(Standing::CatchingUp) => matched >= status.commit,
                Some(Standing::Behind) => false,
                None => matched + LAG_ENTRIES >= last_index,
            });
            let member = |m: &&MemberView| m.server.node_id == peer.node_id;
            let votes = status.members.iter().filter(member).any(|m| m.voter);
            let belongs = votes || status.members.is_empty();
            peer.live && belongs && is_close
        };
        let mut able: Vec<NodeId> = status.peers.iter().filter(able).map(|p| p.node_id).collect();
        let peak =
            |id: &NodeId| status.positions.get(id).map_or(Duration::ZERO, |it| it.leader_peak);
        let lowest_peak = able.iter().map(peak).min().unwrap_or_default();
        able.retain(|id| peak(id) < 2 * lowest_peak + UNRELIABLE_PEAK);
        let after = able.iter().filter(|s| **s > self.last).min();
        match after.or_else(|| able.iter().min()) {
            Some(&next) => {
                self.last = next;
                Destination::At(next)
            }
            None => here,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_wire::peer::PeerPosition;
    use rustchat_wire::record::LogId;
    use std::collections::BTreeMap;

    fn leader(followers: &[(u32, bool, Option<u64>)]) -> NodeStatus {
        NodeStatus {
            role: Role::Leader,
            leader: Some(NodeId(1)),
            leads_with_quorum: true,
            last: Some(LogId { term: 1, index: LogIndex(5_000) }),
            peers: followers
                .iter()
                .map(|&(node_id, live, matched)| PeerView {
                    node_id: NodeId(node_id),
                    live,
                    matched: matched.map(LogIndex),
                    ..PeerView::default()
                })
                .collect(),
            ..NodeStatus::default()
        }
    }

    fn spread(placement: &mut Placement, status: &NodeStatus, clients: u32) -> BTreeMap<u32, u32> {
        let mut counts = BTreeMap::new();
        for _ in 0..clients {
            match placement.choose(false, NodeId(1), status) {
                Destination::At(node_id) => *counts.entry(node_id.0).or_default() += 1,
                other => panic!("{other:?} instead of a follower"),
            }
        }
        counts
    }

    #[test]
    fn a_hundred_clients_are_spread_evenly_also_with_a_server_down() {
        let up = |node_id| (node_id, true, Some(5_000));
        for followers in 1..=8 {
            for down in 0..=followers {
                let peers: Vec<_> = (2..2 + followers)
                    .map(|s| if s == down + 1 { (s, false, Some(5_000)) } else { up(s) })
                    .collect();
                if peers.iter().all(|p| !p.1) {
                    continue;
                }
                let mut placement = Placement { last: NodeId(down) };
                let counts = spread(&mut placement, &leader(&peers), 100);
                let min = counts.values().min();
                let max = counts.values().max();
                assert!(max.unwrap() - min.unwrap() <= 1, "{peers:?}: {counts:?}");
                let usable = peers.iter().filter(|p| p.1).count();
                assert_eq!(counts.len(), usable, "{peers:?}: {counts:?}");
            }
        }
    }

    #[test]
    fn gateways_close_only_if_webhooks_would_fail_here_and_succeed_elsewhere() {
        let lagging = |seconds, serves| {
            let other = PeerPosition { serves, ..PeerPosition::default() };
            let mut status =
                NodeStatus { positions: [(NodeId(2), other)].into(), ..NodeStatus::default() };
            status.lag.time = Duration::from_secs(seconds);
            status.lag.standing = Standing::Behind;
            status
        };
        assert!(!closes_gateways(&lagging(4, true), Duration::ZERO, false));
        assert!(closes_gateways(&lagging(5, true), Duration::ZERO, false));
        assert!(closes_gateways(&lagging(2, true), Duration::ZERO, true));
        assert!(!closes_gateways(&lagging(60, false), Duration::ZERO, true));

        let slow = NodeStatus { is_slow: true, lag: Default::default(), ..lagging(0, true) };
        assert!(!closes_gateways(&slow, Duration::from_secs(4), true));
        assert!(closes_gateways(&slow, Duration::from_secs(5), false));
    }

    #[test]
    fn down_or_lagging_servers_are_skipped_and_a_lone_leader_serves() {
        let mut placement = Placement::default();
        let status = leader(&[(2, true, Some(100)), (3, false, Some(5_000)), (4, true, None)]);
        assert_eq!(placement.choose(false, NodeId(1), &status), Destination::Here);
        let status = leader(&[(2, true, Some(4_900)), (3, true, Some(100))]);
        assert_eq!(spread(&mut placement, &status, 10), BTreeMap::from([(2, 10)]));
        assert_eq!(placement.choose(true, NodeId(1), &status), Destination::Here);
    }

    #[test]
    fn a_follower_that_reports_lag_gets_no_clients() {
        let mut status = leader(&[(2, true, Some(4_999)), (3, true, Some(4_999))]);
        status.commit = LogIndex(5_000);
        for standing in [Standing::CatchingUp, Standing::Behind] {
            status
                .positions
                .insert(NodeId(3), PeerPosition { standing, ..PeerPosition::default() });
            assert_eq!(spread(&mut Placement::default(), &status, 4), BTreeMap::from([(2, 4)]));
        }
    }

    #[test]
    fn a_follower_with_an_unreliable_network_gets_clients_only_if_no_other_is_better() {
        let used = |peaks_ms: [u64; 2]| {
            let mut status = leader(&[(2, true, Some(5_000)), (3, true, Some(5_000))]);
            for (id, leader_peak) in (2..).zip(peaks_ms.map(Duration::from_millis)) {
                status
                    .positions
                    .insert(NodeId(id), PeerPosition { leader_peak, ..PeerPosition::default() });
            }
            Vec::from_iter(spread(&mut Placement::default(), &status, 4).into_keys())
        };
        assert_eq!(used([80, 1500]), [2]);
        assert_eq!(used([1, 300]), [2, 3]);
        assert_eq!(used([1500, 3000]), [2, 3]);
    }

    #[test]
    fn a_server_that_is_behind_keeps_clients_only_if_no_other_serves() {
        let placed = |status: &NodeStatus| Placement::default().choose(true, NodeId(1), status);
        let mut status = leader(&[]);
        status.lag.standing = Standing::Behind;
        status.positions.insert(NodeId(2), PeerPosition::default());
        assert_eq!(placed(&status), Destination::Here);
        status
            .positions
            .insert(NodeId(3), PeerPosition { serves: true, ..PeerPosition::default() });
        assert_eq!(placed(&status), Destination::Elsewhere);
        assert_eq!(placed(&NodeStatus { leader: None, ..status }), Destination::Here);
    }

    #[test]
    fn a_follower_sends_to_the_leader_and_nobody_guesses() {
        let mut placement = Placement::default();
        let follower = NodeStatus { leader: Some(NodeId(3)), role: Role::Follower, ..leader(&[]) };
        assert_eq!(placement.choose(false, NodeId(1), &follower), Destination::At(NodeId(3)));
        let lost = NodeStatus { leader: None, role: Role::Follower, ..leader(&[]) };
        assert_eq!(placement.choose(false, NodeId(1), &lost), Destination::Nowhere);
        let cut_off = NodeStatus { leads_with_quorum: false, ..leader(&[]) };
        assert_eq!(placement.choose(false, NodeId(1), &cut_off), Destination::Nowhere);
        assert_eq!(placement.choose(true, NodeId(1), &lost), Destination::Here);
    }
}
