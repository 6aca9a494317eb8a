//! Push on each server, compared with the others, as reasons, text and JSON.

use crate::gateways::{Line, LineKind};
use crate::reason::Reason;
use crate::{NodeReport, paging};
use rustchat_chat::text::printable;
use rustchat_wire::status::PushStatus;
use serde_json::{Value, json};

fn of(row: &NodeReport) -> Option<&PushStatus> {
    row.fresh()?.push.as_ref()
}

fn is_used(rows: &[NodeReport]) -> bool {
    rows.iter().filter_map(of).any(|push| push.is_on)
}

const fn state(push: &PushStatus) -> &'static str {
    match push {
        PushStatus { is_on: false, .. } => "off",
        PushStatus { is_paused: true, .. } => "paused",
        _ => "on",
    }
}

pub(crate) fn reason(rows: &[NodeReport], row: &NodeReport) -> Option<Reason> {
    let push = of(row)?;
    if !push.is_on {
        return is_used(rows).then_some(Reason::PushMissing);
    }
    if push.is_paused {
        // A copy for inspection is meant to stay silent.
        return (!row.fresh()?.is_copy).then_some(Reason::PushPaused);
    }
    (!push.failing.is_empty()).then_some(Reason::PushFailing)
}

/// `null` if the server reports nothing.
pub(crate) fn document(row: &NodeReport) -> Value {
    let Some(push) = of(row) else { return Value::Null };
    let failing = push.failing.iter().map(|it| json!({ "host": it.host, "why": it.why }));
    json!({
        "failing": failing.collect::<Value>(),
        "old_key_subscriptions": push.old_key_subscriptions,
        "state": state(push),
    })
}

/// The state of push and of paging.
pub fn lines(rows: &[NodeReport]) -> Vec<Line> {
    server_lines(rows).into_iter().chain(old_key_line(rows)).chain(paging::line(rows)).collect()
}

/// Counts the subscriptions that a rotation of the push key has not reached yet.
fn old_key_line(rows: &[NodeReport]) -> Option<Line> {
    let count = paging::reported(rows)?.old_key_subscriptions;
    let text = format!("push subscriptions on an old key: {count}; see `rustchat push status`");
    (count > 0).then_some(Line { kind: LineKind::Problem, text })
}

/// A summary, and a line for each failing host. Empty if no server has push on.
fn server_lines(rows: &[NodeReport]) -> Vec<Line> {
    if !is_used(rows) {
        return Vec::new();
    }
    let answering = || rows.iter().filter(|row| row.fresh().is_some());
    let server = |row: &NodeReport| format!("{} {}", row.name(), of(row).map_or("unknown", state));
    let text = format!("push: {}", answering().map(server).collect::<Vec<_>>().join(", "));
    let mut lines = vec![Line { kind: LineKind::Summary, text }];
    for row in answering() {
        for failing in of(row).iter().flat_map(|push| &push.failing) {
            let text = format!("push on {}: {}: {}", row.name(), failing.host, failing.why);
            lines.push(Line { kind: LineKind::Problem, text: printable(&text).into_owned() });
        }
    }
    lines
}
