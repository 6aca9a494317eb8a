//! Merges the events of all nodes into one history by the local clock, without duplicates, and
//! combines them into elections: who campaigned and why, who voted how, and who won. Does no I/O;
//! [`super::event_text`] formats the result.

use super::NodeReport;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_wire::code::{Cause, Code, EventKind};
use rustchat_wire::status::Event;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Maximum number of events events: the first pages of all servers in a cluster.
const MAX_EVENTS: usize = limits::NODES * limits::EVENTS_PAGE;
/// Maximum number of events kept when the whole history is requested: all that the servers store.
const MAX_HISTORY: usize = limits::NODES * 2 * limits::EVENTS;
/// If a clock's offset differs by more than this from the best measurement, the clock was adjusted.
const STEP_MS: u64 = 100;

/// The events received from all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    events: BTreeMap<(NodeId, u64), Event>,
    clocks: BTreeMap<NodeId, ClockOffset>,
    whole_past: bool,
}

/// A node's clock minus the local clock, in milliseconds, and the maximum error of that difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ClockOffset {
    skew_ms: i64,
    uncertainty_ms: u64,
}

/// An event with its time by the local clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimelineEntry<'a> {
    /// In milliseconds of UNIX time, corrected by the clock difference of the node.
    pub at_ms: u64,
    pub event: &'a Event,
}

/// A node's answer to a candidate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoteReply {
    pub granted: bool,
    /// The reason for a refusal.
    pub cause: Code<Cause>,
    /// Time until the answer, in milliseconds, measured by the candidate.
    pub took_ms: Option<u64>,
}

/// A node that campaigned in an election.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Candidate {
    pub node_id: NodeId,
    /// When the campaign began, by the local clock.
    pub at_ms: u64,
    /// The reason for the campaign; empty if unknown.
    pub cause: Code<Cause>,
    /// Whether it asked for pre-votes.
    pub prevoted: bool,
    /// The answers to its pre-vote requests, by node ID.
    pub prevotes: BTreeMap<NodeId, VoteReply>,
    /// When it asked for votes, if it did.
    pub asked_ms: Option<u64>,
    /// The answers to its vote requests, by node ID.
    pub votes: BTreeMap<NodeId, VoteReply>,
}

impl Candidate {
    /// False if the node only learned of a leadership transfer.
    #[must_use]
    pub(crate) fn took_part(&self) -> bool {
        self.prevoted || self.asked_ms.is_some() || self.cause != Cause::Transfer
    }
}

/// The loss of a leader, as noticed by one or more nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Loss {
    /// When the first node noticed.
    pub at_ms: u64,
    pub leader: Option<NodeId>,
    pub cause: Code<Cause>,
    /// IDs of the nodes that lost the leader.
    pub by: BTreeSet<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Winner {
    pub node_id: NodeId,
    /// When it was elected, by the local clock.
    pub at_ms: u64,
}

/// The events of one term's election.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Election {
    pub term: u64,
    /// The losses of the previous leader that caused the election.
    pub losses: Vec<Loss>,
    /// The candidates, in order of their campaigns.
    pub candidates: Vec<Candidate>,
    pub winner: Option<Winner>,
    /// IDs of the nodes that follow the winner.
    pub followers: BTreeSet<NodeId>,
    /// Time without a leader, in milliseconds, as reported by the winner, else by a follower.
    pub leaderless_ms: Option<u64>,
}

impl Election {
    /// The time of the last campaign or of the winner's election.
    fn last_ms(&self) -> u64 {
        let begun = self.candidates.iter().map(|c| c.asked_ms.unwrap_or(c.at_ms).max(c.at_ms));
        begun.chain(self.winner.map(|winner| winner.at_ms)).max().unwrap_or(0)
    }

    /// The winner's campaign.
    #[must_use]
    pub(crate) fn won_by(&self) -> Option<&Candidate> {
        let node_id = self.winner?.node_id;
        self.candidates.iter().find(|c| c.node_id == node_id)
    }

    fn candidate(&mut self, node_id: NodeId, at_ms: u64) -> &mut Candidate {
        let index = self.candidates.iter().position(|c| c.node_id == node_id);
        let index = index.unwrap_or_else(|| {
            self.candidates.push(Candidate { node_id, at_ms, ..Candidate::default() });
            self.candidates.len() - 1
        });
        &mut self.candidates[index]
    }
}

impl Timeline {
    /// A timeline that keeps all events that the servers have.
    #[must_use]
    pub fn of_whole_past() -> Self {
        Self { whole_past: true, ..Self::default() }
    }

    /// Adds the events in a node's status; returns the new ones, oldest first.
    pub fn add_events(&mut self, row: &NodeReport) -> Vec<Event> {
        let Some(status) = row.fresh() else { return Vec::new() };
        self.measure(status.node_id(), row);
        let mut new = Vec::new();
        for event in &status.events {
            if self.events.insert((event.node_id(), event.id), event.clone()).is_none() {
                new.push(event.clone());
            }
        }
        self.drop_oldest();
        new
    }

    /// ID of the newest event received from a node; the next request asks for later ones.
    #[must_use]
    pub fn last_id(&self, node_id: NodeId) -> Option<u64> {
        let all = self.events.range((node_id, 0)..=(node_id, u64::MAX));
        all.last().map(|((_, id), _)| *id)
    }

    /// The time of an event by the local clock.
    #[must_use]
    pub fn at_ms(&self, event: &Event) -> u64 {
        let clock = self.clocks.get(&event.node_id());
        // A difference within the measurement error is ignored: nodes on one machine share a clock.
        let skew =
            clock.filter(|c| c.skew_ms.unsigned_abs() > c.uncertainty_ms).map_or(0, |c| c.skew_ms);
        event.at_ms.saturating_add_signed(skew.saturating_neg())
    }

    /// All events, oldest first. Events with the same time are in the order in which they must have
    /// happened.
    #[must_use]
    pub fn entries(&self) -> Vec<TimelineEntry<'_>> {
        let entry = |event| TimelineEntry { at_ms: self.at_ms(event), event };
        let mut all: Vec<_> = self.events.values().map(entry).collect();
        all.sort_by_key(|e| {
            (e.at_ms, e.event.term, step(e.event.kind.known()), e.event.node_id(), e.event.id)
        });
        all
    }

    #[must_use]
    pub fn elections(&self) -> Vec<Election> {
        let mut terms: BTreeMap<u64, Election> = BTreeMap::new();
        let mut lost: Vec<(u64, Loss)> = Vec::new();
        for entry in self.entries() {
            match entry.event.kind.known() {
                Some(EventKind::LostLeader) => add_loss(&mut lost, entry),
                Some(kind) if entry.event.term > 0 => add(&mut terms, kind, entry),
                _ => {}
            }
        }
        for (term, loss) in lost {
            let mut later = terms.range_mut(term + 1..).map(|(_, election)| election);
            if let Some(election) = later.find(|e| e.last_ms() >= loss.at_ms) {
                election.losses.push(loss);
            }
        }
        terms.into_values().filter(|e| !e.candidates.is_empty() || e.winner.is_some()).collect()
    }

    /// Keeps the clock measurement with the smallest error.
    fn measure(&mut self, node_id: NodeId, row: &NodeReport) {
        let (Some(skew_ms), Some(trip)) = (row.skew_ms, row.round_trip) else { return };
        let uncertainty = Duration::div_f64(trip, 2.0).as_millis() + 1;
        let new =
            ClockOffset { skew_ms, uncertainty_ms: u64::try_from(uncertainty).unwrap_or(u64::MAX) };
        let better = self.clocks.get(&node_id).is_none_or(|old| {
            let moved = old.skew_ms.abs_diff(new.skew_ms);
            new.uncertainty_ms <= old.uncertainty_ms
                || moved > old.uncertainty_ms + new.uncertainty_ms + STEP_MS
        });
        if better {
            self.clocks.insert(node_id, new);
        }
    }

    fn drop_oldest(&mut self) {
        let most = if self.whole_past { MAX_HISTORY } else { MAX_EVENTS };
        if self.events.len() <= most {
            return;
        }
        let mut times: Vec<u64> = self.events.values().map(|e| self.at_ms(e)).collect();
        times.sort_unstable();
        let first = times.get(times.len() - most / 4 * 3).copied().unwrap_or(0);
        let clocks =
            Self { events: BTreeMap::new(), clocks: self.clocks.clone(), ..Self::default() };
        self.events.retain(|_, event| clocks.at_ms(event) > first);
    }
}

/// The order of events within an election.
fn step(kind: Option<EventKind>) -> u8 {
    const ORDER: [EventKind; 11] = [
        EventKind::LostLeader,
        EventKind::Transfer,
        EventKind::Timeout,
        EventKind::PreVoteRequested,
        EventKind::PreVoted,
        EventKind::PreVoteAnswered,
        EventKind::VoteRequested,
        EventKind::Voted,
        EventKind::VoteAnswered,
        EventKind::Elected,
        EventKind::NewLeader,
    ];
    let index = ORDER.iter().position(|known| Some(*known) == kind).unwrap_or(ORDER.len());
    u8::try_from(index).unwrap_or(u8::MAX)
}

/// Losses of the same leader within this time, in milliseconds, are combined.
const MERGE_WINDOW_MS: u64 = 5000;

fn add_loss(lost: &mut Vec<(u64, Loss)>, TimelineEntry { at_ms, event }: TimelineEntry<'_>) {
    let same = |(term, loss): &&mut (u64, Loss)| {
        *term == event.term
            && loss.leader == event.peer_id()
            && loss.at_ms + MERGE_WINDOW_MS >= at_ms
    };
    match lost.iter_mut().rev().find(same) {
        Some((_, loss)) => drop(loss.by.insert(event.node_id())),
        None => lost.push((
            event.term,
            Loss {
                at_ms,
                leader: event.peer_id(),
                cause: event.cause.clone(),
                by: BTreeSet::from([event.node_id()]),
            },
        )),
    }
}

fn add(
    terms: &mut BTreeMap<u64, Election>,
    kind: EventKind,
    TimelineEntry { at_ms, event }: TimelineEntry<'_>,
) {
    let of_election = kind.is_detail()
        || matches!(kind, EventKind::Timeout | EventKind::Elected | EventKind::NewLeader);
    if !of_election {
        return;
    }
    let election = terms.entry(event.term).or_default();
    election.term = event.term;
    let answer = VoteReply {
        granted: event.granted.unwrap_or(false),
        cause: event.cause.clone(),
        took_ms: event.took_ms,
    };
    let own = event.node_id();
    let peer = event.peer_id();
    match (kind, peer) {
        (EventKind::Timeout, _) => {
            let candidate = election.candidate(own, at_ms);
            candidate.cause.clone_from(&event.cause);
            candidate.at_ms = candidate.at_ms.min(at_ms);
        }
        (EventKind::PreVoteRequested, _) => election.candidate(own, at_ms).prevoted = true,
        (EventKind::VoteRequested, _) => {
            election.candidate(own, at_ms).asked_ms.get_or_insert(at_ms);
        }
        (EventKind::PreVoteAnswered, Some(peer)) => {
            let candidate = election.candidate(own, at_ms);
            candidate.prevoted = true;
            candidate.prevotes.insert(peer, answer);
        }
        (EventKind::VoteAnswered, Some(peer)) => {
            let candidate = election.candidate(own, at_ms);
            candidate.asked_ms.get_or_insert(at_ms);
            candidate.votes.insert(peer, answer);
        }
        // The voter's own record is used if the candidate's is missing.
        (EventKind::PreVoted, Some(peer)) => {
            let candidate = election.candidate(peer, at_ms);
            candidate.prevoted = true;
            candidate.prevotes.entry(own).or_insert(answer);
        }
        (EventKind::Voted, Some(peer)) => {
            let candidate = election.candidate(peer, at_ms);
            candidate.asked_ms.get_or_insert(at_ms);
            candidate.votes.entry(own).or_insert(answer);
        }
        (EventKind::Elected, _) => {
            election.winner = Some(Winner { node_id: own, at_ms });
            election.leaderless_ms = event.took_ms.or(election.leaderless_ms);
        }
        (EventKind::NewLeader, Some(peer)) => {
            election.winner = election.winner.or(Some(Winner { node_id: peer, at_ms }));
            election.followers.insert(own);
            election.leaderless_ms = election.leaderless_ms.or(event.took_ms);
        }
        _ => {}
    }
}
