//! `rustchat chat --send TO`: sends each line of standard input as a message to a user or room.
//! Succeeds only once all of them are committed.

mod deletion;

use super::chat_args::ChatArgs;
use super::chat_session::{self, ScriptClient};
use super::lines::{Batch, Lines, Piece};
use super::outcome::{End, Failure, Kind, Outcome};
use super::output::{output, warn};
use super::send_progress::Progress;
use super::signals::Signals;
use rustchat_chat::command::Target;
use rustchat_chat::files::FileInfo;
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::time::rfc3339;
use rustchat_client_core::{
    Client, ClientError, ClientEvent, FoundUser, Outgoing, Recipient, WaitingFile, WaitingMessage,
    WaitingState,
};
use rustchat_report::message_object::{MessageObject, text_of};
use rustchat_tui::chat::emoji;
use std::collections::BTreeMap;
use std::io::Write;
use std::time::{Duration, Instant};
use tokio::io::AsyncRead;
use tokio::time::timeout;

/// How long to wait for further input after the time limit. Data that is already in the pipe
/// arrives within this time.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(100);
/// How long to wait for earlier messages to the same recipient, which go first.
const EARLIER_SENDS_TIMEOUT: Duration = Duration::from_secs(10);
/// After this time, an edit is sent without knowing whether its message has a file.
const FILE_INFO_TIMEOUT: Duration = Duration::from_secs(2);
/// The name may pass to another user or room while the input lasts, so later lines look it up
/// again. Not more often than this, which would slow down a long input.
const LOOKUP_INTERVAL: Duration = Duration::from_millis(50);

/// Sends standard input to the user or room named by `--send`. Joins the room if necessary.
///
/// Exits with 5 if a message is refused, with 64 if there is no such user or room, with 65 if lines
/// were changed or split (after all are committed), and with 75 if a signal or `--within` stops it
/// before everything is committed.
pub(super) async fn run(args: &ChatArgs) -> Outcome {
    // An edit or a reaction uses all of the input as one text.
    let args = &ChatArgs { whole: args.whole || is_change(args), ..args.clone() };
    let to = chat_session::full_name("--send", args.send.as_deref().unwrap_or_default())?;
    let mut signals = Signals::new()?;
    let mut started = None;
    let mut sending = None;
    let mut time_is_up = std::pin::pin!(chat_session::time_is_up(args.within));
    let stopped = tokio::select! {
        result = send(args, &to, &mut started, &mut sending) => Err(result),
        () = signals.next() => Ok((false, "stopped by a signal".to_owned())),
        time = &mut time_is_up => Ok((true, format!("not done within {time:?}"))),
    };
    let result = match stopped {
        Err(result) => {
            if let (Ok(_), Some(Sending { session, .. })) = (&result, &mut sending) {
                let client = session.client.clone();
                tokio::select! {
                    _ = session.ignoring_events(earlier_files(&client)) => {}
                    () = signals.next() => {}
                    _ = time_is_up => {}
                }
            }
            result
        }
        Ok(_) if sending.as_ref().is_some_and(|sending| sending.awaits_owner) => {
            Err(deletion::unconfirmed(&to))
        }
        Ok((timed_out, why)) => {
            let reading = sending.as_ref().filter(|sending| sending.reading);
            let known = reading.map(|sending| sending.progress.clone());
            let mut progress = known.unwrap_or_else(|| Progress::new(args.whole));
            if timed_out
                && reading.is_none()
                && let Some(client) = &started
            {
                save_input(client, &to, args, &mut progress).await;
            }
            if args.json && args.within.is_some() {
                writeln!(output(), "{}", progress.json())?;
            }
            let nobody = if sending.is_none() { "not logged in; " } else { "" };
            Err(Failure::text(Kind::Again, format!("{why}: {nobody}{}", progress.text())))
        }
    };
    drop(sending);
    if let Some(client) = started {
        client.close().await;
    }
    result
}

/// Logs in and sends. `started` and `sending` let the caller see the progress.
async fn send(
    args: &ChatArgs,
    to: &str,
    started: &mut Option<Client>,
    sending: &mut Option<Sending>,
) -> Outcome {
    let session = ScriptClient::start_client(args, started).await?;
    let files = session.client.uploads().iter().filter(|file| is_uploading(file)).count();
    let waiting = session.client.unfinished().saturating_sub(files as u64);
    if waiting > 0 {
        let text = "messages of an earlier run are still in the outbox and are sent first";
        warn(&format!("{waiting} {text}"));
    }
    let sending = sending.insert(Sending::new(session, args, to));
    match args.delete {
        Some(message) if to.contains('@') => sending.delete_across_link(message).await,
        _ => sending.run(input(args)).await,
    }
}

/// Whether the command edits, deletes or reacts to a message instead of sending new ones.
const fn is_change(args: &ChatArgs) -> bool {
    args.edit.is_some() || args.delete.is_some() || args.react.is_some()
}

/// Standard input; a deletion needs none.
fn input(args: &ChatArgs) -> Box<dyn AsyncRead + Send + Unpin> {
    if args.delete.is_some() { Box::new(&b"delete"[..]) } else { Box::new(tokio::io::stdin()) }
}

/// Puts the lines that have arrived into the outbox. Needs no server, and no earlier look-up of the
/// recipient.
async fn save_input(client: &Client, to: &str, args: &ChatArgs, progress: &mut Progress) {
    let mut lines = Lines::new(input(args), args.whole);
    while let Ok(Ok(batch)) = timeout(DRAIN_TIMEOUT, lines.next()).await {
        let saved = match bodies(args, &batch.pieces) {
            Ok(bodies) if !bodies.is_empty() => {
                client.write_many(to, bodies).await.map(drop).map_err(Failure::from)
            }
            nothing => nothing.map(drop),
        };
        if let Err(why) = saved {
            return warn(&why.to_string());
        }
        progress.record_unnumbered(&batch);
        if batch.last {
            return;
        }
    }
}

/// Waits until earlier messages to the same recipient are on their way, so that they go first.
/// Texts do not wait for files.
async fn earlier_first(client: &Client, to: &str, target: Target) {
    let files = client.uploads();
    let is_earlier = |message: &WaitingMessage| {
        let same = match &message.to {
            Recipient::Known(known) => *known == target,
            Recipient::Named(name) => name == to,
        };
        same && message.state == WaitingState::Held
            && !files.iter().any(|file| file.id == message.id)
    };
    let mut changes = client.changes();
    let sent = async {
        while client.waiting().iter().any(is_earlier) {
            if changes.changed().await.is_err() {
                return;
            }
        }
    };
    drop(timeout(EARLIER_SENDS_TIMEOUT, sent).await);
}

const fn is_uploading(file: &WaitingFile) -> bool {
    file.failure.is_none() && file.stored < file.info.size
}

/// Waits for the files of earlier runs while they make progress. Otherwise short runs would never
/// complete them.
async fn earlier_files(client: &Client) {
    let mut changes = client.changes();
    let mut files = client.uploads();
    for file in files.iter().filter(|file| is_uploading(file)) {
        warn(&format!("sending {} of an earlier run", file.info.name));
    }
    while client.unfinished() > 0 && files.iter().any(|file| file.failure.is_none()) {
        let progress = async {
            while client.unfinished() > 0
                && client.uploads() == files
                && changes.changed().await.is_ok()
            {}
        };
        if timeout(EARLIER_SENDS_TIMEOUT, progress).await.is_err() {
            return;
        }
        let before = std::mem::replace(&mut files, client.uploads());
        for file in files.iter().filter(|file| !before.contains(file)) {
            if let Some(why) = &file.failure {
                warn(&format!("{} was not sent, and stays in the outbox: {why}", file.info.name));
            }
        }
    }
}

/// Converts the input into message bodies. Fails if an edit or a reaction needs more than one
/// message, or if a reaction names an unknown emoji.
fn bodies(args: &ChatArgs, pieces: &[Piece]) -> Result<Vec<Body>, Failure> {
    if is_change(args) && pieces.iter().any(|piece| piece.continues) {
        return Err(ClientError::Refused(Refusal::BodySize).into());
    }
    let body = |piece: &Piece| -> Result<Body, Failure> {
        let text = piece.text.clone();
        Ok(match (args.reply_to, args.edit, args.delete, args.react) {
            (Some(id), ..) => Body::reply(text, id),
            (_, Some(id), ..) => Body::edit(text, id),
            (_, _, Some(id), _) => Body::deletion(id),
            (.., Some(id)) => {
                let unknown = |_| Failure::usage(format!("no emoji is called {:?}", text.trim()));
                Body::reaction(emoji::reaction(text.trim()).map_err(unknown)?, id)
            }
            _ => Body::text(text),
        })
    };
    pieces.iter().map(body).collect()
}

async fn file_of(client: &Client, message: MessageId) -> Option<FileInfo> {
    timeout(FILE_INFO_TIMEOUT, client.file_info(message)).await.ok()?.ok()?
}

/// Repeats the file's line in an edit, for readers that show the edit as it is, such as IRC clients.
fn name_file(edit: &mut Body, file: &FileInfo) {
    let text = file.text_with(&String::from_utf8_lossy(&edit.data));
    if text.len() <= limits::BODY_BYTES {
        edit.data = text.into();
    }
}

struct Sending {
    session: ScriptClient,
    args: ChatArgs,
    to: String,
    /// Messages of this device without an outcome, by number.
    waiting: BTreeMap<u64, Outgoing>,
    progress: Progress,
    /// Number of the last message that was sent.
    last: u64,
    /// All messages up to this number have an outcome.
    settled: u64,
    /// The first line that was refused.
    refused: Option<(u64, Refusal)>,
    changed: AlteredLines,
    /// Whether standard input is being read.
    reading: bool,
    /// A deletion is committed here, and the cluster that owns its room has yet to answer.
    awaits_owner: bool,
}

/// Lines that were not sent as they were written.
#[derive(Debug, Default)]
struct AlteredLines {
    /// The first line with replaced bytes.
    first_invalid: Option<u64>,
    /// The first line that was split.
    first_split: Option<u64>,
}

impl AlteredLines {
    /// Records the first change of each kind, and warns about it.
    fn record(&mut self, piece: &Piece) {
        let record_first = |first: &mut Option<u64>, what: &str| {
            if first.is_none() {
                *first = Some(piece.line);
                warn(&format!("line {} {what}", piece.line));
            }
        };
        if piece.invalid {
            record_first(
                &mut self.first_invalid,
                "is not UTF-8: invalid bytes are sent as \u{fffd}",
            );
        }
        if piece.continues {
            record_first(
                &mut self.first_split,
                "is too long for one message (16 KiB): it is sent in parts",
            );
        }
    }

    fn failure(&self) -> Option<Failure> {
        let invalid = self
            .first_invalid
            .map(|line| format!("invalid bytes were replaced (first in line {line})"));
        let long =
            self.first_split.map(|line| format!("long lines were split (first: line {line})"));
        let what: Vec<_> = invalid.into_iter().chain(long).collect();
        let text = format!("everything is committed, but {}", what.join(" and "));
        (!what.is_empty()).then(|| Failure::text(Kind::Data, text))
    }
}

impl Sending {
    fn new(session: ScriptClient, args: &ChatArgs, to: &str) -> Self {
        Self {
            args: args.clone(),
            to: to.to_owned(),
            waiting: BTreeMap::new(),
            progress: Progress::new(args.whole),
            last: session.earlier,
            settled: session.earlier,
            refused: None,
            changed: AlteredLines::default(),
            reading: false,
            awaits_owner: false,
            session,
        }
    }

    async fn run(&mut self, input: impl AsyncRead + Unpin) -> Outcome {
        let client = self.session.client.clone();
        let to = self.to.clone();
        let mut target = self.while_listening(recipient(&client, &to)).await??;
        let mut looked_up = Instant::now();
        self.while_listening(earlier_first(&client, &to, target)).await?;
        let edited_file = match self.args.edit {
            Some(message) => self.while_listening(file_of(&client, message)).await?,
            None => None,
        };
        let mut lines = Lines::new(input, self.args.whole);
        self.reading = true;
        let mut is_blank = true;
        loop {
            let Batch { pieces, lines, last } = self.while_listening(lines.next()).await??;
            let mut bodies = bodies(&self.args, &pieces)?;
            if let Some(file) = &edited_file {
                bodies.iter_mut().for_each(|edit| name_file(edit, file));
            }
            is_blank &= bodies.is_empty();
            if let Some(piece) = pieces.first()
                && looked_up.elapsed() >= LOOKUP_INTERVAL
            {
                match self.while_listening(client.present_owner(&to, target)).await? {
                    Ok(owner) => {
                        target = owner;
                        looked_up = Instant::now();
                    }
                    Err(refusal) => {
                        self.refused = self.refused.or(Some((piece.line, refusal)));
                        break;
                    }
                }
            }
            let mut first = 0;
            if !bodies.is_empty() {
                let count = bodies.len() as u64;
                first = self.while_listening(client.send_many(target, bodies)).await??;
                self.last = first + count - 1;
            }
            self.progress.record_queued(first, &pieces, lines);
            pieces.iter().for_each(|piece| self.changed.record(piece));
            if last {
                break;
            }
        }
        if is_blank && is_change(&self.args) {
            let text = "the input is empty, so nothing was changed: --edit and --react read their \
                        text from standard input, and --delete removes a message";
            warn(&format!("warning: {text}"));
        }
        while self.settled < self.last {
            let event = self.session.next().await?;
            self.on_event(event)?;
        }
        if let Some((line, refusal)) = self.refused {
            let text = format!("line {line} was refused: {refusal}");
            return Err(Failure::text(Kind::Refused, text));
        }
        self.changed.failure().map_or(Ok(End::Done), Err)
    }

    /// Waits for `work` while handling events.
    async fn while_listening<T>(&mut self, work: impl Future<Output = T>) -> Result<T, Failure> {
        let mut work = std::pin::pin!(work);
        loop {
            tokio::select! {
                done = &mut work => return Ok(done),
                event = self.session.next() => self.on_event(event?)?,
            }
        }
    }

    fn on_event(&mut self, event: ClientEvent) -> Result<(), Failure> {
        match event {
            ClientEvent::Queued(message) if message.number > self.session.earlier => {
                self.waiting.insert(message.number, message);
            }
            ClientEvent::Refused { number, refusal } => {
                self.waiting.remove(&number);
                let line = self.progress.line_of(number);
                self.refused = self.refused.or(line.map(|line| (line, refusal)));
                self.settle(number);
            }
            ClientEvent::Committed {
                first_number,
                count,
                id,
                conversation,
                first_seq,
                at_ms,
                ..
            } => {
                let mut out = output();
                for offset in 0..count {
                    let number = first_number + offset;
                    // Messages without an input line are from an earlier run or from the chat
                    // interface.
                    let own = self.progress.line_of(number).is_some();
                    self.settle(number);
                    let Some(message) = self.waiting.remove(&number) else { continue };
                    if !own || !self.args.json {
                        continue;
                    }
                    let mut id = id;
                    id.number += offset;
                    let printed = MessageObject {
                        at: rfc3339(at_ms),
                        conversation: conversation.to_string(),
                        from: &self.session.name,
                        id: id.to_string(),
                        note: None,
                        room: self.to.starts_with('#').then_some(&*self.to),
                        // In a room of another cluster, seqs are assigned later.
                        seq: if first_seq == 0 { Seq::ZERO } else { Seq(first_seq) + offset },
                        text: text_of(&message.body),
                        to: &self.to,
                        ..MessageObject::default()
                    }
                    .referring(&message.body);
                    chat_session::print_json(&mut out, &printed)?;
                }
                out.flush()?;
            }
            _ => {}
        }
        Ok(())
    }

    fn settle(&mut self, number: u64) {
        self.settled = self.settled.max(number);
        self.progress.settled(number);
    }
}

/// Finds the user or room with this name.
pub(super) async fn recipient(client: &Client, name: &str) -> Result<Target, Failure> {
    if name.starts_with('#') {
        return Ok(Target::Conversation(chat_session::join(client, name).await?));
    }
    Ok(Target::User(look_up(client, name).await?.user))
}

/// Looks the user up. Retries until a server, or the user's own cluster, answers.
async fn look_up(client: &Client, name: &str) -> Result<FoundUser, Failure> {
    let mut warned = false;
    loop {
        match client.lookup(name).await {
            Err(ClientError::Timeout) => {}
            Err(ClientError::Refused(why @ Refusal::Unreachable)) => {
                if !std::mem::replace(&mut warned, true) {
                    warn(&format!("{name}: {why}; trying again"));
                }
                tokio::time::sleep(chat_session::RETRY_DELAY).await;
            }
            Err(ClientError::Refused(why @ Refusal::NotLinked)) => {
                return Err(Failure::usage(format!("{name:?}: {why}")));
            }
            Err(ClientError::Refused(Refusal::NoSuchUser)) => {
                return Err(Failure::usage(format!("there is no user {name:?}")));
            }
            other => return Ok(other?),
        }
    }
}
