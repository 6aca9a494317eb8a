//! The benchmark's clients: real ones with their own accounts, logged in before the clock starts.

use crate::progress::Progress;
use anyhow::{Context, anyhow, bail};
use futures::future::join_all;
use futures::{StreamExt, stream};
use rustchat_chat::ids::{NodeId, UserId};
use rustchat_client_core::{Account, Client, ClientConfig, ClientEvent, Connection, Finding};
use std::time::Duration;
use tokio::sync::mpsc::Receiver;
use tokio::time::timeout;

/// Time limit for each step. The benchmark fails if it is exceeded.
pub(super) const DEADLINE: Duration = Duration::from_secs(120);
/// Maximum number of concurrent logins. A server hashes one password at a time, so any more would
/// only wait there.
pub(super) const AT_ONCE: usize = 8;

/// A logged-in client.
pub(super) struct BenchClient {
    pub name: String,
    pub user: UserId,
    /// Node ID of its server.
    pub node_id: NodeId,
    /// Address of its server, `host:port`.
    pub server: String,
    pub client: Client,
    /// Must be read, or the client stops reading from its server.
    pub events: Receiver<ClientEvent>,
}

/// An account that is registered by its first login.
pub(super) fn account(name: String) -> Account {
    let password = Some(format!("bench-{name}-{:016x}", rand::random::<u64>()));
    Account { name, password, register: true, invite: None }
}

/// Logs in with a new device, whose state is kept in memory only.
pub(super) async fn log_in(finding: &Finding, account: Account) -> anyhow::Result<BenchClient> {
    start(ClientConfig { finding: finding.clone(), account, state_dir: None, device: None }).await
}

/// Starts a client, and waits for its login.
pub(super) async fn start(config: ClientConfig) -> anyhow::Result<BenchClient> {
    let name = config.account.name.clone();
    let (client, mut events) = Client::start(config)?;
    let ready = ready(&mut events).await;
    let Login { user, node_id, server } = ready.with_context(|| format!("{name} cannot log in"))?;
    Ok(BenchClient { name, user, node_id, server, client, events })
}

/// Logs in all accounts. Returns the clients in the same order.
pub(super) async fn log_in_all(
    finding: &Finding,
    accounts: Vec<Account>,
    progress: bool,
) -> anyhow::Result<Vec<BenchClient>> {
    let mut progress = Progress::new(progress, accounts.len() as u64, "logged in");
    let entering = accounts.into_iter().map(|account| log_in(finding, account));
    let mut entering = stream::iter(entering).buffered(AT_ONCE);
    let mut people = Vec::new();
    while let Some(person) = entering.next().await {
        people.push(person?);
        progress.update(people.len() as u64);
    }
    Ok(people)
}

pub(super) async fn close_all(clients: impl IntoIterator<Item = Client>) {
    join_all(clients.into_iter().map(Client::close)).await;
}

struct Login {
    user: UserId,
    node_id: NodeId,
    server: String,
}

/// Waits until the client is logged in.
async fn ready(events: &mut Receiver<ClientEvent>) -> anyhow::Result<Login> {
    let mut trouble = "no server".to_owned();
    let wait = async {
        while let Some(event) = events.recv().await {
            match event {
                ClientEvent::Connection(Connection::Ready { user, node_id, server, .. }) => {
                    return Ok(Login { user, node_id, server });
                }
                ClientEvent::Connection(Connection::Failed(error)) => return Err(error.into()),
                ClientEvent::Connection(Connection::Waiting { why, .. }) => trouble = why,
                _ => {}
            }
        }
        bail!("the client stopped")
    };
    let ended = timeout(DEADLINE, wait).await;
    ended.unwrap_or_else(|_| Err(anyhow!("no login in time: {trouble}")))
}
