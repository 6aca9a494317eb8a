//! Two clients that chat at a steady rate while a job disturbs the cluster. Each message is timed
//! from when it was due.

use crate::clients::{BenchClient, DEADLINE, account, close_all, log_in};
use crate::sending::Sender;
use anyhow::{Context, bail};
use hdrhistogram::Histogram;
use rustchat_chat::command::Target;
use rustchat_chat::ids::NodeId;
use rustchat_client_core::{Client, ClientEvent, Finding};
use tokio::sync::mpsc::Receiver;
use tokio::sync::watch;
use tokio::time::timeout;

/// Messages per second, unless the job sets a rate.
const RATE: u32 = 200;
/// Bytes of a body.
const SIZE: usize = 100;
/// New clients are sent to the servers in turn. Among this many, at least two avoid any given
/// server.
const TRIES: u32 = 12;

/// The two clients.
pub(super) struct Probe {
    sender: Sender,
    receiver: Client,
    /// Messages that the receiver has got.
    got: watch::Receiver<u64>,
    per_second: u32,
}

impl Probe {
    /// Logs in two new clients on servers other than `avoided`.
    ///
    /// # Errors
    /// The clients cannot log in, or are all sent to that server.
    pub(super) async fn start(finding: &Finding, avoided: NodeId) -> anyhow::Result<Self> {
        let tag = rand::random::<u32>();
        let mut fit = Vec::new();
        let mut rest = Vec::new();
        for number in 0..TRIES {
            let person = log_in(finding, account(format!("bench-{tag:08x}-t{number}"))).await?;
            match person.node_id == avoided {
                true => rest.push(person.client),
                false => fit.push(person),
            }
            if fit.len() == 2 {
                break;
            }
        }
        close_all(rest).await;
        let mut fit = fit.into_iter();
        let (Some(sender), Some(receiver)) = (fit.next(), fit.next()) else {
            bail!("all clients were redirected to server {avoided}");
        };
        let BenchClient { client, user, events, .. } = receiver;
        let sender = Sender::new(sender, vec![Target::User(user)], SIZE)?;
        let (count, got) = watch::channel(0);
        tokio::spawn(receive(events, count));
        Ok(Self { sender, receiver: client, got, per_second: RATE })
    }

    pub(super) fn at_rate(self, per_second: u32) -> Self {
        Self { per_second, ..self }
    }

    /// Chats until `stop` resolves. Returns how long each message waited for its acknowledgement,
    /// in nanoseconds.
    ///
    /// # Errors
    /// A message has no outcome in time.
    pub(super) async fn flow(
        &mut self,
        stop: impl Future<Output = ()>,
    ) -> anyhow::Result<Histogram<u64>> {
        self.sender.flow(self.per_second, stop).await
    }

    /// Waits until all messages are received, and closes both clients.
    ///
    /// # Errors
    /// A message was not received in time, or was received twice.
    pub(super) async fn end(mut self) -> anyhow::Result<()> {
        let sent = self.sender.sent();
        let all = timeout(DEADLINE, self.got.wait_for(|got| *got >= sent)).await;
        let got = *all
            .context("not every message was received in time")?
            .context("the receiver stopped")?;
        close_all([self.sender.client, self.receiver]).await;
        if got > sent { bail!("{got} messages received, {sent} sent") } else { Ok(()) }
    }
}

/// Counts messages until the client is closed.
async fn receive(mut events: Receiver<ClientEvent>, count: watch::Sender<u64>) {
    while let Some(event) = events.recv().await {
        if let ClientEvent::Messages(run) = event {
            count.send_modify(|count| *count += run.count());
        }
    }
}
