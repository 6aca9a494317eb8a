//! Sends the lines of the input, and follows each until it has an outcome.

use super::bodies::{bodies, file_of, is_change, name_file};
use super::earlier::earlier_first;
use super::progress::Progress;
use super::receipt::Receipt;
use super::urgent;
use crate::cli::chat::args::ChatArgs;
use crate::cli::chat::lines::{Batch, Lines, Piece};
use crate::cli::chat::print::print_json;
use crate::cli::chat::recipient::recipient;
use crate::cli::chat::session::ScriptClient;
use rustchat_chat::ids::MessageId;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::console::output::{output, warn};
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_client_core::export::message_object::text_of;
use rustchat_client_core::{ClientEvent, Outgoing};
use std::collections::BTreeMap;
use std::io;
use std::time::{Duration, Instant};
use tokio::io::AsyncRead;

/// The name may pass to another user or room while the input lasts, so later lines look it up
/// again. Not more often than this, which would slow down a long input.
const LOOKUP_INTERVAL: Duration = Duration::from_millis(50);

pub(super) struct TextSender {
    pub session: ScriptClient,
    args: ChatArgs,
    pub to: String,
    /// Messages of this device without an outcome, by number.
    waiting: BTreeMap<u64, Outgoing>,
    pub progress: Progress,
    /// Number of the last message that was sent.
    pub last: u64,
    /// All messages up to this number have an outcome.
    pub settled: u64,
    /// The first line that was refused.
    refused: Option<(u64, Refusal)>,
    changed: AlteredLines,
    /// Whether standard input is being read.
    pub reading: bool,
    /// A deletion is committed here, and the cluster that owns its room has yet to answer.
    pub awaits_owner: bool,
    /// The first committed message of the input. With `--urgent`, it is the one that pages.
    pub first: Option<MessageId>,
}

impl TextSender {
    pub(super) fn new(session: ScriptClient, args: &ChatArgs, to: &str) -> Self {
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
            first: None,
            session,
        }
    }

    pub(super) async fn run(&mut self, input: impl AsyncRead + Unpin) -> Outcome {
        let client = self.session.client.clone();
        let to = self.to.clone();
        let mut target = self.while_listening(recipient(&client, &to)).await??;
        let mut looked_up = Instant::now();
        self.while_listening(earlier_first(&client, &to, target)).await?;
        let edited_file = match self.args.edit {
            Some(message) => self.while_listening(file_of(&client, message)).await?,
            None => None,
        };
        let end = self.while_listening(urgent::check(&client, self.args.urgent)).await?;
        let mut lines = Lines::new(input, self.args.whole).urgent(self.args.urgent);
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
                        self.record_rejection(piece.line, refusal);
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
        self.changed.failure().map_or(Ok(end), Err)
    }

    /// Waits for `work` while handling events.
    pub(super) async fn while_listening<T>(
        &mut self,
        work: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let mut work = std::pin::pin!(work);
        loop {
            tokio::select! {
                done = &mut work => return Ok(done),
                event = self.session.next() => self.on_event(event?)?,
            }
        }
    }

    pub(super) fn on_event(&mut self, event: ClientEvent) -> Result<(), Failure> {
        match event {
            ClientEvent::Queued(message) if message.number > self.session.earlier => {
                self.waiting.insert(message.number, message);
            }
            ClientEvent::Refused { number, refusal } => {
                self.waiting.remove(&number);
                if let Some(line) = self.progress.line_of(number) {
                    self.record_rejection(line, refusal);
                }
                self.settle(number);
            }
            event => {
                Receipt::all_in(&event).iter().try_for_each(|receipt| self.confirm(receipt))?
            }
        }
        Ok(())
    }

    /// The first rejected line becomes the command's error. The others are reported immediately.
    fn record_rejection(&mut self, line: u64, refusal: Refusal) {
        let (first, _) = *self.refused.get_or_insert((line, refusal));
        if line != first {
            warn(&format!("line {line} was refused: {refusal}"));
        }
    }

    fn confirm(&mut self, receipt: &Receipt) -> io::Result<()> {
        // Messages without an input line are from an earlier run or from the chat screen.
        let is_input = self.progress.line_of(receipt.number).is_some();
        let is_printed = self.args.json && is_input;
        self.first = self.first.or(is_input.then_some(receipt.id));
        self.settle(receipt.number);
        if let Some(Outgoing { body, .. }) = self.waiting.remove(&receipt.number)
            && is_printed
        {
            let mut object = receipt.object(&self.session.name, &self.to);
            object.text = text_of(&body);
            print_json(&mut output(), &object.referring(&body))?;
        }
        Ok(())
    }

    fn settle(&mut self, number: u64) {
        self.settled = self.settled.max(number);
        self.progress.settled(number);
    }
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
