//! The status line: whether messages get through. It is quiet while they do.

use super::{files, presence};
use crate::cells;
use crate::chat::model::network::{Outage, quorum};
use crate::chat::model::{Model, UnsentCounts};
use crate::chat::text::long;
use crate::theme::Role;
use rustchat_client_core::Connection;
use rustchat_wire::message::ClusterState;

/// Cells between two items.
const SEPARATOR: usize = 3;
/// The connection's text is clipped to this width before other items are dropped.
const REASON: usize = 36;
/// Cells for the names beside the unread count.
const NAMES: usize = 40;
/// A narrower line does not say until when the user is off duty.
const WIDE: usize = 64;
pub(crate) const ELECTING: &str = "The servers are electing a leader. New messages wait here";

/// The state of the connection in words, and the role that sets its colour.
pub(crate) fn connection(model: &Model) -> (String, Role) {
    match (&model.network.connection, model.network.outage) {
        (Connection::Failed(error), _) => {
            let hint = model.network.login_hint(error).map(str::to_owned);
            (hint.unwrap_or_else(|| format!("stopped: {error}")), Role::Error)
        }
        (Connection::Away { home, via, .. }, _) => (away(model, home, via), Role::Warning),
        (_, None) => served(model),
        (_, Some(Outage::Looking)) if model.network.node_id.is_none() => {
            ("Looking for a server".to_owned(), Role::Warning)
        }
        (_, Some(Outage::Looking)) => {
            ("Connection lost. Looking for another server".to_owned(), Role::Warning)
        }
        (_, Some(Outage::NoMajority { live, voters })) if model.network.is_new_device => {
            (format!("{}: cannot log in yet, still trying", no_majority(live, voters)), Role::Error)
        }
        (_, Some(Outage::NoMajority { live, voters })) => {
            (format!("{}. New messages wait here", no_majority(live, voters)), Role::Error)
        }
        (_, Some(Outage::NoLeader)) => (ELECTING.to_owned(), Role::Warning),
        (_, Some(Outage::Silence)) => {
            ("Offline: no connection to a server. New messages wait here".to_owned(), Role::Error)
        }
    }
}

fn no_majority(live: u32, voters: u32) -> String {
    format!("No majority ({live} of {voters} servers up)")
}

/// For a guest whose own cluster is unreachable. This takes the whole line, because it already says
/// what is queued.
fn away(model: &Model, home: &str, via: &str) -> String {
    match model.chats.unsent().waiting {
        0 => format!("{home} cannot be reached through {via}; new messages wait here"),
        n => {
            let them = if n == 1 { "it is" } else { "they are" };
            format!(
                "{home} cannot be reached through {via}: {n} queued; {them} sent when it answers"
            )
        }
    }
}

/// The text while the client is logged in.
fn served(model: &Model) -> (String, Role) {
    let network = &model.network;
    let connected = match &network.via {
        Some(via) => format!("connected via {}", via.cluster),
        None => "connected".to_owned(),
    };
    let Some(state) = network.cluster else { return (connected, Role::Dim) };
    let ClusterState { live, voters, .. } = state;
    match (state.leader, network.recent_takeover(model.now_ms)) {
        _ if !quorum(state) => (
            format!("{}: may be behind, new messages wait", no_majority(live, voters)),
            Role::Error,
        ),
        (None, _) => (ELECTING.to_owned(), Role::Warning),
        (Some(leader), true) => {
            (format!("{connected} · server {leader} has taken over"), Role::Good)
        }
        _ if live < voters => (format!("{connected} · {live} of {voters} servers up"), Role::Dim),
        _ => (connected, Role::Dim),
    }
}

/// Fits the connection and the other items into `width` cells. A narrow screen drops the last items
/// first, but clips a long reason before it drops the queued count. The connection, the unread
/// count and "off duty" always stay.
pub(super) fn fit(model: &Model, width: usize) -> (String, Vec<(String, Role)>) {
    let text = connection(model).0;
    let mut items = items(model);
    let available = |items: &[(String, Role)]| {
        let others: usize = items.iter().map(|(text, _)| cells::width(text) + SEPARATOR).sum();
        width.saturating_sub(others)
    };
    let mut fixed = usize::from(items.first().is_some_and(|(_, role)| *role == Role::Unread));
    if let Some(until_ms) = model.off_duty_until(model.me) {
        let text = if width < WIDE {
            "off duty".to_owned()
        } else {
            format!("off duty: not paged {}", model.until(until_ms))
        };
        items.insert(fixed, (text, Role::Warning));
        fixed += 1;
    }
    while items.len() > fixed {
        let last = items.last().is_some_and(|(_, role)| *role == Role::Dim);
        let least = if last { cells::width(&text) } else { cells::width(&text).min(REASON) };
        if available(&items) >= least {
            break;
        }
        items.pop();
    }
    let text = cells::clip(&text, available(&items));
    let free = available(&items).saturating_sub(cells::width(&text));
    if let Some((unread, Role::Unread)) = items.first_mut() {
        unread.push_str(&unread_names(model, free.min(NAMES)));
    }
    (text, items)
}

/// Names the unread conversations in at most `width` cells. People come first, since a long list of
/// rooms hides them.
fn unread_names(model: &Model, width: usize) -> String {
    let unread = || model.chats.iter().filter(|chat| chat.alerts() > 0);
    if unread().all(|chat| model.chats.is_open(chat.key)) {
        return String::new();
    }
    let mut names: Vec<_> = unread().map(|chat| chat.title.as_str()).collect();
    names.sort_by_key(|name| name.starts_with('#'));
    let first = |count: usize| match names.len() - count {
        0 => format!(": {}", names.join(", ")),
        more => format!(": {} +{more}", names[..count].join(", ")),
    };
    let texts = (1..=names.len()).map(first);
    texts.take_while(|text| cells::width(text) <= width).last().unwrap_or_default()
}

/// The other items, most important first.
fn items(model: &Model) -> Vec<(String, Role)> {
    let mut out = Vec::new();
    let unread = model.chats.unread();
    if unread > 0 {
        out.push((format!("unread {unread}"), Role::Unread));
    }
    let length = model.editor().text().len();
    if length > long::WARNING {
        let role = if long::fits(model.editor().text()) { Role::Warning } else { Role::Error };
        out.push((long::counter(length), role));
    }
    out.extend(files::downloads(model).map(|text| (text, Role::Queued)));
    let UnsentCounts { waiting, failed } = model.chats.unsent();
    let pending = model.chats.iter().flat_map(|chat| chat.own.pending.values());
    let overdue = pending.filter(|it| it.is_overdue).count();
    if overdue > 0 {
        out.push((format!("{overdue} old unsent: /queue"), Role::Error));
    }
    if failed > overdue {
        out.push((format!("{} failed", failed - overdue), Role::Error));
    }
    if matches!(model.network.connection, Connection::Away { .. }) {
        return out;
    }
    if waiting > 0 {
        out.push((format!("{waiting} queued"), Role::Queued));
    }
    out.extend(model.away().map(|_| ("you are away".to_owned(), Role::Warning)));
    out.extend(presence::writing(model).map(|text| (text, Role::Dim)));
    out
}
