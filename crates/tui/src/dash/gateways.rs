//! The panel of the gateways: the page, webhooks, IRC and push of each server, and their problems.

use super::cluster::ClusterView;
use super::figures::{StyledLine, one};
use crate::cells;
use crate::theme::Role;
use rustchat_report::gateways::{self, LineKind};
use rustchat_report::push;

/// At most `height` lines; none if no server has a gateway.
pub(super) fn panel(state: &ClusterView, width: usize, height: usize) -> Vec<StyledLine> {
    let mut lines = Vec::new();
    for line in gateways::lines(&state.rows).into_iter().chain(push::lines(&state.rows)) {
        let role = if line.kind == LineKind::Problem { Role::Warning } else { Role::Text };
        let mut indent = " ";
        for text in cells::wrap(&line.text, width.saturating_sub(3)) {
            lines.push(one(format!("{indent}{text}"), role));
            indent = "   ";
        }
    }
    if lines.len() > height {
        lines.truncate(height);
        if let Some(last) = lines.last_mut() {
            *last = one(" more on the gateways: rustchat status", Role::Dim);
        }
    }
    lines
}
