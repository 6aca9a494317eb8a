//! Servers that are refused only after they have connected.

use super::cluster::{Backend, Cluster, DEADLINE};
use crate::bootstrap;
use crate::errors::StopReason;
use crate::peers::{Handler, MakeHello, Mesh, MeshConfig};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{ClusterId, LogIndex, NodeId, RaftId};
use rustchat_net::dns::Resolver;
use rustchat_store::memory::Memory;
use rustchat_store::{Identity, Store};
use rustchat_wire::message::ServerAddress;
use rustchat_wire::peer::{MessageKind, PeerHello, REJOIN_HINT};
use std::sync::Arc;
use tokio_util::sync::CancellationToken;

const OTHER: ClusterId = ClusterId([0xab; 16]);

/// Receives everything and answers nothing.
struct Mute;

#[async_trait]
impl Handler for Mute {
    async fn on_message(&self, _: NodeId, _: MessageKind, _: Bytes) -> Option<Bytes> {
        None
    }
}

/// A server with the node ID 1 that keeps its connections but never takes part in Raft.
struct Fake {
    mesh: Mesh,
    token: CancellationToken,
}

impl Fake {
    /// Connects with the servers in `to`. `change_hello` changes its hellos.
    fn start(cluster: &Cluster, to: &[NodeId], change_hello: fn(&mut PeerHello)) -> Self {
        let is_listed =
            |node: &&ServerAddress| node.node_id == NodeId(1) || to.contains(&node.node_id);
        let nodes: Vec<_> = cluster.configs.iter().filter(is_listed).cloned().collect();
        let listen = format!("{}:{}", nodes[0].host, nodes[0].peer).parse().unwrap();
        let digest = bootstrap::digest(&cluster.config(NodeId(2), false));
        let hello: MakeHello = Arc::new(move |to_node_id| {
            let mut hello = PeerHello {
                min: rustchat_wire::PEER_VERSION,
                max: rustchat_wire::PEER_VERSION,
                node_id: NodeId(1),
                raft_id: RaftId(1),
                to_node_id,
                cluster_name: "west".into(),
                membership_digest: digest.clone(),
                pristine: true,
                ..PeerHello::default()
            };
            change_hello(&mut hello);
            hello
        });
        let token = CancellationToken::new();
        let config = MeshConfig {
            node_id: NodeId(1),
            nodes,
            listen,
            peers: None,
            resolver: Resolver::new(None),
        };
        let accept = Arc::new(|_: &PeerHello, _| Ok(()));
        let mesh = Mesh::start(config, hello, accept, Arc::new(Mute), token.clone()).unwrap();
        Self { mesh, token }
    }

    async fn until_connected(&self, node_id: NodeId) {
        let mut peers = self.mesh.peers();
        let there = peers.wait_for(|all| all.contains_key(&node_id));
        let there = tokio::time::timeout(DEADLINE, there).await.map(|found| found.is_ok());
        assert_eq!(there, Ok(true), "connected with {node_id}");
    }

    /// Waits until one of `node_ids` refuses this server, and returns that node ID and the reason.
    async fn until_refused(&self, node_ids: &[NodeId]) -> (NodeId, String) {
        let mut refusals = self.mesh.refusals();
        let mut found = None;
        // This server may refuse too, when the other one calls to announce its address.
        let refused = refusals.wait_for(|all| {
            found = node_ids.iter().find_map(|node_id| {
                let refusal = all.get(node_id).filter(|refusal| !refusal.by_us)?;
                Some((*node_id, refusal.reason.text.clone()))
            });
            found.is_some()
        });
        drop(tokio::time::timeout(DEADLINE, refused).await.expect("it is refused").unwrap());
        found.unwrap()
    }

    async fn stop(self) {
        self.token.cancel();
        self.mesh.ended().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_of_another_cluster_is_refused_as_soon_as_ours_is_known() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    let fake = Fake::start(&cluster, &[2, 3].map(NodeId), |hello| hello.cluster = Some(OTHER));
    // Alone, node 2 learns nothing and accepts the fake server. Once node 3 runs, a first hello may
    // be refused at once.
    cluster.start(NodeId(2)).await;
    fake.until_connected(NodeId(2)).await;
    cluster.start(NodeId(3)).await;
    for node_id in [2, 3].map(NodeId) {
        let (_, reason) = fake.until_refused(&[node_id]).await;
        let expected = format!("it belongs to the cluster {OTHER}, this server to ");
        assert!(reason.contains(&expected), "{reason}");
        cluster.until(node_id, "the loss of it", |s| s.live == 2).await;
    }
    fake.stop().await;
}

/// The node's saved identity names another cluster than its log.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_finds_itself_in_another_cluster_stops() {
    let mut cluster = Cluster::new(Backend::Memory, 1);
    let store = Arc::clone(cluster.store(NodeId(1)));
    store.save_identity(Identity { cluster: Some(OTHER), ..store.identity() }).await.unwrap();
    cluster.start(NodeId(1)).await;
    let reason = tokio::time::timeout(DEADLINE, cluster.node(NodeId(1)).stopped()).await;
    assert!(
        matches!(&reason, Ok(StopReason::NotOurs(text)) if text.contains(&OTHER.to_string())),
        "{reason:?}"
    );
    assert_eq!(store.identity().cluster, Some(OTHER), "it stays what it was");
}

/// Two servers see different data directories under one Raft ID. Which one is right is known when
/// the leader has recorded it; the other server is connected by then.
#[tokio::test(flavor = "multi_thread")]
async fn a_data_directory_that_the_membership_does_not_know_is_refused_later_too() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    let fake = Fake::start(&cluster, &[2, 3].map(NodeId), |hello| {
        hello.incarnation = [hello.to_node_id.0 as u8; 16]
    });
    // Alone, node 2 learns nothing and accepts the fake server. Once node 3 runs, a first hello may
    // be refused at once.
    cluster.start(NodeId(2)).await;
    fake.until_connected(NodeId(2)).await;
    cluster.start(NodeId(3)).await;
    let (node_id, reason) = fake.until_refused(&[2, 3].map(NodeId)).await;
    assert!(reason.contains("the data directory of server 1 is not the one"), "{reason}");
    assert!(reason.contains(REJOIN_HINT), "{reason}");
    let right = NodeId(5 - node_id.0);
    let noted = || {
        let membership = cluster.node(right).inner.ctx.consensus.membership();
        membership.and_then(|m| m.get_node(&RaftId(1))?.incarnation)
    };
    assert_eq!(noted(), Some([right.0 as u8; 16]));
    assert!(fake.mesh.peers().borrow().contains_key(&right), "the right one stays connected");
    fake.stop().await;
}

/// The leader never sees the directory, so the membership does not know it. The follower that was
/// connected with it remembers it.
#[tokio::test(flavor = "multi_thread")]
async fn an_earlier_peer_detects_an_emptied_directory_before_the_log_records_it() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    for node_id in [2, 3].map(NodeId) {
        cluster.start(node_id).await;
    }
    let leader = cluster.leader().await;
    let node_id = NodeId(5 - leader.0);
    let first = Fake::start(&cluster, &[node_id], |hello| hello.incarnation = [1; 16]);
    let ctx = Arc::clone(&cluster.node(node_id).inner.ctx);
    cluster.wait("it is not met", || ctx.peer_checks.seen_incarnation(RaftId(1)).is_some()).await;
    first.stop().await;

    let same = Fake::start(&cluster, &[node_id], |hello| hello.incarnation = [1; 16]);
    same.until_connected(node_id).await;
    same.stop().await;

    let emptied = Fake::start(&cluster, &[node_id], |hello| hello.incarnation = [2; 16]);
    let (by, reason) = emptied.until_refused(&[node_id]).await;
    assert_eq!(by, node_id);
    assert!(reason.contains(REJOIN_HINT), "{reason}");
    let noted = ctx.consensus.membership().and_then(|m| m.get_node(&RaftId(1))?.incarnation);
    assert_eq!(noted, None, "the membership does not know it");
    emptied.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn what_an_earlier_data_directory_has_acknowledged_is_no_rollback() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    let store = Arc::clone(cluster.store(NodeId(2)));
    store.save_identity(Identity { raft_id: RaftId(1002), ..store.identity() }).await.unwrap();
    cluster.start(NodeId(2)).await;
    let outdated = Fake::start(&cluster, &[NodeId(2)], |hello| {
        (hello.to_raft_id, hello.acknowledged) = (Some(RaftId(2)), LogIndex(9));
    });
    outdated.until_connected(NodeId(2)).await;
    outdated.stop().await;

    let informed = Fake::start(&cluster, &[NodeId(2)], |hello| {
        (hello.to_raft_id, hello.acknowledged) = (Some(RaftId(1002)), LogIndex(9));
    });
    let stopped = tokio::time::timeout(DEADLINE, cluster.node(NodeId(2)).stopped()).await;
    assert!(matches!(&stopped, Ok(StopReason::Refused(why)) if why.contains("rolled back")));
    informed.stop().await;
}

/// Another process may own the data by now, and the other server may remember what that process
/// acknowledged.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_its_lease_does_not_report_a_rollback() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    let store = Arc::new(Memory::new(NodeId(2)));
    cluster.stores.insert(NodeId(2), Arc::clone(&store) as Arc<dyn Store>);
    store.set_taken_over(true);
    cluster.start(NodeId(2)).await;
    let fake = Fake::start(&cluster, &[NodeId(2)], |hello| hello.acknowledged = LogIndex(9));
    let (_, reason) = fake.until_refused(&[NodeId(2)]).await;
    assert!(reason.contains("may have taken over"), "{reason}");
    assert_eq!(cluster.node(NodeId(2)).stop_reason(), None, "it waits for its store");

    store.set_taken_over(false);
    let stopped = tokio::time::timeout(DEADLINE, cluster.node(NodeId(2)).stopped()).await;
    assert!(matches!(&stopped, Ok(StopReason::Refused(why)) if why.contains("rolled back")));
    fake.stop().await;
}
