//! Facts about the whole cluster, for the lines below the table of `status`.

use super::NodeReport;
use super::format::time;
use rustchat_chat::ids::Format;
use rustchat_chat::text::printable;
use rustchat_wire::status::{BackupNote, Status};
use std::collections::BTreeMap;

/// Of the servers that report the state's format and settings, the one that has applied most.
pub(super) fn newest(rows: &[NodeReport]) -> Option<&Status> {
    let reporting = rows.iter().filter_map(NodeReport::fresh).filter(|s| s.format.is_some());
    reporting.max_by_key(|s| (s.generation, s.applied))
}

/// The time of the last verified backup, and the server that it was taken from.
pub(super) fn last_backup(rows: &[NodeReport]) -> Option<BackupNote> {
    let reported = |status: &Status| {
        // Servers up to 0.3.0 report only their own.
        let own = status.backup_at_ms.map(|at_ms| BackupNote { at_ms, node_id: status.node_id });
        status.last_backup.or(own)
    };
    rows.iter().filter_map(NodeReport::fresh).filter_map(reported).max()
}

pub(super) fn lines(rows: &[NodeReport]) -> Vec<String> {
    let mut lines: Vec<String> = versions(rows).into_iter().collect();
    let Some(status) = newest(rows) else { return lines };
    let since = Some(status.format_since_ms).filter(|at_ms| *at_ms > 0).and_then(time);
    let since = since.map(|at| format!(" since {at}")).unwrap_or_default();
    lines.extend(status.format.map(|format| format!("format: {format}{since}")));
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
        Some(BackupNote { at_ms, node_id }) => {
            format!("last backup: {}, from server {node_id}", time(at_ms).unwrap_or_default())
        }
        None => "last backup: none known".to_owned(),
    });
    lines.extend(super::backup_job::lines(rows));
    for row in rows {
        let Some(status) = row.fresh().filter(|s| !s.old_data.is_empty()) else { continue };
        lines.push(format!(
            "moved aside on {}: {}; deleted text stays there until you delete it",
            row.name(),
            printable(&status.old_data.join(", "))
        ));
    }
    let indexes = rows.iter().filter_map(|row| Some((row, row.fresh()?.search_index.as_ref()?)));
    lines.extend(indexes.filter_map(|(row, index)| super::search::line(&row.name(), index)));
    lines
}

/// Each server's version, and the highest format that it knows.
fn versions(rows: &[NodeReport]) -> Option<String> {
    let mut servers: BTreeMap<(Format, &str), Vec<String>> = BTreeMap::new();
    for s in rows.iter().filter_map(NodeReport::fresh) {
        // Version 0.1.0 reports no format, and supports format 1.
        servers
            .entry((s.known_format.unwrap_or(Format::FIRST), &s.version))
            .or_default()
            .push(format!("n{}", s.node_id));
    }
    let each = servers.iter().map(|((format, version), names)| {
        format!("{} (up to format {format}) on {}", printable(version), names.join(", "))
    });
    (!servers.is_empty()).then(|| format!("version: {}", each.collect::<Vec<_>>().join("; ")))
}
