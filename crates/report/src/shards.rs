//! The placement of the history in words, as a table and as JSON.

use super::NodeReport;
use super::reason::Reason;
use super::space::size;
use crate::columns::{Column, lay_out};
use rustchat_chat::ids::NodeId;
use rustchat_chat::shards::{SLOTS, Slots};
use rustchat_wire::code::Role;
use rustchat_wire::status::{HolderView, ShardStatus, Status};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The running servers that report a shard status.
fn reporting(rows: &[NodeReport]) -> impl Iterator<Item = (&Status, &ShardStatus)> {
    let running = rows.iter().filter_map(NodeReport::fresh).filter(|s| s.role != Role::Down);
    running.filter_map(|s| Some((s, s.shards.as_ref()?)))
}

/// The authoritative view: the leader's, else that of the server with the most connections.
pub(crate) fn newest(rows: &[NodeReport]) -> Option<&ShardStatus> {
    let rank = |s: &Status| (s.generation, s.leader == Some(s.node_id), s.live, s.applied);
    reporting(rows).max_by_key(|(s, _)| rank(s)).map(|(_, shards)| shards)
}

pub fn sharded(rows: &[NodeReport]) -> Option<&ShardStatus> {
    newest(rows).filter(|shards| shards.is_sharded())
}

pub fn is_settled(rows: &[NodeReport]) -> bool {
    let running = rows.iter().filter_map(NodeReport::fresh).filter(|s| s.role != Role::Down);
    let running: Vec<_> = running.collect();
    // The settings that a server has refused may call for another placement.
    let has_old_settings = running.iter().any(|s| Reason::ReloadFailed.is_reported_by(s));
    !has_old_settings && rustchat_wire::status::is_settled(&running)
}

/// The reasons of the whole cluster.
pub(super) fn reasons(shards: &ShardStatus) -> impl Iterator<Item = Reason> {
    let behind = only_behind(shards);
    let reasons = [
        (!(shards.unreachable() - behind).is_empty()).then_some(Reason::HistoryUnreachable),
        (!behind.is_empty()).then_some(Reason::HistoryBehind),
        (shards.missing_copies() > 0).then_some(Reason::CopiesMissing),
    ];
    reasons.into_iter().flatten()
}

/// The slots that cannot be read although a holder is up, because it has not caught up.
fn only_behind(shards: &ShardStatus) -> Slots {
    shards.unreachable() & shards.up().fold(Slots::NONE, |held, server| held | server.held)
}

/// Whether a server runs, although the one whose view counts has no connection to it.
fn is_cut_off(rows: &[NodeReport], server: &HolderView) -> bool {
    !server.is_up && reporting(rows).any(|(status, _)| status.raft_id == server.raft_id)
}

fn names<'a>(servers: impl Iterator<Item = &'a HolderView>) -> String {
    servers.map(|server| format!("n{}", server.node_id)).collect::<Vec<_>>().join(", ")
}

/// Says why some history cannot be read, and what helps.
fn unreadable(rows: &[NodeReport], shards: &ShardStatus) -> Vec<String> {
    let holders = |slots: Slots| by_node_id(shards).filter(move |s| !(s.held & slots).is_empty());
    let behind = only_behind(shards);
    let unmerged = shards.unmerged();
    let unreachable = shards.unreachable() - behind - unmerged;
    let mut notes = Vec::new();
    if let count @ 1.. = unmerged.len() {
        let down = by_node_id(shards).filter(|s| !s.is_up && !(s.wanted & unmerged).is_empty());
        let advice = match names(down) {
            down if down.is_empty() => down,
            down => format!("; some may be only on {down}: start, remove or rejoin them"),
        };
        notes.push(format!(
            "unreachable: {count} of {SLOTS} slots have lost all copies, and cannot be read in full \
             until their surviving messages are merged{advice}"
        ));
    }
    if let count @ 1.. = unreachable.len() {
        let state = match holders(unreachable).any(|server| is_cut_off(rows, server)) {
            true => "down or cut off from the leader",
            false => "down",
        };
        notes.push(format!(
            "unreachable: {count} of {SLOTS} slots are only on servers that are {state}"
        ));
    }
    if let count @ 1.. = behind.len() {
        let lagging = names(holders(behind).filter(|server| server.is_up));
        let down = names(by_node_id(shards).filter(|server| !server.is_up));
        let advice = match down.is_empty() {
            true => "if this lasts, the leader's log says why".to_owned(),
            false => format!(
                "it may need the log or the history of {down}: start, remove or rejoin them"
            ),
        };
        notes.push(format!(
            "behind: {count} of {SLOTS} slots cannot be read until a holder ({lagging}) has caught \
             up; {advice}"
        ));
    }
    notes
}

/// Always false if only one copy is needed, because a last copy is no fault then.
pub(super) fn has_last_copy(shards: &ShardStatus, node_id: NodeId) -> bool {
    shards.needed_copies > 1 && !shards.last_copies(node_id).is_empty()
}

fn copies_differ(rows: &[NodeReport]) -> bool {
    let copies = || reporting(rows).map(|(_, shards)| shards.copies);
    copies().min() != copies().max()
}

fn has_no_capacity(rows: &[NodeReport]) -> bool {
    let planned = newest(rows).into_iter().flat_map(|shards| &shards.servers);
    let down = planned.filter(|server| !server.is_up).map(|server| server.capacity);
    reporting(rows).map(|(_, shards)| shards.capacity).chain(down).max() == Some(0)
}

/// For example `history: 256 slots, 3 copies of each; 12 copies missing`.
pub fn headline(shards: &ShardStatus) -> String {
    let copies = |count| format!("{count} {}", if count == 1 { "copy" } else { "copies" });
    let mut text = format!("history: {SLOTS} slots, {} of each", copies(shards.needed_copies));
    if shards.needed_copies < shards.planned_copies {
        text += &format!(" (too few servers for {})", shards.planned_copies);
    }
    let counts = [(shards.missing_copies(), "missing"), (shards.surplus_copies(), "surplus")];
    // Surplus copies are reported only if none are missing.
    if let Some((count, word)) = counts.into_iter().find(|(count, _)| *count > 0) {
        text += &format!("; {} {word}", copies(count));
    }
    text
}

/// One line for a rebalancing in progress, and one for each problem.
pub fn notes(rows: &[NodeReport]) -> Vec<String> {
    let Some(shards) = newest(rows) else { return Vec::new() };
    let mut notes = unreadable(rows, shards);
    if let count @ 1.. = shards.slots_to_copy() {
        let bytes = size(shards.bytes_to_copy());
        let percent = (shards.progress() * 100.0).floor();
        notes.push(format!("moving: {percent} % in place; slots left to copy: {count} ({bytes})"));
    }
    if let count @ 1.. = shards.incomplete.len() {
        notes.push(format!(
            "lost: {count} of {SLOTS} slots once lost all copies and may lack messages"
        ));
    }
    let awaited: BTreeSet<_> = reporting(rows).filter_map(|(_, own)| own.log_held_for).collect();
    for node_id in awaited {
        let keepers = reporting(rows).filter(|(_, own)| own.log_held_for == Some(node_id));
        let names = keepers.map(|(s, _)| format!("n{}", s.node_id)).collect::<Vec<_>>().join(", ");
        let is_up = shards.server(node_id).is_some_and(|server| server.is_up);
        let returns = if is_up { "has caught up" } else { "is back" };
        notes.push(format!(
            "log: grows on {names} until n{node_id} {returns} or others have its slots"
        ));
    }
    if copies_differ(rows) {
        let each =
            reporting(rows).map(|(s, shards)| format!("{} on n{}", shards.copies, s.node_id));
        let each = each.collect::<Vec<_>>().join(", ");
        notes.push(format!("copies: {each}; the highest applies, set the same on all"));
    }
    if has_no_capacity(rows) {
        notes.push("capacity: 0 on every server, so all hold equal parts; raise it on some".into());
    }
    notes
}

/// A heading, and a line for each server.
pub fn table(rows: &[NodeReport], shards: &ShardStatus) -> Vec<String> {
    let heading = ["ID", "CAPACITY", "SLOTS", "HELD", "WANTED", "COPIED", "NOTE"];
    let cells = by_node_id(shards).map(|server| {
        let own = reporting(rows).find(|(s, _)| s.raft_id == server.raft_id).map(|(_, own)| own);
        [
            server.node_id.to_string(),
            server.capacity.to_string(),
            format!("{}/{}", server.held.len(), server.wanted.len()),
            size(server.held_bytes),
            size(server.wanted_bytes),
            own.map_or_else(|| "–".to_owned(), |own| size(own.copied_bytes)),
            note(rows, shards, server),
        ]
    });
    lay_out(heading.map(Column::fit), cells)
}

/// The servers in the order of the table.
pub fn by_node_id(shards: &ShardStatus) -> impl Iterator<Item = &HolderView> {
    let mut servers: Vec<_> = shards.servers.iter().collect();
    servers.sort_by_key(|server| server.node_id);
    servers.into_iter()
}

fn last_copies(shards: &ShardStatus, server: &HolderView) -> u32 {
    if server.is_up { shards.last_copies(server.node_id).len() } else { 0 }
}

fn note(rows: &[NodeReport], shards: &ShardStatus, server: &HolderView) -> String {
    let last = last_copies(shards, server);
    let to_copy = (server.wanted - server.held).len();
    let notes = [
        (!server.is_up)
            .then(|| if is_cut_off(rows, server) { "cut off" } else { "down" }.to_owned()),
        server.is_away.then(|| if server.is_up { "behind" } else { "others take over" }.to_owned()),
        server.is_leaving.then(|| "leaving".to_owned()),
        (last > 0 && shards.needed_copies > 1).then(|| format!("last copy of {last}")),
        (to_copy > 0).then(|| format!("{to_copy} to copy")),
    ];
    notes.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// The lines in `rustchat status`.
pub(super) fn lines(rows: &[NodeReport]) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(shards) = sharded(rows) {
        lines.push(headline(shards));
        lines.extend(table(rows, shards).iter().map(|line| format!("  {line}")));
    }
    lines.extend(notes(rows));
    lines
}

pub(super) fn document(rows: &[NodeReport]) -> Option<Value> {
    let shards = newest(rows)?;
    let server = |server: &HolderView| {
        json!({
            "away": server.is_away,
            "capacity": server.capacity,
            "held": server.held.iter().collect::<Vec<_>>(),
            "held_bytes": server.held_bytes,
            "held_slots": server.held.len(),
            "id": server.node_id.to_string(),
            "last_copies": last_copies(shards, server),
            "leaving": server.is_leaving,
            "raft_id": server.raft_id.to_string(),
            "surplus_bytes": server.surplus_bytes,
            "up": server.is_up,
            "wanted_bytes": server.wanted_bytes,
            "wanted_slots": server.wanted.len(),
        })
    };
    Some(json!({
        "bytes_to_copy": shards.bytes_to_copy(),
        "copies": shards.is_sharded().then_some(shards.planned_copies),
        "copies_differ": copies_differ(rows),
        "lost_slots": shards.incomplete.len(),
        "missing_copies": shards.missing_copies(),
        "needed_copies": shards.is_sharded().then_some(shards.needed_copies),
        "no_capacity": has_no_capacity(rows),
        "progress": shards.progress(),
        "servers": by_node_id(shards).map(server).collect::<Vec<_>>(),
        "settled": is_settled(rows),
        "sharded": shards.is_sharded(),
        "slots": SLOTS,
        "surplus_copies": shards.surplus_copies(),
        "unreachable_slots": shards.unreachable().len(),
        "version": shards.version,
    }))
}

/// The fields that each server reports only about itself.
pub(super) fn node_document(own: &ShardStatus) -> Value {
    json!({
        "capacity": own.capacity,
        "copied_bytes": own.copied_bytes,
        "copies": own.copies,
        "log_held_for": own.log_held_for.map(|node_id| node_id.to_string()),
    })
}
