//! One sender: when it sends, and how long each message waits for its acknowledgement.

use crate::body::{now_ns, prepare, stamped};
use crate::clients::{BenchClient, DEADLINE};
use crate::schedule::Schedule;
use anyhow::{Context, bail};
use hdrhistogram::Histogram;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, NodeId, Seq, UserId};
use rustchat_client_core::{Client, ClientEvent, Connection};
use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use tokio::sync::mpsc::Receiver;
use tokio::time::timeout;

/// When a sender sends its next message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pace {
    /// As soon as fewer than this many messages are unacknowledged.
    Window(u64),
    /// This many times per second, without waiting for earlier messages.
    Rate(u32),
}

/// Observes what a sender sends.
pub(super) trait SendObserver: Send + Sync {
    /// A message is given to the client.
    fn on_sent(&self);

    /// This many more messages are acknowledged.
    fn on_acknowledged(&self, count: u64);

    /// The sender is connected to this server.
    fn on_connected(&self, node_id: NodeId);
}

pub(super) struct Sender {
    pub client: Client,
    events: Receiver<ClientEvent>,
    /// The receivers, in turn.
    to: Vec<Target>,
    /// Consecutive messages to one receiver before it is the next one's turn.
    burst: u64,
    size: usize,
    sent: u64,
    ledger: Ledger,
}

/// Tracks which messages are acknowledged and delivered.
struct Ledger {
    own: UserId,
    /// Due times of the unacknowledged messages, in nanoseconds of Unix time.
    due: VecDeque<u64>,
    /// Nanoseconds from being due to being acknowledged.
    waits: Histogram<u64>,
    deliveries: BTreeMap<ConversationId, Delivery>,
    observer: Option<Box<dyn SendObserver>>,
}

/// How far the own messages of a conversation are delivered.
#[derive(Default)]
struct Delivery {
    last_sent: Seq,
    delivered: Seq,
}

impl Sender {
    /// A sender that writes to these receivers in turn, with bodies of `size` bytes.
    pub(super) fn new(person: BenchClient, to: Vec<Target>, size: usize) -> anyhow::Result<Self> {
        let ledger = Ledger {
            own: person.user,
            due: VecDeque::new(),
            waits: Histogram::new(3)?,
            deliveries: BTreeMap::new(),
            observer: None,
        };
        prepare();
        let BenchClient { client, events, .. } = person;
        Ok(Self { client, events, to, burst: 1, size, sent: 0, ledger })
    }

    /// Sets how many consecutive messages each receiver gets; at least 1.
    pub(super) fn in_bursts(self, burst: u64) -> Self {
        Self { burst: burst.max(1), ..self }
    }

    pub(super) fn observed_by(mut self, observer: impl SendObserver + 'static) -> Self {
        self.ledger.observer = Some(Box::new(observer));
        self
    }

    /// Returns and resets the time that each message waited, in nanoseconds from being due to being
    /// acknowledged.
    pub(super) fn take_waits(&mut self) -> anyhow::Result<Histogram<u64>> {
        Ok(std::mem::replace(&mut self.ledger.waits, Histogram::new(3)?))
    }

    /// Sends this many messages. Returns when all are acknowledged.
    pub(super) async fn run(&mut self, messages: u64, pace: Pace) -> anyhow::Result<()> {
        match pace {
            Pace::Window(window) => self.keep_full(messages, window.max(1)).await,
            Pace::Rate(per_second) => {
                self.keep_pace(messages, per_second, std::future::pending()).await
            }
        }
    }

    /// Sends at a fixed rate until `stop` resolves, and waits until all messages are acknowledged.
    /// Returns how long each waited, in nanoseconds from being due.
    pub(super) async fn flow(
        &mut self,
        per_second: u32,
        stop: impl Future<Output = ()>,
    ) -> anyhow::Result<Histogram<u64>> {
        self.keep_pace(u64::MAX, per_second, stop).await?;
        self.take_waits()
    }

    pub(super) const fn sent(&self) -> u64 {
        self.sent
    }

    async fn keep_full(&mut self, messages: u64, window: u64) -> anyhow::Result<()> {
        let last = self.sent + messages;
        while self.sent < last || !self.ledger.due.is_empty() {
            if self.sent < last && (self.ledger.due.len() as u64) < window {
                self.send(now_ns()).await?;
            } else {
                let event = next(&mut self.events).await?;
                self.ledger.take(&event)?;
            }
        }
        Ok(())
    }

    async fn keep_pace(
        &mut self,
        messages: u64,
        per_second: u32,
        stop: impl Future<Output = ()>,
    ) -> anyhow::Result<()> {
        let mut stop = pin!(stop);
        let mut times = Schedule { begin_ns: now_ns(), per_second }.start(messages);
        let mut more = true;
        while more || !self.ledger.due.is_empty() {
            tokio::select! {
                due_ns = times.recv(), if more => match due_ns {
                    Some(due_ns) => self.send(due_ns).await?,
                    None => more = false,
                },
                event = next(&mut self.events), if !self.ledger.due.is_empty() => {
                    self.ledger.take(&event?)?;
                }
                () = &mut stop, if more => more = false,
            }
        }
        Ok(())
    }

    /// Gives a message to the client. Reads events meanwhile: with unread events the client would
    /// get no acknowledgements, and so no capacity for the message.
    async fn send(&mut self, due_ns: u64) -> anyhow::Result<()> {
        let Self { client, events, to, burst, size, sent, ledger } = self;
        let turn = usize::try_from(*sent / *burst)?.checked_rem(to.len());
        let to = turn.and_then(|turn| to.get(turn)).context("no recipient")?;
        let mut sending = pin!(client.send(*to, stamped(*size, due_ns)));
        ledger.due.push_back(due_ns);
        if let Some(observer) = &ledger.observer {
            observer.on_sent();
        }
        *sent += 1;
        loop {
            tokio::select! {
                biased;
                result = &mut sending => {
                    result?;
                    break;
                }
                event = next(events) => ledger.take(&event?)?,
            }
        }
        while let Ok(event) = events.try_recv() {
            ledger.take(&event)?;
        }
        Ok(())
    }

    /// Waits until all messages are marked as delivered.
    pub(super) async fn all_delivered(&mut self) -> anyhow::Result<()> {
        let wait = async {
            while !self.ledger.all_delivered() {
                let event = next(&mut self.events).await?;
                self.ledger.take(&event)?;
            }
            anyhow::Ok(())
        };
        let ended = timeout(DEADLINE, wait).await;
        ended.context("not every message was marked delivered in time")?
    }
}

impl Ledger {
    fn take(&mut self, event: &ClientEvent) -> anyhow::Result<()> {
        match event {
            ClientEvent::Committed { count, conversation, first_seq, .. } => {
                let now = now_ns();
                if let Some(observer) = &self.observer {
                    observer.on_acknowledged(*count);
                }
                for due in (0..*count).filter_map(|_| self.due.pop_front()) {
                    self.waits.record(now.saturating_sub(due).max(1))?;
                }
                let Delivery { last_sent, .. } = self.deliveries.entry(*conversation).or_default();
                *last_sent = (*last_sent).max((*first_seq + *count).previous());
            }
            ClientEvent::Marked(mark) if mark.user.is_some_and(|user| user != self.own) => {
                let Delivery { delivered, .. } =
                    self.deliveries.entry(mark.conversation).or_default();
                *delivered = (*delivered).max(mark.delivered);
            }
            // Conversations are listed again after a reconnect.
            ClientEvent::Conversation(info) => {
                let others = info.members.iter().filter(|member| member.user != self.own);
                let marked = others.map(|member| member.delivered).max().unwrap_or_default();
                let Delivery { delivered, .. } = self.deliveries.entry(info.id).or_default();
                *delivered = (*delivered).max(marked);
            }
            ClientEvent::Refused { number, refusal } => {
                bail!("message {number} was refused: {refusal}")
            }
            ClientEvent::Connection(Connection::Ready { node_id, .. }) => {
                if let Some(observer) = &self.observer {
                    observer.on_connected(*node_id);
                }
            }
            ClientEvent::Connection(Connection::Failed(error)) => {
                bail!("the sender failed: {error}")
            }
            _ => {}
        }
        Ok(())
    }

    fn all_delivered(&self) -> bool {
        self.deliveries.values().all(|delivery| delivery.delivered >= delivery.last_sent)
    }
}

/// Waits for the next event, with a deadline. Cancel-safe.
async fn next(events: &mut Receiver<ClientEvent>) -> anyhow::Result<ClientEvent> {
    let event = timeout(DEADLINE, events.recv()).await.context("no answer in time")?;
    event.context("the sender stopped")
}
