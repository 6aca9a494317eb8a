//! The output of `--json`.

use super::output::{print_lines, print_text};
use crate::outcome::{End, Outcome};
use rustchat_admin_api::Answer;
use rustchat_chat::text::printable_json;
use serde::Serialize;
use serde_json::Value;
use std::io;

/// The document with the version of its format. As a [`Value`], it has its keys sorted.
fn versioned(document: impl Serialize) -> io::Result<Value> {
    #[derive(Serialize)]
    struct Versioned<T> {
        schema: u32,
        #[serde(flatten)]
        document: T,
    }
    Ok(serde_json::to_value(Versioned { schema: 1, document })?)
}

/// An object with indentation.
pub fn json_text(document: impl Serialize) -> io::Result<String> {
    Ok(printable_json(&format!("{:#}", versioned(document)?)).into_owned())
}

pub fn print_json(document: impl Serialize) -> Outcome {
    print_lines(&json_text(document)?)?;
    Ok(End::Done)
}

/// An object on one line.
pub fn json_line(document: impl Serialize) -> io::Result<String> {
    Ok(printable_json(&versioned(document)?.to_string()).into_owned())
}

pub fn print_json_line(document: impl Serialize) -> Outcome {
    print_lines(&json_line(document)?)?;
    Ok(End::Done)
}

pub fn print(as_json: bool, document: &impl Serialize, text: &str) -> Outcome {
    if as_json { print_json(document) } else { print_text(text) }
}

/// The result of a change that has nothing to tell but this text.
pub fn print_done(as_json: bool, text: &str) -> Outcome {
    print(as_json, &Answer::done(text), text)
}
