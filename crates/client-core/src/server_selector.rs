//! Selects the next server after a lost connection, without I/O. The client first tries other
//! servers that it knows: if many clients lose a server at once, a search by each of them would
//! keep the servers too busy to accept logins. After a while it alternates between known servers
//! and searches. A client that was never connected alternates from the start, because the leader
//! that others report may be unreachable for it.

use crate::server_finder::address;
use rustchat_chat::ids::NodeId;
use rustchat_net::dial::Patience;
use rustchat_wire::message::ServerAddress;

/// For this long after the loss the client only tries known servers, in milliseconds; later every
/// other time.
const NO_SEARCH_MS: u64 = 2500;
/// If servers are full, the client does not search for up to this long, in milliseconds: the
/// servers are busy enough, and the answer is known.
const FULL_MS: u64 = 20_000;
/// Number of attempts that avoid the leader, which is busy enough.
const ATTEMPTS_WITHOUT_LEADER: u32 = 2;
/// For this long after the loss, a follower that has rejected the client is preferred to the leader.
const SAME_FOLLOWER_MS: u64 = 1000;

#[derive(Debug, Default)]
pub(super) struct ServerSelector {
    servers: Vec<ServerAddress>,
    leader: Option<NodeId>,
    /// Unlike `leader`, this outlasts the loss of the leader, which may be the faulty server.
    last_leader: Option<NodeId>,
    /// Node ID of the server that serves the client or did so last; before that, of the first one
    /// found.
    node_id: NodeId,
    /// Until this time the client only tries known servers, in milliseconds. `None` while connected
    /// and before the first search.
    no_search_until: Option<u64>,
    /// Time of the last loss, or of the first search result, in milliseconds.
    since: u64,
    /// A server was full since then.
    saw_full_server: bool,
    /// The server tried now is the one that was lost.
    tries_lost: bool,
    tries: u32,
    /// The server that has ended the last attempt.
    rejected_by: Option<NodeId>,
    /// The next attempt is a search.
    search_next: bool,
    /// The server tried now comes from a search.
    from_search: bool,
    /// The client was connected since the last loss.
    served: bool,
    /// All servers were up when the client last heard of them, and none has failed it since.
    all_up: bool,
}

impl ServerSelector {
    /// Replaces the list of servers.
    pub(super) fn set_servers(&mut self, servers: &[ServerAddress]) {
        servers.clone_into(&mut self.servers);
    }

    /// Sets the leader's node ID, as reported by a server.
    pub(super) const fn led_by(&mut self, leader: Option<NodeId>) {
        self.leader = leader;
        if leader.is_some() {
            self.last_leader = leader;
        }
    }

    pub(super) fn servers(&self) -> &[ServerAddress] {
        &self.servers
    }

    pub(super) fn leader(&self) -> Option<&ServerAddress> {
        self.servers.iter().find(|server| Some(server.node_id) == self.leader)
    }

    /// Sets whether all servers are up, as far as the client knows.
    pub(super) const fn set_all_up(&mut self, all_up: bool) {
        self.all_up = all_up;
    }

    /// Records that messages flow from this server.
    pub(super) const fn served_by(&mut self, node_id: NodeId) {
        self.node_id = node_id;
        self.no_search_until = None;
        self.served = true;
        self.search_next = false;
    }

    /// Records the result of a search. The leader is tried now.
    pub(super) fn found(&mut self, now: u64, leader: NodeId, servers: &[ServerAddress]) {
        if !servers.is_empty() {
            self.set_servers(servers);
        }
        self.led_by(Some(leader));
        self.from_search = true;
        if self.no_search_until.is_none() {
            self.node_id = leader;
            self.no_search_until = Some(now);
            self.since = now;
        }
    }

    /// Records that the connection was lost, or that another attempt failed.
    pub(super) const fn lost(&mut self, now: u64) {
        if self.served {
            self.no_search_until = Some(now + NO_SEARCH_MS);
            self.tries = 0;
            self.served = false;
            self.since = now;
            self.saw_full_server = false;
        }
    }

    /// Records that a server is full. The client does not search for a while.
    pub(super) fn on_server_full(&mut self, now: u64) {
        self.saw_full_server = true;
        let longest = self.since.saturating_add(FULL_MS);
        if now < longest
            && let Some(until) = &mut self.no_search_until
        {
            *until = (now + NO_SEARCH_MS).clamp(*until, longest.max(*until));
            self.search_next = false;
        }
    }

    /// Records that a server was reachable but of no use. The next attempt is a search, unless a
    /// search led to this server.
    pub(super) const fn failed(&mut self) {
        self.search_next = !self.from_search;
        self.all_up = false;
    }

    /// Records that this server ended the session. The next attempt prefers another one.
    pub(super) fn on_rejected(&mut self, server: &str) {
        let server = self.servers.iter().find(|it| address(it) == server);
        self.rejected_by = server.map(|it| it.node_id);
    }

    /// Returns the server to try now; `None` means search. `random` is any number.
    pub(super) fn choose(&mut self, now: u64, random: u32) -> Option<&ServerAddress> {
        let tried_lost = std::mem::take(&mut self.tries_lost);
        let no_search_until = self.no_search_until?;
        let then = now >= no_search_until && !self.search_next;
        if std::mem::replace(&mut self.search_next, then) {
            return None;
        }
        self.from_search = false;
        self.tries = self.tries.saturating_add(1);
        let node_id = self.node_id;
        let avoided = if self.tries <= ATTEMPTS_WITHOUT_LEADER { self.last_leader } else { None };
        // If other servers are full, the lost one may be back and have free capacity.
        let back =
            !tried_lost && self.saw_full_server && now >= self.since.saturating_add(NO_SEARCH_MS);
        let gone = (!back).then_some(node_id);
        let others = || self.servers.iter().filter(move |server| Some(server.node_id) != gone);
        let mut candidates: Vec<_> =
            others().filter(|server| Some(server.node_id) != avoided).collect();
        if candidates.is_empty() {
            candidates = others().collect();
        }
        if let Some(rejected_by) = self.rejected_by.take() {
            if candidates.len() > 1 {
                candidates.retain(|server| server.node_id != rejected_by);
            } else if now >= self.since.saturating_add(SAME_FOLLOWER_MS)
                && candidates.iter().any(|server| server.node_id == rejected_by)
                && let Some(leader) = self.servers.iter().find(|it| Some(it.node_id) == self.leader)
            {
                candidates = vec![leader];
            }
        }
        let at = usize::try_from(random).ok()?.checked_rem(candidates.len())?;
        let chosen = candidates.get(at).copied()?;
        self.tries_lost = chosen.node_id == node_id;

        Some(chosen)
    }

    /// For how long to wait for the chosen server. One that was up a moment ago and is silent now
    /// is most likely busy with the other clients of the lost one.
    pub(super) const fn patience(&self) -> Patience {
        if self.all_up && !self.tries_lost { Patience::Long } else { Patience::Short }
    }

    /// Whether the attempt only checks if the lost server is back. The next one goes elsewhere.
    pub(super) const fn tries_lost(&self) -> bool {
        self.tries_lost
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn next(servers: u32, leader: Option<u32>) -> ServerSelector {
        let all: Vec<_> = (1..=servers)
            .map(|node_id| ServerAddress {
                node_id: NodeId(node_id),
                host: format!("server{node_id}"),
                ..ServerAddress::default()
            })
            .collect();
        let mut next = ServerSelector::default();
        next.set_servers(&all);
        next.led_by(leader.map(NodeId));
        next.served_by(NodeId(2));
        next
    }

    fn chosen_nodes(next: &mut ServerSelector, now: u64) -> BTreeSet<u32> {
        let tries = next.tries;
        let node_id = |random| {
            next.tries = tries;
            next.search_next = false;
            next.choose(now, random).map(|server| server.node_id.0)
        };
        (0..50).filter_map(node_id).collect()
    }

    #[test]
    fn a_client_waits_long_only_for_a_server_that_is_known_to_be_up() {
        let mut next = next(2, Some(1));
        next.lost(0);
        let patience = |next: &mut ServerSelector, now, random| {
            (next.choose(now, random).unwrap().node_id.0, next.patience())
        };
        assert_eq!(patience(&mut next, 0, 0), (1, Patience::Short));
        next.set_all_up(true);
        assert_eq!(patience(&mut next, 0, 0), (1, Patience::Long));
        next.on_server_full(NO_SEARCH_MS);
        assert_eq!(patience(&mut next, NO_SEARCH_MS, 1), (2, Patience::Short), "the lost one");
        assert_eq!(patience(&mut next, NO_SEARCH_MS, 0), (1, Patience::Long));
        next.failed();
        assert_eq!(next.patience(), Patience::Short);
    }

    #[test]
    fn selection_avoids_the_lost_server_and_at_first_the_leader() {
        let mut next = next(4, Some(1));
        assert_eq!(next.choose(5, 0), None, "it has a server");
        next.lost(1000);
        assert_eq!(chosen_nodes(&mut next, 1000), BTreeSet::from([3, 4]));
        next.lost(1100);
        assert_eq!(chosen_nodes(&mut next, 1100), BTreeSet::from([3, 4]));
        assert_eq!(chosen_nodes(&mut next, 1100 + 100), BTreeSet::from([1, 3, 4]));
        let late = 1000 + NO_SEARCH_MS;
        let turns: Vec<_> = (0..4).map(|_| next.choose(late, 0).is_some()).collect();
        assert_eq!(turns, [true, false, true, false], "the first loss counts");
    }

    #[test]
    fn a_leader_that_was_given_up_is_avoided_too() {
        let mut next = next(4, Some(1));
        next.led_by(None);
        next.lost(0);
        assert_eq!(chosen_nodes(&mut next, 0), BTreeSet::from([3, 4]));
    }

    #[test]
    fn a_follower_that_keeps_rejecting_the_client_is_left_for_the_leader() {
        let mut next = next(3, Some(1));
        next.lost(0);
        let turns = [1; 3].map(|random| {
            next.on_rejected(&address(&next.servers[2]));
            next.choose(0, random).unwrap().node_id.0
        });
        assert_eq!(turns, [3, 3, 1]);
    }

    #[test]
    fn a_follower_that_was_slow_to_reject_the_client_gets_no_second_attempt() {
        let mut next = next(3, Some(1));
        next.lost(0);
        next.on_rejected(&address(&next.servers[2]));
        assert_eq!(next.choose(SAME_FOLLOWER_MS, 0).unwrap().node_id.0, 1);
    }

    #[test]
    fn a_new_client_alternates_between_followers_and_discovery() {
        let mut fresh = ServerSelector::default();
        assert_eq!(fresh.choose(5, 0), None, "it knows nobody");
        let all = next(3, None).servers;
        fresh.found(10, NodeId(2), &all);
        // The leader does not even accept the connection.
        fresh.failed();
        let turns: Vec<_> =
            (0..4).map(|n| fresh.choose(20, n).map(|server| server.node_id.0)).collect();
        assert_eq!(turns, [Some(1), None, Some(1), None]);
        fresh.found(30, NodeId(2), &[]);
        assert_eq!(fresh.choose(40, 1).map(|server| server.node_id.0), Some(3));
        fresh.failed();
        assert_eq!(fresh.choose(50, 1), None, "where it went on its own, it asks");
        fresh.served_by(NodeId(3));
        assert_eq!(fresh.choose(60, 0), None, "it has a server");
    }

    #[test]
    fn busy_servers_do_not_trigger_discovery() {
        let mut full = next(3, Some(1));
        full.lost(1000);
        full.on_server_full(1000);
        assert_eq!(chosen_nodes(&mut full, 2000), BTreeSet::from([3]));
        full.on_server_full(2000);
        full.tries = ATTEMPTS_WITHOUT_LEADER;
        assert_eq!(
            chosen_nodes(&mut full, 1000 + NO_SEARCH_MS),
            BTreeSet::from([1, 2, 3]),
            "2 may be back"
        );
        full.tries_lost = false;
        let again = [1, 1].map(|random| full.choose(4000, random).map(|server| server.node_id.0));
        assert_eq!(again, [Some(2), Some(3)], "but it is not tried twice in a row");
        let mut now = 2000;
        while now < 1000 + FULL_MS {
            assert!(full.choose(now, 0).is_some(), "at {now}");
            full.on_server_full(now);
            now += 2000;
        }
        let later = now + NO_SEARCH_MS;
        full.on_server_full(later);
        let turns: Vec<_> = (0..4).map(|_| full.choose(later, 0).is_some()).collect();
        assert_eq!(turns, [true, false, true, false], "it may be somebody else's port by now");
    }

    #[test]
    fn a_lone_leader_is_used_and_discovery_is_the_last_resort() {
        let mut two = next(2, Some(1));
        two.lost(0);
        assert_eq!(chosen_nodes(&mut two, 0), BTreeSet::from([1]));
        two.failed();
        assert_eq!(two.choose(0, 0), None);
        assert_eq!(two.choose(0, 0).map(|server| server.node_id.0), Some(1));
        let mut all = next(3, None);
        all.lost(0);
        assert_eq!(chosen_nodes(&mut all, 0), BTreeSet::from([1, 3]));
        let mut none = ServerSelector::default();
        none.served_by(NodeId(1));
        none.lost(0);
        assert_eq!(none.choose(0, 7), None);
    }
}
