//! The cluster's history for people: a line for each attempt to be elected, and for each other
//! event. Does no I/O.
//!
//! A line never changes. The servers' events arrive at different times, those of a dead server
//! perhaps days late, so each line is made from the events of one server, once they are complete.

use super::event_words::{self, Answer, EventLine, LineTone, is_about_itself};
use super::timeline::{MAX_HISTORY, Position, Timeline, TimelineEntry};
use rustchat_chat::ids::NodeId;
use rustchat_wire::code::{Cause, EventKind};
use rustchat_wire::status::Event;
use std::collections::{BTreeMap, BTreeSet};

/// An event's time and its round trip are both rounded to milliseconds.
const ROUNDING_MS: u64 = 2;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Story {
    lines: BTreeMap<Position, EventLine>,
    /// The lines that tell how the servers answered an attempt.
    answered: BTreeSet<Position>,
    /// ID of the last event of each server.
    last_ids: BTreeMap<NodeId, u64>,
    /// The last attempt of each server, until it has a leader.
    attempts: BTreeMap<NodeId, Attempt>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Round {
    PreVote,
    Vote,
}

/// A round of pre-votes, and the round of votes that follows if a majority agrees. A failed
/// pre-vote does not raise the term, so one server may make many attempts in a term.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Attempt {
    /// Of the first request.
    position: Position,
    /// The time of the first request, by the server's clock.
    began_ms: u64,
    round: Round,
    /// The servers that were asked in this round.
    asked: BTreeSet<NodeId>,
    answers: BTreeMap<NodeId, Answer>,
}

impl Attempt {
    fn new(request: TimelineEntry<'_>, round: Round) -> Self {
        Self {
            position: request.position(),
            began_ms: request.event.at_ms,
            round,
            asked: BTreeSet::new(),
            answers: BTreeMap::new(),
        }
    }

    /// Adds a request. Returns false if it begins another attempt.
    fn add_request(&mut self, term: u64, round: Round, peer: NodeId) -> bool {
        match (self.round, round) {
            _ if term != self.position.term => false,
            // A request for a pre-vote may leave after a majority has granted theirs.
            (Round::Vote, Round::PreVote) => true,
            (Round::PreVote, Round::Vote) => {
                self.round = round;
                self.asked = BTreeSet::from([peer]);
                self.answers.clear();
                true
            }
            _ => self.asked.insert(peer),
        }
    }

    /// Ignores late answers to an earlier round.
    fn add_answer(&mut self, event: &Event, round: Round, peer: NodeId) {
        let asked_ms = event.at_ms.saturating_sub(event.took_ms.unwrap_or(0));
        let is_current = (event.term, round) == (self.position.term, self.round);
        if is_current && asked_ms.saturating_add(ROUNDING_MS) >= self.began_ms {
            self.answers.insert(peer, Answer::of(event));
        }
    }

    /// Whether all other voters have answered, and no round of votes will follow.
    fn is_over(&self, voters: usize) -> bool {
        let votes = 1 + self.answers.values().filter(|answer| **answer == Answer::Agreed).count();
        let goes_on = self.round == Round::PreVote && votes > voters / 2;
        self.answers.len() >= self.asked.len().max(voters.saturating_sub(1)) && !goes_on
    }

    fn line(&self) -> EventLine {
        let Position { at_ms, term, node_id, .. } = self.position;
        let text = event_words::attempt(&self.answers);
        EventLine { at_ms, term, node_id, text, tone: LineTone::Plain }
    }
}

impl Story {
    /// The story of all events in a timeline, in a cluster that has this many voters now.
    pub fn of(timeline: &Timeline, voters: u32) -> Self {
        let mut story = Self::default();
        story.add(timeline.by_node(), voters);
        story
    }

    /// Adds new events, those of each server in the order of their IDs.
    pub fn add<'a>(&mut self, entries: impl IntoIterator<Item = TimelineEntry<'a>>, voters: u32) {
        let mut reporters = BTreeSet::new();
        for entry in entries {
            let node_id = entry.event.node_id;
            if self.last_ids.get(&node_id).is_none_or(|last| *last < entry.event.id) {
                self.last_ids.insert(node_id, entry.event.id);
                self.add_event(entry);
                reporters.insert(node_id);
            }
        }
        // After a failed attempt, a server may have no further event for a long time.
        for node_id in reporters {
            if self.attempts.get(&node_id).is_some_and(|last| last.is_over(voters as usize)) {
                self.tell_attempt(node_id);
            }
        }
        while self.lines.len() > MAX_HISTORY {
            if let Some((oldest, _)) = self.lines.pop_first() {
                self.answered.remove(&oldest);
            }
        }
    }

    /// The lines, oldest first.
    pub fn lines(&self) -> impl DoubleEndedIterator<Item = &EventLine> {
        self.lines.values()
    }

    /// The lines without those about votes.
    pub fn outcomes(&self) -> impl Iterator<Item = &EventLine> {
        self.lines.iter().filter(|(at, _)| !self.answered.contains(at)).map(|(_, line)| line)
    }

    fn add_event(&mut self, entry: TimelineEntry<'_>) {
        let event = entry.event;
        let mut line = event_words::line(entry);
        match event.kind.known() {
            Some(EventKind::PreVoteRequested) => return self.add_request(entry, Round::PreVote),
            Some(EventKind::VoteRequested) => return self.add_request(entry, Round::Vote),
            Some(EventKind::PreVoteAnswered) => return self.add_answer(event, Round::PreVote),
            Some(EventKind::VoteAnswered) => return self.add_answer(event, Round::Vote),
            // The candidate's attempt tells these.
            Some(EventKind::Timeout | EventKind::PreVoted | EventKind::Voted) => return,
            // With another cause the server also reports that it has stepped down.
            Some(EventKind::LostLeader)
                if is_about_itself(event) && event.cause != Cause::QuorumAckLost =>
            {
                return;
            }
            Some(EventKind::Elected) => {
                let attempt = self.end_attempt(event.node_id);
                let won = attempt.filter(|attempt| attempt.position.term == event.term);
                let took_ms = won.map(|attempt| event.at_ms.saturating_sub(attempt.began_ms));
                line.text = event_words::elected(event, took_ms);
            }
            Some(
                EventKind::NewLeader
                | EventKind::Started
                | EventKind::Stopping
                | EventKind::Storage,
            ) => {
                self.end_attempt(event.node_id);
            }
            _ => {}
        }
        self.lines.insert(entry.position(), line);
    }

    fn add_request(&mut self, entry: TimelineEntry<'_>, round: Round) {
        let event = entry.event;
        let Some(peer) = event.peer else { return };
        let last = self.attempts.get_mut(&event.node_id);
        if !last.is_some_and(|attempt| attempt.add_request(event.term, round, peer)) {
            self.end_attempt(event.node_id);
            let mut attempt = Attempt::new(entry, round);
            attempt.asked.insert(peer);
            self.attempts.insert(event.node_id, attempt);
        }
    }

    fn add_answer(&mut self, event: &Event, round: Round) {
        if let Some(attempt) = self.attempts.get_mut(&event.node_id)
            && let Some(peer) = event.peer
        {
            attempt.add_answer(event, round, peer);
        }
    }

    /// Adds the line for a server's last attempt, unless it has one.
    fn tell_attempt(&mut self, node_id: NodeId) {
        if let Some(attempt) = self.attempts.get(&node_id) {
            self.lines.entry(attempt.position).or_insert_with(|| attempt.line());
            self.answered.insert(attempt.position);
        }
    }

    fn end_attempt(&mut self, node_id: NodeId) -> Option<Attempt> {
        self.tell_attempt(node_id);
        self.attempts.remove(&node_id)
    }
}
