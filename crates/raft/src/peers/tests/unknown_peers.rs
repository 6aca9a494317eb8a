//! Servers and clients that the mesh refuses.

use super::*;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use rustchat_chat::limits::{FRAME_BEFORE_LOGIN, FRAME_PEER, UNKNOWN_PEERS};
use rustchat_net::connection::{Reader, Writer, frames};
use rustchat_net::socket::connect;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

/// Counts its calls, and refuses while told to.
pub(super) fn reluctant() -> (Accept, watch::Sender<bool>, watch::Receiver<u32>) {
    let (refuse, refuses) = watch::channel(true);
    let (asked, asks) = watch::channel(0);
    let accept: Accept = Arc::new(move |_, _| {
        asked.send_modify(|n| *n += 1);
        if *refuses.borrow() { Err("its log was damaged".into()) } else { Ok(()) }
    });
    (accept, refuse, asks)
}

pub(super) async fn until_refused(node: &Mesh, node_id: NodeId, by_us: bool, reason: &str) {
    let mut refusals = node.refusals();
    let expected = PeerRefusal { by_us, reason: reason.into() };
    let what = format!("node {} knows that {node_id}: {reason}", node.shared.node_id);
    let refused = refusals.wait_for(|all| all.get(&node_id) == Some(&expected));
    within(DEADLINE, &what, refused).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn either_side_can_refuse_and_both_know_why() {
    for refuser in [1, 2].map(NodeId) {
        let nodes = node_configs(2);
        let gate = Gate::new(|_| false);
        let (accept, refuse, mut asks) = reluctant();
        let other = NodeId(3 - refuser.0);
        let here = start_with(refuser, &nodes, gate.clone(), accept);
        let there = start(other, &nodes, gate.clone());
        until_refused(&here, other, true, "its log was damaged").await;
        until_refused(&there, refuser, false, "its log was damaged").await;
        // The refusal is reported once, not with every attempt, and neither side ever sees a
        // connection.
        let mut refusals = there.refusals();
        let mut peers = there.peers();
        refusals.mark_unchanged();
        peers.mark_unchanged();
        let more = *asks.borrow() + 3;
        within(DEADLINE, "it is tried again", asks.wait_for(|n| *n >= more)).await.unwrap();
        assert!(!refusals.has_changed().unwrap() && !peers.has_changed().unwrap());
        assert!(peers.borrow().is_empty() && here.peers().borrow().is_empty());

        refuse.send_replace(false);
        until_usable(&here, other, DEADLINE).await;
        until_usable(&there, refuser, DEADLINE).await;
        assert!(here.refusals().borrow().is_empty() && there.refusals().borrow().is_empty());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_peer_with_the_wrong_node_id_is_refused() {
    let nodes = node_configs(3);
    let gate = Gate::new(|_| false);
    let mut wrong = nodes.clone();
    wrong[1].host.clone_from(&nodes[2].host);
    let one = start(NodeId(1), &wrong, gate.clone());
    let three = start(NodeId(3), &nodes, gate.clone());
    until_refused(&one, NodeId(2), false, "it expects server 2, but this is server 3").await;
    until_usable(&one, NodeId(3), DEADLINE).await;
    assert_eq!(one.peers().borrow().keys().copied().collect::<Vec<_>>(), [NodeId(3)]);
    assert_eq!(three.peers().borrow().keys().copied().collect::<Vec<_>>(), [NodeId(1)]);
    let message = one.send(NodeId(2), MessageKind::Append, Bytes::new());
    assert_eq!(message, Err(CallError::NotConnected));
}

type Raw = (Reader, Writer);

/// Sends `hello` to a mesh like a dialler, and returns the answer.
async fn send_hello(at: SocketAddr, hello: &PeerHello) -> (Raw, PeerHello) {
    let (mut read, mut write) = frames(connect(None, at).await.unwrap(), FRAME_PEER).unwrap();
    write.push(&hello.encode());
    write.flush_all().await.unwrap();
    let answer = read.next().await.unwrap().expect("an answer");
    ((read, write), PeerHello::decode(&answer).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_foreign_peer_is_told_why_it_is_refused() {
    let nodes = node_configs(2);
    let two = start(NodeId(2), &nodes, Gate::new(|_| false));
    let good = hello(NodeId(1), NodeId(2));
    for (bad, reason) in [
        (
            PeerHello { node_id: NodeId(7), ..good.clone() },
            "there is no other server 7 in nodes.conf or the membership",
        ),
        (
            PeerHello { node_id: NodeId(2), ..good.clone() },
            "there is no other server 2 in nodes.conf or the membership",
        ),
        (
            PeerHello { node_id: NodeId(0), ..good.clone() },
            "there is no other server 0 in nodes.conf or the membership",
        ),
        (
            PeerHello { cluster_name: "east".into(), ..good.clone() },
            "it belongs to cluster \"east\", this is a server of \"west\"",
        ),
        (
            PeerHello { min: 2, max: 3, ..good.clone() },
            "it speaks versions 2 to 3 of the protocol, this server 1 to 1",
        ),
    ] {
        let ((mut read, _write), answer) = send_hello(address(&nodes, NodeId(2)), &bad).await;
        assert_eq!(answer.refusal, Some(reason.into()));
        let end = within(DEADLINE, "it is closed", read.next()).await;
        assert!(matches!(end, Ok(None)), "{end:?}");
    }
    assert!(two.peers().borrow().is_empty());
}

#[test]
fn clusters_are_compared_where_both_are_known() {
    use rustchat_chat::ids::ClusterId;
    let with = |cluster: Option<u8>, node_id, to| PeerHello {
        cluster: cluster.map(|n| ClusterId([n; 16])),
        ..hello(node_id, to)
    };
    for (ours, theirs, fits) in [
        (None, None, true),
        (None, Some(1), true),
        (Some(1), None, true),
        (Some(1), Some(1), true),
        (Some(1), Some(2), false),
    ] {
        let result = super::super::handshake::check(
            &with(ours, NodeId(1), NodeId(2)),
            &with(theirs, NodeId(2), NodeId(1)),
        );
        assert_eq!(result.is_ok(), fits, "{ours:?} {theirs:?} {result:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_newer_connection_replaces_an_older_one() {
    let nodes = node_configs(2);
    let two = start(NodeId(2), &nodes, Gate::new(|_| false));
    let good = hello(NodeId(1), NodeId(2));
    let ((mut old, mut write), _) = send_hello(address(&nodes, NodeId(2)), &good).await;
    assert!(two.peers().borrow().is_empty(), "not before the dialler has confirmed");
    write.push(&good.encode());
    write.flush_all().await.unwrap();
    until_peers(&two, 1, DEADLINE).await;
    let number = two.shared.connection(NodeId(1)).unwrap().number;

    let ((_new, mut write), _) = send_hello(address(&nodes, NodeId(2)), &good).await;
    write.push(&good.encode());
    write.flush_all().await.unwrap();
    let closed = async { while let Ok(Some(_)) = old.next().await {} };
    within(PEER_SILENCE, "the older one is closed", closed).await;
    let connection = two.shared.connection(NodeId(1)).unwrap();
    assert!(connection.number > number);
    // A connection that was accepted earlier is not newer, even if its handshake ends later.
    let late = Arc::new(Connection::new(NodeId(1), good, number, &two.shared.shutdown));
    assert!(!two.shared.admit(&late));
    assert!(Arc::ptr_eq(&two.shared.connection(NodeId(1)).unwrap(), &connection));
}

#[tokio::test(flavor = "multi_thread")]
async fn garbage_does_no_harm() {
    let nodes = node_configs(2);
    let gate = Gate::new(|_| false);
    let one = start(NodeId(1), &nodes, gate.clone());
    let two = start(NodeId(2), &nodes, gate);
    until_usable(&one, NodeId(2), DEADLINE).await;
    let made = two.established();
    for seed in 0..100 {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut stream = connect(None, address(&nodes, NodeId(2))).await.unwrap();
        let mut bytes = vec![0; rng.random_range(1..3000)];
        rng.fill(&mut bytes[..]);
        match seed % 4 {
            0 => {}
            1 => bytes[..1].fill(0),
            2 => bytes = (FRAME_BEFORE_LOGIN as u32 + 1).to_be_bytes().to_vec(),
            _ => bytes.splice(..0, (bytes.len() as u32).to_be_bytes()).for_each(drop),
        }
        // The connection may be closed before everything is written.
        drop(stream.write_all(&bytes).await);
        drop(stream.shutdown().await);
        let mut answer = Vec::new();
        let end = within(DEADLINE, "it is closed", stream.read_to_end(&mut answer)).await;
        assert!(end.is_err() || answer.is_empty() || answer.len() > 4, "seed {seed}");
        let call = one.call(NodeId(2), MessageKind::Vote, Bytes::new(), DEADLINE).await;
        assert_eq!(call, Ok(Bytes::new()), "seed {seed}");
    }
    assert_eq!(two.established(), made, "the connection is the same");
}

#[tokio::test(flavor = "multi_thread")]
async fn garbage_after_the_hello_ends_that_connection_only() {
    let nodes = node_configs(3);
    let gate = Gate::new(|_| false);
    let two = start(NodeId(2), &nodes, gate.clone());
    let three = start(NodeId(3), &nodes, gate);
    until_usable(&two, NodeId(3), DEADLINE).await;
    let good = hello(NodeId(1), NodeId(3));
    for payload in [vec![0xff; 9], vec![8, 9], vec![16, 99], vec![0; FRAME_PEER + 1]] {
        let ((mut read, mut write), _) = send_hello(address(&nodes, NodeId(3)), &good).await;
        write.push(&good.encode());
        write.push(&payload);
        // The connection may be closed before everything is written.
        drop(write.flush_all().await);
        let closed = async { while let Ok(Some(_)) = read.next().await {} };
        within(PEER_SILENCE, "it is closed", closed).await;
        until_peers(&three, 1, DEADLINE).await;
        until_usable(&two, NodeId(3), DEADLINE).await;
    }
    assert_eq!(two.established(), 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn silent_connections_do_not_keep_peers_out() {
    let nodes = node_configs(2);
    let gate = Gate::new(|_| false);
    let two = start(NodeId(2), &nodes, gate.clone());
    let mut silent = Vec::new();
    for _ in 0..UNKNOWN_PEERS + 8 {
        let mut stream = connect(None, address(&nodes, NodeId(2))).await.unwrap();
        stream.write_all(&[0, 0, 15, 0]).await.unwrap();
        silent.push(stream);
    }
    let one = start(NodeId(1), &nodes, gate);
    until_usable(&one, NodeId(2), DEADLINE).await;
    until_peers(&two, 1, DEADLINE).await;
    drop(silent);
}
