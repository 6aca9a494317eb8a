//! Prints what a backup contains.

use rustchat_backup::Checked;
use rustchat_chat::shards::SLOTS;
use rustchat_chat::text::printable;
use rustchat_chat::text::time::rfc3339;
use rustchat_chat::text::units::size_in_words;
use rustchat_cli_core::console::output::{output, print_line, warn};
use rustchat_cli_core::outcome::{End, Outcome};
use serde_json::{Value, json};
use std::io::Write;
use std::path::Path;

/// Prints the summary of an undamaged backup. The verdict is `whole`, or "partial" for a partial
/// backup.
pub(super) fn print_verdict(file: &Path, whole: &str, checked: &Checked) -> Outcome {
    let verdict = if checked.head.is_partial() { "partial" } else { whole };
    print_line(&format!("{}: {verdict}, {}", file.display(), summary(checked)))?;
    if let Some(part) = part(checked) {
        warn(&format!("this backup has {part}"));
    }
    Ok(End::Done)
}

/// How much of the history a backup has; `None` if it has all.
fn part(Checked { head, .. }: &Checked) -> Option<String> {
    let slots = format!("{} of {SLOTS} slots", head.slots().len());
    let others = if head.is_partial() { "; other servers held the rest" } else { "" };
    match head.incomplete_slots.len() {
        0 => head.is_partial().then(|| format!("{slots}{others}")),
        lost => Some(format!("{slots}{others}; the cluster once lost all copies of {lost} slots")),
    }
}

pub(super) fn summary(checked: &Checked) -> String {
    let Checked { head, counts, .. } = checked;
    let conversations = counts.conversations.saturating_add(counts.rooms);
    let summary = format!(
        "cluster {} at entry {}: {} users, {conversations} conversations, {} messages",
        head.cluster, head.applied.index, counts.users, counts.messages
    );
    match counts.files {
        _ if head.without_files => format!("{summary}, without files"),
        0 => summary,
        files => format!("{summary}, {files} files ({})", size_in_words(counts.file_bytes)),
    }
}

pub(super) fn document(file: &Path, Checked { head, counts, configuration }: &Checked) -> Value {
    json!({
        "applied": head.applied, "at": rfc3339(head.at_ms),
        "cluster": { "generation": head.generation, "id": head.cluster, "name": head.cluster_name },
        "counts": counts, "file": file.display().to_string(), "format": head.format,
        "hash": head.hash, "members": head.members, "offline": head.offline,
        "seat": head.node_id.to_string(), "stale": head.stale, "store": head.store,
        "version": head.version, "partial": head.is_partial(),
        "missing_slots": head.missing_slots, "incomplete_slots": head.incomplete_slots,
        "without_files": head.without_files, "has_configuration": configuration.is_some(),
    })
}

pub(super) fn print(checked: &Checked) -> Outcome {
    let Checked { head, counts, .. } = checked;
    let at = rfc3339(head.at_ms);
    let mut out = output();
    let yes = |yes: bool, text: &'static str| if yes { text } else { "no" };
    writeln!(
        out,
        "cluster        {} ({})",
        printable(&head.cluster),
        printable(&head.cluster_name)
    )?;
    writeln!(out, "generation     {}", head.generation)?;
    writeln!(out, "made           {at} by rustchat {}", printable(&head.version))?;
    writeln!(out, "from           server {}, store {}", head.node_id, printable(&head.store))?;
    writeln!(out, "entry          {} of term {}", head.applied.index, head.applied.term)?;
    writeln!(out, "stopped server {}", yes(head.offline, "yes"))?;
    writeln!(out, "stale          {}", yes(head.stale, "perhaps: no majority was asked"))?;
    writeln!(out, "users          {}", counts.users)?;
    writeln!(out, "devices        {}", counts.devices)?;
    writeln!(out, "conversations  {}", counts.conversations)?;
    writeln!(out, "rooms          {}", counts.rooms)?;
    writeln!(out, "messages       {}", counts.messages)?;
    if head.without_files {
        writeln!(out, "files          left out")?;
    } else if counts.files > 0 {
        writeln!(out, "files          {} ({})", counts.files, size_in_words(counts.file_bytes))?;
    }
    if let Some(part) = part(checked) {
        writeln!(out, "history        {part}")?;
    }
    if checked.configuration.is_some() {
        writeln!(out, "configuration  included, with the server's private keys")?;
    }
    for member in &head.members {
        let role = if member.voter { "voter" } else { "learner" };
        writeln!(out, "member         {} at {} ({role})", member.id, printable(&member.host))?;
    }
    Ok(End::Done)
}
