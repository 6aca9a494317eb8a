//! The input of `rustchat chat --tail --pipe`: sends each line while messages are printed. A line
//! that cannot be sent is reported and skipped, so that one mistake does not end a bot.

use super::args::message_id;
use super::lines::{Lines, Piece};
use super::recipient::{full_name, recipient};
use rustchat_chat::command::Target;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_client_core::{Client, ClientError, LocalId, Recipient, WaitingState};
use rustchat_tui::chat::emoji;
use rustchat_webhooks::split;
use serde::Deserialize;
use std::collections::BTreeMap;

/// Longest JSON object, which is buffered until its line ends.
const OBJECT_BYTES: usize = 1024 * 1024;
/// The input pauses while this many messages have no outcome, because every change scans all of
/// them.
const MAX_PENDING: usize = 1024;

/// A line of JSON. Its keys are those that `--json` prints.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct InputLine {
    text: String,
    to: Option<String>,
    reply_to: Option<String>,
    edits: Option<String>,
    deletes: Option<String>,
    reacts: Option<String>,
}

impl InputLine {
    fn bodies(&self) -> Result<Vec<Body>, String> {
        let text = &self.text;
        let parts = split::parts(&self.text);
        match (&self.reply_to, &self.edits, &self.deletes, &self.reacts) {
            (None, None, Some(of), None) => Ok(vec![Body::deletion(message_id(of)?)]),
            _ if text.trim().is_empty() => Err("it has no text".to_owned()),
            (None, None, None, None) => Ok(parts.map(Body::text).collect()),
            (Some(to), None, None, None) => {
                parts.map(|it| Ok(Body::reply(it, message_id(to)?))).collect()
            }
            _ if text.len() > limits::BODY_BYTES => Err("its text has over 16 KiB".to_owned()),
            (None, Some(of), None, None) => Ok(vec![Body::edit(text, message_id(of)?)]),
            (None, None, None, Some(to)) => {
                let unknown = |_| format!("no emoji is called {text:?}");
                Ok(vec![Body::reaction(
                    emoji::reaction(text.trim()).map_err(unknown)?,
                    message_id(to)?,
                )])
            }
            _ => Err("give only one of reply_to, edits, deletes and reacts".to_owned()),
        }
    }
}

/// Messages for one recipient, each with the number of its line.
struct RecipientBatch {
    to: Recipient,
    bodies: Vec<(u64, Body)>,
}

struct Input {
    client: Client,
    /// The recipient of lines that name none.
    default: Option<Recipient>,
    json: bool,
    /// The beginning of a JSON object whose line has not ended.
    object: String,
    /// The line of the last piece.
    line: u64,
    /// Messages without an outcome, with their lines.
    in_flight: BTreeMap<LocalId, u64>,
    /// The first line that was not sent.
    failed: Option<(u64, Kind)>,
}

/// Sends standard input until it ends and all messages have an outcome. Exits with 65 if a line was
/// invalid, and with 5 if it was refused.
pub(super) async fn send_input(client: Client, to: Option<String>, json: bool) -> Outcome {
    if let Some(name) = &to
        && let room @ Target::Conversation(_) = recipient(&client, name).await?
    {
        client.follow_room(name, room);
    }
    let mut changes = client.changes();
    let mut input = Input {
        client,
        default: to.map(Recipient::Named),
        json,
        object: String::new(),
        line: 0,
        in_flight: BTreeMap::new(),
        failed: None,
    };
    let mut lines = Lines::new(tokio::io::stdin(), false);
    let mut is_open = true;
    while is_open || !input.in_flight.is_empty() {
        tokio::select! {
            batch = lines.next(), if is_open && input.in_flight.len() < MAX_PENDING => {
                let batch = batch?;
                is_open = !batch.last;
                input.write(batch.pieces).await?;
            }
            changed = changes.changed() => {
                changed.map_err(|_| ClientError::Closed)?;
                input.settle().await?;
            }
        }
    }
    input.failed.map_or(Ok(End::Done), |(line, kind)| {
        Err(Failure::text(kind, format!("not all lines were sent (first: line {line})")))
    })
}

impl Input {
    /// Stores the messages, with one disk write for consecutive ones to the same recipient.
    async fn write(&mut self, pieces: Vec<Piece>) -> Result<(), Failure> {
        let mut groups: Vec<RecipientBatch> = Vec::new();
        for piece in pieces {
            let Some(request) = self.request(piece) else { continue };
            match (request.and_then(|request| self.address(&request)), groups.last_mut()) {
                (Ok(next), Some(last)) if last.to == next.to => last.bodies.extend(next.bodies),
                (Ok(next), _) => groups.push(next),
                (Err(why), _) => self.fail(self.line, Kind::Data, &why),
            }
        }
        for RecipientBatch { to, bodies } in groups {
            let (lines, bodies): (Vec<_>, Vec<_>) = bodies.into_iter().unzip();
            self.client.wait_for_capacity().await;
            let ids = self.client.write_many(to, bodies).await?;
            self.in_flight.extend(ids.into_iter().zip(lines));
        }
        Ok(())
    }

    /// `None` while the line of a JSON object is incomplete.
    fn request(&mut self, piece: Piece) -> Option<Result<InputLine, String>> {
        let is_first = std::mem::replace(&mut self.line, piece.line) != piece.line;
        let begins_object = self.json && is_first && piece.text.trim_start().starts_with('{');
        if self.object.is_empty() && !begins_object {
            return Some(Ok(InputLine { text: piece.text, ..InputLine::default() }));
        }
        if self.object.len() <= OBJECT_BYTES {
            self.object.push_str(&piece.text);
        }
        (!piece.continues).then(|| match std::mem::take(&mut self.object) {
            object if object.len() > OBJECT_BYTES => Err("it has over 1 MiB".to_owned()),
            object => serde_json::from_str(&object).map_err(|why| format!("invalid JSON: {why}")),
        })
    }

    fn address(&self, request: &InputLine) -> Result<RecipientBatch, String> {
        let to = match &request.to {
            Some(name) => full_name("to", name).map_err(|why| why.to_string())?.into(),
            None => self.default.clone().ok_or("name its recipient with the key \"to\"")?,
        };
        let bodies = request.bodies()?.into_iter().map(|body| (self.line, body)).collect();
        Ok(RecipientBatch { to, bodies })
    }

    /// Forgets committed messages, and reports refused ones.
    async fn settle(&mut self) -> Result<(), Failure> {
        let before = std::mem::take(&mut self.in_flight);
        for message in self.client.waiting() {
            let Some(&line) = before.get(&message.id) else { continue };
            match message.state {
                WaitingState::Failed(refusal) => {
                    self.fail(line, Kind::Refused, &refusal.to_string());
                    self.client.withdraw(message.id).await?;
                }
                WaitingState::Accepted { .. } => {}
                _ => {
                    self.in_flight.insert(message.id, line);
                }
            }
        }
        Ok(())
    }

    fn fail(&mut self, line: u64, kind: Kind, why: &str) {
        warn(&format!("line {line} was not sent: {why}"));
        self.failed.get_or_insert((line, kind));
    }
}
