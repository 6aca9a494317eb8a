//! The chat screen: a list of conversations, the timeline, the input, and a status line that
//! reports the state of the connection and the cluster. [`plain`] prints the same content line by
//! line instead.

pub(crate) mod choice;
pub(crate) mod display;
pub mod emoji;
pub(crate) mod help;
pub(crate) mod jump;
pub mod layout;
pub mod lines;
pub(crate) mod list;
pub(crate) mod long;
pub(crate) mod markdown;
pub(crate) mod memory;
pub(crate) mod model;
pub(crate) mod new_room;
mod notes;
pub mod notify;
mod pages;
pub(crate) mod room_requests;
pub(crate) mod rooms;
pub(crate) mod search;
pub(crate) mod selection;
pub mod settings;
pub(crate) mod status;
pub(crate) mod timeline;
pub mod update;
pub mod view;

mod attention;
mod bundle;
mod clipboard;
mod commands;
mod completion;
mod conversation;
mod edits;
mod effect_runner;
mod events;
mod inspect;
mod intent;
mod intent_commands;
mod keys;
mod links;
mod members;
mod mouse;
mod plain;
mod preferences;
mod presence;
mod programs;
mod queue;
mod room_commands;
mod search_requests;
mod switcher;
mod targets;
#[cfg(test)]
mod tests;
mod text_commands;
mod waiting;

use crate::backend::usable;
use crate::input::Input;
use crate::terminal::{Continued, ExitSignals};
use crate::theme::Theme;
use anyhow::Context;
use crossterm::event::Event;
use display::{Display, Surface};
use effect_runner::EffectRunner;
use jiff::tz::TimeZone;
use memory::MemoryFile;
use model::Model;
use rustchat_chat::limits;
use rustchat_client::{Client, ClientConfig, ClientError, ClientEvent, Connection, StartOptions};
use rustchat_os::clock::now_ms;
use settings::{Reload, Settings};
use std::collections::VecDeque;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, MissedTickBehavior, interval};
use update::{Effect, Msg, settle, update};

/// Caps redraws at 60 frames a second.
const FRAME: Duration = Duration::from_millis(16);
/// Interval for updates that depend on time alone.
const TICK: Duration = Duration::from_millis(250);

#[derive(Clone, Default)]
pub struct ChatOptions {
    pub settings: Settings,
    /// Reads the settings again, for `/reload`.
    pub reload: Option<Reload>,
    /// Write one line for each event, without moving the cursor.
    pub plain: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ended {
    /// The user quit, or a signal ended the program.
    Quit {
        /// Own messages still in the outbox, as count and recipient. They are sent when the user
        /// comes back.
        unsent: Vec<(u64, String)>,
    },
    /// The client failed permanently.
    Failed(ClientError),
}

/// Runs the chat screen until the user, a signal or a permanent failure ends it, and restores the
/// terminal.
///
/// # Errors
/// The terminal cannot be used, or the theme is not known.
pub async fn run(config: ClientConfig, options: ChatOptions) -> anyhow::Result<Ended> {
    let ChatOptions { settings, reload, plain } = options;
    let theme = Theme::choose(settings.theme.as_deref(), display::variable)?;
    let name = config.account.name.clone();
    let dir = config.state_dir.as_ref().map(|state| state.join(&name));
    let (file, memory) = dir.map(|dir| MemoryFile::open(&dir)).unzip();
    let mut memory = memory.unwrap_or_default();
    settings.presence.apply(&mut memory);
    // Local data is shown before any server answers.
    let start = StartOptions::new().recent(true).presence(presence::settings(&memory));
    let (client, events) = match Client::start_with(config, &start) {
        Ok(started) => started,
        Err(error) => return Ok(Ended::Failed(error)),
    };
    let mut model = Model::new(name, TimeZone::system(), (80, 24), now_ms());
    model.restore(memory);
    model.use_settings(settings);
    let failed = match plain {
        true => plain::show(&client, events, &mut model, (file, reload)).await,
        false => show(&client, events, theme, &mut model, (file, reload)).await,
    };
    let unsent = client.waiting_for();
    client.close().await;
    Ok(match failed? {
        Some(error) => Ended::Failed(error),
        None => {
            let named = unsent.into_iter().map(|(to, count)| {
                let key = model.chat_for(&to);
                let title = model.chat_mut(key).map(|chat| chat.title.clone());
                (count, title.unwrap_or_default())
            });
            Ended::Quit { unsent: named.collect() }
        }
    })
}

async fn show(
    client: &Client,
    mut events: mpsc::Receiver<ClientEvent>,
    theme: Theme,
    model: &mut Model,
    (file, reload): (Option<MemoryFile>, Option<Reload>),
) -> anyhow::Result<Option<ClientError>> {
    let mut exit_signals = ExitSignals::listen().context("signals cannot be handled")?;
    let mut continued = Continued::listen().context("signals cannot be handled")?;
    let display = Display::open(theme, model, reload);
    let mut display = display.context("the terminal cannot be used")?;
    let mut input = Input::open().context("the terminal cannot be read")?;
    let (runner, mut answers) = EffectRunner::new(client.clone(), file);
    model.size = display.screen.size();
    let mut changes = client.changes();
    changes.mark_changed();
    let mut people = client.presence();
    let mut tick = interval(TICK);
    tick.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut drawn = Instant::now();
    let mut dirty = true;
    let mut open = true;
    let ended = loop {
        if dirty && drawn.elapsed() >= FRAME {
            match display.draw(model, &mut input) {
                Ok(()) => (dirty, drawn) = (false, Instant::now()),
                Err(_) if display.screen.is_gone() => break Ok(None),
                Err(why) => break Err(why.into()),
            }
        }
        let mut batch = VecDeque::from([Msg::Now(now_ms())]);
        tokio::select! {
            () = exit_signals.signal_while(display.screen.is_lent()) => break Ok(None),
            () = continued.signal(), if !display.screen.is_lent() => {
                drop(display.screen.take_again());
            }
            event = input.next() => {
                // Take all pending input at once, so that typing does not wait for outdated frames.
                let more = std::iter::from_fn(|| input.try_next()).take(limits::UI_BATCH);
                batch.extend(std::iter::once(event).chain(more).flat_map(|e| display.messages(e)));
            }
            Some(msg) = answers.recv() => batch.push_back(msg),
            Some(msg) = presence::next(&mut people) => batch.push_back(msg),
            Ok(()) = changes.changed() => batch.push_back(Msg::Waiting(client.waiting())),
            event = events.recv(), if open => {
                open = event.is_some();
                batch.extend(client_messages(client, event, &mut events));
            }
            // A closed terminal does not always send a signal.
            _ = tick.tick() => if display.screen.is_gone() { break Ok(None) },
            () = tokio::time::sleep_until(drawn + FRAME), if dirty => continue,
        }
        dirty = true;
        match handle_batch(model, batch, &runner, &mut display) {
            LoopStep::End(failed) => break Ok(failed),
            // If the terminal cannot be taken back, the next frame reports it.
            LoopStep::Suspend => drop(display.screen.suspend(&mut continued).await),
            LoopStep::Compose(text) => {
                display.lend(&mut input).await;
                runner.compose(text);
            }
            LoopStep::Continue => {}
        }
    };
    input.close().await;
    drop(display);
    runner.finish(answers, model.memory()).await;
    ended
}

/// Converts a client event, and those that have already arrived after it. `None` means that the
/// client has stopped.
fn client_messages(
    client: &Client,
    first: Option<ClientEvent>,
    events: &mut mpsc::Receiver<ClientEvent>,
) -> Vec<Msg> {
    let Some(first) = first else { return vec![Msg::Ended] };
    let more = std::iter::from_fn(|| events.try_recv().ok()).take(limits::UI_BATCH);
    let each = |event| committed(client, &event).into_iter().chain([Msg::Client(event)]);
    let mut messages: Vec<Msg> = std::iter::once(first).chain(more).flat_map(each).collect();
    messages.extend(client.take_warnings().into_iter().map(Msg::Warning));
    messages
}

/// Own messages that get their sequence numbers from this event, with their local IDs.
fn committed(client: &Client, event: &ClientEvent) -> Option<Msg> {
    let (first, count, conversation, first_seq, at_ms) = match event {
        // Messages for a room of another cluster get their seqs later, in a `Messages` event.
        ClientEvent::Committed { first_seq: 0, .. } => return None,
        ClientEvent::Committed { count, id, conversation, first_seq, at_ms, .. } => {
            (*id, *count, *conversation, *first_seq, *at_ms)
        }
        ClientEvent::Messages(run)
            if !run.sender_name.is_empty() && run.group == 0 && run.device == client.device() =>
        {
            (run.id(0), run.count(), run.conversation, run.first_seq, run.at_ms)
        }
        _ => return None,
    };
    let numbers = first.number..first.number.saturating_add(count);
    let ids = numbers.map(|number| client.local_id(number)).collect();
    Some(Msg::Committed { ids, first, conversation, first_seq, at_ms })
}

/// What the event loop does after a batch of messages.
enum LoopStep {
    Continue,
    Suspend,
    /// Lend the terminal to the user's editor, for this text.
    Compose(String),
    End(Option<ClientError>),
}

/// Handles a batch of messages and all that follows from them.
fn handle_batch(
    model: &mut Model,
    mut batch: VecDeque<Msg>,
    runner: &EffectRunner,
    surface: &mut impl Surface,
) -> LoopStep {
    let mut quits = false;
    let mut suspends = false;
    let mut composes = None;
    while let Some(msg) = batch.pop_front() {
        let mut effects = update(model, msg);
        if batch.is_empty() {
            effects.extend(settle(model));
        }
        for effect in effects {
            match effect {
                Effect::Quit => quits = true,
                Effect::Suspend => suspends = true,
                Effect::Compose(text) => composes = Some(text),
                Effect::Redraw => surface.redraw(),
                Effect::Display(change) => batch.extend(surface.apply(change, model, runner)),
                effect => batch.extend(runner.apply(effect)),
            }
        }
    }
    match composes {
        Some(text) => LoopStep::Compose(text),
        None => next(model, quits, suspends),
    }
}

/// The event loop's next step, given the model and whether the user quits or suspends the chat.
fn next(model: &Model, quits: bool, suspends: bool) -> LoopStep {
    match &model.connection {
        // Wait for the user's editor to exit first, so that its text is not lost.
        _ if model.is_composing => LoopStep::Continue,
        Connection::Failed(error) if quits || model.node_id.is_none() => {
            LoopStep::End(Some(error.clone()))
        }
        _ if quits => LoopStep::End(None),
        _ if suspends => LoopStep::Suspend,
        _ => LoopStep::Continue,
    }
}

/// Converts a terminal event.
fn message(event: Event) -> Option<Msg> {
    match event {
        Event::Key(key) => Some(Msg::Key(key)),
        Event::Paste(text) => Some(Msg::Paste(text)),
        Event::Resize(columns, rows) => {
            let (columns, rows) = usable((columns, rows));
            Some(Msg::Resize(columns, rows))
        }
        Event::FocusGained => Some(Msg::Focus(true)),
        Event::FocusLost => Some(Msg::Focus(false)),
        Event::Mouse(event) => Some(Msg::Mouse(event)),
    }
}
