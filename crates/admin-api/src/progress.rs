//! The streamed answer of a long command. A caller asks for it with `Accept:` [`MEDIA_TYPE`], and
//! recognises it by the same `Content-Type`. Servers up to 0.4 ignore the request header.

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// One JSON document per line, each a [`Line`].
pub const MEDIA_TYPE: &str = "application/x-ndjson";
/// A header of every response of a server that can stream progress.
pub const SUPPORT_HEADER: &str = "rustchat-progress";

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct Progress {
    /// What the command is doing, for people.
    pub text: String,
    /// The completed part of `total`, in any unit.
    pub done: u64,
    pub total: Option<u64>,
}

impl Progress {
    /// A step whose size is unknown.
    pub fn step(text: impl Into<String>) -> Self {
        Self { text: text.into(), done: 0, total: None }
    }

    pub fn part(text: impl Into<String>, done: u64, total: u64) -> Self {
        Self { text: text.into(), done, total: Some(total) }
    }
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Line {
    /// Repeated even if nothing has changed, which shows that the server is alive.
    Progress(Progress),
    /// The last line: the HTTP status and the body that the command has without streaming.
    End { status: u16, document: Value },
}
