//! The output of `--json`.

use super::outcome::{End, Outcome};
use super::output::print_lines;
use rustchat_chat::text::printable_json;
use serde_json::Value;

/// Prints an object on one line, with the version of its format.
pub(super) fn print_json(mut document: Value) -> Outcome {
    document["schema"] = 1.into();
    print_lines(&printable_json(&document.to_string()))?;
    Ok(End::Done)
}
