//! The table of nodes. A value from an old answer begins with `~`, and an unknown one is `-`, never
//! 0. A narrow screen drops the least useful columns first.

use super::cluster::{ClusterView, Node};
use super::figures::{StyledLine, UNKNOWN, age, bytes, count, micros, pad, short, signed};
use super::model::Dashboard;
use crate::cells;
use crate::theme::Role;
use rustchat_chat::ids::LogIndex;
use rustchat_report::reason::Reason;
use rustchat_report::{Failure, NodeReport, document};
use rustchat_wire::code;
use rustchat_wire::status::Status;

/// One node, with everything that a cell may need.
struct CellContext<'a> {
    state: &'a ClusterView,
    node: &'a Node,
    row: &'a NodeReport,
    index: usize,
    status: &'a Status,
}

/// Formats a cell; `None` if the value is unknown.
type Cell = fn(&CellContext<'_>) -> Option<String>;

/// A column: its heading, its minimum width including the space before it, and when it is dropped
/// for lack of space. The highest `drop_order` is dropped first; 0 is never dropped.
struct Column {
    head: &'static str,
    width: usize,
    drop_order: u8,
    cell: Cell,
    /// Whether the value means nothing in an old answer.
    momentary: bool,
    /// The value is marked while the node has this reason.
    alarm: Option<Reason>,
}

const fn column(head: &'static str, width: usize, drop_order: u8, cell: Cell) -> Column {
    Column { head, width, drop_order, cell, momentary: false, alarm: None }
}

impl Column {
    const fn momentary(mut self) -> Self {
        self.momentary = true;
        self
    }

    const fn alarm(mut self, reason: Reason) -> Self {
        self.alarm = Some(reason);
        self
    }
}

const NODE: usize = 6;
const ROLE: usize = 13;
/// Cells for the reasons in a wide table.
const REASONS_WIDTH: usize = 40;

const COLUMNS: [Column; 16] = [
    column("TERM", 5, 1, |n| Some(n.status.term.to_string())),
    column("VOTE", 5, 10, |n| Some(format!("n{}", n.status.vote?))),
    column("LAST", 8, 2, |n| Some(count(n.status.last_index.0))),
    column("COMMIT", 8, 8, |n| Some(count(n.status.commit.0))),
    column("APPLIED", 8, 9, |n| Some(count(n.status.applied.0))),
    column("LAG", 5, 3, |n| Some(short(n.state.judgement.lag(&n.state.rows, n.index)?)))
        .momentary(),
    column("REPL/s", 7, 12, |n| Some(short(n.node.rates.entries?))).momentary(),
    column("HB", 6, 4, |n| Some(age(n.status.heartbeat_age_ms?))).momentary(),
    column("RTT", 6, 13, |n| Some(micros(u64::try_from(n.row.round_trip?.as_micros()).ok()?)))
        .momentary(),
    column("FSYNCp99", 9, 5, fsync).alarm(Reason::SlowDisk),
    column("SNAP", 6, 14, |n| {
        (n.status.snapshot_index > LogIndex::ZERO).then(|| short(n.status.snapshot_index.0))
    }),
    column("SESS", 5, 7, |n| Some(short(n.status.sessions.into()))),
    column("CPU", 5, 16, |n| Some(format!("{}%", n.node.rates.cpu? / 10))).momentary(),
    column("MEM", 6, 17, |n| (n.status.resident_bytes > 0).then(|| bytes(n.status.resident_bytes))),
    column("DISK", 5, 15, disk),
    column("SKEW", 6, 11, |n| Some(signed(n.row.skew_ms?))).momentary(),
];
const SEEN: Column = column("SEEN", 6, 6, |_| None);

fn fsync(n: &CellContext<'_>) -> Option<String> {
    let pending = n.status.load.fsync_pending_ms.map_or(0, |ms| ms.saturating_mul(1000));
    let us = n.status.load.fsync_p99_us.unwrap_or(0).max(pending);
    let is_measured = n.status.load.fsync_p99_us.is_some() || pending > 0;
    is_measured.then(|| micros(us))
}

/// Percentage of the disk that is used.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is 0 to 100")]
fn disk(n: &CellContext<'_>) -> Option<String> {
    let free = document::free_ratio(&n.status.load)?;
    Some(format!("{}%", ((1.0 - free) * 100.0).clamp(0.0, 100.0) as u8))
}

/// Minimum width of the reasons.
const fn least(width: usize) -> usize {
    if width < 100 { width / 5 } else { width * 27 / 100 }
}

/// The columns that fit, each with its width.
fn columns(width: usize, wide: bool, cells: &[StyledLine]) -> Vec<(usize, usize)> {
    let widest = |at: usize| {
        let longest =
            cells.iter().filter_map(|row| row.get(at)).map(|(text, _)| cells::width(text));
        longest.max().unwrap_or(0) + 1
    };
    let column = |at: usize| COLUMNS.get(at).unwrap_or(&SEEN);
    let mut all: Vec<(usize, usize)> =
        (0..=COLUMNS.len()).map(|at| (at, widest(at).max(column(at).width))).collect();
    if wide {
        return all;
    }
    let available = width.saturating_sub(NODE + ROLE + least(width));
    while all.iter().map(|(_, width)| width).sum::<usize>() > available {
        let first = all.iter().map(|(at, _)| column(*at).drop_order).max();
        let Some(first) = first else { break };
        all.retain(|(at, _)| column(*at).drop_order != first);
    }
    all
}

/// The heading, and a line for each visible node.
pub(super) fn lines(model: &Dashboard, width: usize) -> Vec<StyledLine> {
    let state = model.shown();
    let settings = &model.settings;
    let indexes = settings.visible_nodes(state);
    let shown: Vec<StyledLine> = indexes.iter().map(|index| cells_of(state, *index)).collect();
    let columns = columns(width, settings.table.wide, &shown);
    let mut head = format!(" {}{}", pad("NODE", NODE - 1), pad("ROLE", ROLE - 1));
    for (at, width) in &columns {
        head += &cells::right(COLUMNS.get(*at).unwrap_or(&SEEN).head, *width);
    }
    head += "  WHY";
    let mut lines = vec![vec![(head, Role::Dim)]];
    let marked = if indexes.len() > 1 { settings.marked(state) } else { None };
    for (index, cells) in indexes.iter().zip(&shown) {
        let used: usize = columns.iter().map(|(_, width)| width).sum();
        let available = if settings.table.wide {
            REASONS_WIDTH
        } else {
            width.saturating_sub(NODE + ROLE + used)
        };
        lines.push(line(state, *index, cells, &columns, available, marked == Some(*index)));
    }
    if settings.table.wide {
        lines = lines.into_iter().map(|line| shift(line, settings.table.shift)).collect();
    }
    lines
}

/// The cells of a node. The last one is the age of its answer.
fn cells_of(state: &ClusterView, index: usize) -> StyledLine {
    let (Some(row), Some(node)) = (state.rows.get(index), state.nodes.get(index)) else {
        return StyledLine::new();
    };
    let stale = row.fresh().is_none();
    let role = if stale { Role::Stale } else { Role::Text };
    let value = |column: &Column| {
        if stale && column.momentary {
            return None;
        }
        let status = row.status.as_deref()?;
        let context = CellContext { state, node, row, index, status };
        let value = (column.cell)(&context)?;
        let old = if stale { "~" } else { "" };
        Some(if column.alarm.is_some_and(|reason| state.has_reason(index, reason)) {
            (format!("{old}{value}!!"), Role::Error)
        } else {
            (format!("{old}{value}"), role)
        })
    };
    let cell = |column: &Column| value(column).unwrap_or_else(|| (UNKNOWN.to_owned(), role));
    let seen = match row.status {
        Some(_) => age(u64::try_from(row.age.as_millis()).unwrap_or(u64::MAX)),
        None => UNKNOWN.to_owned(),
    };
    COLUMNS.iter().map(cell).chain([(seen, role)]).collect()
}

fn line(
    state: &ClusterView,
    index: usize,
    cells: &[(String, Role)],
    columns: &[(usize, usize)],
    available: usize,
    marked: bool,
) -> StyledLine {
    let (Some(row), Some(node)) = (state.rows.get(index), state.nodes.get(index)) else {
        return StyledLine::new();
    };
    let name = row.node_id.map_or_else(|| "?".to_owned(), |node_id| format!("n{node_id}"));
    let mark = if marked { ">" } else { " " };
    let style = if marked { Role::Selected } else { Role::Title };
    let mut out =
        vec![(format!("{mark}{}", pad(&name, NODE - 2)), style), (" ".to_owned(), Role::Text)];
    let (label, role) = label(state, node, row, index);
    out.push((pad(&label, ROLE), role));
    for (at, width) in columns {
        if let Some((text, role)) = cells.get(*at) {
            out.push((cells::right(text, *width), *role));
        }
    }
    let (parts, role) = why(state, row, index);
    out.push((format!("  {}", fit(&parts, available.saturating_sub(2))), role));
    out
}

/// As many parts as fit, but at least a piece of the first.
fn fit(parts: &[String], available: usize) -> String {
    let mut text = String::new();
    for part in parts {
        let longer = if text.is_empty() { part.clone() } else { format!("{text} {part}") };
        if !text.is_empty() && cells::width(&longer) > available {
            return if cells::width(&text) + 2 > available { text } else { format!("{text} …") };
        }
        text = longer;
    }
    cells::clip(&text, available)
}

/// The role of a node, as the table shows it.
fn label(state: &ClusterView, node: &Node, row: &NodeReport, index: usize) -> (String, Role) {
    let Some(status) = row.fresh() else {
        return match (node.is_new(), &row.error) {
            (true, _) => ("asking".into(), Role::Dim),
            (false, Some(_)) => ("UNREACHABLE".into(), Role::Error),
            (false, None) => ("NO ANSWER".into(), Role::Error),
        };
    };
    let passed = node.transient_role(state.now_ms);
    let role = passed.or_else(|| status.role.known());
    let word = role.map_or_else(|| status.role.to_string(), |role| role.code().to_owned());
    match role {
        Some(code::Role::Leader) if passed.is_none() && state.judgement.leader != Some(index) => {
            // If two nodes lead in the same term, neither is stale.
            let same = |r: &NodeReport| {
                r.fresh().is_some_and(|s| s.role == code::Role::Leader && s.term == status.term)
            };
            if state.rows.iter().filter(|r| same(r)).count() > 1 {
                ("LEADER".into(), Role::Error)
            } else {
                ("LEADER(stale)".into(), Role::Error)
            }
        }
        Some(code::Role::Leader) => ("LEADER".into(), Role::Good),
        Some(code::Role::Candidate | code::Role::PreCandidate) => {
            (word.to_uppercase(), Role::Warning)
        }
        Some(code::Role::Down) => ("DOWN".into(), Role::Error),
        _ => (word.to_uppercase(), Role::Text),
    }
}

/// The problems of a node, most informative first.
fn why(state: &ClusterView, row: &NodeReport, index: usize) -> (Vec<String>, Role) {
    let Some(status) = row.fresh() else {
        let Some(Failure { cause, .. }) = &row.error else { return (Vec::new(), Role::Dim) };
        let heard = row.node_id.and_then(|node_id| state.heard_by(node_id));
        return match heard {
            Some((node_id, ms)) => {
                let heard = format!("seen by n{node_id} {} ago", age(ms));
                (vec![format!("{},", cause.code()), heard], Role::Error)
            }
            None => (vec![cause.code().to_owned()], Role::Error),
        };
    };
    let reasons = state.judgement.of_node.get(&index);
    let mut reasons: Vec<Reason> = reasons.into_iter().flatten().copied().collect();
    // A missing leader concerns all nodes, so it comes last.
    reasons.sort_by_key(|reason| (*reason == Reason::NoLeader, *reason));
    let mut parts: Vec<String> = reasons.iter().map(|reason| reason.code().to_owned()).collect();
    if status.role == code::Role::Leader
        && state.leader().is_none_or(|leader| leader.term > status.term)
        && let Some(ms) = status.quorum_ack_age_ms
    {
        parts.push(format!("no majority for {}", age(ms)));
    }
    if status.role == code::Role::Down {
        parts.push(format!("({})", status.why));
    }
    (parts, Role::Warning)
}

/// Scrolls a line sideways. The node's name stays.
fn shift(line: StyledLine, by: usize) -> StyledLine {
    let mut left = by;
    let mut at = 0;
    let mut out = StyledLine::new();
    for (text, role) in line {
        let keep = NODE.saturating_sub(at).min(text.chars().count());
        let rest = text.chars().count() - keep;
        at += keep;
        let visible = text.chars().take(keep).chain(text.chars().skip(keep + left));
        out.push((visible.collect(), role));
        left -= left.min(rest);
    }
    out
}
