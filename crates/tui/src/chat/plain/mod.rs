//! The chat without a screen, for screen readers and dumb terminals: writes one line for each
//! event, and reads lines. The commands are those of the screen.

mod answers;
pub(super) mod lines;
pub(super) mod printer;
mod urgent;

use super::effect::{DisplayChange, Notification, NotificationKind};
use super::effects::display::{Surface, copy, notify_methods, reload_settings, show_on_desktop};
use super::effects::memory_file::MemoryFile;
use super::effects::notifications::NotifyMethods;
use super::effects::runner::EffectRunner;
use super::ending;
use super::event_loop::{Events, LoopStep, handle_batch, pause};
use super::model::Model;
use super::msg::Msg;
use super::settings::{NotifyMethod, Reload};
use crate::terminal::ExitSignals;
use anyhow::Context;
use lines::Lines;
use printer::Printer;
use rustchat_chat::text::printable;
use rustchat_client_core::{Client, ClientError, ClientEvent};
use std::collections::VecDeque;
use std::io::{self, Write};
use tokio::sync::mpsc;

/// The output of plain mode, in place of a screen.
struct PlainOutput {
    /// Lines to be written.
    lines: Vec<String>,
    /// Control sequences to write before the lines: a bell, or a text to copy.
    commands: String,
    notify_methods: NotifyMethods,
    reload: Option<Reload>,
}

/// Runs the chat until the user, a signal or a permanent failure ends it.
///
/// # Errors
/// The terminal cannot be used.
pub(super) async fn show(
    client: &Client,
    events: mpsc::Receiver<ClientEvent>,
    model: &mut Model,
    file: Option<MemoryFile>,
    reload: Option<Reload>,
) -> anyhow::Result<Option<ClientError>> {
    let mut exit_signals = ExitSignals::listen().context("signals cannot be handled")?;
    let mut input = Lines::open().context("the terminal cannot be read")?;
    let (mut runner, mut answers) = EffectRunner::new(client.clone(), file);
    let mut output = PlainOutput {
        lines: Vec::new(),
        commands: String::new(),
        notify_methods: notify_methods(),
        reload,
    };
    let mut printer = Printer::default();
    model.terminal.is_plain = true;
    let mut greeting =
        Some(format!("You are {}. /help lists the commands, /quit exits", model.name));
    let mut events = Events::new(client, events);
    let failed = loop {
        let mut batch = VecDeque::new();
        tokio::select! {
            () = exit_signals.signal_while(model.terminal.is_composing) => break None,
            typed = input.next(), if !model.terminal.is_composing => match typed {
                Some(typed) => batch.push_back(printer.typed(model, typed)),
                None => break None,
            },
            Some(msg) = answers.recv() => batch.push_back(msg),
            messages = events.next() => batch.extend(messages),
            () = pause(model.now_ms, printer.next_update_in(model)) => {}
        }
        let next = handle_batch(model, batch, &mut runner, &mut output);
        if model.terminal.is_composing {
            // Lines wait until the editor exits, but the bell of an urgent message cannot.
            drop(output.write_commands());
        }
        // The user's editor may have the terminal. A closed terminal ends the chat.
        let is_there = model.terminal.is_composing || {
            output.lines.extend(printer.lines(model));
            // If the login needs a password, the chat ends and starts again.
            let has_begun = model.ready() || !output.lines.is_empty();
            if has_begun && !matches!(next, LoopStep::End(Some(_))) {
                output.lines.splice(..0, greeting.take());
            }
            input.resume().is_ok() && output.write().is_ok()
        };
        match next {
            LoopStep::End(failed) => break failed,
            _ if !is_there => break None,
            LoopStep::Compose(text) => {
                input.pause().await;
                runner.compose(text);
            }
            // The terminal is not in raw mode, so Ctrl+Z works without our help.
            LoopStep::Suspend | LoopStep::Continue => {}
        }
    };
    input.pause().await;
    ending::finish(model, runner, answers).await;
    Ok(failed)
}

impl PlainOutput {
    fn write_commands(&mut self) -> io::Result<()> {
        let mut out = io::stdout().lock();
        out.write_all(std::mem::take(&mut self.commands).as_bytes())?;
        out.flush()
    }

    fn write(&mut self) -> io::Result<()> {
        if self.lines.is_empty() && self.commands.is_empty() {
            return Ok(());
        }
        self.write_commands()?;
        let mut out = io::stdout().lock();
        for line in self.lines.drain(..) {
            writeln!(out, "{}", printable(&line))?;
        }
        out.flush()
    }
}

impl Surface for PlainOutput {
    fn redraw(&mut self) {}

    fn apply(
        &mut self,
        change: DisplayChange,
        model: &Model,
        runner: &EffectRunner,
    ) -> Option<Msg> {
        match change {
            DisplayChange::Notify(notification) => {
                self.lines.push(notification_line(&notification));
                let via = &model.settings.notifications.via;
                let rings = !model.watched()
                    || matches!(
                        notification.kind,
                        NotificationKind::Urgent
                            | NotificationKind::Unanswered
                            | NotificationKind::Security
                    );
                if rings && via.contains(&NotifyMethod::Bell) {
                    self.commands.push('\x07');
                }
                if rings && self.notify_methods.uses_desktop(via) {
                    runner.spawn(show_on_desktop(notification));
                }
                None
            }
            DisplayChange::Copy(text) => {
                let write = |sequence: &str| self.commands.push_str(sequence);
                copy(text, self.notify_methods, runner, write)
            }
            DisplayChange::Reload => Some(reload_settings(self.reload.as_ref())),
            DisplayChange::Title(_) | DisplayChange::Mouse(_) | DisplayChange::Theme(_) => None,
        }
    }
}

/// A line about messages in other conversations, or about an urgent one.
fn notification_line(notification: &Notification) -> String {
    let Notification { title, text, kind } = notification;
    match kind {
        NotificationKind::Urgent => format!("{title}: {text}. /ack answers"),
        NotificationKind::Unanswered | NotificationKind::Security => format!("{title}: {text}"),
        NotificationKind::Summary => text.clone(),
        NotificationKind::Conversation if title.starts_with('#') => {
            format!("New in {title}: {text}")
        }
        NotificationKind::Conversation => format!("New from {title}: {text}"),
    }
}
