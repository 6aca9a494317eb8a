//! Prints the answers to admin commands, as text or as JSON.

use rustchat_admin_api::{Answer, Entry, List};
use rustchat_chat::text::printable;
use rustchat_cli_core::console::json::{json_text, print};
use rustchat_cli_core::console::output::deliver_lines;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use serde_json::{Value, json};
use std::io::{self, Write};
use std::path::PathBuf;
use tempfile::NamedTempFile;

/// A new secret: alone on standard output, so that scripts can capture it, or as this JSON key.
pub(super) fn print_secret(
    as_json: bool,
    text: &str,
    key: &str,
    secret: &str,
    remedy: &str,
) -> Outcome {
    print_secrets(as_json, &Answer::done(text).with(json!({ key: secret })), secret, remedy)
}

/// Secrets that are valid already, and of which the servers have only hashes. If they cannot be
/// printed, they are saved. `remedy` says what to do if that fails, too.
pub(super) fn print_secrets(
    as_json: bool,
    answer: &Answer<Value>,
    text: &str,
    remedy: &str,
) -> Outcome {
    let text = if as_json { &json_text(answer)? } else { text };
    let Err(why) = deliver_lines(text) else { return Ok(End::Done) };
    let advice = match save_privately(text) {
        Ok(path) => format!("is saved in {}; delete that file after use", path.display()),
        Err(_) => format!("is lost: {remedy}"),
    };
    let done = printable(&answer.text);
    Err(Failure::text(Kind::Io, format!("{done}\n{why}. The output {advice}")))
}

fn save_privately(text: &str) -> io::Result<PathBuf> {
    let mut file = NamedTempFile::with_prefix("rustchat-")?;
    text.lines().try_for_each(|line| writeln!(file, "{}", printable(line)))?;
    Ok(file.into_temp_path().keep()?)
}

pub(super) fn print_list<T: Entry>(
    as_json: bool,
    list: &List<T>,
    table: fn(&[T]) -> Vec<String>,
    if_empty: &str,
) -> Outcome {
    let text = if list.0.is_empty() { if_empty.to_owned() } else { table(&list.0).join("\n") };
    print(as_json, list, &text)
}

/// A cell of a table, which is never blank.
pub(super) fn or_dash(text: &str) -> String {
    if text.is_empty() { "-" } else { text }.to_owned()
}

/// Date and minutes of a time in RFC 3339.
pub(super) fn minute(time: Option<&str>) -> String {
    time.unwrap_or("-").replace('T', " ").chars().take("2026-01-01 12:00".len()).collect()
}

/// The words that apply, as a cell of a table.
pub(super) fn flags(words: &[(bool, &str)]) -> String {
    let set: Vec<_> = words.iter().filter_map(|(is_set, word)| is_set.then_some(*word)).collect();
    or_dash(&set.join(","))
}
