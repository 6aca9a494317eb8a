//! The handle that each task of a running server gets: the node, the state and the store, and who
//! this server is. It knows no feature.

use super::state_reader::StateReader;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_net::security::Security;
use rustchat_net::tls::{NodeKeys, TlsIdentity};
use rustchat_os::background;
use rustchat_raft::{Node, NodeStatus};
use rustchat_store::{Store, StoreError};
use rustchat_wire::message::{ClusterState, ServerAddress};
use rustchat_wire::status::MemberView;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio_util::sync::CancellationToken;

#[derive(Clone)]
pub struct ServerHandle {
    pub node: Node,
    pub state: StateReader,
    pub store: Arc<dyn Store>,
    /// Stops all tasks.
    pub stop: CancellationToken,
    pub node_id: NodeId,
    pub cluster_name: String,
    /// This server's keys, if connections are encrypted.
    pub keys: Option<Arc<TlsIdentity>>,
    /// The servers from `nodes.conf`.
    pub configured_servers: Vec<ServerAddress>,
}

impl ServerHandle {
    /// The members of the cluster or, before there are any, the servers from `nodes.conf`.
    pub fn servers(&self) -> Vec<ServerAddress> {
        let status = self.node.status();
        let status = status.borrow();
        servers(&self.configured_servers, &status.members, &status.announced_addresses)
    }

    /// The address of the server with this node ID.
    pub fn address(&self, node_id: NodeId) -> Option<ServerAddress> {
        self.servers().into_iter().find(|server| server.node_id == node_id)
    }

    /// The keys with the latest certificate.
    pub(crate) fn current_keys(&self) -> Option<Arc<NodeKeys>> {
        self.keys.as_ref().map(|identity| identity.keys())
    }

    /// How the other servers prove their identity on their client ports.
    pub fn security(&self) -> Security {
        self.current_keys().map_or(Security::PLAIN, |keys| Security::of(Some(keys.fingerprint)))
    }

    pub fn node_status(&self) -> NodeStatus {
        self.node.status().borrow().clone()
    }

    /// Whether it matters to a client which server it uses.
    pub(crate) fn is_far_apart(&self) -> bool {
        is_far_apart(&self.node)
    }

    /// Drops `work` when the server stops.
    pub(crate) fn until_stop<F: Future>(
        &self,
        work: F,
    ) -> impl Future<Output = Option<F::Output>> + use<F> {
        self.stop.clone().run_until_cancelled_owned(work)
    }

    /// Runs `work` in the background until the server stops. If it ends with an error of the store,
    /// that stops the node.
    pub(crate) async fn run_upkeep(
        &self,
        name: &str,
        work: impl Future<Output = Option<StoreError>> + Send + 'static,
    ) {
        let work = self.until_stop(work);
        match background::run(name, work).await.map(Option::flatten) {
            Ok(None) => {}
            Ok(Some(error)) => self.node.stop_for_store(error),
            Err(error) => self.node.stop_for_thread(&error),
        }
    }

    pub(crate) fn cluster_state(&self) -> ClusterState {
        cluster_state(&self.node.status().borrow())
    }
}

/// Whether another server is at another site.
pub(crate) fn is_far_apart(node: &Node) -> bool {
    let peers: Vec<NodeId> = node.status().borrow().peers.iter().map(|peer| peer.node_id).collect();
    peers.into_iter().any(|peer| node.round_trip(peer) > Some(limits::NEAR_MARGIN))
}

/// The members' addresses. The address that a connected server reports overrides the one in the
/// log, because a server that has moved knows its new address first.
fn servers(
    configured: &[ServerAddress],
    members: &[MemberView],
    announced_addresses: &BTreeMap<NodeId, ServerAddress>,
) -> Vec<ServerAddress> {
    if members.is_empty() {
        return configured.to_vec();
    }
    let mut servers = BTreeMap::new();
    // Of two members with one node ID, the newer one comes later.
    for MemberView { server, .. } in members {
        servers.insert(server.node_id, announced_addresses.get(&server.node_id).unwrap_or(server));
    }
    servers.into_values().cloned().collect()
}

/// The part of a node's status that is sent to clients.
pub(super) fn cluster_state(status: &NodeStatus) -> ClusterState {
    ClusterState {
        leader: status.leader,
        term: status.term,
        live: status.live,
        voters: status.voters,
    }
}
