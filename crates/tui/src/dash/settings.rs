//! The dashboard's view settings: view, sort order, filter, and open panes.

use super::admin::Dialog;
use super::cluster::ClusterView;
use rustchat_report::NodeReport;
use rustchat_wire::code::{Code, Role};

/// Seconds per column of the leader strip, for each zoom level.
const ZOOM: [u64; 7] = [1, 2, 5, 10, 30, 60, 300];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum View {
    /// The nodes, with a summary of everything else.
    #[default]
    Nodes,
    /// The history of events.
    Timeline,
    /// Which node hears which.
    Matrix,
    /// Links to other clusters.
    Links,
    /// Clients, as numbers.
    Sessions,
    /// Each node's part of the history.
    Shards,
}

impl View {
    /// In the order of the keys 1 to 6.
    pub(crate) const ALL: [Self; 6] =
        [Self::Nodes, Self::Timeline, Self::Matrix, Self::Links, Self::Sessions, Self::Shards];
}

/// Order of the nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Sort {
    /// By node ID.
    #[default]
    NodeId,
    /// The leader first, unreachable nodes last.
    Role,
    /// The node furthest behind first.
    Lag,
    /// The oldest answer first.
    Seen,
}

impl Sort {
    pub(crate) const fn next(self) -> Self {
        match self {
            Self::NodeId => Self::Role,
            Self::Role => Self::Lag,
            Self::Lag => Self::Seen,
            Self::Seen => Self::NodeId,
        }
    }

    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::NodeId => "ID",
            Self::Role => "role",
            Self::Lag => "lag",
            Self::Seen => "age",
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeTable {
    /// Address of the marked node.
    marked: Option<String>,
    /// Whether the details of the marked node are shown.
    pub detail: bool,
    pub sort: Sort,
    /// Only show nodes with problems.
    pub faults: bool,
    /// Show all columns, even if they do not fit.
    pub wide: bool,
    /// Cells by which the columns are scrolled sideways.
    pub shift: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TimelinePane {
    /// Movement keys scroll the timeline instead of marking a node.
    pub has_focus: bool,
    /// Lines of the timeline above the first visible one.
    pub scrolled: usize,
    /// Whether the timeline shows every event, not only elections.
    pub expanded: bool,
}

/// An index into [`ZOOM`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StripZoom(usize);

impl Default for StripZoom {
    fn default() -> Self {
        Self(1)
    }
}

impl StripZoom {
    pub(crate) const fn seconds_per_column(self) -> u64 {
        ZOOM[self.0]
    }

    pub(crate) fn step(&mut self, by: isize) {
        self.0 = self.0.saturating_add_signed(by).min(ZOOM.len() - 1);
    }
}

/// Everything that keys change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ViewSettings {
    pub view: View,
    pub table: NodeTable,
    pub timeline: TimelinePane,
    pub zoom: StripZoom,
    pub help: bool,
    /// Only show what contains this text.
    pub filter: String,
    /// Whether the filter is being typed.
    pub typing: bool,
    /// The open confirmation.
    pub dialog: Option<Dialog>,
    /// The result of the last action.
    pub notice: Option<Result<String, String>>,
}

impl ViewSettings {
    /// Indexes of the visible nodes, in display order.
    pub(crate) fn visible_nodes(&self, state: &ClusterView) -> Vec<usize> {
        let mut indexes: Vec<usize> = (0..state.rows.len()).collect();
        indexes.retain(|index| self.shows(state, *index));
        let row = |index: &usize| state.rows.get(*index);
        match self.table.sort {
            Sort::NodeId => {}
            Sort::Role => indexes.sort_by_key(|index| {
                match row(index).and_then(NodeReport::fresh).map(|s| &s.role) {
                    Some(Code::Known(Role::Leader)) => 0,
                    Some(Code::Known(Role::Candidate)) => 1,
                    Some(Code::Known(Role::PreCandidate)) => 2,
                    Some(_) => 3,
                    None => 4,
                }
            }),
            Sort::Lag => indexes
                .sort_by_key(|index| std::cmp::Reverse(state.judgement.lag(&state.rows, *index))),
            Sort::Seen => indexes.sort_by_key(|index| std::cmp::Reverse(row(index).map(|r| r.age))),
        }
        indexes
    }

    fn shows(&self, state: &ClusterView, index: usize) -> bool {
        let Some(row) = state.rows.get(index) else { return false };
        let reasons = state.judgement.of_node.get(&index);
        if self.table.faults && row.error.is_none() && reasons.is_none_or(|all| all.is_empty()) {
            return false;
        }
        let role = row.fresh().map_or("unreachable", |s| s.role.as_str());
        let codes = reasons.into_iter().flatten().map(|reason| reason.code());
        let cause = row.error.as_ref().map(|failure| failure.cause.code());
        let name = row.name();
        let mut words =
            [name.as_str(), row.addr.as_str(), role].into_iter().chain(codes).chain(cause);
        words.any(|word| self.matches_filter(word))
    }

    /// Whether the text passes the filter.
    pub(crate) fn matches_filter(&self, text: &str) -> bool {
        self.filter.is_empty() || text.to_lowercase().contains(&self.filter.to_lowercase())
    }

    /// Index of the marked node. Defaults to the first one if none was marked or it is gone.
    pub(crate) fn marked(&self, state: &ClusterView) -> Option<usize> {
        let indexes = self.visible_nodes(state);
        let addr = |index: &&usize| state.rows.get(**index).map(|row| &row.addr);
        let chosen = indexes.iter().find(|index| addr(index) == self.table.marked.as_ref());
        chosen.or_else(|| indexes.first()).copied()
    }

    /// Moves the mark by `by` nodes.
    pub(crate) fn mark(&mut self, state: &ClusterView, by: isize) {
        let indexes = self.visible_nodes(state);
        let Some(now) = self.marked(state) else { return };
        let at = indexes.iter().position(|index| *index == now).unwrap_or(0);
        let to = at.saturating_add_signed(by).min(indexes.len().saturating_sub(1));
        let row = indexes.get(to).and_then(|index| state.rows.get(*index));
        self.table.marked = row.map(|row| row.addr.clone());
    }

    pub(crate) fn is_in_timeline(&self) -> bool {
        self.timeline.has_focus || self.view == View::Timeline
    }
}
