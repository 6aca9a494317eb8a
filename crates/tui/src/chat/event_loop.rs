//! The parts that the event loops of the screen and of plain mode share.

use super::effect::Effect;
use super::effects::display::Surface;
use super::effects::runner::EffectRunner;
use super::input::update::{settle, update};
use super::model::Model;
use super::model::timers::TICK_MS;
use super::msg::Msg;
use rustchat_chat::limits;
use rustchat_client_core::{Client, ClientError, ClientEvent, Connection};
use rustchat_os::clock::now_ms;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::sync::mpsc;

/// Waits until `ms` milliseconds after the Unix time `since_ms`, or forever. A loop may cancel and
/// repeat the call without delaying its end.
pub(super) async fn pause(since_ms: u64, ms: Option<u64>) {
    let passed_ms = now_ms().saturating_sub(since_ms);
    match ms {
        Some(ms) => tokio::time::sleep(Duration::from_millis(ms.saturating_sub(passed_ms))).await,
        None => std::future::pending().await,
    }
}

/// The client's events as messages, in the same order.
pub(super) struct Events<'a> {
    client: &'a Client,
    /// `None` once the client has stopped.
    receiver: Option<mpsc::Receiver<ClientEvent>>,
}

impl<'a> Events<'a> {
    pub(super) const fn new(client: &'a Client, receiver: mpsc::Receiver<ClientEvent>) -> Self {
        Self { client, receiver: Some(receiver) }
    }

    /// Waits for an event, and takes those that have arrived with it. Safe to cancel.
    pub(super) async fn next(&mut self) -> Vec<Msg> {
        let Some(receiver) = &mut self.receiver else { return std::future::pending().await };
        let mut events = Vec::new();
        if receiver.recv_many(&mut events, limits::UI_BATCH).await == 0 {
            self.receiver = None;
            return vec![Msg::Ended];
        }
        let mut messages = vec![
            Msg::HasPaging(self.client.has_paging()),
            Msg::HasThreads(self.client.has_threads()),
        ];
        for event in events {
            let sent = sent(self.client, &event);
            messages.extend(committed(self.client, &event));
            messages.push(Msg::Client(event));
            messages.extend(sent);
        }
        messages
    }
}

fn sent(client: &Client, event: &ClientEvent) -> Option<Msg> {
    let ClientEvent::Messages(run) = event else { return None };
    (run.device == client.device()).then(|| Msg::Sent(run.clone()))
}

/// Own messages that get their sequence numbers from this event, with their local IDs.
fn committed(client: &Client, event: &ClientEvent) -> Option<Msg> {
    let (first, count, conversation, first_seq, at_ms) = match event {
        ClientEvent::Committed { count, id, conversation, first_seq, at_ms, .. } => {
            (*id, *count, *conversation, *first_seq, *at_ms)
        }
        // The cluster that owns a room orders its messages, after this one has accepted them.
        ClientEvent::Messages(run)
            if run.is_in_room() && run.is_from_device() && run.device == client.device() =>
        {
            (run.id(0), run.count(), run.conversation, run.first_seq, run.at_ms)
        }
        _ => return None,
    };
    let numbers = first.number..first.number.saturating_add(count);
    let ids = numbers.map(|number| client.local_id(number)).collect();
    Some(Msg::Committed { ids, first, conversation, first_seq, at_ms })
}

/// The event loop's step after a batch of messages.
pub(crate) enum LoopStep {
    Continue,
    Suspend,
    /// Lend the terminal to the user's editor, for this text.
    Compose(String),
    End(Option<ClientError>),
}

/// Handles a batch of messages and all that follows from them.
pub(super) fn handle_batch(
    model: &mut Model,
    mut batch: VecDeque<Msg>,
    runner: &mut EffectRunner,
    surface: &mut impl Surface,
) -> LoopStep {
    let mut quits = false;
    let mut suspends = false;
    let mut composes = None;
    let now_ms = now_ms();
    // After a sleep, what has expired meanwhile must end before anything new is handled.
    let mut has_slept = now_ms.saturating_sub(model.now_ms) > TICK_MS;
    batch.push_front(Msg::Now(now_ms));
    while let Some(msg) = batch.pop_front() {
        let mut effects = update(model, msg);
        if std::mem::take(&mut has_slept) || batch.is_empty() {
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
pub(super) fn next(model: &Model, quits: bool, suspends: bool) -> LoopStep {
    match &model.network.connection {
        // Wait for the user's editor to exit first, so that its text is not lost.
        _ if model.terminal.is_composing => LoopStep::Continue,
        Connection::Failed(error) if quits || model.network.node_id.is_none() => {
            LoopStep::End(Some(error.clone()))
        }
        _ if quits => LoopStep::End(None),
        _ if suspends => LoopStep::Suspend,
        _ => LoopStep::Continue,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_repeated_pause_does_not_begin_anew() {
        let rest = pause(now_ms() - 3_600_000, Some(3_600_000));
        tokio::time::timeout(Duration::from_secs(60), rest).await.unwrap();
    }
}
