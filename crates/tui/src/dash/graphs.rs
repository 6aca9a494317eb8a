//! Graphs of the last seconds, one second in each column. Above each are its name, its newest value
//! and its scale.

use super::cluster::ClusterView;
use super::figures::{StyledLine, UNKNOWN, micros, pad, short};
use super::history::HistorySecond;
use super::panes::node_ids;
use crate::cells;
use crate::theme::Role;

/// The heights of a cell, in eighths.
const EIGHTHS: [char; 9] = [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
/// Minimum width of a graph, with the gap after it.
const MIN_WIDTH: usize = 26;
/// Maximum number of graphs next to each other.
const MAX_COLUMNS: usize = 4;
/// Cells between two graphs.
const GAP: usize = 3;

struct Graph {
    name: String,
    /// One for each column or fewer, newest last.
    values: Vec<Option<u64>>,
    /// The value at the upper edge.
    top: u64,
    format: fn(u64) -> String,
}

/// Bands of graphs that are `rows` high: the cluster's, then those of the servers' disks. Each band
/// ends with a blank line.
pub(super) fn bands(state: &ClusterView, width: usize, rows: usize) -> Vec<Vec<StyledLine>> {
    let columns = (width / MIN_WIDTH).clamp(1, MAX_COLUMNS);
    let each = ((width + GAP).saturating_sub(2) / columns).saturating_sub(GAP);
    let graph = |name: &str, value: &dyn Fn(&HistorySecond) -> Option<u64>, format| {
        let values = state.history.curve(each, value);
        Graph { name: name.to_owned(), top: scale(&values), values, format }
    };
    let cluster = [
        graph("commit/s", &|second| second.commits, short),
        graph("commit p99", &|second| second.commit_us, micros),
        graph("msgs/s", &|second| second.messages, short),
        graph("sessions", &|second| second.sessions, short),
    ];
    let disk = |id| graph(&format!("n{id} fsync"), &|s| s.fsync_us.get(&id).copied(), micros);
    let mut disks: Vec<Graph> = node_ids(state).into_iter().map(disk).collect();
    // One scale, so that a slow disk stands out.
    let top = disks.iter().map(|graph| graph.top).max().unwrap_or(1);
    disks.iter_mut().for_each(|graph| graph.top = top);
    let bands = cluster.chunks(columns).take(1).chain(disks.chunks(columns));
    bands.map(|graphs| band(graphs, each, rows)).collect()
}

fn band(graphs: &[Graph], width: usize, rows: usize) -> Vec<StyledLine> {
    let mut lines = vec![StyledLine::new(); 1 + rows];
    for (index, graph) in graphs.iter().enumerate() {
        let gap = " ".repeat(if index == 0 { 1 } else { GAP });
        let bars = (0..rows).rev().map(|row| vec![(graph.row(width, row, rows), Role::Good)]);
        for (line, part) in lines.iter_mut().zip([graph.caption(width)].into_iter().chain(bars)) {
            line.push((gap.clone(), Role::Text));
            line.extend(part);
        }
    }
    lines.push(StyledLine::new());
    lines
}

impl Graph {
    fn caption(&self, width: usize) -> StyledLine {
        let name = format!("{} ", self.name);
        let newest = self.values.last().copied().flatten();
        let newest = newest.map_or_else(|| UNKNOWN.to_owned(), self.format);
        let scale = format!("0-{}", (self.format)(self.top).replace(".0", ""));
        let rest = width.saturating_sub(cells::width(&name) + cells::width(&scale));
        vec![(name, Role::Dim), (pad(&newest, rest), Role::Text), (scale, Role::Dim)]
    }

    /// One of `rows` rows, counted from the bottom. Zero is a thin line; an unknown value is blank.
    fn row(&self, width: usize, row: usize, rows: usize) -> String {
        let cell = |value: &Option<u64>| {
            let steps = 8 * rows as u64 - 1;
            let height =
                value.map_or(0, |value| 1 + value.saturating_mul(steps).div_ceil(self.top));
            let above = usize::try_from(height).unwrap_or(usize::MAX).saturating_sub(8 * row);
            EIGHTHS[above.min(8)]
        };
        let bars: String = self.values.iter().map(cell).collect();
        format!("{bars:>width$}")
    }
}

/// The first of 1, 2, 5, 10, 20, … that is a quarter above all values, so that a steady value is
/// not a solid block.
fn scale(values: &[Option<u64>]) -> u64 {
    let most = values.iter().copied().flatten().max().unwrap_or(0);
    let least = most.saturating_add(most.div_ceil(4));
    let powers = std::iter::successors(Some(1_u64), |power| power.checked_mul(10));
    let mut round = powers.flat_map(|power| [1, 2, 5].map(|digit| power.saturating_mul(digit)));
    round.find(|top| *top >= least).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drawn(values: &[Option<u64>], rows: usize) -> Vec<String> {
        let top = scale(values);
        let graph = Graph { name: "a".into(), values: values.to_vec(), top, format: short };
        let text = |line: StyledLine| line.into_iter().map(|(text, _)| text).collect();
        band(&[graph], 10, rows).into_iter().map(text).collect()
    }

    #[test]
    fn a_graph_has_a_round_scale_and_shows_gaps() {
        let values = [Some(0), Some(1), None, Some(40), Some(80)];
        assert_eq!(drawn(&values, 1), [" a 80 0-100", "      ▁▂ ▄▇", ""]);
        assert_eq!(drawn(&values, 2), [" a 80 0-100", "          ▅", "      ▁▂ ▇█", ""]);
        assert_eq!(drawn(&[], 1), [" a -    0-1", "           ", ""]);
    }

    #[test]
    fn a_steady_value_does_not_fill_the_graph() {
        for value in (0..2000).chain([8000, 10_000, 999_999]) {
            let lines = drawn(&[Some(value); 3], 1);
            assert!(!lines[1].contains('█'), "{value}: {lines:?}");
        }
    }
}
