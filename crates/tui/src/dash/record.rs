//! The format of recordings: one JSON object per line for each round of answers, with every answer
//! as it was received.

use bytes::Bytes;
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::printable_json;
use rustchat_report::judge::Verdict;
use rustchat_report::{Failure, FailureCause, NodeReport};
use rustchat_wire::client::{decode_reply, encode_reply};
use rustchat_wire::message::Reply;
use rustchat_wire::status::Status;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Increases when a reader of the old format would fail.
const SCHEMA: u32 = 1;

/// Answers that arrived together.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Round {
    /// Unix time in milliseconds.
    pub at_ms: u64,
    /// The answers, and the errors of nodes that did not answer.
    pub rows: Vec<NodeReport>,
}

#[derive(Serialize, Deserialize)]
struct RecordedLine {
    schema: u32,
    at_ms: u64,
    /// Not read back: it helps to search the file.
    verdict: String,
    answers: Vec<RecordedAnswer>,
}

#[derive(Serialize, Deserialize)]
struct RecordedAnswer {
    addr: String,
    #[serde(rename = "seat")]
    node_id: Option<NodeId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    error: Option<(String, String)>,
    /// The status message as the node sent it, in hexadecimal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    status: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    round_trip_us: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    skew_ms: Option<i64>,
}

/// Formats a round as one line, without the line end.
pub fn write(round: &Round, verdict: Verdict) -> String {
    let answer = |row: &NodeReport| RecordedAnswer {
        addr: row.addr.clone(),
        node_id: row.node_id,
        error: row.error.as_ref().map(|it| (it.cause.code().to_owned(), it.text.clone())),
        status: row.status.clone().map(|status| hex::encode(encode_reply(&Reply::Status(status)))),
        round_trip_us: row.round_trip.and_then(|trip| u64::try_from(trip.as_micros()).ok()),
        skew_ms: row.skew_ms,
    };
    let line = RecordedLine {
        schema: SCHEMA,
        at_ms: round.at_ms,
        verdict: verdict.word().to_owned(),
        answers: round.rows.iter().map(answer).collect(),
    };
    // Texts and numbers can always be serialized.
    printable_json(&serde_json::to_string(&line).unwrap_or_default()).into_owned()
}

/// Reads a line.
///
/// # Errors
/// Says what is wrong with it.
pub fn read(line: &str) -> Result<Round, String> {
    let line: RecordedLine = serde_json::from_str(line).map_err(|why| why.to_string())?;
    if line.schema != SCHEMA {
        return Err(format!("it has schema {}, but this version reads {SCHEMA}", line.schema));
    }
    let rows = line.answers.into_iter().map(row).collect::<Result<_, _>>()?;
    Ok(Round { at_ms: line.at_ms, rows })
}

/// Reads all lines of a file.
///
/// # Errors
/// The number of the first line that is wrong, and what is wrong with it.
pub fn read_all(text: &str) -> Result<Vec<Round>, (usize, String)> {
    let rounds: Vec<_> = text
        .lines()
        .enumerate()
        .map(|(at, line)| read(line).map_err(|why| (at + 1, why)))
        .collect::<Result<_, _>>()?;
    if rounds.is_empty() { Err((1, "it is empty".to_owned())) } else { Ok(rounds) }
}

fn row(answer: RecordedAnswer) -> Result<NodeReport, String> {
    let status = answer.status.as_deref().map(status).transpose()?;
    if status.is_none() && answer.error.is_none() {
        return Err(format!("neither a status nor an error for {}", answer.addr));
    }
    Ok(NodeReport {
        addr: answer.addr,
        node_id: answer.node_id,
        status,
        error: answer.error.map(|(code, text)| Failure { cause: FailureCause::of(&code), text }),
        round_trip: answer.round_trip_us.map(Duration::from_micros),
        skew_ms: answer.skew_ms,
        ..NodeReport::default()
    })
}

fn status(text: &str) -> Result<Box<Status>, String> {
    let bytes = hex::decode(text).map_err(|_| "a status is not hexadecimal")?;
    match decode_reply(Bytes::from(bytes)) {
        Ok(Reply::Status(status)) => Ok(status),
        Ok(_) => Err("an answer is not a status".to_owned()),
        Err(why) => Err(format!("a status cannot be read: {why}")),
    }
}
