//! The panes below the nodes: the leader strip and the timeline.

use super::cluster::ClusterView;
use super::figures::{StyledLine, one, pad};
use super::history::LeaderSpan;
use super::model::Dashboard;
use crate::cells;
use crate::theme::Role;
use rustchat_chat::ids::NodeId;
use rustchat_report::event_words::{self, EventLine, LineTone};
use rustchat_report::{NodeReport, event_text};
use std::borrow::Cow;

/// Cells of the labels on the left.
const LABEL: usize = 9;

/// The leader strip, with the terms below it.
pub(super) fn strip(model: &Dashboard, width: usize) -> Vec<StyledLine> {
    let state = model.shown();
    let step = model.settings.zoom.seconds_per_column();
    let note = format!(" {}/column", event_text::time(step * 1000).replace(".0s", "s"));
    let columns = width.saturating_sub(LABEL + cells::width(&note) + 1).max(1);
    let led = state.history.strip(&state.timeline, state.now_ms, step, columns);
    let mut leaders = String::new();
    let mut terms = String::new();
    let mut at = 0;
    while let Some(first) = led.get(at) {
        let run = led.iter().skip(at).take_while(|led| *led == first).count();
        let edge = if at == 0 { "" } else { "|" };
        let (text, fill, term) = match first {
            Some(LeaderSpan::By(node_id, term)) => {
                // A part of a name would read as another name.
                let names = [format!("{edge}n{node_id}"), format!("{edge}{node_id}")];
                let name = names.into_iter().find(|name| name.len() <= run);
                (name.unwrap_or_else(|| edge.to_owned()), '=', format!("{term}"))
            }
            Some(LeaderSpan::Nobody) => (String::new(), '?', String::new()),
            None => (String::new(), ' ', String::new()),
        };
        leaders += &text;
        leaders.extend(std::iter::repeat_n(fill, run - text.len()));
        // The number of a term may extend below later runs that show none.
        let fits = (cells::width(&terms) < at || at == 0) && at + term.len() <= columns;
        if !term.is_empty() && fits {
            terms += &" ".repeat(at - cells::width(&terms));
            terms += &term;
        }
        at += run;
    }
    vec![
        vec![(" leader  ".into(), Role::Dim), (leaders, Role::Text), (note, Role::Dim)],
        vec![(" term    ".into(), Role::Dim), (terms, Role::Dim)],
    ]
}

/// The entries of the timeline that pass the filter, newest first.
fn visible_events(model: &Dashboard) -> Vec<Cow<'_, EventLine>> {
    let state = model.shown();
    let mut lines: Vec<_> = if model.settings.timeline.expanded {
        state.timeline.entries().into_iter().map(event_words::line).map(Cow::Owned).collect()
    } else {
        state.story.lines().map(Cow::Borrowed).collect()
    };
    lines.reverse();
    lines.retain(|line| {
        let EventLine { node_id, term, text, .. } = &**line;
        model.settings.filter.is_empty()
            || model.settings.matches_filter(&format!("n{node_id} t{term} server {node_id} {text}"))
    });
    lines
}

/// Number of entries in the timeline.
pub(super) fn count(model: &Dashboard) -> usize {
    visible_events(model).len()
}

/// The timeline in `height` lines, including its heading.
pub(super) fn timeline(model: &Dashboard, width: usize, height: usize) -> Vec<StyledLine> {
    let lines = visible_events(model);
    let first = model.settings.timeline.scrolled.min(lines.len().saturating_sub(1));
    let active = model.settings.is_in_timeline();
    let role = if active { Role::Title } else { Role::Dim };
    let mut head = one(" TIMELINE", role);
    let more = if first > 0 { format!("  from line {}", first + 1) } else { String::new() };
    let what = match (active, model.settings.timeline.expanded) {
        (_, true) => ", every event",
        (true, false) => "; Enter: every event",
        (false, false) => "",
    };
    head.push((format!("  newest first, UTC{what}{more}"), Role::Dim));
    let mut out = vec![head];
    if lines.is_empty() {
        out.push(one(" no events yet", Role::Dim));
    }
    let rows = lines.iter().skip(first).flat_map(|line| event(line, width));
    out.extend(rows.take(height.saturating_sub(1)));
    out
}

/// The rows of an entry. It is wrapped, because its end has the reason.
fn event(line: &EventLine, width: usize) -> Vec<StyledLine> {
    let term = if line.term > 0 { format!("t{}", line.term) } else { "-".to_owned() };
    let start = format!(" {} {} ", event_text::clock(line.at_ms), pad(&term, 4));
    let role = match line.tone {
        LineTone::Plain => Role::Text,
        LineTone::Good => Role::Good,
        LineTone::Bad => Role::Warning,
    };
    let name = format!("server {} ", line.node_id);
    let indent = cells::width(&start) + cells::width(&name);
    let mut left = Some(vec![(start, Role::Dim), (name, Role::Title)]);
    let row = |text| {
        let mut row = left.take().unwrap_or_else(|| one(" ".repeat(indent), role));
        row.push((text, role));
        row
    };
    cells::wrap(&line.text, width.saturating_sub(indent)).into_iter().map(row).collect()
}

/// The IDs of all known nodes, sorted.
pub(super) fn node_ids(state: &ClusterView) -> Vec<NodeId> {
    let mut node_ids: Vec<NodeId> =
        state.rows.iter().filter_map(|row: &NodeReport| row.node_id).collect();
    node_ids.sort_unstable();
    node_ids.dedup();
    node_ids
}
