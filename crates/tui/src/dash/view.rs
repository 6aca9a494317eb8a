//! Puts the dashboard together. The same lines are drawn on the terminal or written as plain text.

use super::figures::{StyledLine, one};
use super::keys::{KEYS, KeyCondition, is_active};
use super::model::Dashboard;
use super::settings::View;
use super::{admin, gateways, graphs, head, links, panes, shards, table, views};
use crate::theme::{Role, Theme};
use crate::{cells, paint};
use ratatui::Frame;

/// Smallest supported screen.
const MIN_WIDTH: usize = 40;
const MIN_HEIGHT: usize = 8;
/// Lines of the timeline in the plain text.
const PLAIN_EVENTS: usize = 16;
/// The timeline gets this many lines before anything else is shown below the nodes.
const TIMELINE: usize = 4;
/// With graphs of the servers' disks, the timeline keeps this many lines.
const LONG_TIMELINE: usize = 8;
/// Maximum lines for the gateways.
const GATEWAYS: usize = 9;
/// Lines of the first graphs and the leader strip, with the blank ones around them.
const CHARTS: usize = 7;
/// With this many lines below the nodes, graphs are two lines high.
const TALL: usize = 26;

pub(crate) fn draw(model: &Dashboard, theme: &Theme, frame: &mut Frame<'_>) {
    let area = frame.area();
    let buf = frame.buffer_mut();
    let lines = screen(model, usize::from(area.width), usize::from(area.height));
    for (y, line) in (area.top()..area.bottom()).zip(lines) {
        let mut x = area.x;
        for (text, role) in line {
            x = paint::put(buf, area, (x, y), &text, theme.style(role));
        }
    }
    if theme.ascii {
        paint::ascii(buf);
    }
}

/// The dashboard as plain text of any length, for `--once` and for files.
pub fn plain(model: &Dashboard, width: usize) -> String {
    let mut lines = head::lines(model, width);
    lines.push(StyledLine::new());
    lines.extend(table::lines(model, width));
    lines.extend(shards::summary(model.shown(), width));
    lines.extend(shards::servers(model.shown(), width));
    lines.extend(links::panel(model.shown(), width));
    lines.extend(gateways::panel(model.shown(), width, usize::MAX));
    lines.push(StyledLine::new());
    lines.extend(views::round_trips(model.shown(), width));
    // Graphs need more than one sample.
    if model.shown().history.seconds.len() > 1 {
        lines.extend(graphs::bands(model.shown(), width, 1).concat());
    }
    lines.extend(panes::strip(model, width));
    lines.extend(panes::timeline(model, width, PLAIN_EVENTS));
    let line = |line: StyledLine| {
        let text: String = line.into_iter().map(|(text, _)| text).collect();
        format!("{}\n", rustchat_chat::text::printable(text.trim_end()))
    };
    lines.into_iter().map(line).collect()
}

/// The lines of a screen of this size.
pub(crate) fn screen(model: &Dashboard, width: usize, height: usize) -> Vec<StyledLine> {
    if width < MIN_WIDTH || height < MIN_HEIGHT {
        let text = format!("Terminal too small: needs {MIN_WIDTH}×{MIN_HEIGHT}");
        return vec![one(cells::clip(&text, width), Role::Warning)];
    }
    let mut lines = head::lines(model, width);
    let available = height.saturating_sub(lines.len() + 1);
    lines.extend(body(model, width, available));
    lines.resize(height - 1, StyledLine::new());
    lines.push(foot(model, width));
    lines
}

fn body(model: &Dashboard, width: usize, available: usize) -> Vec<StyledLine> {
    let state = model.shown();
    let settings = &model.settings;
    if settings.help {
        return help(model);
    }
    if settings.dialog.is_some() {
        return dialog(model);
    }
    let mut lines = match settings.view {
        View::Timeline => panes::timeline(model, width, available),
        View::Matrix => views::matrix(state),
        View::Links => links::all(state, width),
        View::Sessions => views::sessions(state),
        View::Shards => shards::all(state, width),
        View::Nodes => nodes(model, width, available),
    };
    lines.truncate(available);
    lines
}

/// The nodes, and below them whatever fits.
fn nodes(model: &Dashboard, width: usize, available: usize) -> Vec<StyledLine> {
    let state = model.shown();
    let mut lines = table::lines(model, width);
    if lines.len() > available {
        return scrolled(model, lines, available);
    }
    if model.settings.table.detail {
        let index = model.settings.marked(state);
        lines.push(StyledLine::new());
        lines.extend(index.map_or_else(Vec::new, |index| views::detail(state, index)));
        return lines;
    }
    let panels = [
        (links::panel(state, width), TIMELINE),
        (shards::summary(state, width), TIMELINE),
        (shards::servers(state, width), TIMELINE + CHARTS),
    ];
    for (panel, reserved) in panels {
        if lines.len() + panel.len() + reserved <= available {
            lines.extend(panel);
        }
    }
    let spare = available.saturating_sub(lines.len() + TIMELINE);
    lines.extend(gateways::panel(state, width, spare.min(GATEWAYS)));
    lines.extend(charts(model, width, available - lines.len()));
    lines.extend(panes::timeline(model, width, available - lines.len()));
    lines
}

/// The round trips, the graphs and the leader strip, as far as they leave the timeline its share of
/// `height` lines.
fn charts(model: &Dashboard, width: usize, height: usize) -> Vec<StyledLine> {
    let mut strip = panes::strip(model, width);
    let mut lines = vec![views::round_trips(model.shown(), width).unwrap_or_default()];
    if lines.len() + strip.len() + TIMELINE > height {
        lines.truncate(height.saturating_sub(TIMELINE));
        return lines;
    }
    let rows = if height >= TALL { 2 } else { 1 };
    let mut reserved = TIMELINE;
    for band in graphs::bands(model.shown(), width, rows) {
        if lines.len() + band.len() + strip.len() + reserved > height {
            break;
        }
        lines.extend(band);
        reserved = LONG_TIMELINE;
    }
    lines.append(&mut strip);
    if lines.len() + TIMELINE < height {
        lines.push(StyledLine::new());
    }
    lines
}

/// The heading, and the nodes around the marked one.
fn scrolled(model: &Dashboard, mut lines: Vec<StyledLine>, available: usize) -> Vec<StyledLine> {
    let state = model.shown();
    let indexes = model.settings.visible_nodes(state);
    let marked = model.settings.marked(state);
    let at = indexes.iter().position(|index| Some(*index) == marked).unwrap_or(0);
    let shown = available.saturating_sub(1);
    let first = (at + 1).saturating_sub(shown);
    lines.drain(1..=first.min(lines.len() - 1)).for_each(drop);
    lines
}

fn help(model: &Dashboard) -> Vec<StyledLine> {
    let mut lines = vec![one(" KEYS  (? or Esc closes)", Role::Title)];
    for (keys, what, when) in KEYS {
        if is_active(model, when) {
            let keys = super::figures::pad(&keys.join(" "), 8);
            lines.push(vec![(format!(" {keys}"), Role::Title), (what.to_owned(), Role::Text)]);
        }
    }
    lines
}

fn dialog(model: &Dashboard) -> Vec<StyledLine> {
    let Some(dialog) = &model.settings.dialog else { return Vec::new() };
    let mut lines =
        vec![StyledLine::new(), one(format!(" {}", dialog.action.title()), Role::Title)];
    // A change depends on the current state, even if the screen is frozen.
    for (text, warns) in admin::consequence(&model.state, dialog.action) {
        let role = if warns { Role::Error } else { Role::Text };
        lines.push(one(format!("   {text}"), role));
    }
    lines.push(StyledLine::new());
    let name = format!("n{}", dialog.action.node_id());
    lines.push(vec![
        (format!(" Type {name} and press Enter, or Esc to cancel: "), Role::Text),
        (format!("{}_", dialog.typed), Role::Warning),
    ]);
    lines
}

/// The bottom line: the last result, the active options, or some keys.
fn foot(model: &Dashboard, width: usize) -> StyledLine {
    let settings = &model.settings;
    if let Some(result @ (Ok(text) | Err(text))) = &settings.notice {
        let role = if result.is_ok() { Role::Good } else { Role::Warning };
        return one(cells::clip(&format!(" {text}"), width), role);
    }
    if settings.typing {
        return vec![(" / ".into(), Role::Title), (format!("{}_", settings.filter), Role::Text)];
    }
    let mut chosen = String::new();
    if !settings.filter.is_empty() {
        chosen += &format!(" filter {:?}", settings.filter);
    }
    if settings.table.sort != super::settings::Sort::NodeId {
        chosen += &format!(" sorted by {}", settings.table.sort.word());
    }
    if settings.table.faults {
        chosen += " problems only";
    }
    if settings.table.wide {
        chosen += " wide: h l scroll";
    }
    let replay = if model.replay.is_some() { "  Space ← → play" } else { "" };
    let last = if is_active(model, KeyCondition::Sharded) { 6 } else { 5 };
    let keys = format!(
        "  q quit  ? help  Enter detail  Tab pane  1-{last} views  / filter  f freeze{replay}"
    );
    let available = width.saturating_sub(cells::width(&chosen));
    vec![(chosen, Role::Warning), (cells::clip(&keys, available), Role::Dim)]
}
