//! Facts about the whole cluster, for the lines below the table of `status`.

use super::NodeReport;
use super::format::time;
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::printable;
use rustchat_wire::status::Status;
use std::collections::BTreeMap;

/// Of the servers that report the state's format and settings, the one that has applied most.
pub(super) fn newest(rows: &[NodeReport]) -> Option<&Status> {
    let reporting = rows.iter().filter_map(NodeReport::fresh).filter(|s| s.format > 0);
    reporting.max_by_key(|s| (s.generation, s.applied))
}

/// The time of the last verified backup, and the server that it was taken from.
pub(super) fn last_backup(rows: &[NodeReport]) -> Option<(u64, NodeId)> {
    let known = |row: &NodeReport| {
        let status = row.fresh()?;
        // Servers up to 0.3.0 report only their own.
        let own = status.backup_at_ms.map(|at_ms| (at_ms, status.node_id()));
        row.details.last_backup.map(|note| (note.at_ms, note.node_id)).or(own)
    };
    rows.iter().filter_map(known).max()
}

pub(super) fn lines(rows: &[NodeReport]) -> Vec<String> {
    let mut lines: Vec<String> = versions(rows).into_iter().collect();
    let Some(status) = newest(rows) else { return lines };
    let since = Some(status.format_since_ms).filter(|at_ms| *at_ms > 0).and_then(time);
    let since = since.map(|at| format!(" since {at}")).unwrap_or_default();
    lines.push(format!("format: {}{since}", status.format));
    match status.registration.as_str() {
        "" => {}
        "open" => lines.push(
            "registration: open to anybody, until you run `rustchat registration invite`"
                .to_owned(),
        ),
        other => lines.push(format!("registration: {}", printable(other))),
    }
    lines.extend(status.space.as_ref().map(super::space::line));
    lines.push(match last_backup(rows) {
        Some((at_ms, node_id)) => {
            format!("last backup: {}, from server {node_id}", time(at_ms).unwrap_or_default())
        }
        None => "last backup: none known".to_owned(),
    });
    for row in rows.iter().filter(|row| row.fresh().is_some() && !row.details.old_data.is_empty()) {
        lines.push(format!(
            "moved aside on {}: {}; deleted text stays there until you delete it",
            row.name(),
            printable(&row.details.old_data.join(", "))
        ));
    }
    lines
}

/// Each server's version, and the highest format that it knows.
fn versions(rows: &[NodeReport]) -> Option<String> {
    let mut servers: BTreeMap<(u32, &str), Vec<String>> = BTreeMap::new();
    for s in rows.iter().filter_map(NodeReport::fresh) {
        // Version 0.1.0 reports no format, and supports format 1.
        servers
            .entry((s.known_format.max(1), &s.version))
            .or_default()
            .push(format!("n{}", s.node_id()));
    }
    let each = servers.iter().map(|((format, version), names)| {
        format!("{} (up to format {format}) on {}", printable(version), names.join(", "))
    });
    (!servers.is_empty()).then(|| format!("version: {}", each.collect::<Vec<_>>().join("; ")))
}
