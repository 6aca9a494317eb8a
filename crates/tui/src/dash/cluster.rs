//! The cluster as the dashboard knows it: the last status of each node, why there is no newer one,
//! and the events that all nodes reported.

use super::history::History;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_report::NodeReport;
use rustchat_report::judge::{Judgement, judge};
use rustchat_report::reason::Reason;
use rustchat_report::story::Story;
use rustchat_report::timeline::Timeline;
use rustchat_wire::code::{EventKind, Role};
use rustchat_wire::status::{Event, Status};
use std::collections::{BTreeMap, VecDeque};

/// Display time of a transient role, which a node had only between two answers, in milliseconds.
pub(crate) const TRANSIENT_ROLE_MS: u64 = 400;
/// Maximum number of such roles that wait to be shown.
const MAX_TRANSIENT_ROLES: usize = 6;
/// Maximum number of nodes shown: enough for a cluster and stray servers next to it.
const NODES: usize = 64;
/// Time for the first answers, before anything is concluded, in milliseconds.
const FIRST_MS: u64 = 1000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Node {
    /// The last answer, and why there is no newer one.
    pub row: NodeReport,
    /// When that answer arrived; 0 if never. Unix time in milliseconds.
    pub answered_ms: u64,
    /// When the last request was sent; 0 if never. Unix time in milliseconds.
    pub asked_ms: u64,
    /// Since when its requests have been failing. Unix time in milliseconds.
    silent_since_ms: Option<u64>,
    /// Whether a request is in progress.
    pub asking: bool,
    /// Whether the address came from another node, not from the user.
    learned: bool,
    /// Roles that the node had between two answers, and until when each is shown.
    pub transient_roles: VecDeque<(Role, u64)>,
    /// The term in which the node last asked for votes.
    candidate_term: u64,
    pub rates: Rates,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Rates {
    /// The counters of an earlier answer.
    base: Option<RateBase>,
    /// CPU use, in thousandths of a processor.
    pub cpu: Option<u64>,
    /// Entries added to the node's log per second.
    pub entries: Option<u64>,
}

/// Counters from which rates are computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct RateBase {
    uptime_ms: u64,
    cpu_ms: u64,
    index: LogIndex,
}

impl Rates {
    /// Updates the rates since the last call.
    fn measure(&mut self, status: &Status, index: LogIndex) {
        let new = RateBase { uptime_ms: status.uptime_ms, cpu_ms: status.load.cpu_ms, index };
        let per_second = |more: Option<u64>, ms: u64| Some(more?.saturating_mul(1000) / ms);
        match self.base.replace(new) {
            Some(old) if new.uptime_ms > old.uptime_ms => {
                let ms = new.uptime_ms - old.uptime_ms;
                self.cpu = per_second(new.cpu_ms.checked_sub(old.cpu_ms), ms);
                self.entries = per_second(new.index.0.checked_sub(old.index.0), ms);
            }
            // The same answer again.
            Some(old) if new.uptime_ms == old.uptime_ms => self.base = Some(old),
            _ => {
                self.cpu = None;
                self.entries = None;
            }
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SeenLeader {
    pub node_id: NodeId,
    pub term: u64,
    /// When it was last seen to lead.
    at_ms: u64,
}

impl Node {
    /// Whether the first request has neither an answer nor an error yet.
    pub(crate) const fn is_new(&self) -> bool {
        self.row.status.is_none() && self.row.error.is_none()
    }

    /// The role to show instead of the current one.
    pub(crate) fn transient_role(&self, now_ms: u64) -> Option<Role> {
        self.transient_roles.iter().find(|(_, until)| *until > now_ms).map(|(role, _)| *role)
    }

    /// Queues the roles that the node had since the last answer, according to its new events.
    fn queue_transient_roles(&mut self, new: &[Event], now_ms: u64) {
        let mut roles: Vec<Role> = Vec::new();
        for event in new {
            let role = match event.kind.known() {
                // A request for a pre-vote may leave after a majority has granted theirs.
                Some(EventKind::PreVoteRequested) if event.term != self.candidate_term => {
                    Role::PreCandidate
                }
                Some(EventKind::VoteRequested) => {
                    self.candidate_term = event.term;
                    Role::Candidate
                }
                Some(EventKind::Elected) => Role::Leader,
                _ => continue,
            };
            if roles.last() != Some(&role) {
                roles.push(role);
            }
        }
        // A node that still leads needs no queued role for it. The other roles end before the next
        // answer, even if this answer still reports one of them.
        if roles.last() == Some(&Role::Leader)
            && self.row.status.as_ref().is_some_and(|s| s.role == Role::Leader)
        {
            roles.pop();
        }
        for role in roles {
            let from =
                self.transient_roles.back().map_or(now_ms, |(_, until)| (*until).max(now_ms));
            if self.transient_roles.len() < MAX_TRANSIENT_ROLES {
                self.transient_roles.push_back((role, from + TRANSIENT_ROLE_MS));
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClusterView {
    /// Sorted by node ID.
    pub nodes: Vec<Node>,
    /// The local clock: Unix time in milliseconds.
    pub now_ms: u64,
    /// When the first request was sent.
    began_ms: u64,
    pub last_leader: Option<SeenLeader>,
    /// The events that all nodes reported.
    pub timeline: Timeline,
    /// The same in words.
    pub story: Story,
    /// When one node last heard another, as reported by the first: node IDs (who, whom).
    heard: BTreeMap<(NodeId, NodeId), u64>,
    /// This dashboard's observations, by the second.
    pub history: History,
    /// The nodes as they are judged, with the current age of each answer.
    pub rows: Vec<NodeReport>,
    /// Derived from `rows`.
    pub judgement: Judgement,
}

impl ClusterView {
    pub(crate) fn new(addresses: Vec<String>, now_ms: u64) -> Self {
        let mut state = Self {
            nodes: Vec::new(),
            now_ms,
            began_ms: now_ms,
            last_leader: None,
            timeline: Timeline::default(),
            story: Story::default(),
            heard: BTreeMap::new(),
            history: History::default(),
            rows: Vec::new(),
            judgement: judge(&[]),
        };
        for addr in addresses {
            state.add_node(&addr);
        }
        state.refresh(now_ms);
        state
    }

    /// Whether it is too early for conclusions: a node may still answer its first request.
    pub(crate) fn is_early(&self) -> bool {
        self.now_ms < self.began_ms + FIRST_MS && self.nodes.iter().any(Node::is_new)
    }

    /// Handles an answer, and learns the members that it names.
    pub(crate) fn answer(&mut self, mut row: NodeReport) {
        let now_ms = self.now_ms;
        let Some(node) = self.nodes.iter_mut().find(|n| n.row.addr == row.addr) else { return };
        node.asking = false;
        if row.error.is_some() {
            let silent_ms = u64::try_from(row.silent_for.as_millis()).unwrap_or(0);
            node.silent_since_ms.get_or_insert_with(|| now_ms.saturating_sub(silent_ms));
            node.row.error = row.error;
            self.refresh(now_ms);
            return;
        }
        let new = self.timeline.add_events(&row);
        let Some(status) = &mut row.status else { return };
        self.story.add(new.iter().map(|event| self.timeline.entry(event)), status.voters);
        status.events.clear();
        let status = status.clone();
        let first = node.answered_ms == 0;
        node.row = row;
        node.answered_ms = now_ms;
        node.silent_since_ms = None;
        if !first {
            node.queue_transient_roles(&new, now_ms);
        }
        for peer in &status.peers {
            if self.heard.len() < NODES * NODES
                && let Some(ms) = peer.heard_ms
            {
                self.heard.insert((status.node_id, peer.node_id), now_ms.saturating_sub(ms));
            }
        }
        self.learn(&status);
        self.refresh(now_ms);
    }

    /// Adds the node at this address, unless it is known.
    pub(crate) fn add_node(&mut self, addr: &str) {
        if self.nodes.len() < NODES && self.nodes.iter().all(|node| node.row.addr != addr) {
            let row = NodeReport { addr: addr.to_owned(), ..NodeReport::default() };
            self.nodes.push(Node { row, ..Node::default() });
        }
    }

    /// Adds the members that a node names.
    fn learn(&mut self, status: &Status) {
        // The user may have given this node under another address. Keep that entry, and drop the
        // learned one.
        let node_id = Some(status.node_id);
        let answers = |n: &Node| n.row.node_id == node_id && n.row.fresh().is_some();
        let given = self.nodes.iter().any(|n| answers(n) && !n.learned);
        self.nodes.retain(|n| !given || !n.learned || n.row.node_id != node_id);
        for server in &status.servers {
            let addr = server.for_clients();
            let same = |n: &&mut Node| n.row.addr == addr || n.row.node_id == Some(server.node_id);
            if let Some(node) = self.nodes.iter_mut().find(same) {
                node.row.node_id = node.row.node_id.or(Some(server.node_id));
                // The node has moved.
                if node.learned && node.row.error.is_some() {
                    node.row.addr = addr;
                }
            } else if self.nodes.len() < NODES {
                let row =
                    NodeReport { addr, node_id: Some(server.node_id), ..NodeReport::default() };
                self.nodes.push(Node { row, learned: true, ..Node::default() });
            }
        }
        let key = |n: &Node| (n.row.node_id.unwrap_or(NodeId::MAX), n.row.addr.clone());
        self.nodes.sort_by_cached_key(key);
    }

    /// Advances the clock: updates the age of every answer, and judges the cluster again.
    pub(crate) fn refresh(&mut self, now_ms: u64) {
        self.now_ms = self.now_ms.max(now_ms);
        let now_ms = self.now_ms;
        for node in &mut self.nodes {
            let age = now_ms.saturating_sub(node.answered_ms);
            node.row.age = std::time::Duration::from_millis(age);
            let silent_ms = node.silent_since_ms.map_or(0, |since| now_ms.saturating_sub(since));
            node.row.silent_for = std::time::Duration::from_millis(silent_ms);
            node.transient_roles.retain(|(_, until)| *until > now_ms);
        }
        self.rows = self.nodes.iter().map(|node| node.row.clone()).collect();
        self.judgement = judge(&self.rows);
        if let Some(leader) = self.judgement.known_leader {
            self.last_leader =
                Some(SeenLeader { node_id: leader.node_id, term: leader.term, at_ms: now_ms });
        }
        // The history does not include the time before every node could answer once.
        if !self.is_early() && self.history.observe(now_ms, &self.rows, &self.judgement) {
            self.measure();
        }
    }

    /// Updates the rates of all nodes.
    fn measure(&mut self) {
        let peers = self.leader().map(|s| s.peers.clone()).unwrap_or_default();
        for (node, row) in self.nodes.iter_mut().zip(&self.rows) {
            let Some(status) = row.fresh() else {
                node.rates = Rates::default();
                continue;
            };
            // Replication as seen by the leader. For the leader itself, its own log counts.
            let matched =
                peers.iter().find(|p| p.node_id == status.node_id).and_then(|p| p.matched);
            node.rates.measure(status, matched.unwrap_or(status.last_index));
        }
    }

    /// The status of the leader.
    pub(crate) fn leader(&self) -> Option<&Status> {
        self.judgement.leader.and_then(|index| self.rows.get(index)?.fresh())
    }

    /// Any status that is fresh.
    pub(crate) fn any(&self) -> Option<&Status> {
        self.rows.iter().find_map(NodeReport::fresh)
    }

    /// How long there has been no leader, in milliseconds; `None` if there is one, or if nothing is
    /// known.
    pub(crate) fn leaderless_ms(&self) -> Option<u64> {
        if self.judgement.known_leader.is_some() {
            return None;
        }
        // A node that has just started knows only a part of that time, and so does this dashboard.
        let reported = self.rows.iter().filter_map(|r| r.fresh()?.elections.leaderless_ms).min();
        let seen = self.last_leader.map(|leader| self.now_ms.saturating_sub(leader.at_ms));
        reported.max(seen)
    }

    /// How long ago node `who` last heard node `whom`, in milliseconds, if reported.
    pub(crate) fn heard_ago(&self, who: NodeId, whom: NodeId) -> Option<u64> {
        self.heard.get(&(who, whom)).map(|at| self.now_ms.saturating_sub(*at))
    }

    /// Which of the other answering nodes heard this one last, and how long ago, in milliseconds.
    pub(crate) fn heard_by(&self, node_id: NodeId) -> Option<(NodeId, u64)> {
        let others = self.rows.iter().filter_map(|row| row.fresh().map(|s| s.node_id));
        let heard = others.filter_map(|who| Some((self.heard_ago(who, node_id)?, who)));
        heard.min().map(|(ms, who)| (who, ms))
    }

    pub(crate) fn has_reason(&self, index: usize, reason: Reason) -> bool {
        self.judgement.of_node.get(&index).is_some_and(|all| all.contains(&reason))
    }
}
