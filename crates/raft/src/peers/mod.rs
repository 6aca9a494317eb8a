//! The connections between the servers of a cluster: exactly one for each pair, dialled by the
//! server with the lower node ID, used in both directions, monitored, and made again when it is
//! lost. They carry messages and their answers.
//!
//! ```text
//! Mesh ── call, send ──→ Connection ── Multiplexer (fragments, lanes, credit) ──→ socket
//! Handler ←── a task for each lane ──┘
//! dial, listener: make connections, handshake: the handshake, recheck: check live connections again
//! ```
//!
//! The handler gets the messages of a server's log, forward and snapshot lanes in the order in
//! which they entered the sender's queue. It handles one of them at a time, but up to
//! `limits::PEER_APPENDS` of the log lane, which then share one sync. It gets the messages of the
//! other lanes as they arrive, up to `limits::PEER_CONTROL_HANDLERS` of each kind at once. An
//! answer travels in the lane of its question; `multiplexer` explains why this cannot deadlock.

mod connection;
mod dial;
mod handshake;
mod listener;
mod multiplexer;
mod recheck;
mod resolver;
mod slot;
#[cfg(test)]
mod tests;

use super::NodeConfig;
use async_trait::async_trait;
use bytes::Bytes;
use connection::Connection;
pub(crate) use resolver::Resolver;
use rustchat_chat::limits::UNKNOWN_PEERS_LOG;
use rustchat_net::tls::Peers;
use rustchat_wire::peer::{HelloRefusal, MessageKind, PeerHello, PeerReport};
use slot::PeerSlot;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::{Duration, Instant};
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

#[derive(Clone, Debug)]
pub(crate) struct MeshConfig {
    /// This server's node ID.
    pub node_id: u32,
    /// All servers; this one may be among them. A server with several possible addresses has one
    /// element for each, the most likely first.
    pub nodes: Vec<NodeConfig>,
    /// Looks up the servers' host names.
    pub names: Resolver,
    /// Address to listen on for the servers with lower node IDs.
    pub listen: SocketAddr,
    /// Mutual TLS; `None`: plain TCP, which proves no identity.
    pub peers: Option<Peers>,
}

/// Makes the hello for the server with a node ID. Called for an unknown node ID, too: the hello
/// then carries the refusal.
pub(crate) type MakeHello = Arc<dyn Fn(u32) -> PeerHello + Send + Sync>;

/// Decides whether to refuse a server, after the mesh's own checks (node ID, cluster name and ID,
/// versions) have passed. The other side is told the reason.
pub(crate) type Accept =
    Arc<dyn Fn(&PeerHello, HelloStage) -> Result<(), HelloRefusal> + Send + Sync>;

/// When a hello is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HelloStage {
    /// The connection is being made.
    Connecting,
    /// The connection is live, and the hello dates from when it was made; see
    /// [`Mesh::recheck`].
    Connected,
}

/// Handles the messages of the other servers.
#[async_trait]
pub(crate) trait Handler: Send + Sync {
    /// Handles a message of the server with the node ID `from`. `None`: there is no answer, and the
    /// caller runs into its deadline. The future runs to its end even if the connection is lost
    /// meanwhile, and is dropped at shutdown. It must end, because until then it may hold up all
    /// other messages of that server in that lane (see the module).
    async fn on_message(&self, from: u32, kind: MessageKind, payload: Bytes) -> Option<Bytes>;

    /// This server's report, sent with every ping and every answer to one.
    fn report(&self) -> Option<PeerReport> {
        None
    }

    /// Handles the report of the server with the node ID `from`. `round_trip` is set if the report
    /// came with the answer to a ping.
    fn on_report(&self, from: u32, report: PeerReport, round_trip: Option<Duration>) {
        let _ = (from, report, round_trip);
    }
}

/// Why a call failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// No connection, or the server does not know this kind of message: nothing was sent.
    #[error("no connection")]
    NotConnected,
    /// The connection was lost: whether the message was handled is unknown.
    #[error("the connection was lost")]
    Lost,
    /// The deadline passed: whether the message was or will be handled is unknown.
    #[error("no answer in time")]
    Timeout,
    /// The queue is full: nothing was sent, try again later.
    #[error("the queue is full")]
    Full,
    /// The message is longer than the lane's window (`Lane::window`): it can never be sent.
    #[error("the message is too long")]
    TooLong,
    /// The server cannot answer this request now: ask another one, or try again later.
    #[error("the request was declined")]
    Declined,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PeerHealth {
    /// When a frame last arrived.
    pub heard: Instant,
    /// The last round trip measured.
    pub round_trip: Option<Duration>,
}

/// Why there is no connection between two servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PeerRefusal {
    /// Whether this server refuses the other one, rather than the other way round.
    pub by_us: bool,
    /// The reason, for the administrator.
    pub reason: HelloRefusal,
}

/// The connections of one server; cheap to clone. Everything ends when the token that was given to
/// [`Mesh::start`] is cancelled.
#[derive(Clone)]
pub(crate) struct Mesh {
    shared: Arc<MeshState>,
    nodes: Arc<watch::Sender<Vec<NodeConfig>>>,
}

/// What tasks and handles share. It does not hold the handler, because that may hold a handle.
struct MeshState {
    node_id: u32,
    slots: RwLock<BTreeMap<u32, Arc<PeerSlot>>>,
    peers: watch::Sender<BTreeMap<u32, PeerHello>>,
    refusals: watch::Sender<BTreeMap<u32, PeerRefusal>>,
    numbers: AtomicU64,
    established: AtomicU64,
    review: Notify,
    unknown_peer_logged: Mutex<Option<Instant>>,
    tasks: TaskTracker,
    shutdown: CancellationToken,
}

/// The shared state, plus what only the tasks that make connections need.
#[derive(Clone)]
struct Context {
    shared: Arc<MeshState>,
    hello: MakeHello,
    accept: Accept,
    handler: Arc<dyn Handler>,
    peers: Option<Peers>,
    names: Resolver,
}

impl Mesh {
    /// Listens and starts to dial; call it within a tokio runtime.
    ///
    /// # Errors
    /// The address cannot be listened on.
    pub fn start(
        config: MeshConfig,
        hello: MakeHello,
        accept: Accept,
        handler: Arc<dyn Handler>,
        shutdown: CancellationToken,
    ) -> Result<Self, std::io::Error> {
        let listener = std::net::TcpListener::bind(config.listen)?;
        listener.set_nonblocking(true)?;
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let others = config.nodes.into_iter().filter(|node| node.node_id != config.node_id);
        let shared = Arc::new(MeshState {
            node_id: config.node_id,
            slots: RwLock::default(),
            peers: watch::Sender::default(),
            refusals: watch::Sender::default(),
            numbers: AtomicU64::new(0),
            established: AtomicU64::new(0),
            review: Notify::new(),
            unknown_peer_logged: Mutex::new(None),
            tasks: TaskTracker::new(),
            shutdown,
        });
        let peers = config.peers;
        let names = config.names;
        let context = Context { shared: Arc::clone(&shared), hello, accept, handler, peers, names };
        context.spawn(listener::run(context.clone(), listener));
        context.spawn(recheck::run(context.clone()));
        let (nodes, wanted) = watch::channel(others.collect::<Vec<_>>());
        // Set at once, so that no configured server is refused as unknown.
        context.set_nodes(&nodes.borrow());
        context.spawn(follow_nodes(context.clone(), wanted));
        shared.tasks.close();
        Ok(Self { shared, nodes: Arc::new(nodes) })
    }

    /// Replaces the list of the other servers. Soon there are connections with the new ones, and
    /// none with those that are missing in it. For a server's addresses see [`MeshConfig::nodes`];
    /// a connection outlives a change of them.
    pub(crate) fn set_nodes(&self, nodes: Vec<NodeConfig>) {
        self.nodes.send_if_modified(|known| {
            let changed = *known != nodes;
            *known = nodes;
            changed
        });
    }

    /// Sends a message to the server with the node ID `node_id` and waits for the answer, and
    /// before that for space in the queue. `kind` decides the lane. If the future is dropped, a
    /// message that is still queued is not sent.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn call(
        &self,
        node_id: u32,
        kind: MessageKind,
        payload: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, CallError> {
        let connection = self.connection_for(node_id, kind)?;
        let answer = tokio::time::timeout(deadline, connection.call(kind, payload)).await;
        answer.unwrap_or(Err(CallError::Timeout))
    }

    /// Sends a message to the server with the node ID `node_id`, without waiting and without an
    /// answer.
    ///
    /// # Errors
    /// [`CallError::NotConnected`], [`CallError::Full`] or [`CallError::TooLong`].
    pub fn send(&self, node_id: u32, kind: MessageKind, payload: Bytes) -> Result<(), CallError> {
        self.connection_for(node_id, kind)?.send(kind, payload)
    }

    fn connection_for(
        &self,
        node_id: u32,
        kind: MessageKind,
    ) -> Result<Arc<Connection>, CallError> {
        let connection = self.shared.connection(node_id).filter(|c| c.hello.knows(kind));
        connection.ok_or(CallError::NotConnected)
    }

    /// The live connections, with the hello that the other side sent when each was made.
    #[must_use]
    pub fn peers(&self) -> watch::Receiver<BTreeMap<u32, PeerHello>> {
        self.shared.peers.subscribe()
    }

    /// Servers that refuse this one or are refused by it, as long as there is no connection. Key 0
    /// is for servers that claim an unknown node ID.
    #[must_use]
    pub fn refusals(&self) -> watch::Receiver<BTreeMap<u32, PeerRefusal>> {
        self.shared.refusals.subscribe()
    }

    /// Call this when the facts that hellos are checked against have changed. The hellos of the
    /// live connections are checked again soon, and servers that are refused now are disconnected.
    /// They get the reason when they send their next hello.
    pub fn recheck(&self) {
        self.shared.review.notify_one();
    }

    #[must_use]
    pub(crate) fn is_connected(&self, node_id: u32) -> bool {
        self.shared.slot(node_id).is_some_and(|slot| slot.current().is_some())
    }

    /// The health of the connection with `node_id`; `None` if there is none.
    #[must_use]
    pub fn health(&self, node_id: u32) -> Option<PeerHealth> {
        let (heard, round_trip) = self.shared.connection(node_id)?.health();
        Some(PeerHealth { heard, round_trip })
    }

    /// Connections established since the start, lost ones included.
    #[cfg(test)]
    pub(crate) fn established(&self) -> u64 {
        self.shared.established.load(Ordering::Relaxed)
    }

    /// Waits until the token is cancelled and every task has ended.
    pub async fn ended(&self) {
        self.shared.tasks.wait().await;
    }
}

impl Context {
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let shutdown = self.shared.shutdown.clone();
        self.shared.tasks.spawn(async move {
            shutdown.run_until_cancelled(task).await;
        });
    }
}

/// Applies changes of the list of servers.
async fn follow_nodes(context: Context, mut wanted: watch::Receiver<Vec<NodeConfig>>) {
    while wanted.changed().await.is_ok() {
        let nodes = wanted.borrow_and_update().clone();
        context.set_nodes(&nodes);
    }
}

impl Context {
    fn set_nodes(&self, nodes: &[NodeConfig]) {
        let mut places: BTreeMap<u32, Vec<NodeConfig>> = BTreeMap::new();
        for node in nodes.iter().filter(|node| node.node_id != self.shared.node_id) {
            places.entry(node.node_id).or_default().push(node.clone());
        }
        let mut slots = self.shared.slots.write().unwrap_or_else(PoisonError::into_inner);
        slots.retain(|node_id, slot| {
            let stays = places.contains_key(node_id);
            if !stays {
                slot.close();
                self.shared.peers.send_modify(|all| drop(all.remove(node_id)));
                self.shared.refusals.send_modify(|all| drop(all.remove(node_id)));
            }
            stays
        });
        for (node_id, places) in places {
            if let Some(slot) = slots.get(&node_id) {
                slot.set_addresses(places);
                continue;
            }
            let slot = Arc::new(PeerSlot::new(node_id, places));
            slots.insert(node_id, Arc::clone(&slot));
            let context = self.clone();
            let gone = slot.removed.clone();
            let dials = node_id > self.shared.node_id;
            self.spawn(async move {
                let connect = async {
                    match dials {
                        true => dial::run(context, slot).await,
                        false => dial::invite(context, slot).await,
                    }
                };
                gone.run_until_cancelled(connect).await;
            });
        }
    }
}

impl MeshState {
    fn slot(&self, node_id: u32) -> Option<Arc<PeerSlot>> {
        self.slots.read().unwrap_or_else(PoisonError::into_inner).get(&node_id).cloned()
    }

    fn connection(&self, node_id: u32) -> Option<Arc<Connection>> {
        self.slot(node_id)?.current().clone()
    }

    /// Notes the address of a server that waits for this one to dial it. False if the server is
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
        let mut last = self.unknown_peer_logged.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        let due = last.is_none_or(|last| now.duration_since(last) >= UNKNOWN_PEERS_LOG);
        if due {
            *last = Some(now);
        }
        due
    }

    /// Remembers a refusal. It is logged when it changes, not with every attempt.
    fn refused(&self, node_id: u32, by_us: bool, reason: HelloRefusal) {
        let known = if self.slot(node_id).is_some() { node_id } else { 0 };
        let refusal = PeerRefusal { by_us, reason };
        if self.refusals.borrow().get(&known) == Some(&refusal) {
            return;
        }
        let who = if by_us { "this server refuses" } else { "this server is refused by" };
        match known {
            0 if !self.may_log_unknown_peer() => {}
            _ if node_id == 0 => {
                tracing::warn!(reason = %refusal.reason, "{who} an unknown server")
            }
            _ => tracing::warn!(seat = node_id, reason = %refusal.reason, "{who} server {node_id}"),
        }
        self.refusals.send_modify(|all| drop(all.insert(known, refusal)));
    }
}
