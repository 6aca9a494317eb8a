//! Queue of events for the program: in order, and limited in number and bytes. Tracks which
//! messages the program has taken.

use crate::inbox::memory_of;
use crate::recent::RecentCache;
use crate::{ClientEvent, DetailsUpdate, PeopleUpdate};
use rustchat_chat::ids::{ConversationId, Seq, UserId};
use rustchat_chat::limits;
use std::collections::VecDeque;
use tokio::sync::mpsc;

/// Messages that count as delivered once the program has taken them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Delivery {
    pub conversation: ConversationId,
    pub last_seq: Seq,
    pub sender: UserId,
}

/// The queue's record of an event, until the program has taken it.
struct Receipt {
    /// Events are numbered from 1.
    number: u64,
    bytes: usize,
    delivery: Option<Delivery>,
    is_warning: bool,
}

/// Gives an event the form that the program receives, or leaves it out.
type Converter<E> = Box<dyn FnMut(ClientEvent) -> Option<E> + Send>;

pub(super) struct EventQueue<E> {
    sender: mpsc::Sender<E>,
    convert: Converter<E>,
    /// Events for which the channel has no space yet.
    backlog: VecDeque<(E, Receipt)>,
    backlog_bytes: usize,
    /// Only of the events whose taking changes something, so that others wake no task.
    in_channel: VecDeque<Receipt>,
    channel_bytes: usize,
    last_number: u64,
    /// The number of the [`ClientEvent::Waiting`] that the program has not taken.
    unread_list: Option<u64>,
    /// Saves events for the next process.
    recent: Option<RecentCache>,
}

impl<E> EventQueue<E> {
    /// Begins with the `cached` events, whose delivery an earlier process has reported.
    pub(super) fn new(
        sender: mpsc::Sender<E>,
        convert: Converter<E>,
        recent: Option<RecentCache>,
        cached: Vec<ClientEvent>,
    ) -> Self {
        let mut queue = Self {
            sender,
            convert,
            backlog: VecDeque::new(),
            backlog_bytes: 0,
            in_channel: VecDeque::new(),
            channel_bytes: 0,
            last_number: 0,
            unread_list: None,
            recent,
        };
        for event in cached {
            queue.append(event, None);
        }
        queue
    }

    pub(super) fn push(&mut self, event: ClientEvent) {
        if let Some(recent) = &self.recent {
            recent.record(&event);
        }
        let delivery = match &event {
            ClientEvent::Messages(run) => Some(Delivery {
                conversation: run.conversation,
                last_seq: run.last_seq(),
                sender: run.sender,
            }),
            _ => None,
        };
        self.append(event, delivery);
    }

    fn append(&mut self, event: ClientEvent, delivery: Option<Delivery>) {
        let bytes = estimated_bytes(&event);
        let is_list = matches!(event, ClientEvent::Waiting { .. });
        let is_warning = matches!(event, ClientEvent::Warning(_));
        let Some(event) = (self.convert)(event) else { return };
        self.last_number += 1;
        if is_list {
            self.unread_list = Some(self.last_number);
        }
        self.backlog_bytes += bytes;
        let receipt = Receipt { number: self.last_number, bytes, delivery, is_warning };
        self.backlog.push_back((event, receipt));
    }

    /// False while the program is so far behind that the client must stop reading.
    pub(super) fn has_capacity(&self) -> bool {
        self.backlog.len() < limits::CLIENT_EVENTS
            && self.backlog_bytes < limits::CLIENT_EVENT_BYTES
    }

    /// The waiting messages change without a server, so only one list of them is queued at a time.
    pub(super) const fn has_unread_list(&self) -> bool {
        self.unread_list.is_some()
    }

    /// Sends as many events as fit. Only the deliveries that `counts` selects are reported later.
    pub(super) fn send(&mut self, counts: impl Fn(&Delivery) -> bool) {
        if self.sender.is_closed() {
            self.backlog.clear();
            self.backlog_bytes = 0;
        }
        while self.channel_bytes < limits::CLIENT_EVENT_BYTES
            && !self.backlog.is_empty()
            && let Ok(permit) = self.sender.try_reserve()
            && let Some((event, mut receipt)) = self.backlog.pop_front()
        {
            self.backlog_bytes -= receipt.bytes;
            self.channel_bytes += receipt.bytes;
            receipt.delivery = receipt.delivery.filter(&counts);
            if receipt.bytes > 0 || self.unread_list == Some(receipt.number) {
                self.in_channel.push_back(receipt);
            }
            permit.send(event);
        }
    }

    /// The messages that the program has taken out of the channel since the last call.
    pub(super) fn take_deliveries(&mut self) -> Vec<Delivery> {
        let unread = self.backlog.len() + self.sender.max_capacity() - self.sender.capacity();
        let last_taken = self.last_number - unread as u64;
        let mut deliveries = Vec::new();
        // Checked after the count: dropping the receiver empties the channel, and delivers nothing.
        if self.sender.is_closed() {
            self.in_channel.clear();
        }
        while let Some(receipt) = self.in_channel.pop_front_if(|oldest| oldest.number <= last_taken)
        {
            self.channel_bytes -= receipt.bytes;
            self.unread_list.take_if(|number| *number == receipt.number);
            deliveries.extend(receipt.delivery);
        }
        deliveries
    }

    /// Resolves when an event can be sent, or when the last one was taken. Cancel-safe.
    pub(super) async fn progress(&mut self) {
        // An error means that the receiver is gone, which is a change, too.
        if !self.backlog.is_empty() && self.channel_bytes < limits::CLIENT_EVENT_BYTES {
            drop(self.sender.reserve().await);
        } else if !self.in_channel.is_empty() {
            drop(self.sender.reserve_many(self.sender.max_capacity()).await);
        } else {
            std::future::pending().await
        }
    }

    /// Sends all remaining events. Cancel-safe.
    pub(super) async fn drain(&mut self) {
        while !self.backlog.is_empty()
            && let Ok(permit) = self.sender.reserve().await
            && let Some((event, _)) = self.backlog.pop_front()
        {
            permit.send(event);
        }
    }

    /// For a program that ends: its next process gets the messages again, but no warning.
    pub(super) async fn drain_warnings(mut self) {
        self.backlog.retain(|(_, receipt)| receipt.is_warning);
        self.drain().await;
    }
}

/// The memory of the events that can be large.
fn estimated_bytes(event: &ClientEvent) -> usize {
    match event {
        ClientEvent::Messages(run) => memory_of(run),
        ClientEvent::Details(DetailsUpdate::All(Some(all))) => all.values().map(size_of_val).sum(),
        ClientEvent::People(PeopleUpdate::Changed(people)) => size_of_val(people.as_slice()),
        ClientEvent::Presence(presence) => presence.online.len() * size_of::<UserId>(),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;

    #[tokio::test]
    async fn a_program_that_ends_behind_its_events_still_gets_the_warnings() {
        let (sender, mut receiver) = mpsc::channel(1);
        let mut queue = EventQueue::new(sender, Box::new(Some), None, Vec::new());
        let other = ClientEvent::People(PeopleUpdate::Cleared);
        let warning = ClientEvent::Warning("the quota is nearly used up".to_owned());
        for event in [&other, &warning, &other] {
            queue.push(event.clone());
        }
        assert_eq!(queue.drain().now_or_never(), None);
        assert_eq!(receiver.recv().await, Some(other));
        assert_eq!(queue.drain_warnings().now_or_never(), Some(()));
        assert_eq!(receiver.recv().await, Some(warning));
        assert_eq!(receiver.recv().await, None);
    }
}
