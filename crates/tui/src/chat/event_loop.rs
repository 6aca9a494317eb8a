//! What the event loops of the screen and of plain mode share.

use super::effect::Effect;
use super::effects::display::Surface;
use super::effects::runner::EffectRunner;
use super::input::update::{settle, update};
use super::model::Model;
use super::model::timers::TICK_MS;
use super::msg::{FileMsg, Msg};
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::limits;
use rustchat_client_core::{
    Client, ClientError, ClientEvent, Connection, Details, Person, Presence,
};
use rustchat_os::clock::now_ms;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::sync::{mpsc, watch};

/// Waits for this many milliseconds, or forever.
pub(super) async fn pause(ms: Option<u64>) {
    match ms {
        Some(ms) => tokio::time::sleep(Duration::from_millis(ms)).await,
        None => std::future::pending().await,
    }
}

/// Everything that the client reports.
pub(super) struct Reports<'a> {
    client: &'a Client,
    /// `None` once the client has stopped.
    events: Option<mpsc::Receiver<ClientEvent>>,
    waiting: watch::Receiver<u64>,
    presence: watch::Receiver<Presence>,
    people: watch::Receiver<BTreeMap<UserId, Person>>,
    details: watch::Receiver<Option<BTreeMap<ConversationId, Details>>>,
}

impl<'a> Reports<'a> {
    pub(super) fn new(client: &'a Client, events: mpsc::Receiver<ClientEvent>) -> Self {
        let mut waiting = client.changes();
        waiting.mark_changed();
        Self {
            client,
            events: Some(events),
            waiting,
            presence: client.presence(),
            people: client.people(),
            details: client.details(),
        }
    }

    /// Waits for the next reports. Safe to cancel.
    pub(super) async fn next(&mut self) -> Vec<Msg> {
        let Self { client, events, waiting, presence, people, details } = self;
        let event = async { Some(events.as_mut()?.recv().await) };
        let msg = tokio::select! {
            Ok(()) = waiting.changed() => {
                // In this order, a message that has failed finds the reason with its file.
                let messages = client.waiting();
                return vec![Msg::File(FileMsg::Uploads(client.uploads())), Msg::Waiting(messages)];
            }
            Ok(()) = presence.changed() => Msg::Presence(presence.borrow_and_update().clone()),
            Ok(()) = people.changed() => Msg::People(people.borrow_and_update().clone()),
            Ok(()) = details.changed() => Msg::Details(details.borrow_and_update().clone()),
            Some(event) = event => return self.with_later_events(event),
            else => std::future::pending().await,
        };
        vec![msg]
    }

    /// Converts a client event, and those that have already arrived after it. `None` means that the
    /// client has stopped.
    fn with_later_events(&mut self, first: Option<ClientEvent>) -> Vec<Msg> {
        let (Some(first), Some(events)) = (first, &mut self.events) else {
            self.events = None;
            return vec![Msg::Ended];
        };
        let more = std::iter::from_fn(|| events.try_recv().ok()).take(limits::UI_BATCH);
        let each = |event| {
            let sent = sent(self.client, &event);
            committed(self.client, &event).into_iter().chain([Msg::Client(event)]).chain(sent)
        };
        let mut messages: Vec<Msg> = std::iter::once(first).chain(more).flat_map(each).collect();
        messages.extend(self.client.take_warnings().into_iter().map(Msg::Warning));
        // They say which of these messages mention the user.
        if self.details.has_changed().unwrap_or(false) {
            messages.insert(0, Msg::Details(self.details.borrow_and_update().clone()));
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
        // Messages for a room of another cluster get their seqs later, in a `Messages` event.
        ClientEvent::Committed { first_seq: 0, .. } => return None,
        ClientEvent::Committed { count, id, conversation, first_seq, at_ms, .. } => {
            (*id, *count, *conversation, Seq(*first_seq), *at_ms)
        }
        ClientEvent::Messages(run)
            if !run.sender_name.is_empty() && run.group == 0 && run.device == client.device() =>
        {
            (run.id(0), run.count(), run.conversation, run.first(), run.at_ms)
        }
        _ => return None,
    };
    let numbers = first.number..first.number.saturating_add(count);
    let ids = numbers.map(|number| client.local_id(number)).collect();
    Some(Msg::Committed { ids, first, conversation, first_seq, at_ms })
}

/// What the event loop does after a batch of messages.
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
        _ if model.is_composing => LoopStep::Continue,
        Connection::Failed(error) if quits || model.network.node_id.is_none() => {
            LoopStep::End(Some(error.clone()))
        }
        _ if quits => LoopStep::End(None),
        _ if suspends => LoopStep::Suspend,
        _ => LoopStep::Continue,
    }
}
