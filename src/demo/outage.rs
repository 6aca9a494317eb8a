//! Restarts the servers after the tour has lost the majority.
//!
//! Without a majority no message reaches the bot, not even `!restart`. The terminal client runs in
//! this process, so the demo looks for that command among the client's queued messages instead.

use super::restart;
use super::servers::Servers;
use super::tour::Input;
use rustchat_client_core::{Client, WaitingMessage, WaitingState};
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep};

/// The servers restart without a command after this time.
pub(super) const MAX_OUTAGE: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The end of an outage.
#[derive(Clone, Copy, Default)]
pub(super) struct Recovery {
    /// The number of messages in the terminal client's queue, apart from `!restart`.
    pub queued: usize,
}

/// Ends each outage on request, and reports that to `recoveries`. Fails if the majority is lost
/// because a server exits with an error, which another restart would only repeat.
pub(super) async fn supervise(
    servers: &Mutex<&mut Servers>,
    terminal_client: &Client,
    recoveries: watch::Sender<Recovery>,
) -> anyhow::Result<Infallible> {
    let is_restart = |it: &WaitingMessage| Input::parse(&it.body) == Some(Input::Restart);
    let mut outage_start = None;
    loop {
        sleep(POLL_INTERVAL).await;
        let mut servers = servers.lock().await;
        restart::answer_request(&mut servers);
        if !servers.has_majority() {
            servers.check_errors()?;
            let is_overdue = outage_start.get_or_insert_with(Instant::now).elapsed() >= MAX_OUTAGE;
            if !is_overdue && !queued(terminal_client).any(|it| is_restart(&it)) {
                continue;
            }
            servers.restart_stopped()?;
        }
        if outage_start.take().is_some() {
            let queued = queued(terminal_client).filter(|it| !is_restart(it)).count();
            recoveries.send_replace(Recovery { queued });
        }
    }
}

/// Restarts the servers after `delay`, unless the outage ends sooner.
pub(super) async fn end_after(
    delay: Duration,
    servers: &Mutex<&mut Servers>,
) -> anyhow::Result<()> {
    let deadline = Instant::now() + delay;
    while Instant::now() < deadline && !servers.lock().await.has_majority() {
        sleep(POLL_INTERVAL).await;
    }
    servers.lock().await.restart_stopped()
}

/// The messages that the client has yet to deliver.
fn queued(client: &Client) -> impl Iterator<Item = WaitingMessage> {
    client.waiting().into_iter().filter(|it| !matches!(it.state, WaitingState::Failed(_)))
}

/// Waits until the cluster has committed or rejected each of the client's queued messages.
pub(super) async fn queue_drained(client: &Client) {
    while queued(client).next().is_some() {
        sleep(POLL_INTERVAL).await;
    }
}
