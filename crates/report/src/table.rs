//! Formats the report as a table for people.

use super::NodeReport;
use super::judge::{Judgement, Verdict};
use super::reason::Reason;
use crate::columns::{Column, lay_out};
use rustchat_chat::text::printable;

/// A summary of one or two lines, then one line for each node.
#[must_use]
pub fn table(nodes: &[NodeReport], judgement: &Judgement) -> String {
    let titles = ["ID", "ADDRESS", "ROLE", "TERM", "LAST", "COMMIT", "APPLIED", "SESSIONS", "NOTE"];
    let rows = (0..nodes.len()).filter_map(|index| row(nodes, index, judgement));
    let lines = lay_out(titles.map(Column::fit), rows);
    let mut text = format!("{}\n{}", headline(nodes, judgement), lines.join("\n"));
    text.push_str(&links(nodes));
    for line in super::summary::lines(nodes).into_iter().chain(super::shards::lines(nodes)) {
        text += &format!("\n{line}");
    }
    if waits_for_upgrade(nodes) {
        text += "\nupgrade: new features such as rooms begin once all servers are up and have the \
                 newest version";
    }
    // Problems of the whole cluster, which appear in no node's row.
    let whole = [
        Reason::HistoryUnreachable,
        Reason::HistoryBehind,
        Reason::CopiesMissing,
        Reason::Flapping,
        Reason::LinkStopped,
        Reason::LinkDown,
        Reason::LinkTurnedDown,
    ];
    for reason in whole.into_iter().filter(|reason| judgement.reasons.contains(reason)) {
        text += &format!("\n{}: {}", reason.code(), reason.advice());
    }
    text
}

/// Whether a server that is down or outdated blocks the upgrade to the newest data format.
fn waits_for_upgrade(nodes: &[NodeReport]) -> bool {
    let fresh = || nodes.iter().filter_map(NodeReport::fresh);
    let known = fresh().map(|s| s.known_format).max().unwrap_or(0);
    let is_missing = nodes.iter().any(|node| node.fresh().is_none_or(|s| s.known_format < known));
    is_missing && fresh().any(|s| s.format > 0 && s.format < known)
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
    text.push_str(match judgement.verdict {
        Verdict::Healthy => "all is well",
        Verdict::Degraded => "degraded",
        Verdict::Electing => "no leader yet",
        Verdict::NoLeader => "no leader, though a majority is up",
        Verdict::NoQuorum => "no majority",
        Verdict::SplitView => "two servers lead in one term; please report this bug",
        Verdict::Unreachable => "no server answers",
    });
    if judgement.verdict == Verdict::Degraded {
        let reasons: Vec<_> = judgement.reasons.iter().map(|reason| reason.code()).collect();
        text += &format!(" ({})", reasons.join(", "));
    }
    if let (Some(voters), Some(needed)) = (judgement.voters, judgement.needed()) {
        let live = judgement.live;
        text += &format!("; {live} of {voters} servers are up, {needed} are needed");
    }
    text
}

fn row(nodes: &[NodeReport], index: usize, judgement: &Judgement) -> Option<[String; 9]> {
    let node = nodes.get(index)?;
    let id = node.node_id.map_or_else(|| "?".to_owned(), |node_id| node_id.to_string());
    let addr = printable(&node.addr).into_owned();
    Some(match node.fresh() {
        None => {
            let dash = || "–".to_owned();
            let why = node.error.as_ref().map_or("no answer", |(_, text)| text);
            let why = printable(why).into_owned();
            [id, addr, "down".to_owned(), dash(), dash(), dash(), dash(), dash(), why]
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
