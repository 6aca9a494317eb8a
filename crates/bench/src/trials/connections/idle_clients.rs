//! The idle clients: few users with many devices each, because each new user or device costs its
//! server a password hash. They run on their own threads, so that clients that chat meanwhile do
//! not wait for them.

use super::server_changes::ServerChanges;
use crate::clients::{self, BenchClient, DEADLINE, account, log_in};
use crate::progress::Progress;
use anyhow::{Context, bail};
use futures::{StreamExt, stream};
use parking_lot::Mutex;
use rustchat_chat::ids::NodeId;
use rustchat_client_core::{Account, Client, ClientEvent, Connection, Finding};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc::Receiver;
use tokio::time::{interval, sleep};

/// Devices of one user.
const DEVICES: u32 = 100;
/// Maximum number of concurrent logins: enough for each server to have a password to hash.
const AT_ONCE: usize = 48;
/// Users for each value of an address's third byte.
const USERS_PER_BYTE: u32 = 250;
/// How often to check which clients are back.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

pub(super) struct IdleClients {
    /// `None` only while it is dropped.
    runtime: Option<Runtime>,
    clients: Vec<Client>,
    shared: Arc<IdleShared>,
}

#[derive(Default)]
struct IdleShared {
    server_changes: Mutex<ServerChanges>,
    /// The error of the first client that failed.
    failed: Mutex<Option<String>>,
}

impl IdleClients {
    /// Logs in this many clients.
    ///
    /// # Errors
    /// No threads can be started, or a client cannot log in in time.
    pub(super) async fn log_in(
        finding: &Finding,
        clients: u32,
        progress: bool,
    ) -> anyhow::Result<Self> {
        let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        let mut builder = Builder::new_multi_thread();
        let runtime = builder.worker_threads(threads).enable_all();
        let runtime = runtime.build().context("starting threads for the clients")?;
        let shared = Arc::<IdleShared>::default();
        let entering = all(finding.clone(), clients, progress, Arc::clone(&shared));
        let entering = runtime.spawn(entering);
        let mut idle_clients = Self { runtime: Some(runtime), clients: Vec::new(), shared };
        idle_clients.clients = entering.await??;
        Ok(idle_clients)
    }

    /// The clients on this server.
    pub(super) fn on(&self, node_id: NodeId) -> Vec<usize> {
        self.shared.server_changes.lock().on(node_id)
    }

    /// Waits until all of these clients have reached a server after `begin`. Returns how long each
    /// took.
    ///
    /// # Errors
    /// A client has failed, or not all are back in time.
    pub(super) async fn reconnect_times(
        &self,
        who: &[usize],
        begin: Instant,
        progress: bool,
    ) -> anyhow::Result<Vec<Duration>> {
        let mut progress = Progress::new(progress, who.len() as u64, "resumed");
        let mut look = interval(POLL_INTERVAL);
        loop {
            look.tick().await;
            if let Some(why) = &*self.shared.failed.lock() {
                bail!("a client failed: {why}");
            }
            let back = self.shared.server_changes.lock().reconnect_times(who, begin);
            if back.len() == who.len() {
                return Ok(back);
            }
            progress.update(back.len() as u64);
            if begin.elapsed() > DEADLINE {
                let missing = who.len() - back.len();
                bail!("{missing} of {} clients did not log in again in time", who.len());
            }
        }
    }

    /// How many clients lost their server after `begin`.
    pub(super) fn disturbed(&self, begin: Instant) -> usize {
        self.shared.server_changes.lock().disturbed(begin)
    }

    pub(super) async fn close(mut self) {
        clients::close_all(std::mem::take(&mut self.clients)).await;
    }
}

impl Drop for IdleClients {
    fn drop(&mut self) {
        // Blocking is not allowed here, so remaining connections are cut off.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

/// Logs in all clients: first one device of each user, which registers the user, then the others in
/// turn, so that logins are spread evenly over the addresses.
async fn all(
    finding: Finding,
    clients: u32,
    progress: bool,
    shared: Arc<IdleShared>,
) -> anyhow::Result<Vec<Client>> {
    let tag = rand::random::<u32>();
    let users = clients.div_ceil(DEVICES);
    let new: Vec<_> = (0..users).map(|user| account(format!("bench-{tag:08x}-{user}"))).collect();
    let registered = new.iter().map(|user| Account { register: false, ..user.clone() });
    let others =
        registered.zip(0_u32..).cycle().take((clients - users) as usize).collect::<Vec<_>>();
    let first = new.iter().cloned().zip(0..).collect();
    let mut progress = Progress::new(progress, clients.into(), "logged in");
    let mut all = Vec::new();
    for part in [first, others] {
        let entering = part.into_iter().map(|(account, user)| {
            let finding = Finding { from: Some(address(user)), ..finding.clone() };
            async move { log_in(&finding, account).await }
        });
        let mut entering = stream::iter(entering).buffer_unordered(AT_ONCE);
        while let Some(person) = entering.next().await {
            let BenchClient { client, events, node_id, .. } = person?;
            let number = shared.server_changes.lock().add(node_id, Instant::now());
            tokio::spawn(follow(events, number, Arc::clone(&shared)));
            all.push(client);
            progress.update(all.len() as u64);
        }
    }
    Ok(all)
}

/// The address that a user's devices connect from. Servers limit connections per address, and each
/// of these simulates one machine.
fn address(user: u32) -> IpAddr {
    let byte = |number: u32| u8::try_from(number).unwrap_or(u8::MAX);
    let third = 1 + user / USERS_PER_BYTE;
    let fourth = 1 + user % USERS_PER_BYTE;
    Ipv4Addr::new(127, 0, byte(third), byte(fourth)).into()
}

/// Records which server a client is on, until the client is closed.
async fn follow(mut events: Receiver<ClientEvent>, number: usize, shared: Arc<IdleShared>) {
    while let Some(event) = events.recv().await {
        let ClientEvent::Connection(connection) = event else { continue };
        let node_id = match connection {
            Connection::Ready { node_id, .. } => Some(node_id),
            Connection::Failed(why) => {
                shared.failed.lock().get_or_insert(why.to_string());
                None
            }
            _ => None,
        };
        shared.server_changes.lock().moved(number, node_id, Instant::now());
    }
}

/// Waits, and shows progress.
pub(super) async fn rest(time: Duration, progress: bool) {
    let seconds = time.as_secs();
    let mut progress = Progress::new(progress, seconds, "seconds idle");
    for second in 1..=seconds {
        sleep(Duration::from_secs(1)).await;
        progress.update(second);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_user_has_its_own_loopback_address() {
        let addresses: std::collections::BTreeSet<_> = (0..10_000).map(address).collect();
        assert_eq!(addresses.len(), 10_000);
        assert!(addresses.iter().all(IpAddr::is_loopback));
        assert!(!addresses.contains(&IpAddr::from(Ipv4Addr::LOCALHOST)), "the servers' own");
    }
}
