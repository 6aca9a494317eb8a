//! The connections between the servers of a cluster: exactly one for each pair, dialled by the
//! server with the lower node ID, used in both directions, monitored, and made again when it is
//! lost. They carry messages and their answers.
//!
//! ```text
//! Mesh ── call, send ──→ Connection ── Multiplexer (fragments, lanes, credit) ──→ socket
//! Handler ←── a task for each lane ──┘
//! dial, listener: make connections, handshake: the handshake, recheck: check live connections again
//! probe: whether the process behind a lost connection has ended
//! ```
//!
//! The handler gets the messages of a server's log, forward and snapshot lanes in the order in
//! which they entered the sender's queue. It handles one of them at a time, but up to
//! `LOG_HANDLERS` of the log lane, which then share one sync. It gets the messages of the
//! other lanes as they arrive, up to `limits::PEER_CONTROL_HANDLERS` of each kind at once. An
//! answer travels in the lane of its question; `multiplexer` explains why this cannot deadlock.

mod connection;
mod dial;
mod handler;
mod handshake;
mod listener;
mod mesh;
mod multiplexer;
mod probe;
mod pulse;
mod recheck;
mod slot;
mod socket;
#[cfg(test)]
mod tests;

use connection::Connection;
pub use handler::CallError;
pub(crate) use handler::{Accept, Handler, HelloStage, MakeHello};
pub(crate) use mesh::{Mesh, MeshConfig};
use parking_lot::{Mutex, RwLock};
pub(crate) use pulse::PeerHealth;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits::UNKNOWN_PEERS_LOG;
use rustchat_net::dns::Resolver;
use rustchat_net::tls::Peers;
use rustchat_wire::peer::{HelloRefusal, PeerHello};
use slot::PeerSlot;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Why there is no connection between two servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PeerRefusal {
    /// Whether this server refuses the other one, rather than the other way round.
    pub by_us: bool,
    /// The reason, for the administrator.
    pub reason: HelloRefusal,
}

/// Shared by tasks and handles. It does not hold the handler, because that may hold a handle.
struct MeshState {
    node_id: NodeId,
    slots: RwLock<BTreeMap<NodeId, Arc<PeerSlot>>>,
    peers: watch::Sender<BTreeMap<NodeId, PeerHello>>,
    refusals: watch::Sender<BTreeMap<NodeId, PeerRefusal>>,
    numbers: AtomicU64,
    established: AtomicU64,
    review: Notify,
    unknown_peer_logged: Mutex<Option<Instant>>,
    tasks: TaskTracker,
    shutdown: CancellationToken,
}

/// The shared state, plus what only the tasks that make connections need.
#[derive(Clone)]
struct MeshContext {
    shared: Arc<MeshState>,
    hello: MakeHello,
    accept: Accept,
    handler: Arc<dyn Handler>,
    peers: Option<Peers>,
    resolver: Resolver,
}

impl MeshContext {
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let shutdown = self.shared.shutdown.clone();
        self.shared.tasks.spawn(async move {
            shutdown.run_until_cancelled(task).await;
        });
    }
}

impl MeshState {
    fn slot(&self, node_id: NodeId) -> Option<Arc<PeerSlot>> {
        self.slots.read().get(&node_id).cloned()
    }

    fn connection(&self, node_id: NodeId) -> Option<Arc<Connection>> {
        self.slot(node_id)?.current().clone()
    }

    /// Records the address of a server that waits for this one to dial it. False if the server is
    /// unknown.
    fn called_by(&self, theirs: &PeerHello) -> bool {
        self.slot(theirs.node_id).is_some_and(|slot| {
            slot.called_from(&theirs.address);
            true
        })
    }

    /// A number for a new connection, higher than those of all earlier ones.
    fn number(&self) -> u64 {
        self.numbers.fetch_add(1, Ordering::Relaxed)
    }

    /// Makes this the connection with its server, in place of an older one. Returns false if there
    /// is a newer one already, or if the server was removed.
    fn admit(&self, connection: &Arc<Connection>) -> bool {
        let Some(slot) = self.slot(connection.node_id) else { return false };
        let mut current = slot.current();
        if slot.removed.is_cancelled() {
            return false;
        }
        if current.as_ref().is_some_and(|other| other.number > connection.number) {
            return false;
        }
        if let Some(older) = current.replace(Arc::clone(connection)) {
            older.close();
        }
        self.established.fetch_add(1, Ordering::Relaxed);
        self.refusals.send_if_modified(|all| all.remove(&connection.node_id).is_some());
        self.peers
            .send_modify(|all| drop(all.insert(connection.node_id, connection.hello.clone())));
        drop(current);
        // The facts may have changed since this connection's hello was checked.
        self.review.notify_one();
        true
    }

    /// Removes a connection that has ended.
    fn dismiss(&self, connection: &Arc<Connection>) {
        let Some(slot) = self.slot(connection.node_id) else { return };
        let mut current = slot.current();
        if current.as_ref().is_some_and(|other| Arc::ptr_eq(other, connection)) {
            *current = None;
            self.peers.send_modify(|all| drop(all.remove(&connection.node_id)));
        }
    }

    /// Rate-limits log lines about unknown servers, which can connect as often as they like.
    fn may_log_unknown_peer(&self) -> bool {
        let mut last = self.unknown_peer_logged.lock();
        let now = Instant::now();
        let due = last.is_none_or(|last| now.duration_since(last) >= UNKNOWN_PEERS_LOG);
        if due {
            *last = Some(now);
        }
        due
    }

    /// Remembers a refusal. It is logged when it changes, not with every attempt.
    fn refused(&self, node_id: NodeId, by_us: bool, reason: HelloRefusal) {
        let key = if self.slot(node_id).is_some() { node_id } else { NodeId::ZERO };
        let refusal = PeerRefusal { by_us, reason };
        if self.refusals.borrow().get(&key) == Some(&refusal) {
            return;
        }
        let who = if by_us { "this server refuses" } else { "this server is refused by" };
        match key {
            NodeId::ZERO if !self.may_log_unknown_peer() => {}
            _ if node_id == NodeId::ZERO => {
                tracing::warn!(reason = %refusal.reason, "{who} an unknown server")
            }
            _ => {
                tracing::warn!(seat = node_id.0, reason = %refusal.reason, "{who} server {node_id}")
            }
        }
        self.refusals.send_modify(|all| drop(all.insert(key, refusal)));
    }
}

/// How long a message of this size takes on the slowest usable line. With a shorter deadline it
/// would be sent again before it can arrive, over and over.
pub(crate) const fn slowest_transit(bytes: usize) -> Duration {
    const BYTES_PER_SECOND: u64 = 8 * 1024;
    Duration::from_secs(bytes as u64 / BYTES_PER_SECOND)
}
