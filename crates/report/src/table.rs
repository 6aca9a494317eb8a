//! Formats the report as a table for people.

use super::NodeReport;
use super::judge::{Judgement, Verdict};
use super::reason::Reason;
use super::standstill::Standstill;
use crate::columns::{Column, lay_out};
use rustchat_chat::text::printable;
use std::collections::BTreeSet;

/// A summary of one or two lines, then one line for each node.
pub fn table(nodes: &[NodeReport], judgement: &Judgement) -> String {
    let titles = ["ID", "ADDRESS", "ROLE", "TERM", "LAST", "COMMIT", "APPLIED", "SESSIONS", "NOTE"];
    let rows = (0..nodes.len()).filter_map(|index| row(nodes, index, judgement));
    let lines = lay_out(titles.map(Column::fit), rows);
    let mut text = format!("{}\n{}", headline(nodes, judgement), lines.join("\n"));
    text.push_str(&links(nodes));
    for line in super::summary::lines(nodes).into_iter().chain(super::shards::lines(nodes)) {
        text += &format!("\n{line}");
    }
    for line in super::upgrade::lines(nodes) {
        text += &format!("\n{line}");
    }
    for line in super::gateways::lines(nodes).into_iter().chain(super::push::lines(nodes)) {
        text += &format!("\n{}", line.text);
    }
    if judgement.may_work_elsewhere(nodes) {
        text += "\nthe servers that do not answer may still be working: run `rustchat status` at \
                 their sites";
    }
    // Problems that no node's row explains.
    let whole = [
        Reason::NotJoined,
        Reason::HistoryUnreachable,
        Reason::HistoryBehind,
        Reason::CopiesMissing,
        Reason::Flapping,
        Reason::LinkStopped,
        Reason::LinkDown,
        Reason::LinkTurnedDown,
        Reason::PushPaused,
        Reason::PushMissing,
        Reason::HookPagesNobody,
    ];
    for reason in whole.into_iter().filter(|reason| judgement.reasons.contains(reason)) {
        text += &format!("\n{}: {}", reason.code(), reason.advice());
    }
    text
}

/// A line with all trusted links, and one for each that has turned something down.
fn links(nodes: &[NodeReport]) -> String {
    let all = super::links::links(nodes);
    let open = all.iter().filter(|link| link.is_open());
    let words: Vec<_> = open
        .clone()
        .map(|link| format!("{} {}", printable(link.name()), link.state.word()))
        .collect();
    let first = (!words.is_empty()).then(|| format!("\nlinks: {}", words.join(", ")));
    let turned_down = open.filter_map(|link| Some(format!("\nlink {}", link.turned_down()?)));
    first.into_iter().chain(turned_down).collect()
}

fn headline(nodes: &[NodeReport], judgement: &Judgement) -> String {
    let name = nodes.iter().filter_map(NodeReport::fresh).map(|s| s.cluster_name.as_str()).next();
    let mut text = match name {
        Some(name) if !name.is_empty() => format!("{}: ", printable(name)),
        _ => String::new(),
    };
    if nodes.iter().filter_map(NodeReport::fresh).any(|s| s.is_copy) {
        text.insert_str(0, "RESTORED COPY of ");
    }
    if let Some(standstill) = Standstill::of(nodes, judgement) {
        return text + &standstill.text(judgement);
    }
    text += &condition(nodes, judgement);
    if let (Some(voters), Some(needed)) = (judgement.voters, judgement.needed()) {
        let live = judgement.live;
        text += &format!("; {live} of {voters} servers are up, {needed} are needed");
    }
    text
}

/// The verdict in words, with the servers that only the caller cannot reach.
fn condition(nodes: &[NodeReport], judgement: &Judgement) -> String {
    let problems = judgement.reasons.iter().filter(|it| **it != Reason::UnreachableFromHere);
    let problems = problems.map(|reason| reason.code()).collect::<Vec<_>>().join(", ");
    // The reasons include those of single servers, such as one that has lost contact with the leader.
    let despite = match judgement.known_leader {
        Some(leader) if judgement.reasons.contains(&Reason::NoLeader) => {
            format!(", but server {} is the leader", leader.node_id)
        }
        _ => String::new(),
    };
    let verdict = match judgement.verdict {
        Verdict::Healthy if super::paging::has_gaps(nodes) => {
            "working, but not everyone can be paged"
        }
        Verdict::Healthy => "all is well",
        Verdict::Degraded => &format!("degraded ({problems}){despite}"),
        Verdict::Stalled => &format!("messages are not being committed ({problems})"),
        Verdict::Electing => "no leader yet",
        Verdict::NoLeader => "no leader, though a majority is up",
        Verdict::NoQuorum => "no majority",
        Verdict::SplitView => "two servers lead in one term; please report this bug",
        Verdict::Unreachable => "no server answers",
    };
    let Some(unreachable) = judgement.unreachable_text() else { return verdict.to_owned() };
    match judgement.verdict {
        Verdict::Degraded if problems.is_empty() => format!("working; {unreachable}"),
        Verdict::Degraded => format!("working; {unreachable}; {verdict}"),
        _ => format!("{verdict}; {unreachable}"),
    }
}

fn row(nodes: &[NodeReport], index: usize, judgement: &Judgement) -> Option<[String; 9]> {
    let node = nodes.get(index)?;
    let id = node.node_id.map_or_else(|| "?".to_owned(), |node_id| node_id.to_string());
    let addr = printable(&node.addr).into_owned();
    Some(match node.fresh() {
        None => {
            let dash = || "–".to_owned();
            let why = node.error.as_ref().map_or("no answer", |error| &error.text);
            let mut why = printable(why).into_owned();
            if judgement.of_node.get(&index).is_some_and(BTreeSet::is_empty)
                && node.node_id.is_none()
            {
                why += "; not a member, so it does not count";
            }
            let mut role = "down";
            if node.node_id.is_some_and(|node_id| judgement.unreachable.contains_key(&node_id)) {
                let leads = judgement.known_leader.is_some_and(|leader| leader.index == index);
                role = if leads { "leader" } else { "up" };
                why = format!("{} ({why})", Reason::UnreachableFromHere.code());
            }
            [id, addr, role.to_owned(), dash(), dash(), dash(), dash(), dash(), why]
        }
        Some(s) => {
            let reasons = judgement.of_node.get(&index);
            let reasons =
                reasons.into_iter().flatten().map(|r| r.code()).collect::<Vec<_>>().join(", ");
            let why = printable(&s.why);
            let note = if why.is_empty() { reasons } else { format!("{reasons} ({why})") };
            [
                id,
                addr,
                printable(s.role.as_str()).into_owned(),
                s.term.to_string(),
                s.last_index.to_string(),
                s.commit.to_string(),
                s.applied.to_string(),
                s.sessions.to_string(),
                note,
            ]
        }
    })
}
