//! The handle to the connections of one server. It starts the tasks that make them.

use super::connection::Connection;
use super::handler::{Accept, CallError, Handler, MakeHello};
use super::pulse::PeerHealth;
use super::slot::PeerSlot;
use super::{MeshContext, MeshState, PeerRefusal, dial, listener, probe, recheck};
use crate::flow::OpenCall;
use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_net::dns::Resolver;
use rustchat_net::listener::{ListenAddress, Listener};
use rustchat_net::tls::Peers;
use rustchat_wire::message::ServerAddress;
use rustchat_wire::peer::{MessageKind, PeerHello};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

#[derive(Clone, Debug)]
pub(crate) struct MeshConfig {
    /// This server's node ID.
    pub node_id: NodeId,
    /// All servers; this one may be among them. A server with several possible addresses has one
    /// element for each, the most likely first.
    pub nodes: Vec<ServerAddress>,
    /// Looks up the servers' host names.
    pub resolver: Resolver,
    /// Address to listen on for the servers with lower node IDs.
    pub listen: ListenAddress,
    /// Mutual TLS; `None`: plain TCP, which proves no identity.
    pub peers: Option<Peers>,
}

/// The connections of one server; cheap to clone. Everything ends when the token that was given to
/// [`Mesh::start`] is cancelled.
#[derive(Clone)]
pub(crate) struct Mesh {
    pub(super) shared: Arc<MeshState>,
    nodes: Arc<watch::Sender<Vec<ServerAddress>>>,
    resolver: Resolver,
}

impl Mesh {
    /// Listens and starts to dial; call it within a tokio runtime.
    ///
    /// # Errors
    /// The address cannot be listened on.
    pub(crate) fn start(
        config: MeshConfig,
        hello: MakeHello,
        accept: Accept,
        handler: Arc<dyn Handler>,
        shutdown: CancellationToken,
    ) -> Result<Self, std::io::Error> {
        let listener = Listener::bind_when_available(&config.listen)?;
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

        let context = MeshContext {
            shared: Arc::clone(&shared),
            hello,
            accept,
            handler,
            peers: config.peers,
            resolver: config.resolver,
        };
        context.spawn(listener::run(context.clone(), listener));
        context.spawn(recheck::run(context.clone()));
        let (nodes, changes) = watch::channel(others.collect::<Vec<_>>());
        // Set at once, so that no configured server is refused as unknown.
        context.set_nodes(&nodes.borrow());
        context.spawn(follow_nodes(context.clone(), changes));
        shared.tasks.close();
        Ok(Self { shared, nodes: Arc::new(nodes), resolver: context.resolver })
    }

    /// Replaces the list of the other servers. Soon there are connections with the new ones, and
    /// none with those that are missing in it. For a server's addresses see [`MeshConfig::nodes`];
    /// a connection outlives a change of them.
    pub(crate) fn set_nodes(&self, nodes: Vec<ServerAddress>) {
        self.nodes.send_if_modified(|current| {
            let changed = *current != nodes;
            *current = nodes;
            changed
        });
    }

    /// Sends a message to the server with the node ID `node_id` and waits for the answer, and
    /// before that for space in the queue. `kind` decides the lane. If the future is dropped, a
    /// message that is still queued is not sent.
    ///
    /// # Errors
    /// See [`CallError`].
    pub(crate) async fn call(
        &self,
        node_id: NodeId,
        kind: MessageKind,
        payload: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, CallError> {
        let connection = self.connection_for(node_id, kind)?;
        let answer = tokio::time::timeout(deadline, connection.call(kind, payload)).await;
        answer.unwrap_or(Err(CallError::Timeout))
    }

    /// Like [`Mesh::call`], but queues the message before it returns, so calls keep their order. A
    /// full queue is an error. The deadline begins when the answer is first awaited.
    pub(crate) fn begin_call(
        &self,
        node_id: NodeId,
        kind: MessageKind,
        payload: Bytes,
        deadline: Duration,
    ) -> OpenCall<Result<Bytes, CallError>> {
        let bytes = payload.len();
        let connection = self.connection_for(node_id, kind);
        let call = connection.and_then(|connection| connection.begin_call(kind, payload));
        let answer = Box::pin(async move {
            let answer = tokio::time::timeout(deadline, call?.answer()).await;
            answer.unwrap_or(Err(CallError::Timeout))
        });
        OpenCall { answer, bytes, round_trip: self.round_trip(node_id) }
    }

    /// Sends a message to the server with the node ID `node_id`, without waiting and without an
    /// answer.
    ///
    /// # Errors
    /// [`CallError::NotConnected`], [`CallError::Full`] or [`CallError::TooLong`].
    pub(crate) fn send(
        &self,
        node_id: NodeId,
        kind: MessageKind,
        payload: Bytes,
    ) -> Result<(), CallError> {
        self.connection_for(node_id, kind)?.send(kind, payload)
    }

    fn connection_for(
        &self,
        node_id: NodeId,
        kind: MessageKind,
    ) -> Result<Arc<Connection>, CallError> {
        let connection = self.shared.connection(node_id).filter(|c| c.hello.knows(kind));
        connection.ok_or(CallError::NotConnected)
    }

    /// The live connections, with the hello that the other side sent when each was made.
    pub(crate) fn peers(&self) -> watch::Receiver<BTreeMap<NodeId, PeerHello>> {
        self.shared.peers.subscribe()
    }

    /// Servers that refuse this one or are refused by it, as long as there is no connection. Key 0
    /// is for servers that claim an unknown node ID.
    pub(crate) fn refusals(&self) -> watch::Receiver<BTreeMap<NodeId, PeerRefusal>> {
        self.shared.refusals.subscribe()
    }

    /// Call this when the facts that hellos are checked against have changed. The hellos of the
    /// live connections are checked again soon, and servers that are refused now are disconnected.
    /// They get the reason when they send their next hello.
    pub(crate) fn recheck(&self) {
        self.shared.review.notify_one();
    }

    pub(crate) fn is_connected(&self, node_id: NodeId) -> bool {
        self.shared.slot(node_id).is_some_and(|slot| slot.current().is_some())
    }

    /// The Raft ID in the hello of `node_id`, while it is connected.
    pub(crate) fn raft_id(&self, node_id: NodeId) -> Option<RaftId> {
        Some(self.shared.connection(node_id)?.hello.raft_id)
    }

    /// When the port of `node_id` was last found closed after a lost connection: its process had
    /// ended then. Receivers of [`Mesh::peers`] are notified of a new time.
    pub(crate) fn port_closed_at(&self, node_id: NodeId) -> Option<Instant> {
        *self.shared.slot(node_id)?.port_closed_at.lock()
    }

    /// Sends a ping to `node_id` ahead of its time.
    pub(crate) fn ping(&self, node_id: NodeId) {
        if let Some(connection) = self.shared.connection(node_id) {
            connection.ping();
        }
    }

    /// Waits until `node_id` is disconnected or silent for too long, and then notifies the receivers
    /// of [`Mesh::peers`]. The caller must ping it often meanwhile.
    pub(crate) async fn until_silent(&self, node_id: NodeId) {
        if let Some(slot) = self.shared.slot(node_id) {
            probe::until_silent(&slot, &self.resolver).await;
            self.shared.peers.send_modify(|_| ());
        }
    }

    /// When [`Mesh::until_silent`] last found `node_id` silent.
    pub(crate) fn silent_at(&self, node_id: NodeId) -> Option<Instant> {
        *self.shared.slot(node_id)?.silent_at.lock()
    }

    /// Ends the connections with the servers that were found silent, and still are.
    pub(crate) fn disconnect_silent(&self) {
        for slot in self.slots() {
            let Some(silent_at) = *slot.silent_at.lock() else { continue };
            let Some(connection) = slot.current().clone() else { continue };
            if connection.health().heard < silent_at {
                connection.close();
            }
        }
    }

    /// The health of the connection with `node_id`; `None` if there is none.
    pub(crate) fn health(&self, node_id: NodeId) -> Option<PeerHealth> {
        self.shared.slot(node_id)?.health()
    }

    /// The health of every connection.
    pub(crate) fn healths(&self) -> Vec<PeerHealth> {
        self.slots().iter().filter_map(|slot| slot.health()).collect()
    }

    fn slots(&self) -> Vec<Arc<PeerSlot>> {
        self.shared.slots.read().values().cloned().collect()
    }

    /// The round trip to `node_id` without queues, once it is connected and has answered a ping.
    pub(crate) fn round_trip(&self, node_id: NodeId) -> Option<Duration> {
        self.health(node_id)?.base_round_trip
    }

    /// Whether the last round trip to `node_id` took so long that little may get through.
    pub(crate) fn is_slow(&self, node_id: NodeId) -> bool {
        self.shared.connection(node_id).is_some_and(|connection| connection.is_slow())
    }

    /// Connections established since the start, lost ones included.
    #[cfg(test)]
    pub(crate) fn established(&self) -> u64 {
        self.shared.established.load(std::sync::atomic::Ordering::Relaxed)
    }

    /// Waits until the token is cancelled and every task has ended.
    pub(crate) async fn ended(&self) {
        self.shared.tasks.wait().await;
    }
}

/// Applies changes of the list of servers.
async fn follow_nodes(context: MeshContext, mut changes: watch::Receiver<Vec<ServerAddress>>) {
    while changes.changed().await.is_ok() {
        let nodes = changes.borrow_and_update().clone();
        context.set_nodes(&nodes);
    }
}

impl MeshContext {
    fn set_nodes(&self, nodes: &[ServerAddress]) {
        let mut by_node: BTreeMap<NodeId, Vec<ServerAddress>> = BTreeMap::new();
        for node in nodes.iter().filter(|node| node.node_id != self.shared.node_id) {
            by_node.entry(node.node_id).or_default().push(node.clone());
        }
        let mut slots = self.shared.slots.write();
        slots.retain(|node_id, slot| {
            let stays = by_node.contains_key(node_id);
            if !stays {
                slot.close();
                self.shared.peers.send_modify(|all| drop(all.remove(node_id)));
                self.shared.refusals.send_modify(|all| drop(all.remove(node_id)));
            }
            stays
        });
        for (node_id, addresses) in by_node {
            if let Some(slot) = slots.get(&node_id) {
                slot.set_addresses(addresses);
                continue;
            }
            let slot = Arc::new(PeerSlot::new(node_id, addresses));
            slots.insert(node_id, Arc::clone(&slot));
            let context = self.clone();
            let removed = slot.removed.clone();
            let dials = node_id > self.shared.node_id;
            self.spawn(async move {
                let connect = async {
                    match dials {
                        true => dial::run(context, slot).await,
                        false => dial::invite(context, slot).await,
                    }
                };
                removed.run_until_cancelled(connect).await;
            });
        }
    }
}
