//! Describes events in words, for `dash` and exports. Each text continues "server 2 …".

use super::event_text::time;
use super::timeline::{Timeline, TimelineEntry};
use rustchat_chat::ids::NodeId;
use rustchat_wire::code::{Cause, EventKind};
use rustchat_wire::status::Event;
use std::collections::BTreeMap;

/// Number of the newest events in which the reason for a missing leader is looked for.
const RECENT_EVENTS: usize = 256;

/// How a line is emphasized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineTone {
    /// Neutral information.
    Plain,
    /// There is a leader.
    Good,
    /// Something that needs attention.
    Bad,
}

/// A line of the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventLine {
    /// In milliseconds of UNIX time, by the local clock.
    pub at_ms: u64,
    /// The term; 0 if there is none.
    pub term: u64,
    /// ID of the node that the line is about.
    pub node_id: NodeId,
    /// The node's action: "was elected".
    pub text: String,
    pub tone: LineTone,
}

/// A node's answer to a request for its vote or pre-vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Answer {
    Agreed,
    Refused(Option<Cause>),
    Silent,
}

impl Answer {
    pub(crate) fn of(event: &Event) -> Self {
        match event.cause.known() {
            _ if event.granted == Some(true) => Self::Agreed,
            Some(Cause::NotAnswered) => Self::Silent,
            cause => Self::Refused(cause),
        }
    }

    const fn words(self, is_plural: bool) -> &'static str {
        match (self, is_plural) {
            (Self::Agreed, _) => "agreed",
            (Self::Silent, _) => "did not answer",
            (Self::Refused(Some(Cause::LogBehind)), false) => "refused, its log is newer",
            (Self::Refused(Some(Cause::LogBehind)), true) => "refused, their logs are newer",
            (Self::Refused(Some(Cause::TermBehind)), false) => "refused, its term is newer",
            (Self::Refused(Some(Cause::TermBehind)), true) => "refused, their terms are newer",
            (Self::Refused(Some(Cause::LeaderAlive)), _) => "refused, there is still a leader",
            (Self::Refused(Some(Cause::AlreadyVoted)), _) => "had voted for another",
            (Self::Refused(_), _) => "refused",
        }
    }
}

/// Describes one event.
pub fn line(TimelineEntry { at_ms, event }: TimelineEntry<'_>) -> EventLine {
    let tone = match event.kind.known() {
        Some(EventKind::Elected) => LineTone::Good,
        Some(EventKind::NewLeader) if is_about_itself(event) => LineTone::Good,
        Some(EventKind::Storage) if event.granted == Some(true) => LineTone::Plain,
        Some(
            EventKind::LostLeader
            | EventKind::SteppedDown
            | EventKind::Storage
            | EventKind::Stopping,
        ) => LineTone::Bad,
        _ if event.granted == Some(false) => LineTone::Bad,
        _ => LineTone::Plain,
    };
    EventLine { at_ms, term: event.term, node_id: event.node_id, text: words(event), tone }
}

/// Whether the other server in the event is the reporting one: a leader that loses or regains its
/// majority.
pub(crate) fn is_about_itself(event: &Event) -> bool {
    event.peer == Some(event.node_id)
}

fn words(event: &Event) -> String {
    let peer = event.peer.map_or_else(|| "another".to_owned(), |id| format!("server {id}"));
    let again = if event.same_leader { " again" } else { "" };
    match event.kind.known() {
        Some(EventKind::Timeout) => "began to campaign".to_owned(),
        Some(EventKind::PreVoteRequested) => format!("asked {peer} for a pre-vote"),
        Some(EventKind::VoteRequested) => format!("asked {peer} for a vote"),
        Some(EventKind::PreVoteAnswered) => received(event, "pre-vote", &peer),
        Some(EventKind::VoteAnswered) => received(event, "vote", &peer),
        Some(EventKind::PreVoted) => given(event, "pre-vote", &peer),
        Some(EventKind::Voted) => given(event, "vote", &peer),
        Some(EventKind::Elected) => elected(event, None),
        Some(EventKind::SteppedDown) => format!("stopped leading{}", reason(event, "it")),
        Some(EventKind::NewLeader) if is_about_itself(event) => {
            format!("led again{}", after(event, "a majority"))
        }
        Some(EventKind::NewLeader) => {
            format!("followed {peer}{again}{}", after(event, "a leader"))
        }
        Some(EventKind::LostLeader) if is_about_itself(event) => {
            format!("could no longer lead{}", reason(event, "it"))
        }
        Some(EventKind::LostLeader) => format!("lost the leader{}", reason(event, &peer)),
        Some(EventKind::Started) => "started".to_owned(),
        _ if event.text.is_empty() => format!("reported: {}", event.kind),
        _ => format!("reported: {}", event.text),
    }
}

/// Why a leadership ended, after a colon.
fn reason(event: &Event, leader: &str) -> String {
    match event.cause.known() {
        Some(Cause::Timeout) => format!(": {leader} fell silent"),
        Some(Cause::ConnectionLost) => format!(": the connection to {leader} broke"),
        Some(Cause::Transfer | Cause::Operator) => format!(": {leader} handed over"),
        Some(Cause::LeaderStopped) => format!(": {leader} was stopped"),
        Some(Cause::QuorumAckLost) => format!(": no majority answered {leader}"),
        Some(Cause::SlowLeader) => format!(": {leader} committed too slowly"),
        Some(Cause::NewerTerm) => ": a newer term had begun".to_owned(),
        Some(_) => String::new(),
        None if event.cause.is_empty() => String::new(),
        None => format!(": {}", event.cause),
    }
}

fn after(event: &Event, missing: &str) -> String {
    event.took_ms.map_or_else(String::new, |ms| format!(", after {} without {missing}", time(ms)))
}

fn took(ms: Option<u64>) -> String {
    ms.map_or_else(String::new, |ms| format!(" in {}", time(ms)))
}

fn received(event: &Event, vote: &str, peer: &str) -> String {
    match Answer::of(event) {
        Answer::Agreed => format!("got a {vote} from {peer}{}", took(event.took_ms)),
        answer => format!("got no {vote}: {peer} {}", answer.words(false)),
    }
}

fn given(event: &Event, vote: &str, peer: &str) -> String {
    format!("was asked for a {vote} by {peer} and {}", Answer::of(event).words(false))
}

/// `attempt_ms` is the time since the winner first asked for votes, if that is known.
pub(crate) fn elected(event: &Event, attempt_ms: Option<u64>) -> String {
    format!("was elected{}{}", took(attempt_ms), after(event, "a leader"))
}

/// An attempt to be elected: "asked for votes; servers 2 and 3 agreed; server 1 did not answer".
pub(crate) fn attempt(answers: &BTreeMap<NodeId, Answer>) -> String {
    let mut voters: BTreeMap<Answer, Vec<String>> = BTreeMap::new();
    for (node_id, answer) in answers {
        voters.entry(*answer).or_default().push(node_id.to_string());
    }
    let mut text = "asked for votes".to_owned();
    for (answer, mut ids) in voters {
        let last = ids.pop().unwrap_or_default();
        text += &if ids.is_empty() {
            format!("; server {last} {}", answer.words(false))
        } else {
            format!("; servers {} and {last} {}", ids.join(", "), answer.words(true))
        };
    }
    text
}

/// Why the latest attempts had no winner; `None` if there was one, or the events show no reason.
pub fn why_no_leader(timeline: &Timeline) -> Option<&'static str> {
    let entries = timeline.entries();
    let newest = entries.iter().rev().take(RECENT_EVENTS).map(|entry| entry.event);
    let leaderless = newest
        .take_while(|event| event.kind != EventKind::Elected && event.kind != EventKind::NewLeader);
    let causes: Vec<Cause> = leaderless.filter_map(|event| event.cause.known()).collect();
    let reasons = [
        (Cause::AlreadyVoted, "votes are split"),
        (Cause::LeaderAlive, "a server is still connected to the old leader: partial partition"),
        (Cause::LogBehind, "the candidate's log is behind"),
        (Cause::NotAnswered, "a voter does not answer"),
    ];
    reasons.into_iter().find(|(cause, _)| causes.contains(cause)).map(|(_, reason)| reason)
}
