//! The lines of `rustchat events`, which have the events' codes and stay the same for scripts, and
//! the formats of times. [`super::event_words`] describes events for people.

use rustchat_wire::code::{Cause, EventKind};
use rustchat_wire::status::Event;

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

/// The text of an event, without time, term and node.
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

/// Formats a duration in milliseconds: `12ms`, `1.6s`, `3m`, `2h`, `5d`.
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
pub fn clock(ms: u64) -> String {
    let day = ms % 86_400_000;
    let h = day / 3_600_000;
    let m = day / 60_000 % 60;
    let s = day / 1000 % 60;
    format!("{h:02}:{m:02}:{s:02}.{:03}", day % 1000)
}
