//! The event loop of the full screen.

use super::effects::display::Display;
use super::effects::memory_file::MemoryFile;
use super::effects::runner::EffectRunner;
use super::ending;
use super::event_loop::{self, Events, LoopStep, pause};
use super::model::Model;
use super::settings::Reload;
use crate::input::Input;
use crate::terminal::{Continued, ExitSignals};
use crate::theme::Theme;
use anyhow::Context;
use rustchat_chat::limits;
use rustchat_client_core::{Client, ClientError, ClientEvent};
use std::collections::VecDeque;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, MissedTickBehavior, interval};

/// Caps redraws at 60 frames a second.
const FRAME: Duration = Duration::from_millis(16);
/// Interval of the check whether the terminal still exists.
const WATCHDOG: Duration = Duration::from_secs(2);

pub(super) async fn show(
    client: &Client,
    events: mpsc::Receiver<ClientEvent>,
    theme: Theme,
    model: &mut Model,
    file: Option<MemoryFile>,
    reload: Option<Reload>,
) -> anyhow::Result<Option<ClientError>> {
    let mut exit_signals = ExitSignals::listen().context("signals cannot be handled")?;
    let mut continued = Continued::listen().context("signals cannot be handled")?;
    let display = Display::open(theme, model, reload);
    let mut display = display.context("the terminal cannot be used")?;
    let mut input = Input::open().context("the terminal cannot be read")?;
    let (mut runner, mut answers) = EffectRunner::new(client.clone(), file);
    model.terminal.size = display.screen.size();
    model.navigation.is_starting = true;
    let mut events = Events::new(client, events);
    let mut watchdog = interval(WATCHDOG);
    watchdog.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut drawn = Instant::now();
    let mut dirty = true;
    let ended = loop {
        if dirty && drawn.elapsed() >= FRAME {
            match display.draw(model, &mut input) {
                Ok(()) => {
                    dirty = false;
                    drawn = Instant::now();
                }
                Err(_) if display.screen.is_gone() => break Ok(None),
                Err(why) => break Err(why.into()),
            }
        }
        let mut batch = VecDeque::new();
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
            messages = events.next() => batch.extend(messages),
            // A closed terminal does not always send a signal.
            _ = watchdog.tick() => if display.screen.is_gone() { break Ok(None) } else { continue },
            () = pause(model.now_ms, model.next_update_in()) => {}
            () = tokio::time::sleep_until(drawn + FRAME), if dirty => continue,
        }
        dirty = true;
        match event_loop::handle_batch(model, batch, &mut runner, &mut display) {
            LoopStep::End(failed) => break Ok(failed),
            // If the terminal cannot be taken back, the next frame reports it.
            LoopStep::Suspend => drop(display.screen.suspend(&mut continued).await),
            LoopStep::Compose(text) => {
                display.lend(&mut input).await;
                runner.compose(text);
            }
            // The next frame shows an empty input, which must mean that its text is stored.
            LoopStep::Continue => runner.texts_stored().await,
        }
    };
    input.close().await;
    drop(display);
    ending::finish(model, runner, answers).await;
    ended
}
