//! The status line: the server, the leader, and whether messages get through. While they do not,
//! the reason shown changes only after a new one has lasted for a while.

use super::model::Model;
use super::{long, presence};
use crate::cells;
use crate::theme::Role;
use rustchat_client::Connection;
use rustchat_wire::message::ClusterState;

/// Cells between two items.
const SEPARATOR: usize = 3;
/// The connection's text is clipped to this width before other items are dropped.
const REASON: usize = 36;
/// A lost connection is shown after this time: most are replaced sooner.
const GRACE_MS: u64 = 500;
/// A different reason for the outage is shown once it has lasted this long.
const STEADY_MS: u64 = 3_000;
/// Without an answer for this long, all servers count as unreachable.
const SILENCE_MS: u64 = 5_000;
/// How long a cluster state stays valid that a server reported while refusing the login.
const CLUSTER_STATE_VALID_MS: u64 = 15_000;

/// Why messages wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// The connection was just lost, or there was none yet.
    Looking,
    /// Servers answer, but too few for a majority.
    NoMajority { live: u32, voters: u32 },
    /// A majority is up, but has no leader yet.
    NoLeader,
    /// No server answers.
    Silence,
}

/// Updates the reason for the outage. A new connection shows at once. Without one, the reason may
/// change with every attempt, so it must last before it is shown.
pub(super) fn watch(model: &mut Model) {
    let now = model.now_ms;
    if model.ready() {
        model.offline_ms = now;
    }
    let seen = outage(model);
    if seen == model.outage {
        model.pending_outage = None;
        return;
    }
    let since = match model.pending_outage {
        Some((pending_outage, since)) if pending_outage == seen => since,
        _ => now,
    };
    let time_limit = match (model.outage, seen) {
        (_, None) => 0,
        (None | Some(Outage::Looking), Some(Outage::NoMajority { .. })) => 0,
        (None | Some(Outage::Looking), Some(_)) => GRACE_MS,
        (Some(_), Some(_)) => STEADY_MS,
    };
    if now.saturating_sub(since) >= time_limit {
        (model.outage, model.pending_outage) = (seen, None);
    } else {
        model.pending_outage = Some((seen, since));
    }
}

fn outage(model: &Model) -> Option<Outage> {
    if model.ready() {
        return None;
    }
    let heard = model.now_ms.saturating_sub(model.heard_ms) < CLUSTER_STATE_VALID_MS;
    match model.cluster.filter(|_| heard) {
        Some(state) if !quorum(state) => {
            Some(Outage::NoMajority { live: state.live, voters: state.voters })
        }
        Some(ClusterState { leader: None, voters: 1.., .. }) => Some(Outage::NoLeader),
        _ if model.now_ms.saturating_sub(model.offline_ms) < SILENCE_MS => Some(Outage::Looking),
        _ => Some(Outage::Silence),
    }
}

/// The state of the connection in words, and the role that sets its colour.
#[must_use]
pub(crate) fn connection(model: &Model) -> (String, Role) {
    match (&model.connection, model.outage) {
        (Connection::Failed(error), _) => (format!("stopped: {error}"), Role::Error),
        (Connection::Away { home, via, .. }, _) => (away(model, home, via), Role::Warning),
        (_, None) => served(model),
        (_, Some(Outage::Looking)) if model.node_id.is_none() => {
            ("Looking for a server".to_owned(), Role::Warning)
        }
        (_, Some(Outage::Looking)) => {
            ("Connection lost. Looking for another server".to_owned(), Role::Warning)
        }
        (_, Some(Outage::NoMajority { live, voters })) => (no_majority(live, voters), Role::Error),
        (_, Some(Outage::NoLeader)) => {
            ("The servers are electing a leader. New messages wait here".to_owned(), Role::Warning)
        }
        (_, Some(Outage::Silence)) => {
            ("Offline: no connection to a server. New messages wait here".to_owned(), Role::Error)
        }
    }
}

/// The text is the same with and without a connection, because that makes no difference to the
/// user.
fn no_majority(live: u32, voters: u32) -> String {
    format!("No majority ({live} of {voters} servers up). New messages wait here")
}

/// For a guest whose own cluster is unreachable. This takes the whole line, because it already says
/// what is queued.
fn away(model: &Model, home: &str, via: &str) -> String {
    match model.waiting().0 {
        0 => format!("{home} cannot be reached through {via}; new messages wait here"),
        n => {
            let them = if n == 1 { "it is" } else { "they are" };
            format!(
                "{home} cannot be reached through {via}: {n} queued; {them} sent when it answers"
            )
        }
    }
}

/// The reason without the operating system's error number.
#[must_use]
pub(crate) fn reason(why: &str) -> &str {
    why.split_once(" (os error ").map_or(why, |(words, _)| words)
}

/// The text for a working connection: the user's server, and the leader.
fn served(model: &Model) -> (String, Role) {
    let name = &model.name;
    let at = match (&model.via, model.node_id) {
        (Some(via), _) => {
            format!("{name}@{} via {} n{}", model.cluster_name, via.cluster, via.seat)
        }
        (None, Some(node_id)) => format!("{name}@n{node_id}"),
        (None, None) => name.clone(),
    };
    let Some(state) = model.cluster else { return (at, Role::Good) };
    let term = state.term;
    match state.leader {
        _ if !quorum(state) => {
            let live = state.live;
            let voters = state.voters;
            let text = no_majority(live, voters);
            (text, Role::Error)
        }
        None => (format!("{at} ▸ no leader t{term}"), Role::Warning),
        Some(leader) => (format!("{at} ▸ n{leader} t{term}"), Role::Good),
    }
}

/// Whether a majority of the servers is up, as far as known.
#[must_use]
pub(crate) const fn quorum(state: ClusterState) -> bool {
    state.voters == 0 || state.live * 2 > state.voters
}

/// Fits the connection and the other items into `width` cells. A narrow screen drops the last items
/// first, but clips a long reason before it drops the queued count. The connection and the unread
/// count always stay.
#[must_use]
pub(crate) fn fit(model: &Model, width: usize) -> (String, Vec<(String, Role)>) {
    let text = connection(model).0;
    let mut items = items(model);
    let room = |items: &[(String, Role)]| {
        let others: usize = items.iter().map(|(text, _)| cells::width(text) + SEPARATOR).sum();
        width.saturating_sub(others)
    };
    let kept = usize::from(items.first().is_some_and(|(_, role)| *role == Role::Unread));
    while items.len() > kept {
        let last = items.last().is_some_and(|(_, role)| *role == Role::Dim);
        let least = if last { cells::width(&text) } else { cells::width(&text).min(REASON) };
        if room(&items) >= least {
            break;
        }
        items.pop();
    }
    (cells::clip(&text, room(&items)), items)
}

/// The other items, most important first.
fn items(model: &Model) -> Vec<(String, Role)> {
    let mut out = Vec::new();
    let unread = model.unread();
    if unread > 0 {
        out.push((format!("unread {unread}"), Role::Unread));
    }
    let length = model.editor().text().len();
    if length > long::WARNING {
        let role = if long::fits(model.editor().text()) { Role::Warning } else { Role::Error };
        out.push((long::counter(length), role));
    }
    let (waiting, failed) = model.waiting();
    if failed > 0 {
        out.push((format!("{failed} failed"), Role::Error));
    }
    if matches!(model.connection, Connection::Away { .. }) {
        return out;
    }
    if waiting > 0 {
        out.push((format!("{waiting} queued"), Role::Queued));
    }
    out.extend(presence::writing(model).map(|text| (text, Role::Dim)));
    if !model.cluster_name.is_empty() {
        out.push((model.cluster_name.clone(), Role::Dim));
    }
    out
}
