//! The panes below the nodes: curves, the leader strip and the timeline.

use super::cluster::ClusterView;
use super::figures::{StyledLine, curve, micros, one, short};
use super::history::{HistorySecond, LeaderSpan};
use super::model::Model;
use super::settings::ZOOM;
use crate::cells;
use crate::theme::Role;
use rustchat_chat::ids::NodeId;
use rustchat_report::NodeReport;
use rustchat_report::event_text::{self, LineTone};

/// Cells of the labels on the left.
const LABEL: usize = 9;

/// A value over time.
struct Figure {
    label: String,
    value: Value,
    format: fn(u64) -> String,
}

type Value = Box<dyn Fn(&HistorySecond) -> Option<u64>>;

/// Two lines of curves.
#[must_use]
pub(super) fn curves(state: &ClusterView, width: usize) -> Vec<StyledLine> {
    let figure = |label: &str, of: fn(&HistorySecond) -> Option<u64>, words: fn(u64) -> String| {
        Figure { label: label.to_owned(), value: Box::new(of), format: words }
    };
    let mut first = vec![
        figure("commit/s", |s| s.commits, short),
        figure("commit p99", |s| s.commit_us, micros),
        figure("msgs/s", |s| s.messages, short),
    ];
    let node_ids = state.rows.iter().filter_map(|row| Some(row.fresh()?.node_id()));
    let mut second: Vec<Figure> = node_ids
        .map(|node_id| -> Figure {
            let of = move |s: &HistorySecond| s.fsync_us.get(&node_id).copied();
            Figure { label: format!("n{node_id}"), value: Box::new(of), format: micros }
        })
        .collect();
    let sessions = figure("sessions", |s| s.sessions, short);
    if width >= 100 {
        first.push(sessions);
    } else if second.len() <= 3 {
        second.push(figure("sess", |s| s.sessions, short));
    }
    let mut lines = vec![spread(state, first, width.saturating_sub(2))];
    let label = " fsync p99 ";
    let mut line = one(label, Role::Dim);
    line.extend(spread(state, second, width.saturating_sub(label.len() + 2)));
    lines.push(line);
    lines
}

/// Puts figures next to each other, as many as fit into `width`.
fn spread(state: &ClusterView, figures: Vec<Figure>, width: usize) -> StyledLine {
    /// Minimum width of a figure.
    const LEAST: usize = 12;
    let count = figures.len().min(width / LEAST).max(1);
    // A few figures stay close together.
    let each = (width / count).min(40);
    let shown = figures.into_iter().take(count);
    shown
        .flat_map(|Figure { label, value, format }| figure(state, &label, each, value, format))
        .collect()
}

/// A label, its curve and its newest value in `width` cells.
fn figure(
    state: &ClusterView,
    label: &str,
    width: usize,
    of: impl Fn(&HistorySecond) -> Option<u64>,
    words: fn(u64) -> String,
) -> StyledLine {
    /// Cells of the newest value.
    const VALUE: usize = 7;
    let available = width.saturating_sub(cells::width(label) + VALUE + 2);
    let values = state.history.curve(available.max(1), of);
    let now = values.last().copied().flatten().map_or_else(|| "-".to_owned(), words);
    vec![
        (format!(" {label} "), Role::Dim),
        (if available == 0 { String::new() } else { curve(&values, available) }, Role::Good),
        (format!(" {}", super::figures::pad(&now, VALUE - 1)), Role::Text),
    ]
}

/// The leader strip, with the terms below it.
#[must_use]
pub(super) fn strip(model: &Model, width: usize) -> Vec<StyledLine> {
    let state = model.shown();
    let step = ZOOM.get(model.settings.zoom).copied().unwrap_or(2);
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
                (format!("{edge}n{node_id}"), '=', format!("{term}"))
            }
            Some(LeaderSpan::Nobody) => (String::new(), '?', String::new()),
            None => (String::new(), ' ', String::new()),
        };
        put(&mut leaders, at, run, &text, fill);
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

/// Appends a run of `run` cells at column `at`: the text, clipped to the run, and then `fill`.
fn put(line: &mut String, at: usize, run: usize, text: &str, fill: char) {
    let text: String = text.chars().take(run).collect();
    let rest = (at + run).saturating_sub(at + text.chars().count());
    line.push_str(&text);
    line.extend(std::iter::repeat_n(fill, rest));
}

/// The lines of the timeline that pass the filter, newest first.
fn visible_events(model: &Model) -> Vec<event_text::EventLine> {
    let state = model.shown();
    let mut lines = if model.settings.expanded {
        event_text::all(&state.timeline)
    } else {
        event_text::lines(&state.timeline, state.judgement.voters)
    };
    lines.retain(|line| {
        model.settings.filter.is_empty()
            || model
                .settings
                .matches_filter(&format!("n{} t{} {}", line.node_id, line.term, line.text))
    });
    lines
}

/// Number of lines in the timeline.
#[must_use]
pub(super) fn count(model: &Model) -> usize {
    visible_events(model).len()
}

/// The timeline in `height` lines, including its heading.
#[must_use]
pub(super) fn timeline(model: &Model, width: usize, height: usize) -> Vec<StyledLine> {
    let lines = visible_events(model);
    let first = model.settings.scrolled.min(lines.len().saturating_sub(1));
    let active =
        model.settings.in_timeline || model.settings.view == super::settings::View::Timeline;
    let role = if active { Role::Title } else { Role::Dim };
    let mut head = one(" TIMELINE", role);
    let more = if first > 0 { format!("  from line {}", first + 1) } else { String::new() };
    let what = match (active, model.settings.expanded) {
        (_, true) => ", every event",
        (true, false) => "; Enter: every event",
        (false, false) => "",
    };
    head.push((format!("  newest first, UTC{what}{more}"), Role::Dim));
    let mut out = vec![head];
    if lines.is_empty() {
        out.push(one(" no events yet", Role::Dim));
    }
    for line in lines.iter().skip(first).take(height.saturating_sub(1)) {
        out.push(event(line, width));
    }
    out
}

/// One line of the timeline.
fn event(line: &event_text::EventLine, width: usize) -> StyledLine {
    let term = if line.term > 0 { format!("t{}", line.term) } else { "-".to_owned() };
    let start = format!(" {} {} ", event_text::clock(line.at_ms), super::figures::pad(&term, 4));
    let role = match line.tone {
        LineTone::Plain => Role::Text,
        LineTone::Good => Role::Good,
        LineTone::Bad => Role::Warning,
    };
    let name = format!("n{} ", line.node_id);
    let available = width.saturating_sub(cells::width(&start) + cells::width(&name));
    vec![(start, Role::Dim), (name, Role::Title), (cells::clip(&line.text, available), role)]
}

/// The IDs of all known nodes, sorted.
#[must_use]
pub(super) fn node_ids(state: &ClusterView) -> Vec<NodeId> {
    let mut node_ids: Vec<NodeId> =
        state.rows.iter().filter_map(|row: &NodeReport| row.node_id).collect();
    node_ids.sort_unstable();
    node_ids.dedup();
    node_ids
}
