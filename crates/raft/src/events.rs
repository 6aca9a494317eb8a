//! The node's history of elections and other events. It is recorded where requests and answers
//! pass, because openraft's metrics skip states. A bounded part of it stays in memory, and in files
//! that outlive the process.

use super::event_files::{EventFiles, is_detail};
use super::node_status::ElectionCauses;
use super::timing::millis;
use parking_lot::Mutex;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_os::clock::now_ms;
use rustchat_wire::code::{Cause, Code, EventKind};
use rustchat_wire::raft::{AskVote, VoteAnswer};
use rustchat_wire::status::Event;
use std::collections::VecDeque;
use std::path::Path;
use std::time::Duration;

#[derive(Debug, Default)]
pub(super) struct Events {
    log: Mutex<EventLog>,
    files: Option<EventFiles>,
}

#[derive(Debug, Default)]
struct EventLog {
    node_id: NodeId,
    /// Ordinary events, and separately the requests and answers of elections, which may be many and
    /// must not push out the rest.
    rings: [VecDeque<Event>; 2],
    last_id: u64,
    /// The newest term that this node campaigned for, and why.
    campaign: Option<(u64, Cause)>,
    /// The newest term in which this node asked for votes.
    asked: u64,
    causes: ElectionCauses,
}

#[derive(Debug)]
pub(super) struct EventBuilder {
    event: Event,
    kind: EventKind,
    /// The log line has it more exactly than the event.
    took: Option<Duration>,
}

impl EventBuilder {
    /// An event in `term`, dated when it is recorded.
    pub(super) fn new(term: u64, kind: EventKind) -> Self {
        Self { event: Event { term, ..Event::default() }, kind, took: None }
    }

    /// Sets the node ID of the other server.
    pub(super) const fn peer(mut self, node_id: NodeId) -> Self {
        self.event.peer = Some(node_id);
        self
    }

    pub(super) const fn granted(mut self, granted: bool) -> Self {
        self.event.granted = Some(granted);
        self
    }

    pub(super) fn cause(mut self, cause: Option<Cause>) -> Self {
        self.event.cause = cause.map(Code::from).unwrap_or_default();
        self
    }

    pub(super) const fn took(mut self, took: Option<Duration>) -> Self {
        self.took = took;
        self
    }

    /// Marks the event as the return of the same leader after a silence.
    pub(super) const fn same_leader(mut self) -> Self {
        self.event.same_leader = true;
        self
    }

    /// Whether the event announces a new leader.
    pub(super) const fn is_new_leader(&self) -> bool {
        matches!(self.kind, EventKind::Elected | EventKind::NewLeader)
    }

    pub(super) fn text(mut self, text: impl Into<String>) -> Self {
        self.event.text = text.into();
        self
    }
}

impl Events {
    /// Loads the history in `dir` and continues it there. Without `dir` it stays in memory only.
    pub(super) fn new(node_id: NodeId, dir: Option<&Path>) -> Self {
        let mut log = EventLog { node_id, ..EventLog::default() };
        for event in dir.into_iter().flat_map(|dir| EventFiles::read(node_id, dir, now_ms())) {
            log.last_id = log.last_id.max(event.id);
            log.push(event);
        }
        Self { log: Mutex::new(log), files: dir.and_then(EventFiles::open) }
    }

    /// Records an event that happens now. Drops the oldest one if there are too many.
    pub(super) fn record(&self, builder: EventBuilder) {
        self.add(&mut self.log.lock(), builder);
    }

    fn add(&self, log: &mut EventLog, builder: EventBuilder) {
        let event = log.dated(builder);
        if let Some(files) = &self.files {
            files.write(&event);
        }
        log.push(event);
    }

    /// Waits until all recorded events are written to disk, up to a timeout.
    pub(super) async fn written(&self) {
        if let Some(files) = &self.files {
            files.written().await;
        }
    }

    /// Records that this node campaigns for `term`: once per term until there is a leader, with the
    /// first cause that is reported.
    pub(super) fn campaign(&self, term: u64, cause: Cause, text: &str) {
        let mut log = self.log.lock();
        if log.campaign.is_none_or(|(last, _)| last < term) {
            log.campaign = Some((term, cause));
            self.add(
                &mut log,
                EventBuilder::new(term, EventKind::Timeout).cause(Some(cause)).text(text),
            );
        }
    }

    /// Why this node campaigned for `term`; `None` if it did not.
    pub(super) fn campaigned(&self, term: u64) -> Option<Cause> {
        self.log.lock().campaign.filter(|(last, _)| *last == term).map(|(_, cause)| cause)
    }

    /// Ends the campaign, because there is a leader. The next campaign is a new event, whatever its
    /// term.
    pub(super) fn end_campaign(&self) {
        self.log.lock().campaign = None;
    }

    /// Counts an election, once per term: this node asks for votes, or has won as the only voter.
    pub(super) fn asks_for_votes(&self, term: u64) {
        let mut log = self.log.lock();
        if log.asked < term {
            log.asked = term;
            let cause = log.campaign.filter(|(last, _)| *last == term).map(|(_, cause)| cause);
            *log.causes.started.entry(cause.unwrap_or(Cause::Timeout)).or_default() += 1;
        }
    }

    /// Counts a pre-vote that was refused to this node.
    pub(super) fn refused(&self, cause: Cause) {
        *self.log.lock().causes.refused.entry(cause).or_default() += 1;
    }

    pub(super) fn causes(&self) -> ElectionCauses {
        self.log.lock().causes.clone()
    }

    /// All events, oldest first.
    pub(super) fn all(&self) -> Vec<Event> {
        let mut all: Vec<_> = self.log.lock().rings.iter().flatten().cloned().collect();
        all.sort_by_key(|event| event.id);
        all
    }

    /// A page of the events after the one with this ID, oldest first. 0 returns the newest page.
    pub(super) fn after(&self, id: u64) -> Vec<Event> {
        let mut all = self.all();
        let first = match id {
            0 => all.len().saturating_sub(limits::EVENTS_PAGE),
            id => all.partition_point(|event| event.id <= id),
        };
        all.drain(..first);
        all.truncate(limits::EVENTS_PAGE);
        all
    }
}

impl EventLog {
    fn dated(&mut self, builder: EventBuilder) -> Event {
        let at_ms = now_ms();
        // Taken from the clock, so that IDs rise across restarts; this allows a thousand per
        // millisecond.
        self.last_id = (at_ms * 1000).max(self.last_id + 1);
        let EventBuilder { event, kind, took } = builder;
        let Event { term, peer, cause, text, .. } = &event;
        let peer = peer.map(|node_id| node_id.0);
        let cause = cause.known().map(Cause::code);
        let took_s = took.map(|took| took.as_secs_f64());
        if kind.is_detail() {
            tracing::debug!(term, ?kind, peer, cause, took_s, "{text}");
        } else {
            tracing::info!(term, ?kind, peer, cause, took_s, "{text}");
        }
        Event {
            id: self.last_id,
            at_ms,
            node_id: self.node_id,
            kind: kind.into(),
            took_ms: took.map(millis),
            ..event
        }
    }

    fn push(&mut self, event: Event) {
        let ring = &mut self.rings[usize::from(is_detail(&event))];
        if ring.len() >= limits::EVENTS {
            ring.pop_front();
        }
        ring.push_back(event);
    }
}

/// Why a vote was refused, as far as the answer shows; `None` if it was granted.
pub(super) fn refusal_cause(ask: &AskVote, answer: &VoteAnswer) -> Option<Cause> {
    if answer.granted {
        None
    } else if answer.last > ask.last {
        Some(Cause::LogBehind)
    } else if answer.vote.term > ask.vote.term {
        Some(Cause::TermBehind)
    } else if answer.vote.committed {
        Some(Cause::LeaderAlive)
    } else if answer.vote.term == ask.vote.term && answer.vote.node != ask.vote.node {
        Some(Cause::AlreadyVoted)
    } else {
        Some(Cause::Refused)
    }
}

/// Describes a refusal in words.
pub(super) const fn refusal_text(refusal: Option<Cause>) -> &'static str {
    match refusal {
        None => "granted",
        Some(Cause::LogBehind) => "refused: the candidate's log is behind",
        Some(Cause::TermBehind) => "refused: the candidate's term is behind",
        Some(Cause::LeaderAlive) => "refused: a leader is alive",
        Some(Cause::AlreadyVoted) => "refused: voted for another in this term",
        Some(_) => "refused",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::{LogIndex, RaftId};
    use rustchat_wire::record::{LogId, Vote};
    use std::collections::BTreeMap;

    #[test]
    fn the_ring_is_bounded_and_keeps_the_newest() {
        let events = Events::default();
        events.record(EventBuilder::new(0, EventKind::Elected));
        let last = 2 * limits::EVENTS as u64;
        for term in 1..=last {
            events.record(EventBuilder::new(term, EventKind::PreVoted));
        }
        let all = events.all();
        assert_eq!(all.len(), limits::EVENTS + 1);
        assert_eq!(all[0].kind, EventKind::Elected, "details evict only details");
        assert_eq!(all.last().map(|e| e.term), Some(last));
        assert!(all.iter().zip(&all[1..]).all(|(a, b)| a.id < b.id), "ids rise");
    }

    #[test]
    fn events_are_returned_in_pages_and_the_newest_by_default() {
        let events = Events::default();
        for term in 0..3 * limits::EVENTS_PAGE as u64 / 2 {
            events.record(EventBuilder::new(term, EventKind::Timeout));
        }
        let all = events.all();
        let newest = events.after(0);
        assert_eq!(newest, all[all.len() - limits::EVENTS_PAGE..]);
        let mut paged = events.after(1);
        while let Some(last) = events.after(paged[paged.len() - 1].id).last() {
            let page = events.after(paged[paged.len() - 1].id);
            assert_eq!(page.last(), Some(last));
            paged.extend(page);
        }
        assert_eq!(paged, all);
    }

    #[tokio::test]
    async fn the_history_outlives_the_process() {
        let dir = tempfile::tempdir().unwrap();
        let events = Events::new(NodeId(1), Some(dir.path()));
        for kind in EventKind::ALL {
            let builder = EventBuilder::new(7, kind)
                .peer(NodeId(2))
                .granted(true)
                .cause(Some(Cause::Transfer));
            let builder = builder.took(Some(Duration::from_millis(1600))).same_leader();
            events.record(builder.text("it \"said\"\nso"));
        }
        events.written().await;
        let before = events.all();
        drop(events);
        let events = Events::new(NodeId(1), Some(dir.path()));
        assert_eq!(events.all(), before);
        events.record(EventBuilder::new(8, EventKind::Started));
        assert!(events.all().last().unwrap().id > before.last().unwrap().id);
    }

    #[test]
    fn a_campaign_is_recorded_once_and_counted_once() {
        let events = Events::default();
        events.campaign(5, Cause::ConnectionLost, "");
        events.campaign(5, Cause::Timeout, "");
        events.asks_for_votes(5);
        events.asks_for_votes(5);
        events.asks_for_votes(6);
        assert_eq!(events.campaigned(5), Some(Cause::ConnectionLost));
        let started = events.causes().started;
        assert_eq!(started, BTreeMap::from([(Cause::ConnectionLost, 1), (Cause::Timeout, 1)]));
        assert_eq!(events.all().len(), 1);
        // That election failed. When a later leader is lost, a campaign for the same term is a new
        // event.
        events.end_campaign();
        events.campaign(5, Cause::Timeout, "");
        assert_eq!(events.all().len(), 2);
    }

    #[test]
    fn a_refusal_says_why() {
        let vote = |term, node, committed| Vote { term, node: RaftId(node), committed };
        let id = |index| Some(LogId { term: 1, index: LogIndex(index) });
        let ask = AskVote { vote: vote(3, 1, false), last: id(5), transfer: false };
        let answer = |vote, last| VoteAnswer { vote, granted: false, last };
        let cases = [
            (answer(vote(2, 2, false), id(6)), Cause::LogBehind),
            (answer(vote(4, 2, false), id(5)), Cause::TermBehind),
            (answer(vote(2, 2, true), id(5)), Cause::LeaderAlive),
            (answer(vote(3, 2, false), id(5)), Cause::AlreadyVoted),
        ];
        for (answer, cause) in cases {
            assert_eq!(refusal_cause(&ask, &answer), Some(cause));
        }
        assert!(refusal_text(Some(Cause::LogBehind)).contains("log is behind"));
    }
}
