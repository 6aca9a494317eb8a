//! openraft's requests, as seen by fake servers.

use super::cluster::{Backend, Cluster, DEADLINE, poll_pause};
use crate::peers::{CallError, Handler, MakeHello, Mesh, MeshConfig};
use crate::{bootstrap, election};
use async_trait::async_trait;
use bytes::Bytes;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::limits::PEER_LANE_BYTES;
use rustchat_net::dns::Resolver;
use rustchat_wire::peer::{MessageKind, PeerHello};
use rustchat_wire::raft::{AppendAnswer, AskVote, VoteAnswer};
use rustchat_wire::record::{LogId, Vote};
use std::sync::Arc;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::{CancellationToken, DropGuard};

/// Answers heartbeats, never finishes a message of the log lane, and does not vote.
struct Stuck {
    heartbeats: watch::Sender<u64>,
}

#[async_trait]
impl Handler for Stuck {
    async fn on_message(&self, _: NodeId, kind: MessageKind, _: Bytes) -> Option<Bytes> {
        match kind {
            MessageKind::Heartbeat => {
                self.heartbeats.send_modify(|count| *count += 1);
                Some(AppendAnswer::Success.encode())
            }
            MessageKind::Append => std::future::pending().await,
            _ => None,
        }
    }
}

/// Starts a fake server without data under the node ID `node_id`.
fn take_part(cluster: &Cluster, node_id: NodeId, handler: Arc<dyn Handler>) -> (Mesh, DropGuard) {
    let nodes = cluster.configs.clone();
    let digest = bootstrap::digest(&cluster.config(node_id, false));
    let own = nodes.iter().find(|other| other.node_id == node_id).unwrap();
    let listen = format!("{}:{}", own.host, own.peer).parse().unwrap();
    let hello: MakeHello = Arc::new(move |to_node_id| PeerHello {
        min: rustchat_wire::PEER_VERSION,
        max: rustchat_wire::PEER_VERSION,
        node_id,
        raft_id: RaftId::new(node_id, 0),
        to_node_id,
        cluster_name: "west".into(),
        membership_digest: digest.clone(),
        pristine: true,
        ..PeerHello::default()
    });
    let config = MeshConfig { node_id, nodes, listen, peers: None, resolver: Resolver::new(None) };
    let token = CancellationToken::new();
    let accept = Arc::new(|_: &PeerHello, _| Ok(()));
    let mesh = Mesh::start(config, hello, accept, handler, token.clone()).unwrap();
    (mesh, token.drop_guard())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn heartbeats_arrive_while_the_lane_of_the_log_is_full() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    let stuck = Arc::new(Stuck { heartbeats: watch::Sender::default() });
    let (_mesh, _guard) = take_part(&cluster, NodeId(3), Arc::clone(&stuck) as _);
    for node_id in [1, 2].map(NodeId) {
        cluster.start(node_id).await;
    }
    let leader = cluster.leader().await;
    cluster.commit_text(leader, "the other two are a majority").await;
    let mesh = cluster.node(leader).inner.ctx.consensus.mesh().unwrap();
    let part = Bytes::from(vec![0; PEER_LANE_BYTES / 8]);
    let is_full =
        || mesh.send(NodeId(3), MessageKind::Append, part.clone()) == Err(CallError::Full);
    let heartbeats = || *stuck.heartbeats.borrow();
    // Only heartbeats since a message of the log last moved count: until the lane is full on both
    // sides, the receiver makes room whenever it gets to run.
    let deadline = Instant::now() + 2 * DEADLINE;
    let mut before = heartbeats();
    loop {
        let count = heartbeats();
        if !is_full() {
            before = heartbeats();
        } else if count >= before + 5 {
            break;
        }
        let came = heartbeats() - before;
        assert!(Instant::now() < deadline, "{came} heartbeats came while the lane was full");
        poll_pause().await;
    }
}

struct Mute;

#[async_trait]
impl Handler for Mute {
    async fn on_message(&self, _: NodeId, _: MessageKind, _: Bytes) -> Option<Bytes> {
        None
    }
}

/// A node that cannot hear the new leader asks for a pre-vote before the leader's voters have heard
/// from that leader.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_leader_gets_a_grace_period() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    let (one, _first) = take_part(&cluster, NodeId(1), Arc::new(Mute));
    let (three, _third) = take_part(&cluster, NodeId(3), Arc::new(Mute));
    cluster.start(NodeId(2)).await;
    let last = Some(LogId { term: 0, index: LogIndex::ZERO });
    let ask = async |mesh: &Mesh, kind, node, term| {
        let vote = Vote { term, node, committed: false };
        let ask = AskVote { vote, last, transfer: false }.encode();
        // A node that is still starting does not answer, so the request must be repeated.
        let answer = mesh.call(NodeId(2), kind, ask, election::RETRY).await.ok()?;
        VoteAnswer::decode(answer).ok()
    };
    let deadline = Instant::now() + DEADLINE;
    for term in (10..).step_by(2) {
        assert!(Instant::now() < deadline, "no pre-vote came soon enough after a vote");
        let asked = Instant::now();
        let elected = ask(&one, MessageKind::Vote, RaftId(1), term).await;
        let other = ask(&three, MessageKind::PreVote, RaftId(3), term + 1).await;
        let soon = asked.elapsed() < election::RETRY;
        match (elected, other) {
            (Some(elected), Some(other)) if elected.granted && soon => {
                assert!(!other.granted, "it would depose the new leader");
                break;
            }
            _ => poll_pause().await,
        }
    }
    // No leader was heard, so another candidate may try.
    let mut term = 100;
    while !ask(&three, MessageKind::PreVote, RaftId(3), term)
        .await
        .is_some_and(|answer| answer.granted)
    {
        assert!(Instant::now() < deadline, "nobody else is ever elected");
        term += 1;
        poll_pause().await;
    }
}
