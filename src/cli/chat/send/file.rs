//! `rustchat chat --send TO --file PATH`: sends a file as one message. Succeeds only once a
//! majority has both.

use super::ending::{Ending, stopped};
use super::receipt::Receipt;
use super::{unreached, urgent};
use crate::cli::chat::args::ChatArgs;
use crate::cli::chat::print::print_json;
use crate::cli::chat::recipient::{full_name, recipient};
use crate::cli::chat::session::{self, ScriptClient};
use rustchat_chat::ids::MessageId;
use rustchat_chat::push::Urgency;
use rustchat_cli_core::console::output::{output, warn};
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::outcome::{Failure, Outcome};
use rustchat_client_core::export::message_object::{FileObject, MessageObject};
use rustchat_client_core::{
    Client, ClientEvent, FileError, LocalId, NewFile, Recipient, WrittenFile,
};
use serde_json::json;
use std::fs::Permissions;
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::timeout;

/// How long a pipe may take to end after the time limit.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);

struct FileSender<'a> {
    args: &'a ChatArgs,
    path: &'a Path,
    to: String,
    stage: Stage,
    /// The session and the message, once that is committed.
    committed: Option<(ScriptClient, MessageId)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Unread,
    /// `earlier` is the last file that was in the outbox before.
    Reading {
        earlier: Option<LocalId>,
    },
    Written,
}

/// Exits with 5 if the file is refused, with 64 if there is no such file, user or room, and with 75
/// if a signal or `--within` stops it before the message is committed.
pub(crate) async fn run(args: &ChatArgs, path: &Path) -> Outcome {
    let to = full_name("--send", args.send.as_deref().unwrap_or_default())?;
    let mut sending = FileSender { args, path, to, stage: Stage::Unread, committed: None };
    sending.file().check()?;
    let mut signals = Signals::new()?;
    let mut started = None;
    let mut time_is_up = std::pin::pin!(session::time_is_up(args.within));
    let ending = tokio::select! {
        result = sending.run(&mut started) => Ending::Finished(result),
        () = signals.next() => Ending::Signal,
        time = &mut time_is_up => Ending::TimeIsUp(time),
    };
    let ending = match (ending, sending.committed.take()) {
        (Ending::Finished(result), Some((mut session, message))) => {
            let stop = stopped(&mut signals, time_is_up);
            Ending::Finished(
                unreached::report(args, &mut session, Some(message), result, stop).await,
            )
        }
        (ending, _) => ending,
    };
    let mut saved = Ok(());
    if let Some(client) = &started {
        if matches!(ending, Ending::TimeIsUp(_)) && sending.stage == Stage::Unread {
            saved = sending.save_for_later(client).await;
        }
        client.clone().close().await;
    }
    saved?;
    if let Ending::Finished(result) = ending {
        return result;
    }
    let is_waiting = started.is_some_and(|client| sending.is_in_outbox(&client));
    if args.json && args.within.is_some() {
        writeln!(output(), "{}", json!({ "committed": 0, "waiting": u8::from(is_waiting) }))?;
    }
    let state = if is_waiting {
        "the file is in the outbox; the next chat of this user on this machine sends it"
    } else {
        "the file was not read to its end, so nothing will be sent"
    };
    ending.outcome(state)
}

impl FileSender<'_> {
    fn is_stdin(&self) -> bool {
        self.path == Path::new("-")
    }

    /// A pipe can be read only once, and may never end.
    fn is_pipe(&self) -> bool {
        self.is_stdin() || !self.path.is_file()
    }

    fn caption(&self) -> String {
        let caption = self.args.caption.clone().unwrap_or_default();
        if self.args.urgent { Urgency::Urgent.mark(&caption) } else { caption }
    }

    fn file(&self) -> NewFile {
        let mut file = if self.is_stdin() {
            NewFile::from_reader("stdin", io::stdin())
        } else {
            NewFile::from_path(self.path)
        };
        if let Some(name) = &self.args.name {
            file = file.named(name);
        }
        if let Some(message) = self.args.reply_to {
            file = file.reply_to(message);
        }
        file.caption(&self.caption()).must_page(self.args.urgent)
    }

    /// Stores the client in `started`, so that the caller can close it.
    async fn run(&mut self, started: &mut Option<Client>) -> Outcome {
        let mut session = ScriptClient::start(self.args, started).await?;
        let client = session.client.clone();
        let target = session.ignoring_events(recipient(&client, &self.to)).await??;
        let end = session.ignoring_events(urgent::check(&client, self.args.urgent)).await?;
        let written = self.write(&client, target.into()).await?;
        let is_own = |receipt: &&Receipt| client.local_id(receipt.number) == written.id;
        loop {
            let event = session.next().await?;
            if let Some(receipt) = Receipt::all_in(&event).iter().find(is_own) {
                self.report(&session.name, &written, receipt)?;
                self.committed = Some((session, receipt.id));
                return Ok(end);
            }
            if let ClientEvent::Waiting { files, .. } = event
                && let Some(own) = files.into_iter().find(|file| file.id == written.id)
                && let Some(why) = own.failure
            {
                return Err(self.give_up(&client, written.id, why).await);
            }
        }
    }

    async fn write(&mut self, client: &Client, to: Recipient) -> Result<WrittenFile, FileError> {
        self.stage = Stage::Reading { earlier: last_file(client) };
        let written = client.write_file(to, self.file()).await?;
        self.stage = Stage::Written;
        if let Some(warning) = &written.warning {
            warn(warning);
        }
        Ok(written)
    }

    /// Needs no server, and no earlier look-up of the recipient.
    async fn save_for_later(&mut self, client: &Client) -> Result<(), FileError> {
        let limit = if self.is_pipe() { DRAIN_TIMEOUT } else { Duration::MAX };
        let to = self.to.clone().into();
        timeout(limit, self.write(client, to)).await.map_or(Ok(()), |written| written.map(drop))
    }

    fn is_in_outbox(&self, closed: &Client) -> bool {
        match self.stage {
            Stage::Unread => false,
            // A write that was interrupted may have succeeded.
            Stage::Reading { earlier } => last_file(closed) > earlier,
            Stage::Written => true,
        }
    }

    fn report(&self, from: &str, file: &WrittenFile, receipt: &Receipt) -> io::Result<()> {
        if self.args.json {
            let text = file.info.text_with(&self.caption());
            let object = MessageObject {
                file: Some(&FileObject::of(&file.info)),
                text: Some(&text),
                reply_to: self.args.reply_to.map(|id| id.to_string()),
                ..receipt.object(from, &self.to)
            };
            print_json(&mut output(), &object)?;
        }
        Ok(())
    }

    /// Takes a refused file out of the outbox. What came from a pipe is saved first.
    async fn give_up(&self, client: &Client, id: LocalId, why: FileError) -> Failure {
        let mut text = format!("the file was not sent: {why}");
        if self.is_pipe() {
            match save(client, id).await {
                Ok(path) => text += &format!(". The input is saved as {}", path.display()),
                Err(error) => {
                    let text = format!("{text}. The input stays in the outbox ({error})");
                    return Failure::text(Failure::from(why).kind, text);
                }
            }
        }
        // If this fails, the chat shows the file among the failed messages.
        drop(client.withdraw(id).await);
        Failure::text(Failure::from(why).kind, text)
    }
}

fn last_file(client: &Client) -> Option<LocalId> {
    client.uploads().last().map(|file| file.id)
}

/// Saves a waiting file where only this user can read it.
async fn save(client: &Client, id: LocalId) -> Result<PathBuf, Failure> {
    let private = Permissions::from_mode(0o700);
    let mut dir = tempfile::Builder::new().prefix("rustchat-").permissions(private).tempdir()?;
    let path = client.save_waiting_file(id, dir.path()).await?;
    dir.disable_cleanup(true);
    Ok(path)
}
