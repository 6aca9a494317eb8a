//! Selects log lines for a support bundle. rustchat logs no secrets and no message text, but
//! libraries and panics may quote the data that they work on, so their texts are left out. So are
//! the texts of audit lines, which reveal who logged in from where.

use super::Bundle;
use rustchat_chat::text::printable;
use rustchat_cli_core::config::secrets::hidden_in;
use rustchat_cli_core::machine::installed::Machine;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};
use tokio::process::Command;

/// Bytes from the end of each file, and lines from the end of the journal: a bundle should fit
/// into a mail.
const FILE_BYTES: u64 = 16 << 20;
const JOURNAL_LINES: &str = "--lines=50000";
const JOURNAL_TIMEOUT: Duration = Duration::from_secs(30);
/// The module that logs panics.
const PANICS: &str = "rustchat::telemetry";
const LEFT_OUT: &str = "(text left out)";

pub(super) async fn collect(
    bundle: &mut Bundle,
    machine: &Machine,
    named: &[PathBuf],
    from_ms: u64,
) {
    let mut files = named.to_vec();
    let mut sources = Vec::new();
    if named.is_empty() {
        if let Some(dir) = machine.settings.as_ref().and_then(|s| s.log.dir.as_ref()) {
            match recent_files(&dir.value, from_ms) {
                Ok(found) => files = found,
                Err(why) => bundle.lacks(dir.value.display(), why),
            }
        }
        if machine.is_service() && Path::new("/run/systemd/journal").is_dir() {
            sources.push(("journal".to_owned(), journal(from_ms).await));
        }
    }
    for file in &files {
        sources.push((file.file_name().unwrap_or_default().display().to_string(), tail(file)));
    }
    if sources.is_empty() {
        bundle.lacks("logs", "none were found; name a file with --log");
    }
    for (number, (name, read)) in (1..).zip(sources) {
        match read {
            Ok(bytes) => {
                let text = select(&String::from_utf8_lossy(&bytes), from_ms);
                bundle.add(&format!("logs/{number}-{name}"), text);
            }
            Err(why) => bundle.lacks(name, why),
        }
    }
}

fn recent_files(dir: &Path, from_ms: u64) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let name = entry.file_name().display().to_string();
        let found = entry.metadata()?;
        let is_recent = found.modified()? >= UNIX_EPOCH + Duration::from_millis(from_ms);
        if name.starts_with("rustchat-") && name.ends_with(".log") && found.is_file() && is_recent {
            files.push(entry.path());
        }
    }
    files.sort();
    Ok(files)
}

fn tail(path: &Path) -> io::Result<Vec<u8>> {
    let mut file = File::open(path)?;
    if let Some(start) = file.metadata()?.len().checked_sub(FILE_BYTES) {
        file.seek(SeekFrom::Start(start))?;
    }
    let mut bytes = Vec::new();
    file.take(FILE_BYTES).read_to_end(&mut bytes)?;
    Ok(bytes)
}

async fn journal(from_ms: u64) -> io::Result<Vec<u8>> {
    let mut command = Command::new("journalctl");
    command.args(["--unit=rustchat", "--output=cat", "--no-pager", "--reverse", JOURNAL_LINES]);
    command.arg(format!("--since=@{}", from_ms / 1000)).kill_on_drop(true);
    let output = tokio::time::timeout(JOURNAL_TIMEOUT, command.output()).await??;
    // Without permission, journalctl prints a hint and succeeds.
    if !output.status.success() || (output.stdout.is_empty() && !output.stderr.is_empty()) {
        return Err(io::Error::other("journalctl cannot read it; run this as root"));
    }
    Ok(output.stdout.rsplit(|byte| *byte == b'\n').collect::<Vec<_>>().join(&b'\n'))
}

/// The lines from `from_ms` on, as far as they are safe to pass on.
fn select(log: &str, from_ms: u64) -> String {
    let mut text = String::new();
    let mut unknown = 0;
    for line in log.lines().filter(|line| !line.is_empty()) {
        match of_json(line).or_else(|| of_text(line)) {
            Some((at_ms, line)) if at_ms >= from_ms => {
                // Releases up to 0.2.0 logged passwords that were not percent-encoded.
                text += &format!("{}\n", printable(&hidden_in(&line)));
            }
            Some(_) => {}
            // systemd's own lines, which tell how the server ended.
            None if line.starts_with("rustchat.service: ") => {
                text += &format!("{}\n", printable(line))
            }
            None => unknown += 1,
        }
    }
    if unknown > 0 {
        text += &format!("({unknown} lines in other formats are left out)\n");
    }
    text
}

fn is_safe(target: &str) -> bool {
    target.starts_with("rustchat::") && target != PANICS
}

fn time_ms(text: &str) -> Option<u64> {
    u64::try_from(text.parse::<jiff::Timestamp>().ok()?.as_millisecond()).ok()
}

fn of_json(line: &str) -> Option<(u64, String)> {
    let all: Value = serde_json::from_str(line).ok()?;
    let at_ms = time_ms(all["ts"].as_str()?)?;
    let target = all["target"].as_str()?;
    if is_safe(target) && all.get("audit").is_none() {
        return Some((at_ms, line.to_owned()));
    }
    let mut redacted =
        json!({ "ts": all["ts"], "level": all["level"], "target": target, "msg": LEFT_OUT });
    if target == PANICS {
        redacted["place"] = all["place"].clone();
    }
    Some((at_ms, redacted.to_string()))
}

/// Reads `TIME LEVEL target: text`. A library's span and its fields may precede the target.
fn of_text(line: &str) -> Option<(u64, String)> {
    let mut words = line.split_whitespace();
    let time = words.next()?;
    let level = words.next()?.parse::<tracing::Level>().ok()?;
    let target = words.next()?.split('{').next()?.trim_end_matches(':');
    let safe = if is_safe(target) && !line.contains(" audit=") {
        line.to_owned()
    } else {
        format!("{time} {level} {target}: {LEFT_OUT}")
    };
    Some((time_ms(time)?, safe))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_recent_lines_of_rustchat_keep_their_text() {
        let log = r#"{"ts":"2026-01-01T00:00:00Z","level":"info","target":"rustchat::raft","msg":"kept"}
{"ts":"1970-01-01T00:00:00Z","level":"info","target":"rustchat::raft","msg":"SECRET, and old"}
{"ts":"2026-01-01T00:00:00Z","level":"warn","target":"library","msg":"SECRET","place":"SECRET"}
{"ts":"2026-01-01T00:00:00Z","target":"rustchat::telemetry","place":"kept.rs:1","why":"SECRET"}
2026-01-01T00:00:00.1Z  INFO rustchat::raft: kept store=mongodb://chat:SECRET?SECRET@db/chat=… keys=k
2026-01-01T00:00:00.1Z DEBUG append{entry=SECRET}: rustchat::raft: SECRET
2026-01-01T00:00:00.1Z TRACE library: SECRET
2026-01-01T00:00:00.1Z  INFO rustchat::server: SECRET audit="login"
{"ts":"2026-01-01T00:00:00Z","target":"rustchat::server","audit":"login","user":"SECRET"}
rustchat: bug in rustchat at a.rs:1, please report it: SECRET
half a line with a SECRET"}
["SECRET"]"#;
        let text = select(log, 1000);
        assert!(!text.contains("SECRET"), "{text}");
        assert_eq!(
            (text.matches("kept").count(), text.matches(LEFT_OUT).count()),
            (3, 6),
            "{text}"
        );
        assert!(text.contains("(3 lines"), "{text}");
    }
}
