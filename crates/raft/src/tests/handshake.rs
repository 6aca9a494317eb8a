//! Servers that are refused only after they have connected.

use super::cluster::{Backend, Cluster, DEADLINE};
use crate::peers::{Handler, MakeHello, Mesh, MeshConfig, Resolver};
use crate::types::StopReason;
use crate::{NodeConfig, bootstrap};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::ClusterId;
use rustchat_store::memory::Memory;
use rustchat_store::{Identity, Store};
use rustchat_wire::peer::{MessageKind, PeerHello, REJOIN_HINT};
use std::sync::Arc;
use tokio_util::sync::CancellationToken;

const OTHER: ClusterId = ClusterId([0xab; 16]);

/// Receives everything and answers nothing.
struct Mute;

#[async_trait]
impl Handler for Mute {
    async fn on_message(&self, _: u32, _: MessageKind, _: Bytes) -> Option<Bytes> {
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
    fn start(cluster: &Cluster, to: &[u32], change_hello: fn(&mut PeerHello)) -> Self {
        let known = |node: &&NodeConfig| node.node_id == 1 || to.contains(&node.node_id);
        let nodes: Vec<_> = cluster.configs.iter().filter(known).cloned().collect();
        let listen = format!("{}:{}", nodes[0].host, nodes[0].peer).parse().unwrap();
        let digest = bootstrap::digest(&cluster.config(2, false));
        let hello: MakeHello = Arc::new(move |to_node_id| {
            let mut hello = PeerHello {
                min: rustchat_wire::PEER_VERSION,
                max: rustchat_wire::PEER_VERSION,
                node_id: 1,
                raft_id: 1,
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
        let config =
            MeshConfig { node_id: 1, nodes, listen, peers: None, names: Resolver::default() };
        let accept = Arc::new(|_: &PeerHello, _| Ok(()));
        let mesh = Mesh::start(config, hello, accept, Arc::new(Mute), token.clone()).unwrap();
        Self { mesh, token }
    }

    async fn until_connected(&self, node_id: u32) {
        let mut peers = self.mesh.peers();
        let there = peers.wait_for(|all| all.contains_key(&node_id));
        let there = tokio::time::timeout(DEADLINE, there).await.map(|found| found.is_ok());
        assert_eq!(there, Ok(true), "connected with {node_id}");
    }

    /// Waits until one of `node_ids` refuses this server, and returns that node ID and the reason.
    async fn until_refused(&self, node_ids: &[u32]) -> (u32, String) {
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
    let fake = Fake::start(&cluster, &[2, 3], |hello| hello.cluster = Some(OTHER));
    // Alone, node 2 learns nothing and accepts the fake server. Once node 3 runs, a first hello may
    // be refused at once.
    cluster.start(2).await;
    fake.until_connected(2).await;
    cluster.start(3).await;
    for node_id in [2, 3] {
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
    let store = Arc::clone(cluster.store(1));
    store.save_identity(Identity { cluster: Some(OTHER), ..store.identity() }).await.unwrap();
    cluster.start(1).await;
    let reason = tokio::time::timeout(DEADLINE, cluster.node(1).stopped()).await;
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
    let fake =
        Fake::start(&cluster, &[2, 3], |hello| hello.incarnation = [hello.to_node_id as u8; 16]);
    // Alone, node 2 learns nothing and accepts the fake server. Once node 3 runs, a first hello may
    // be refused at once.
    cluster.start(2).await;
    fake.until_connected(2).await;
    cluster.start(3).await;
    let (node_id, reason) = fake.until_refused(&[2, 3]).await;
    assert!(reason.contains("the data directory of server 1 is not the one"), "{reason}");
    assert!(reason.contains(REJOIN_HINT), "{reason}");
    let right = 5 - node_id;
    let noted = || {
        let membership = cluster.node(right).inner.ctx.membership();
        membership.and_then(|m| m.get_node(&1)?.incarnation)
    };
    assert_eq!(noted(), Some([right as u8; 16]));
    assert!(fake.mesh.peers().borrow().contains_key(&right), "the right one stays connected");
    fake.stop().await;
}

/// The leader never sees the directory, so the membership does not know it. The follower that was
/// connected with it remembers it.
#[tokio::test(flavor = "multi_thread")]
async fn an_earlier_peer_detects_an_emptied_directory_before_the_log_records_it() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    for node_id in [2, 3] {
        cluster.start(node_id).await;
    }
    let leader = cluster.leader().await;
    let node_id = 5 - leader;
    let first = Fake::start(&cluster, &[node_id], |hello| hello.incarnation = [1; 16]);
    let ctx = Arc::clone(&cluster.node(node_id).inner.ctx);
    cluster.wait("it is not met", || ctx.seen_peers(1).is_some()).await;
    first.stop().await;

    let same = Fake::start(&cluster, &[node_id], |hello| hello.incarnation = [1; 16]);
    same.until_connected(node_id).await;
    same.stop().await;

    let emptied = Fake::start(&cluster, &[node_id], |hello| hello.incarnation = [2; 16]);
    let (by, reason) = emptied.until_refused(&[node_id]).await;
    assert_eq!(by, node_id);
    assert!(reason.contains(REJOIN_HINT), "{reason}");
    let noted = ctx.membership().and_then(|m| m.get_node(&1)?.incarnation);
    assert_eq!(noted, None, "the membership does not know it");
    emptied.stop().await;
}

/// Another process may own the data by now, and the other server may remember what that process
/// acknowledged.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_its_lease_does_not_report_a_rollback() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    let store = Arc::new(Memory::new(2));
    cluster.stores.insert(2, Arc::clone(&store) as Arc<dyn Store>);
    store.set_taken(true);
    cluster.start(2).await;
    let fake = Fake::start(&cluster, &[2], |hello| hello.acknowledged = 9);
    let (_, reason) = fake.until_refused(&[2]).await;
    assert!(reason.contains("may have taken over"), "{reason}");
    assert_eq!(cluster.node(2).stop_reason(), None, "it waits for its store");

    store.set_taken(false);
    let stopped = tokio::time::timeout(DEADLINE, cluster.node(2).stopped()).await;
    assert!(matches!(&stopped, Ok(StopReason::Refused(why)) if why.contains("rolled back")));
    fake.stop().await;
}
