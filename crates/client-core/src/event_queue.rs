//! Queue of events for the program: in order, and limited in number and bytes. Tracks which
//! messages the program has taken.

use super::ClientEvent;
use super::recent::Recent;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use std::collections::VecDeque;
use tokio::sync::mpsc;

/// Messages in the channel that the program has not taken yet.
#[derive(Debug)]
struct HandedOver {
    /// Number of events sent so far, up to and including this one.
    at: u64,
    bytes: usize,
    /// Conversation and last sequence number, if delivery must be reported.
    delivery: Option<(ConversationId, Seq)>,
}

/// Events not sent to the program yet, and messages sent but not taken.
#[derive(Debug)]
pub(super) struct EventQueue {
    sender: mpsc::Sender<ClientEvent>,
    waiting: VecDeque<ClientEvent>,
    /// Bytes of messages in `waiting`.
    waiting_bytes: usize,
    /// Number of events sent to the program since the start.
    handed: u64,
    in_channel: VecDeque<HandedOver>,
    inside_bytes: usize,
    /// Number of events at the front that come from an earlier process.
    old: u64,
    /// Cache that saves events for the next process.
    recent: Option<Recent>,
}

impl EventQueue {
    /// Creates the queue for `sender`. It begins with the events in `recent`.
    pub(super) fn new(sender: mpsc::Sender<ClientEvent>, recent: Option<Recent>) -> Self {
        let waiting = recent.as_ref().map(|recent| recent.events().0).unwrap_or_default();
        Self {
            sender,
            waiting_bytes: waiting.iter().map(bytes).sum(),
            old: waiting.len() as u64,
            waiting: waiting.into(),
            handed: 0,
            in_channel: VecDeque::new(),
            inside_bytes: 0,
            recent,
        }
    }

    pub(super) fn push(&mut self, event: ClientEvent) {
        if let Some(recent) = &self.recent {
            recent.note(&event);
        }
        self.waiting_bytes += bytes(&event);
        self.waiting.push_back(event);
    }

    /// False while the program is so far behind that the client must stop reading.
    pub(super) fn has_capacity(&self) -> bool {
        self.waiting.len() < limits::CLIENT_EVENTS
            && self.waiting_bytes < limits::CLIENT_EVENT_BYTES
    }

    /// Sends as many events as fit. Returns the conversation and highest sequence number of the
    /// messages that the program has taken since the last call, if `counts` selects them.
    pub(super) fn deliver(&mut self, counts: impl Fn(&Run) -> bool) -> Vec<(ConversationId, Seq)> {
        let taken = self.taken();
        if self.sender.is_closed() {
            // The receiver is gone: discard all events and report nothing as delivered.
            self.waiting.clear();
            self.waiting_bytes = 0;
        }
        while self.inside_bytes < limits::CLIENT_EVENT_BYTES
            && !self.waiting.is_empty()
            && let Ok(permit) = self.sender.try_reserve()
            && let Some(event) = self.waiting.pop_front()
        {
            self.handed += 1;
            self.waiting_bytes -= bytes(&event);
            if let ClientEvent::Messages(run) = &event {
                let new = self.handed > self.old;
                let delivery = (new && counts(run)).then(|| (run.conversation, run.last()));
                self.inside_bytes += bytes(&event);
                self.in_channel.push_back(HandedOver {
                    at: self.handed,
                    bytes: bytes(&event),
                    delivery,
                });
            }
            permit.send(event);
        }
        taken
    }

    /// Returns the messages that were taken out of the channel since the last call.
    fn taken(&mut self) -> Vec<(ConversationId, Seq)> {
        let inside = (self.sender.max_capacity() - self.sender.capacity()) as u64;
        let taken = self.handed - inside;
        let closed = self.sender.is_closed();
        let mut messages = Vec::new();
        while let Some(run) = self.in_channel.pop_front_if(|run| closed || run.at <= taken) {
            self.inside_bytes -= run.bytes;
            if !closed {
                messages.extend(run.delivery);
            }
        }
        messages
    }

    /// Resolves when an event can be sent, or when the last message was taken. Cancel-safe.
    pub(super) async fn moved(&self) {
        let full = self.inside_bytes >= limits::CLIENT_EVENT_BYTES;
        // An error means that the receiver is gone, which is a change, too.
        if !self.waiting.is_empty() && !full {
            drop(self.sender.reserve().await);
        } else if !self.in_channel.is_empty() {
            drop(self.sender.reserve_many(self.sender.max_capacity()).await);
        } else {
            std::future::pending().await
        }
    }

    /// Sends all remaining events.
    pub(super) async fn drain(&mut self) {
        while let Some(event) = self.waiting.pop_front() {
            if self.sender.send(event).await.is_err() {
                return;
            }
        }
    }
}

fn bytes(event: &ClientEvent) -> usize {
    match event {
        ClientEvent::Messages(run) => {
            run.bodies.iter().map(|body| body.data.len() + size_of_val(body)).sum()
        }
        _ => 0,
    }
}
