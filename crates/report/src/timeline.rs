//! Merges the events of all nodes into one history by the local clock, without duplicates. Does no
//! I/O; [`super::story`] tells the result in words.

use super::NodeReport;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_wire::code::EventKind;
use rustchat_wire::status::Event;
use std::collections::BTreeMap;
use std::time::Duration;

/// Maximum number of events: the first pages of all servers in a cluster.
const MAX_EVENTS: usize = limits::NODES * limits::EVENTS_PAGE;
/// Maximum number of events kept when the whole history is requested: all that the servers store.
pub(crate) const MAX_HISTORY: usize = limits::NODES * 2 * limits::EVENTS;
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

/// An event's position in the history. Events with the same time are in the order in which they
/// must have happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Position {
    pub at_ms: u64,
    pub term: u64,
    step: u8,
    pub node_id: NodeId,
    id: u64,
}

impl TimelineEntry<'_> {
    pub(crate) fn position(&self) -> Position {
        Position {
            at_ms: self.at_ms,
            term: self.event.term,
            step: step(self.event.kind.known()),
            node_id: self.event.node_id,
            id: self.event.id,
        }
    }
}

impl Timeline {
    /// A timeline that keeps all events that the servers have.
    pub fn of_whole_past() -> Self {
        Self { whole_past: true, ..Self::default() }
    }

    /// Adds the events in a node's status; returns the new ones, oldest first.
    pub fn add_events(&mut self, row: &NodeReport) -> Vec<Event> {
        let Some(status) = row.fresh() else { return Vec::new() };
        self.measure(status.node_id, row);
        let mut new = Vec::new();
        for event in &status.events {
            if self.events.insert((event.node_id, event.id), event.clone()).is_none() {
                new.push(event.clone());
            }
        }
        self.drop_oldest();
        new
    }

    /// ID of the newest event received from a node; the next request asks for later ones.
    pub fn last_id(&self, node_id: NodeId) -> Option<u64> {
        let all = self.events.range((node_id, 0)..=(node_id, u64::MAX));
        all.last().map(|((_, id), _)| *id)
    }

    /// The time of an event by the local clock.
    pub fn at_ms(&self, event: &Event) -> u64 {
        let clock = self.clocks.get(&event.node_id);
        // A difference within the measurement error is ignored: nodes on one machine share a clock.
        let skew =
            clock.filter(|c| c.skew_ms.unsigned_abs() > c.uncertainty_ms).map_or(0, |c| c.skew_ms);
        event.at_ms.saturating_add_signed(skew.saturating_neg())
    }

    /// An event with its time by the local clock.
    pub fn entry<'a>(&self, event: &'a Event) -> TimelineEntry<'a> {
        TimelineEntry { at_ms: self.at_ms(event), event }
    }

    /// The events of one node after the other, each node's in the order of their IDs.
    pub(crate) fn by_node(&self) -> impl Iterator<Item = TimelineEntry<'_>> {
        self.events.values().map(|event| self.entry(event))
    }

    /// All events, oldest first.
    pub fn entries(&self) -> Vec<TimelineEntry<'_>> {
        let mut all: Vec<_> = self.by_node().collect();
        all.sort_by_key(TimelineEntry::position);
        all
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
    let index = ORDER.iter().position(|step| Some(*step) == kind).unwrap_or(ORDER.len());
    u8::try_from(index).unwrap_or(u8::MAX)
}
