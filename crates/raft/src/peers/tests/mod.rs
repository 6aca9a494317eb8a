//! Meshes in one process, over real loopback sockets.

mod lanes;
mod paths;
mod review;
mod unknown_peers;

use super::*;
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::RaftId;
use rustchat_chat::limits::PEER_SILENCE;
use rustchat_testing::listener::Port;
use rustchat_testing::tcp_proxy::{Flow, TcpProxy};
use rustchat_wire::message::ServerAddress;
use rustchat_wire::peer::{MessageKind, PeerFeatures};
use std::net::SocketAddr;
use std::sync::atomic::AtomicU32;
use std::time::Duration;

/// For everything without a deadline of its own.
const DEADLINE: Duration = Duration::from_secs(10);
/// Allowance for a busy machine, added to the deadlines of the mesh.
const SLACK: Duration = Duration::from_millis(500);
const PORT: u16 = 17_201;

/// Echoes every message; those of `gated` kinds only once the gate is open.
struct Gate {
    open: watch::Sender<bool>,
    gated: fn(MessageKind) -> bool,
    started: watch::Sender<Vec<(NodeId, MessageKind, Bytes)>>,
    finished: watch::Sender<usize>,
}

impl Gate {
    fn new(gated: fn(MessageKind) -> bool) -> Arc<Self> {
        Arc::new(Self {
            open: watch::Sender::default(),
            gated,
            started: watch::Sender::default(),
            finished: watch::Sender::default(),
        })
    }

    fn started(&self, kind: MessageKind) -> usize {
        self.started.borrow().iter().filter(|(_, one, _)| *one == kind).count()
    }
}

#[async_trait]
impl Handler for Gate {
    async fn on_message(&self, from: NodeId, kind: MessageKind, payload: Bytes) -> Option<Bytes> {
        self.started.send_modify(|all| all.push((from, kind, payload.clone())));
        if (self.gated)(kind) {
            self.open.subscribe().wait_for(|open| *open).await.ok()?;
        }
        self.finished.send_modify(|n| *n += 1);
        Some(payload)
    }
}

/// A mesh that ends with its test.
struct Node {
    mesh: Mesh,
    token: CancellationToken,
}

impl Drop for Node {
    fn drop(&mut self) {
        self.token.cancel();
    }
}

impl std::ops::Deref for Node {
    type Target = Mesh;

    fn deref(&self) -> &Mesh {
        &self.mesh
    }
}

/// A loopback network that no other test of this or another process uses.
fn network() -> [u8; 2] {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let n = std::process::id().wrapping_mul(61) + NEXT.fetch_add(1, Ordering::Relaxed);
    [100 + (n / 250 % 100) as u8, (1 + n % 250) as u8]
}

fn node_configs(n: u32) -> Vec<ServerAddress> {
    let [a, b] = network();
    let node = |node_id| ServerAddress {
        node_id,
        host: format!("127.{a}.{b}.{node_id}"),
        peer: PORT,
        client: 1,
    };
    (1..=n).map(NodeId).map(node).collect()
}

fn address(nodes: &[ServerAddress], node_id: NodeId) -> SocketAddr {
    let node = &nodes[node_id.0 as usize - 1];
    format!("{}:{}", node.host, node.peer).parse().unwrap()
}

fn hello(node_id: NodeId, to_node_id: NodeId) -> PeerHello {
    PeerHello {
        min: 1,
        max: 1,
        features: PeerFeatures::all(),
        node_id,
        raft_id: RaftId::new(node_id, 0),
        cluster_name: "west".into(),
        to_node_id,
        address: ServerAddress { node_id, ..ServerAddress::default() },
        ..PeerHello::default()
    }
}

fn start_with(
    node_id: NodeId,
    nodes: &[ServerAddress],
    handler: Arc<dyn Handler>,
    accept: Accept,
) -> Node {
    start_with_hello(node_id, nodes, handler, accept, Arc::new(move |to| hello(node_id, to)))
}

fn start_with_hello(
    node_id: NodeId,
    nodes: &[ServerAddress],
    handler: Arc<dyn Handler>,
    accept: Accept,
    hello: MakeHello,
) -> Node {
    let token = CancellationToken::new();
    let listen = address(nodes, node_id);
    let config = MeshConfig {
        node_id,
        nodes: nodes.to_vec(),
        listen: listen.into(),
        peers: None,
        resolver: Resolver::new(None),
    };
    Node { mesh: Mesh::start(config, hello, accept, handler, token.clone()).unwrap(), token }
}

fn start(node_id: NodeId, nodes: &[ServerAddress], handler: Arc<dyn Handler>) -> Node {
    start_with(node_id, nodes, handler, Arc::new(|_, _| Ok(())))
}

/// Two servers; what the first sends to the second goes through a proxy.
fn pair(handler: Arc<dyn Handler>) -> (Node, Node, TcpProxy) {
    let nodes = node_configs(3);
    let port = Port::at(address(&nodes, NodeId(3))).with_small_queues();
    let proxy = TcpProxy::on(port, address(&nodes, NodeId(2)));
    let mut own = nodes[..2].to_vec();
    let other = nodes[..2].to_vec();
    own[1].host.clone_from(&nodes[2].host);
    let two = start(NodeId(2), &other, Arc::clone(&handler));
    (start(NodeId(1), &own, handler), two, proxy)
}

async fn within<T>(deadline: Duration, what: &str, wait: impl Future<Output = T>) -> T {
    let done = tokio::time::timeout(deadline, wait).await;
    done.unwrap_or_else(|_| panic!("not within {deadline:?}: {what}"))
}

async fn until_peers(node: &Mesh, n: usize, deadline: Duration) {
    let mut peers = node.peers();
    let what = format!("node {} comes to {n} peers", node.shared.node_id);
    within(deadline, &what, peers.wait_for(|all| all.len() == n)).await.unwrap();
}

/// Calls until there is an answer.
async fn until_usable(node: &Mesh, node_id: NodeId, deadline: Duration) {
    let mut peers = node.peers();
    within(deadline, "the connection is usable", async {
        let ping = Bytes::from_static(b"ping");
        while node.call(node_id, MessageKind::Vote, ping.clone(), DEADLINE).await.is_err() {
            peers.wait_for(|all| all.contains_key(&node_id)).await.unwrap();
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_pair_has_one_connection_and_calls_go_both_ways() {
    for n in 2..=5 {
        let configs = node_configs(n);
        let gate = Gate::new(|_| false);
        let nodes: Vec<_> =
            (1..=n).map(NodeId).map(|node_id| start(node_id, &configs, gate.clone())).collect();
        for node in &nodes {
            until_peers(node, n as usize - 1, DEADLINE).await;
        }
        for node in &nodes {
            for (kind, to) in MessageKind::ALL
                .into_iter()
                .flat_map(|kind| (1..=n).map(NodeId).map(move |to| (kind, to)))
            {
                let payload = Bytes::from(vec![to.0 as u8; 100_000]);
                let answer = node.call(to, kind, payload.clone(), DEADLINE).await;
                let own = to == node.shared.node_id;
                assert_eq!(answer, if own { Err(CallError::NotConnected) } else { Ok(payload) });
            }
        }
        let ends: u64 = nodes.iter().map(|node| node.established()).sum();
        assert_eq!(ends, u64::from(n * (n - 1)), "two ends for each of n(n-1)/2 pairs");
        for node in nodes {
            node.token.cancel();
            within(DEADLINE, "every task ends", node.ended()).await;
            assert!(node.peers().borrow().is_empty());
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn shutdown_ends_all_tasks_including_waiting_handlers() {
    let nodes = node_configs(2);
    let gate = Gate::new(|_| true);
    let one = start(NodeId(1), &nodes, gate.clone());
    let two = start(NodeId(2), &nodes, gate.clone());
    until_peers(&one, 1, DEADLINE).await;
    let ask = |kind| one.call(NodeId(2), kind, Bytes::new(), DEADLINE);
    let end = async {
        let mut started = gate.started.subscribe();
        started.wait_for(|all| all.len() == 3).await.unwrap();
        two.token.cancel();
        two.ended().await;
    };
    let (vote, append, forward, ()) = within(DEADLINE, "all of it ends", async {
        tokio::join!(
            ask(MessageKind::Vote),
            ask(MessageKind::Append),
            ask(MessageKind::Forward),
            end
        )
    })
    .await;
    assert_eq!([vote, append, forward], [const { Err(CallError::Lost) }; 3]);
    drop(one);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_without_the_feature_gets_no_requests() {
    let nodes = node_configs(2);
    let gate = Gate::new(|_| false);
    let old = Arc::new(|to| PeerHello { features: PeerFeatures::empty(), ..hello(NodeId(2), to) });
    let _two = start_with_hello(NodeId(2), &nodes, gate.clone(), Arc::new(|_, _| Ok(())), old);
    let one = start(NodeId(1), &nodes, gate.clone());
    until_usable(&one, NodeId(2), DEADLINE).await;
    for kind in [MessageKind::Read, MessageKind::Bulk, MessageKind::Export, MessageKind::Progress] {
        assert_eq!(
            one.call(NodeId(2), kind, Bytes::new(), DEADLINE).await,
            Err(CallError::NotConnected)
        );
        assert_eq!(gate.started(kind), 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_do_not_wait_for_each_other_or_for_a_snapshot() {
    let nodes = node_configs(2);
    let gate = Gate::new(|kind| kind != MessageKind::Read);
    let one = start(NodeId(1), &nodes, gate.clone());
    let _two = start(NodeId(2), &nodes, gate.clone());
    until_peers(&one, 1, DEADLINE).await;
    for kind in [MessageKind::SnapshotRows, MessageKind::Bulk, MessageKind::Progress] {
        (0..100).for_each(|_| one.send(NodeId(2), kind, Bytes::new()).unwrap());
    }
    assert_eq!(
        one.call(NodeId(2), MessageKind::Read, Bytes::new(), DEADLINE).await,
        Ok(Bytes::new())
    );
}
