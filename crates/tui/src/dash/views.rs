//! Who hears whom, the clients of each node, and the details of one node.

use super::cluster::{ClusterView, Node};
use super::figures::{StyledLine, UNKNOWN, age, bytes, count, micros, one, pad, signed};
use super::panes::node_ids;
use crate::cells;
use crate::theme::Role;
use rustchat_chat::ids::NodeId;
use rustchat_report::{Failure, NodeReport, document, event_text};
use rustchat_wire::status::{PeerView, Status};
use std::collections::BTreeMap;
use std::time::Duration;

/// A node that was not heard for this long counts as not heard, in milliseconds.
const SILENT: u64 = 1500;
/// Cells of a column of the matrix.
const CELL: usize = 9;

/// Who hears whom: each row hears its columns.
pub(super) fn matrix(state: &ClusterView) -> Vec<StyledLine> {
    let node_ids = node_ids(state);
    let mut head = format!(" {}", pad("hears", 7));
    for node_id in &node_ids {
        head += &cells::right(&format!("n{node_id}"), CELL);
    }
    let mut lines = vec![
        one(" CONNECTIONS  row receives from column: round trip, or X and time silent", Role::Dim),
        one(head, Role::Dim),
    ];
    for from in &node_ids {
        let row =
            state.rows.iter().find(|row| row.node_id == Some(*from)).and_then(NodeReport::fresh);
        let mut line = one(format!(" {}", pad(&format!("n{from}"), 7)), Role::Title);
        for to in &node_ids {
            line.push(heard(state, row, *from, *to));
        }
        lines.push(line);
    }
    let mut dash = one(format!(" {}", pad("dash", 7)), Role::Title);
    for to in &node_ids {
        let row = state.rows.iter().find(|row| row.node_id == Some(*to));
        dash.push(match row.filter(|row| row.fresh().is_some()).and_then(|row| row.round_trip) {
            Some(trip) => (cells::right(&time(trip), CELL), Role::Good),
            None => (cells::right("X", CELL), Role::Error),
        });
    }
    lines.push(dash);
    lines.push(StyledLine::new());
    lines.extend(one_way(state, &node_ids));
    lines
}

/// The round trips between connected servers in one line, the leader's first.
pub(super) fn round_trips(state: &ClusterView, width: usize) -> Option<StyledLine> {
    let mut by_pair = BTreeMap::new();
    for status in state.rows.iter().filter_map(NodeReport::fresh) {
        for peer in status.peers.iter().filter(|peer| hears(peer)) {
            let Some(us) = peer.round_trip_us else { continue };
            let pair = [status.node_id.min(peer.node_id), status.node_id.max(peer.node_id)];
            by_pair.entry(pair).or_insert(us);
        }
    }
    if by_pair.is_empty() {
        return None;
    }
    let mut pairs = Vec::from_iter(by_pair);
    if let Some(leader) = state.leader() {
        pairs.sort_by_key(|(pair, _)| !pair.contains(&leader.node_id));
    }
    let mut text = " round trips".to_owned();
    for ([from, to], us) in pairs {
        let part = format!("  n{from}-n{to} {}", micros(us));
        if text.len() + part.len() + 2 > width {
            text += " …";
            break;
        }
        text += &part;
    }
    Some(one(text, Role::Dim))
}

fn time(time: Duration) -> String {
    micros(u64::try_from(time.as_micros()).unwrap_or(u64::MAX))
}

fn heard(state: &ClusterView, row: Option<&Status>, from: NodeId, to: NodeId) -> (String, Role) {
    if from == to {
        return (cells::right("·", CELL), Role::Dim);
    }
    let Some(status) = row else { return (cells::right("?", CELL), Role::Stale) };
    match status.peers.iter().find(|p| p.node_id == to) {
        Some(peer) if hears(peer) => {
            let text = peer.round_trip_us.map_or_else(|| "ok".to_owned(), micros);
            (cells::right(&text, CELL), Role::Good)
        }
        Some(_) => {
            let since =
                state.heard_ago(from, to).map_or_else(String::new, |ms| format!(" {}", age(ms)));
            (cells::right(&format!("X{since}"), CELL), Role::Error)
        }
        None => (cells::right(UNKNOWN, CELL), Role::Stale),
    }
}

fn hears(peer: &PeerView) -> bool {
    peer.live && peer.heard_ms.is_none_or(|ms| ms < SILENT)
}

/// Connections that work in one direction only, and refused ones.
fn one_way(state: &ClusterView, node_ids: &[NodeId]) -> Vec<StyledLine> {
    let peer = |from: NodeId, to: NodeId| {
        let row = state.rows.iter().find(|row| row.node_id == Some(from))?.fresh()?;
        row.peers.iter().find(|p| p.node_id == to)
    };
    let mut lines = Vec::new();
    for from in node_ids {
        for to in node_ids.iter().filter(|to| *to != from) {
            let there = peer(*from, *to);
            let back = peer(*to, *from);
            if there.is_some_and(hears) && back.is_some_and(|p| !hears(p)) {
                let text = format!(
                    " n{from} receives from n{to}, but not n{to} from n{from}: one-way cut"
                );
                lines.push(one(text, Role::Error));
            }
            if let Some(refusal) = there.map(|p| p.refusal.as_str()).filter(|r| !r.is_empty()) {
                lines.push(one(
                    format!(" n{from} and n{to} are not connected: {refusal}"),
                    Role::Warning,
                ));
            }
        }
    }
    lines
}

/// Clients and messages of each node, as numbers only.
pub(super) fn sessions(state: &ClusterView) -> Vec<StyledLine> {
    /// Cells of the longest bar.
    const BAR: u64 = 30;
    let head = format!(
        " {}{}{}{}  ",
        pad("NODE", 7),
        cells::right("SESSIONS", 9),
        cells::right("ACCEPTED", 12),
        cells::right("DELIVERED", 12)
    );
    let mut lines = vec![one(head, Role::Dim)];
    let most = state.rows.iter().filter_map(|row| Some(row.fresh()?.sessions)).max();
    let most = u64::from(most.unwrap_or(0).max(1));
    let mut all = (0, 0, 0);
    for row in &state.rows {
        let name = pad(&row.name(), 7);
        let Some(s) = row.fresh() else {
            let dash = |width| cells::right(UNKNOWN, width);
            let text = format!(" {name}{}{}{}", dash(9), dash(12), dash(12));
            lines.push(one(text, Role::Stale));
            continue;
        };
        let sessions = u64::from(s.sessions);
        let accepted = s.load.accepted;
        let delivered = s.load.delivered;
        all = (all.0 + sessions, all.1 + accepted, all.2 + delivered);
        let bar = usize::try_from((sessions * BAR).div_ceil(most)).unwrap_or(0);
        let mut line = figures(&name, sessions, accepted, delivered);
        line.push((format!("  {}", "█".repeat(bar)), Role::Good));
        lines.push(line);
    }
    lines.push(figures(&pad("all", 7), all.0, all.1, all.2));
    lines.push(StyledLine::new());
    lines.push(one(" Messages are counted since the start of each server.", Role::Dim));
    lines
}

fn figures(name: &str, sessions: u64, accepted: u64, delivered: u64) -> StyledLine {
    let number = |n, width| cells::right(&count(n), width);
    let numbers =
        format!("{}{}{}", number(sessions, 9), number(accepted, 12), number(delivered, 12));
    vec![(format!(" {name}"), Role::Title), (numbers, Role::Text)]
}

/// Everything that is known of one node.
pub(super) fn detail(state: &ClusterView, index: usize) -> Vec<StyledLine> {
    let (Some(row), Some(node)) = (state.rows.get(index), state.nodes.get(index)) else {
        return vec![one(" no server is selected", Role::Dim)];
    };
    let mut lines = vec![one(format!(" DETAILS OF {}  (Esc closes)", row.name()), Role::Title)];
    let mut pair = |label: &str, text: String, role: Role| {
        lines.push(vec![(format!(" {}", pad(label, 14)), Role::Dim), (text, role)]);
    };
    pair("address", row.addr.clone(), Role::Text);
    if let Some(Failure { cause, text }) = &row.error {
        pair("no answer", format!("{}: {text}", cause.code()), Role::Error);
        if let Some((by, ms)) = row.node_id.and_then(|node_id| state.heard_by(node_id)) {
            pair("seen by", format!("n{by}, {} ago", age(ms)), Role::Text);
        }
        let seen = if node.answered_ms > 0 { "below: its last answer" } else { "never answered" };
        pair("", seen.to_owned(), Role::Stale);
    }
    let role = if row.fresh().is_some() { Role::Text } else { Role::Stale };
    if let Some(s) = row.status.as_deref() {
        for (label, text) in facts(state, node, s) {
            pair(label, text, role);
        }
    }
    for reason in state.judgement.of_node.get(&index).into_iter().flatten() {
        pair(reason.code(), reason.advice().to_owned(), Role::Warning);
    }
    if let Some(s) = row.status.as_deref() {
        lines.extend(peers(state, s));
    }
    lines
}

fn facts(state: &ClusterView, node: &Node, s: &Status) -> Vec<(&'static str, String)> {
    let or = |text: Option<String>| text.unwrap_or_else(|| UNKNOWN.to_owned());
    let member = s.members.iter().find(|m| m.raft_id == s.raft_id);
    let votes = member.map_or("?", |m| if m.voter { "voter" } else { "learner" });
    let build = if s.build.is_empty() { UNKNOWN } else { &s.build };
    let load = &s.load;
    let snapshot = load
        .snapshot_at_ms
        .map(|at| format!(", made {} ago", age(state.now_ms.saturating_sub(at))));
    let used = document::free_ratio(load).map(|free| format!("{:.0}% free", free * 100.0));
    vec![
        (
            "member",
            format!("{votes}, raft id {}{}", s.raft_id, if s.draining { ", draining" } else { "" }),
        ),
        ("program", format!("{} build {build}, up {}", s.version, event_text::time(s.uptime_ms))),
        (
            "log",
            format!(
                "t{} {}, commit {}, applied {}; {} since the snapshot at {}{}",
                s.last_term,
                count(s.last_index.0),
                count(s.commit.0),
                count(s.applied.0),
                bytes(load.log_bytes),
                count(s.snapshot_index.0),
                snapshot.unwrap_or_default()
            ),
        ),
        ("leader", leader(s)),
        (
            "elections",
            format!(
                "started {}, won {}, leader changes {}, without a leader for {} in total",
                s.elections.started,
                s.elections.won,
                s.elections.changes,
                event_text::time(s.elections.leaderless_total_ms)
            ),
        ),
        (
            "storage",
            format!(
                "{}, {} syncs, p99 {}, commit p99 {}, disk {}",
                s.store,
                count(s.fsyncs),
                or(load.fsync_p99_us.map(micros)),
                or(load.commit_p99_us.map(micros)),
                or(used)
            ),
        ),
        (
            "process",
            format!(
                "{} resident, CPU {}, clock offset {}",
                or((s.resident_bytes > 0).then(|| bytes(s.resident_bytes))),
                or(node.rates.cpu.map(|cpu| format!("{}%", cpu / 10))),
                or(node.row.skew_ms.map(signed))
            ),
        ),
    ]
}

/// Whom a node follows, or that it leads, and when that was last confirmed.
fn leader(s: &Status) -> String {
    let mut text = match s.leader {
        Some(node_id) if node_id == s.node_id => "this server".to_owned(),
        Some(node_id) => format!("n{node_id}"),
        None => "none".to_owned(),
    };
    if let Some(ms) = s.heartbeat_age_ms {
        text += &format!(", last heartbeat {} ago", age(ms));
    }
    if let Some(ms) = s.quorum_ack_age_ms {
        text += &format!(", a majority answered {} ago", age(ms));
    }
    text
}

fn peers(state: &ClusterView, s: &Status) -> Vec<StyledLine> {
    let mut lines = Vec::new();
    for peer in &s.peers {
        let matched = peer.matched.map_or_else(String::new, |index| {
            let behind = s.last_index.since(index);
            format!(", holds {} ({} behind)", count(index.0), count(behind))
        });
        let heard = state
            .heard_ago(s.node_id, peer.node_id)
            .map_or_else(|| "never seen".to_owned(), |ms| format!("seen {} ago", age(ms)));
        let trip = peer
            .round_trip_us
            .map_or_else(String::new, |us| format!(", round trip {}", micros(us)));
        let refusal =
            if peer.refusal.is_empty() { String::new() } else { format!(", {}", peer.refusal) };
        let live = if peer.live { "connected" } else { "NOT connected" };
        let text = format!("{live}, {heard}{trip}{matched}{refusal}");
        let role = if peer.live { Role::Text } else { Role::Warning };
        let label = pad(&format!("peer n{}", peer.node_id), 14);
        lines.push(vec![(format!(" {label}"), Role::Dim), (text, role)]);
    }
    lines
}
