//! Another server, as the mesh knows it: its possible addresses, and the connection with it.

use super::connection::{Connection, LaneOrder};
use super::pulse::PeerHealth;
use parking_lot::{Mutex, MutexGuard};
use rustchat_chat::ids::NodeId;
use rustchat_net::dns::Resolver;
use rustchat_wire::message::ServerAddress;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

pub(super) struct PeerSlot {
    pub node_id: NodeId,
    addresses: Mutex<Addresses>,
    /// Notified when the server may have a new address.
    pub moved: Notify,
    current: Mutex<Option<Arc<Connection>>>,
    /// When its port was last found closed.
    pub port_closed_at: Mutex<Option<Instant>>,
    /// When it was last found silent for too long.
    pub silent_at: Mutex<Option<Instant>>,
    pub lane_order: LaneOrder,
    pub removed: CancellationToken,
}

/// The possible addresses of a server.
struct Addresses {
    /// From the membership and `nodes.conf`, the most likely first.
    listed: Vec<ServerAddress>,
    /// The address that the server announced while it was not connected.
    announced: Option<ServerAddress>,
}

impl PeerSlot {
    pub(super) fn new(node_id: NodeId, listed: Vec<ServerAddress>) -> Self {
        let lane_order = std::array::from_fn(|_| Arc::new(tokio::sync::Mutex::new(())));
        Self {
            node_id,
            addresses: Mutex::new(Addresses { listed, announced: None }),
            moved: Notify::new(),
            current: Mutex::new(None),
            port_closed_at: Mutex::new(None),
            silent_at: Mutex::new(None),
            lane_order,
            removed: CancellationToken::new(),
        }
    }

    /// Ends the connection, because the server was removed.
    pub(super) fn close(&self) {
        self.removed.cancel();
        if let Some(connection) = self.current().as_ref() {
            connection.close();
        }
    }

    pub(super) fn current(&self) -> MutexGuard<'_, Option<Arc<Connection>>> {
        self.current.lock()
    }

    pub(super) fn health(&self) -> Option<PeerHealth> {
        let connection = self.current().clone()?;
        Some(connection.health())
    }

    pub(super) fn set_addresses(&self, listed: Vec<ServerAddress>) {
        let mut addresses = self.addresses.lock();
        if addresses.listed != listed {
            *addresses = Addresses { listed, announced: None };
            self.moved.notify_one();
        }
    }

    /// Records the address that the server announces.
    pub(super) fn called_from(&self, announced: &ServerAddress) {
        if announced.host.is_empty() || self.current().is_some() {
            return;
        }

        self.addresses.lock().announced =
            Some(ServerAddress { node_id: self.node_id, ..announced.clone() });
        self.moved.notify_one();
    }

    /// The addresses to try, each once. The one that the server announced is the newest and comes
    /// first.
    pub(super) fn addresses(&self, resolver: &Resolver) -> Vec<SocketAddr> {
        let addresses = self.addresses.lock();
        let mut all: Vec<SocketAddr> = Vec::new();
        for node in addresses.announced.iter().chain(&addresses.listed) {
            for ip in resolver.addresses(&node.host) {
                let address = SocketAddr::new(ip, node.peer);
                if !all.contains(&address) {
                    all.push(address);
                }
            }
        }
        all
    }
}
