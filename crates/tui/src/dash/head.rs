//! The top of the dashboard: the cluster, its health, the current or last leader, and what is
//! wrong.

use super::cluster::ClusterView;
use super::figures::{StyledLine, age, one};
use super::model::Dashboard;
use crate::cells;
use crate::theme::Role;
use rustchat_chat::ids::NodeId;
use rustchat_report::judge::Verdict;
use rustchat_report::links::{LinkCondition, links};
use rustchat_report::reason::Reason;
use rustchat_report::standstill::Standstill;
use rustchat_report::{Failure, NodeReport, event_text, event_words};
use rustchat_wire::code::{self, EventKind};

/// Maximum lines for what is wrong.
const PROBLEM: usize = 3;

pub(super) fn lines(model: &Dashboard, width: usize) -> Vec<StyledLine> {
    let state = model.shown();
    let mut lines = vec![title(model, width), verdict(state)];
    lines.extend(Some(leader(state)).filter(|line| !line.is_empty()));
    let problem = if state.is_early() { String::new() } else { problem(state) };
    if !problem.is_empty() {
        let mut wrapped = cells::wrap(&problem, width.saturating_sub(2));
        if wrapped.len() > PROBLEM {
            wrapped.truncate(PROBLEM);
            if let Some(last) = wrapped.last_mut() {
                last.push('…');
            }
        }
        let role = role(state.judgement.verdict);
        lines.extend(wrapped.into_iter().map(|text| one(format!(" {text}"), role)));
    }
    lines
}

/// The theme role that colours a verdict.
const fn role(verdict: Verdict) -> Role {
    match verdict {
        Verdict::Healthy => Role::Good,
        Verdict::Degraded | Verdict::Electing => Role::Warning,
        _ => Role::Error,
    }
}

fn title(model: &Dashboard, width: usize) -> StyledLine {
    let state = model.shown();
    let status = state.any().or_else(|| state.rows.iter().find_map(|r| r.status.as_deref()));
    let cluster = status.map_or_else(String::new, |s| {
        let id: String = s.cluster.to_string().chars().take(8).collect();
        let copy = if s.is_copy { "RESTORED COPY of " } else { "" };
        format!("  {copy}{}  id {id}  gen {}  {}", s.cluster_name, s.generation, s.store)
    });
    let flags = flags(model);
    let available = width.saturating_sub(cells::width(&flags) + 15);
    let cluster = super::figures::pad(&cluster, available);
    vec![(" rustchat dash".into(), Role::Title), (cluster, Role::Dim), (flags, Role::Warning)]
}

/// Unusual modes of the dashboard, and the time.
fn flags(model: &Dashboard) -> String {
    let mut flags = String::new();
    let state = model.shown();
    if let Some(replay) = model.replay {
        let paused = if replay.paused { " paused" } else { "" };
        flags += &format!(" REPLAY {}/{}{paused}", replay.at, replay.of);
    }
    if model.frozen.is_some() {
        let ms = model.state.now_ms.saturating_sub(state.now_ms);
        flags += &format!(" FROZEN {}", age(ms));
    }
    for (set, word) in [(model.recording, " REC"), (model.admin, " ADMIN")] {
        if set {
            flags += word;
        }
    }
    let clock = event_text::clock(state.now_ms);
    format!("{flags} {} UTC", clock.get(..8).unwrap_or_default())
}

fn verdict(state: &ClusterView) -> StyledLine {
    if state.is_early() {
        return one(" ASKING", Role::Dim);
    }
    let judgement = &state.judgement;
    let mut line = one(format!(" {}", judgement.verdict.label()), role(judgement.verdict));
    if let Some(ms) = state.leaderless_ms() {
        line.push((format!("  leaderless {}", age(ms)), Role::Warning));
    }
    if let (Some(voters), Some(needed)) = (judgement.voters, judgement.needed()) {
        let live = judgement.live;
        let lose = judgement.can_lose().unwrap_or(0);
        let role = if live <= needed && voters > 1 { Role::Warning } else { Role::Text };
        let text = format!("  quorum: need {needed} of {voters}, live {live}, can lose {lose}");
        line.push((text, role));
    }
    line
}

/// The current or last leader, and how often it changed.
fn leader(state: &ClusterView) -> StyledLine {
    let mut line = StyledLine::new();
    if let Some(leader) = state.judgement.known_leader {
        let since = since(state, leader.node_id, leader.term);
        let led = since.map_or_else(String::new, |at| {
            format!(" for {}", age(state.now_ms.saturating_sub(at)))
        });
        line.push((format!(" leader n{} t{}{led}", leader.node_id, leader.term), Role::Text));
    } else if let Some((node_id, term, cause)) = last(state) {
        line.push((format!(" last leader n{node_id} t{term}{cause}"), Role::Text));
    }
    let changes = state.rows.iter().filter_map(|r| Some(r.fresh()?.elections.changes_15m)).max();
    if let Some(changes) = changes {
        let flapping = state.judgement.reasons.contains(&Reason::Flapping);
        let (word, role) = if flapping { (" FLAPPING", Role::Warning) } else { ("", Role::Dim) };
        line.push((format!("  leader changes in 15m: {changes}{word}"), role));
    }
    line
}

/// Since when this node has led without a break. It keeps its term while it has no majority.
fn since(state: &ClusterView, node_id: NodeId, term: u64) -> Option<u64> {
    let mut entries = state.timeline.entries();
    entries.retain(|entry| {
        let event = entry.event;
        let leader = match event.kind.known() {
            Some(EventKind::Elected) => Some(event.node_id),
            Some(EventKind::NewLeader) => event.peer,
            _ => None,
        };
        leader == Some(node_id) && event.term == term
    });
    let own = entries.iter().rfind(|entry| entry.event.node_id == node_id);
    own.or(entries.first()).map(|entry| entry.at_ms)
}

/// The last leader, its term, and why it stopped leading, if known.
fn last(state: &ClusterView) -> Option<(NodeId, u64, String)> {
    let reported = state.rows.iter().filter_map(|r| r.fresh()?.elections.last_leader.as_ref());
    let newest = reported.max_by_key(|last| (last.term, last.lost_at_ms));
    let reported = newest.map(|last| (last.node_id, last.term));
    let seen = state.last_leader.map(|leader| (leader.node_id, leader.term));
    let (node_id, term) = seen.into_iter().chain(reported).max_by_key(|(_, term)| *term)?;
    let cause = newest.filter(|last| (last.node_id, last.term) == (node_id, term));
    let cause = cause.map(|last| last.cause.to_string()).filter(|cause| !cause.is_empty());
    let error = || {
        let row = state.rows.iter().find(|row| row.node_id == Some(node_id))?;
        row.error.as_ref().map(|failure| failure.cause.code().to_owned())
    };
    let cause = cause.or_else(error).map_or_else(String::new, |cause| format!(" ({cause})"));
    Some((node_id, term, cause))
}

/// Says what is wrong, and what to do about it.
fn problem(state: &ClusterView) -> String {
    let judgement = &state.judgement;
    if let Some(standstill) = Standstill::of(&state.rows, judgement) {
        return format!("Cause: {}. Missing: {}.", standstill.text(judgement), missing(state));
    }
    match judgement.verdict {
        Verdict::Healthy => String::new(),
        Verdict::Degraded => match judgement.unreachable_text() {
            Some(unreachable) => format!("Working; {unreachable}. {}", degraded(state)),
            None => degraded(state),
        },
        Verdict::Stalled => format!("Messages are not being committed: {}", degraded(state)),
        Verdict::NoQuorum | Verdict::NoLeader if judgement.may_work_elsewhere(&state.rows) => {
            let advice = "They may still be working: run rustchat status at their sites";
            format!("No answer from {}. {advice}.", missing(state))
        }
        Verdict::Electing => {
            let gone = missing(state);
            let gone = if gone.is_empty() { gone } else { format!(" Missing: {gone}.") };
            format!("Enough voters answer: an election is due.{gone}")
        }
        Verdict::NoLeader => format!("Enough voters answer, but none is elected: {}.", why(state)),
        Verdict::NoQuorum => {
            let live = judgement.answered;
            let voters = judgement.voters.unwrap_or(0);
            let needed = judgement.needed().unwrap_or(0);
            let answer = if live == 1 { "answers" } else { "answer" };
            let gone = missing(state);
            format!(
                "{live} of {voters} voters {answer}, {needed} needed. Writes stop; reads are stale. \
                 Missing: {gone}. If they will not return: rustchat recover plan"
            )
        }
        Verdict::SplitView => {
            let leads = state
                .rows
                .iter()
                .filter_map(NodeReport::fresh)
                .filter(|s| s.role == code::Role::Leader);
            let all: Vec<_> = leads.map(|s| format!("n{} (t{})", s.node_id, s.term)).collect();
            let all = all.join(" and ");
            format!("{all} both lead. That must not happen: stop one, report it.")
        }
        Verdict::Unreachable => {
            format!(
                "No server answers: the cluster is down, or dash cannot reach it. {}",
                missing(state)
            )
        }
    }
}

/// The nodes that do not answer or take no part, and for how long.
fn missing(state: &ClusterView) -> String {
    let gone = state.nodes.iter().zip(&state.rows).filter_map(|(node, row)| {
        let cause = match (row.fresh(), &row.error) {
            (Some(s), _) if s.role == code::Role::Down => s.why.clone(),
            (Some(_), _) | (None, None) => return None,
            (None, Some(Failure { cause, .. })) => cause.code().to_owned(),
        };
        let ms = state.now_ms.saturating_sub(node.answered_ms);
        // A node that has never answered has no such time.
        let has_answered = row.fresh().is_none() && node.answered_ms > 0;
        let ago = if has_answered { format!(" {}", age(ms)) } else { String::new() };
        Some(format!("{} ({cause}{ago})", row.name()))
    });
    gone.collect::<Vec<_>>().join(", ")
}

/// The problems of each node, and what to do about the worst one.
fn degraded(state: &ClusterView) -> String {
    let judgement = &state.judgement;
    let gone = missing(state);
    let mut parts: Vec<String> = Vec::new();
    if !gone.is_empty() {
        parts.push(format!("Missing: {gone}"));
    }
    for (index, row) in state.rows.iter().enumerate().filter(|(_, row)| row.fresh().is_some()) {
        let reasons = judgement.of_node.get(&index).into_iter().flatten();
        let codes: Vec<_> = reasons.map(|reason| reason.code()).collect();
        if !codes.is_empty() {
            parts.push(format!("{} {}", row.name(), codes.join(" ")));
        }
    }
    let links = links(&state.rows).into_iter();
    for link in links.filter(|link| link.is_down() || link.state == LinkCondition::Stopped) {
        parts.push(format!("link {} {}", link.name(), link.state.word()));
    }
    // The cluster has a leader, so a node without one is not waiting for an election.
    let worst = judgement.reasons.iter().min_by_key(|it| (**it == Reason::NoLeader, **it));
    let advice = worst.map(|worst| worst.advice()).unwrap_or_default();
    if parts.is_empty() { advice.to_owned() } else { format!("{} ({advice})", parts.join("; ")) }
}

/// Why no leader is elected, as far as known.
fn why(state: &ClusterView) -> String {
    let mut all: Vec<String> = Vec::new();
    for (index, row) in state.rows.iter().enumerate() {
        for reason in [Reason::SlowDisk, Reason::PartialPartition, Reason::StorageUnavailable] {
            if state.has_reason(index, reason) {
                all.push(format!("{} {}", row.name(), reason.code()));
            }
        }
    }
    all.extend(event_words::why_no_leader(&state.timeline).map(str::to_owned));
    if all.is_empty() { "the events show no reason".to_owned() } else { all.join("; ") }
}
