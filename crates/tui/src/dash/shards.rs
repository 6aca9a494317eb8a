//! The placement of the history: a summary below the nodes, and a view with each server's part.

use super::cluster::ClusterView;
use super::figures::{StyledLine, one};
use crate::cells;
use crate::theme::Role;
use rustchat_report::shards::{by_node_id, headline, notes, sharded, table};

/// Empty if every server has the whole history and nothing needs attention.
pub(super) fn summary(state: &ClusterView, width: usize) -> Vec<StyledLine> {
    let head = sharded(&state.rows).map(|shards| {
        (headline(shards), if shards.missing_copies() > 0 { Role::Warning } else { Role::Text })
    });
    let notes = notes(&state.rows).into_iter().map(|note| (note, Role::Warning));
    let wrapped = |(text, role): (String, Role)| {
        let lines = cells::wrap(&text, width.saturating_sub(2));
        lines.into_iter().map(|line| one(format!(" {line}"), role)).collect::<Vec<_>>()
    };
    head.into_iter().chain(notes).flat_map(wrapped).collect()
}

/// Each server's part; empty unless the history is sharded.
pub(super) fn servers(state: &ClusterView, width: usize) -> Vec<StyledLine> {
    let Some(shards) = sharded(&state.rows) else { return Vec::new() };
    let roles =
        by_node_id(shards).map(|server| if server.is_up { Role::Text } else { Role::Stale });
    let lines = table(&state.rows, shards).into_iter().zip([Role::Dim].into_iter().chain(roles));
    lines.map(|(text, role)| one(cells::clip(&format!(" {text}"), width), role)).collect()
}

pub(super) fn all(state: &ClusterView, width: usize) -> Vec<StyledLine> {
    let hint = match sharded(&state.rows) {
        Some(_) => " SLOTS: held/wanted. COPIED: from other servers, since the server started.",
        None => " No server reports a sharded history: each holds all of it.",
    };
    let hint = vec![StyledLine::new(), one(cells::clip(hint, width), Role::Dim)];
    [summary(state, width), servers(state, width), hint].concat()
}
