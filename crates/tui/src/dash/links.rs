//! Links to other clusters: a short panel below the nodes, and a view of all clusters discovered.

use super::cluster::ClusterView;
use super::figures::{StyledLine, UNKNOWN, age, count, micros, one, pad};
use crate::cells;
use crate::theme::Role;
use rustchat_report::links::{LinkCondition, LinkState, links};

/// Maximum number of links in the panel.
const PANEL: usize = 3;
/// Width of a name, in cells.
const NAME: usize = 14;

/// The trusted links, including stopped ones. Empty if there are none.
pub(super) fn panel(state: &ClusterView, width: usize) -> Vec<StyledLine> {
    let mut all: Vec<_> = links(&state.rows).into_iter().filter(LinkState::is_open).collect();
    if all.is_empty() {
        return Vec::new();
    }
    // Links with problems come first.
    all.sort_by_key(|link| link.state == LinkCondition::Up);
    let mut lines = vec![heading()];
    lines.extend(all.iter().take(PANEL).map(|link| line(link, width)));
    if all.len() > PANEL {
        lines.push(one(format!(" and {} more: press 4", all.len() - PANEL), Role::Dim));
    }
    lines
}

/// All clusters discovered, with what is known of each.
pub(super) fn all(state: &ClusterView, width: usize) -> Vec<StyledLine> {
    let all = links(&state.rows);
    if all.is_empty() {
        let text = " No other cluster found. To link one: rustchat link trust HOST:PORT";
        return vec![one(" LINKS", Role::Title), one(cells::clip(text, width), Role::Dim)];
    }
    let mut lines = vec![heading()];
    for link in &all {
        lines.push(line(link, width));
        let view = &link.view;
        let heard = u64::try_from(link.heard.as_millis()).unwrap_or(u64::MAX);
        let theirs = view.theirs.map_or_else(|| UNKNOWN.to_owned(), count);
        let text = format!(
            "   {}  seen {} ago; imported {} of {theirs}, exported {}, rejected {}",
            view.address,
            age(heard),
            count(view.imported),
            count(view.exported),
            count(view.turned_down)
        );
        lines.push(one(cells::clip(&text, width), Role::Dim));
        lines.push(one(cells::clip(&format!("   {}", view.key), width), Role::Dim));
        if !view.why.is_empty() {
            let why = cells::wrap(&view.why, width.saturating_sub(4)).into_iter();
            lines.extend(why.map(|text| one(format!("   {text}"), role(link))));
        }
    }
    lines
}

fn heading() -> StyledLine {
    let right = |text: &str, width| cells::right(text, width);
    let columns = format!("{}{}{}  WHY", right("RTT", 8), right("QUEUE", 9), right("OLDEST", 9));
    one(format!(" {}{}{columns}", pad("LINK", NAME), pad("STATE", 11)), Role::Dim)
}

fn line(link: &LinkState, width: usize) -> StyledLine {
    let or = |text: Option<String>| text.unwrap_or_else(|| UNKNOWN.to_owned());
    let oldest = link.oldest.map(|age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX));
    let figures = format!(
        "{}{}{}  ",
        cells::right(&or(link.view.round_trip_us.map(micros)), 8),
        cells::right(&or(link.queued.map(count)), 9),
        cells::right(&or(oldest.map(age)), 9)
    );
    let name = format!(" {}", pad(&cells::clip(link.name(), NAME - 1), NAME));
    let available = width.saturating_sub(cells::width(&name) + 11 + cells::width(&figures));
    vec![
        (name, Role::Title),
        (pad(link.state.word(), 11), role(link)),
        (figures, Role::Text),
        (cells::clip(&link.view.why, available), Role::Dim),
    ]
}

fn role(link: &LinkState) -> Role {
    match link.state {
        LinkCondition::Up => Role::Good,
        LinkCondition::Stopped => Role::Error,
        LinkCondition::Down => Role::Warning,
        LinkCondition::Silent if link.is_open() => Role::Warning,
        _ => Role::Dim,
    }
}
