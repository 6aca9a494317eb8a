//! Describes events and elections in text, one line each, for `dash` and `events`.

use super::timeline::{Candidate, Election, Timeline, VoteReply, Winner};
use rustchat_chat::ids::NodeId;
use rustchat_wire::code::{Cause, EventKind};
use rustchat_wire::status::Event;
use std::collections::{BTreeMap, BTreeSet};

/// How a line is emphasized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineTone {
    /// Neutral information.
    Plain,
    /// A leader was elected.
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
    pub text: String,
    pub tone: LineTone,
}

/// The groups of events that can be selected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Group {
    /// Leaders and elections.
    Election,
    /// Membership, and starts and stops of servers.
    Member,
    /// Disks and databases.
    Disk,
    /// Links to other clusters.
    Link,
    /// Admin commands, logins and refusals.
    Audit,
}

impl Group {
    #[must_use]
    pub const fn of(kind: EventKind) -> Self {
        match kind {
            EventKind::Timeout
            | EventKind::PreVoteRequested
            | EventKind::PreVoteAnswered
            | EventKind::PreVoted
            | EventKind::VoteRequested
            | EventKind::VoteAnswered
            | EventKind::Voted
            | EventKind::Elected
            | EventKind::SteppedDown
            | EventKind::NewLeader
            | EventKind::LostLeader
            | EventKind::Transfer => Self::Election,
            EventKind::Member | EventKind::Drain | EventKind::Started | EventKind::Stopping => {
                Self::Member
            }
            EventKind::Storage | EventKind::Disk => Self::Disk,
            EventKind::Link => Self::Link,
            EventKind::Admin | EventKind::Login | EventKind::Refused => Self::Audit,
        }
    }
}

/// The history for people, newest first. The events of each election are combined into a few lines.
/// `voters` is the number of voters, if known.
#[must_use]
pub fn lines(timeline: &Timeline, voters: Option<u32>) -> Vec<EventLine> {
    let elections = timeline.elections();
    let mut lines: Vec<_> = elections.iter().flat_map(|e| election(e, voters)).collect();
    let loss_times: BTreeSet<u64> =
        elections.iter().flat_map(|e| &e.losses).map(|l| l.at_ms).collect();
    for entry in timeline.entries() {
        let alone = match entry.event.kind.known() {
            // A lost leader is shown on its own unless it is part of an election.
            Some(EventKind::LostLeader) => {
                loss_times.iter().all(|at| entry.at_ms.abs_diff(*at) > 5000)
            }
            Some(EventKind::SteppedDown | EventKind::Transfer) => true,
            Some(EventKind::NewLeader) => entry.event.same_leader,
            kind => kind.map(Group::of) != Some(Group::Election),
        };
        if alone {
            lines.push(event(entry.event, entry.at_ms));
        }
    }
    // The sort is stable, so lines with the same time keep their order.
    lines.sort_by_key(|line| line.at_ms);
    lines.reverse();
    lines
}

/// The history with one line for each event, newest first.
#[must_use]
pub fn all(timeline: &Timeline) -> Vec<EventLine> {
    let entries = timeline.entries();
    entries.into_iter().rev().map(|entry| event(entry.event, entry.at_ms)).collect()
}

/// Describes one event; `at_ms` is its time by the local clock.
#[must_use]
pub fn event(e: &Event, at_ms: u64) -> EventLine {
    let tone = match e.kind.known() {
        Some(EventKind::Elected) => LineTone::Good,
        Some(
            EventKind::LostLeader
            | EventKind::SteppedDown
            | EventKind::Storage
            | EventKind::Stopping,
        ) => LineTone::Bad,
        _ if e.granted == Some(false) => LineTone::Bad,
        _ => LineTone::Plain,
    };
    EventLine { at_ms, term: e.term, node_id: e.node_id(), text: event_text(e), tone }
}

/// The text of an event, without time, term and node.
#[must_use]
pub fn event_text(e: &Event) -> String {
    let peer = e.peer.map_or_else(|| "another".to_owned(), |node_id| format!("n{node_id}"));
    let cause = if e.cause.is_empty() { "refused" } else { e.cause.as_str() };
    let because = if e.cause.is_empty() { String::new() } else { format!(": {}", e.cause) };
    let after = e.took_ms.map_or_else(String::new, |ms| format!(", leaderless {}", time(ms)));
    let took = e.took_ms.map_or_else(String::new, |ms| format!(" in {}", time(ms)));
    let yes = e.granted == Some(true);
    let answer = match e.cause.known() {
        _ if yes => format!("yes{took}"),
        Some(Cause::NotAnswered) => "it does not answer".to_owned(),
        _ => format!("no, {cause}"),
    };
    match e.kind.known() {
        Some(EventKind::Timeout) => format!("campaigns{because}"),
        Some(EventKind::PreVoteRequested) => {
            format!("PRECANDIDATE, asks {peer} for a pre-vote")
        }
        Some(EventKind::PreVoteAnswered) => format!("pre-vote of {peer}: {answer}"),
        Some(EventKind::PreVoted) if yes => format!("pre-vote for {peer}: yes"),
        Some(EventKind::PreVoted) => format!("pre-vote for {peer}: no, {cause}"),
        Some(EventKind::VoteRequested) => format!("CANDIDATE, asks {peer} for its vote"),
        Some(EventKind::VoteAnswered) => format!("vote of {peer}: {answer}"),
        Some(EventKind::Voted) if yes => format!("votes for {peer}"),
        Some(EventKind::Voted) => format!("no vote for {peer}: {cause}"),
        Some(EventKind::Elected) => format!("LEADER{because}{after}"),
        Some(EventKind::SteppedDown) => format!("no longer leads{because}"),
        Some(EventKind::NewLeader) => format!("follows {peer}{after}"),
        Some(EventKind::LostLeader) => format!("lost {peer}{because}; {}", e.text),
        _ if e.text.is_empty() => e.kind.to_string(),
        _ => e.text.clone(),
    }
}

/// Describes an election in a few lines, oldest first.
fn election(e: &Election, voters: Option<u32>) -> Vec<EventLine> {
    let line = |at_ms, node_id, text, tone| EventLine { at_ms, term: e.term, node_id, text, tone };
    let mut lines = Vec::new();
    for loss in &e.losses {
        let leader =
            loss.leader.map_or_else(|| "the leader".to_owned(), |node_id| format!("n{node_id}"));
        let first = loss.by.iter().next().copied().unwrap_or_default();
        let others: Vec<_> = loss.by.iter().skip(1).map(|node_id| format!("n{node_id}")).collect();
        let others = if others.is_empty() {
            String::new()
        } else {
            format!(" (so did {})", others.join(" "))
        };
        let text = format!("lost {leader}: {}{others}", loss.cause);
        lines.push(EventLine {
            term: e.term.saturating_sub(1),
            ..line(loss.at_ms, first, text, LineTone::Bad)
        });
    }
    for c in e.candidates.iter().filter(|c| c.took_part()) {
        let role = if c.prevoted { "PRECANDIDATE" } else { "campaigns" };
        let cause = if c.cause.is_empty() { "cause unknown" } else { c.cause.as_str() };
        let asked = answers(": ", &c.prevotes);
        lines.push(line(c.at_ms, c.node_id, format!("{role} ({cause}){asked}"), LineTone::Plain));
        if let Some(at) = c.asked_ms {
            let text = format!("CANDIDATE, votes for itself{}", answers("; ", &c.votes));
            lines.push(line(at, c.node_id, text, LineTone::Plain));
        }
    }
    if let Some(Winner { node_id, at_ms: at }) = e.winner {
        lines.push(line(at, node_id, won(e, at, voters), LineTone::Good));
    } else if let Some(last) = e.candidates.last().filter(|c| c.asked_ms.is_some()) {
        let text = format!("no majority yet: {}", votes(last, voters));
        lines.push(line(last.asked_ms.unwrap_or(last.at_ms), last.node_id, text, LineTone::Bad));
    }
    lines
}

fn won(e: &Election, at: u64, voters: Option<u32>) -> String {
    let mut text = "LEADER".to_owned();
    if let Some(c) = e.won_by() {
        text += &format!(", {} in {}", votes(c, voters), time(at.saturating_sub(c.at_ms)));
    }
    if let Some(ms) = e.leaderless_ms {
        text += &format!(", leaderless {}", time(ms));
    }
    text
}

/// The number of votes for a candidate, including its own.
fn votes(c: &Candidate, voters: Option<u32>) -> String {
    let votes = c.votes.values().filter(|a| a.granted).count() + 1;
    voters.map_or_else(|| format!("{votes} votes"), |all| format!("{votes} of {all} votes"))
}

/// The answers to a candidate, grouped: `yes n3; silent n1`.
fn answers(before: &str, all: &BTreeMap<NodeId, VoteReply>) -> String {
    let mut voters_by_answer: BTreeMap<(u8, String), Vec<String>> = BTreeMap::new();
    for (node_id, a) in all {
        let word = match a.cause.known() {
            _ if a.granted => (0, "yes".to_owned()),
            Some(Cause::NotAnswered) => (2, "silent".to_owned()),
            _ if a.cause.is_empty() => (1, "no".to_owned()),
            _ => (1, format!("no ({})", a.cause)),
        };
        voters_by_answer.entry(word).or_default().push(format!("n{node_id}"));
    }
    let parts = voters_by_answer.iter().map(|((_, word), who)| format!("{word} {}", who.join(" ")));
    let text = parts.collect::<Vec<_>>().join("; ");
    if text.is_empty() { text } else { format!("{before}{text}") }
}

/// Why the latest elections had no winner, as far as the events show; `None` if there was a winner
/// or the reason is unknown.
#[must_use]
pub fn why_no_leader(timeline: &Timeline) -> Option<String> {
    let mut elections = timeline.elections();
    elections.reverse();
    let open: Vec<_> = elections.iter().take_while(|e| e.winner.is_none()).take(8).collect();
    let refused = |c: &Candidate, cause: Cause| {
        c.prevotes.values().chain(c.votes.values()).any(|a| !a.granted && a.cause == cause)
    };
    let any = |cause| open.iter().flat_map(|e| &e.candidates).any(|c| refused(c, cause));
    let split = open.iter().filter(|e| e.candidates.len() > 1).count();
    if split > 0 || any(Cause::AlreadyVoted) {
        Some(format!("votes are split ({} elections)", open.len()))
    } else if any(Cause::LeaderAlive) {
        Some("a server is still connected to the old leader: partial partition".to_owned())
    } else if any(Cause::LogBehind) {
        Some("the candidate's log is behind".to_owned())
    } else if any(Cause::NotAnswered) {
        Some("a voter does not answer".to_owned())
    } else {
        None
    }
}

/// Formats a duration in milliseconds: `12ms`, `1.6s`, `3m`, `2h`, `5d`.
#[must_use]
pub fn time(ms: u64) -> String {
    match ms {
        0..1000 => format!("{ms}ms"),
        1000..100_000 => format!("{}.{}s", ms / 1000, ms % 1000 / 100),
        100_000..5_400_000 => format!("{}m", ms / 60_000),
        5_400_000..172_800_000 => format!("{}h", ms / 3_600_000),
        _ => format!("{}d", ms / 86_400_000),
    }
}

/// The time of day in UTC, with milliseconds.
#[must_use]
pub fn clock(ms: u64) -> String {
    let day = ms % 86_400_000;
    let h = day / 3_600_000;
    let m = day / 60_000 % 60;
    let s = day / 1000 % 60;
    format!("{h:02}:{m:02}:{s:02}.{:03}", day % 1000)
}
