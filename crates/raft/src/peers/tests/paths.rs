//! Network paths that break and recover.

use super::*;
use rustchat_testing::tcp_proxy::From;
use rustchat_wire::message::ServerAddress;

const RETURN: Duration = Duration::from_secs(1);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_black_hole_is_detected_and_the_connection_recovers() {
    let gate = Gate::new(|_| false);
    let (one, two, proxy) = pair(gate);
    until_usable(&one, NodeId(2), DEADLINE).await;
    until_peers(&two, 1, DEADLINE).await;
    for round in 0..3 {
        proxy.set(Flow::Swallow);
        // Unsent data that piles up in the kernel must not hide the failure.
        while one.send(NodeId(2), MessageKind::Append, vec![0; 1 << 20].into()).is_ok() {}
        tokio::join!(until_peers(&one, 0, DEADLINE), until_peers(&two, 0, DEADLINE));
        // Long enough for dials to fail, the last of them while connecting.
        let mut peers = one.peers();
        peers.mark_unchanged();
        let back = tokio::time::timeout(RETURN + PEER_SILENCE / 4 * round, peers.changed()).await;
        assert!(back.is_err(), "connected through a hole");
        proxy.set(Flow::Open);
        until_usable(&one, NodeId(2), RETURN + SLACK).await;
        until_usable(&two, NodeId(1), RETURN + SLACK).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_one_way_path_gives_no_connection() {
    let gate = Gate::new(|_| false);
    let (one, two, proxy) = pair(gate);
    until_usable(&one, NodeId(2), DEADLINE).await;
    until_peers(&two, 1, DEADLINE).await;
    proxy.set_from(From::Client, Flow::Swallow);
    tokio::join!(until_peers(&one, 0, DEADLINE), until_peers(&two, 0, DEADLINE));
    let mut here = one.peers();
    let mut there = two.peers();
    here.mark_unchanged();
    there.mark_unchanged();
    let seen = tokio::time::timeout(2 * PEER_SILENCE, async {
        tokio::select! {
            _ = here.changed() => "the dialler",
            _ = there.changed() => "the listener",
        }
    });
    assert_eq!(seen.await.ok(), None, "believes in a connection");
    proxy.set(Flow::Open);
    until_usable(&one, NodeId(2), RETURN + SLACK).await;
    until_usable(&two, NodeId(1), RETURN + SLACK).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_connection_fails_pending_calls_and_is_reestablished() {
    let gate = Gate::new(|kind| kind == MessageKind::Append);
    let (one, two, proxy) = pair(gate.clone());
    until_usable(&one, NodeId(2), DEADLINE).await;
    let calls = |n: u32| {
        let mut started = gate.started.subscribe();
        let one = &one;
        let proxy = &proxy;
        async move {
            let call =
                one.call(NodeId(2), MessageKind::Append, n.to_be_bytes().to_vec().into(), DEADLINE);
            let cut = async {
                // The first call waits in the handler, later ones behind it.
                let begun = |all: &Vec<(NodeId, MessageKind, Bytes)>| {
                    all.iter().any(|(_, kind, _)| *kind == MessageKind::Append)
                };
                started.wait_for(begun).await.unwrap();
                proxy.close_connections();
            };
            let (answer, ()) = tokio::join!(call, cut);
            answer
        }
    };
    for n in 0..5 {
        until_usable(&one, NodeId(2), RETURN + SLACK).await;
        let answer = within(PEER_SILENCE, "the call fails", calls(n)).await;
        assert!(matches!(answer, Err(CallError::Lost | CallError::NotConnected)), "{answer:?}");
    }
    until_usable(&two, NodeId(1), RETURN + SLACK).await;
    // The first message is still being handled, and holds up its lane on new connections, too.
    // Answers in a less urgent lane show that the second message has arrived.
    one.send(NodeId(2), MessageKind::Append, Bytes::new()).unwrap();
    for kind in [MessageKind::Forward; 20] {
        one.call(NodeId(2), kind, Bytes::new(), DEADLINE).await.unwrap();
    }
    assert_eq!(gate.started(MessageKind::Append), 1);
    gate.open.send_replace(true);
    let answer = one.call(NodeId(2), MessageKind::Append, Bytes::new(), DEADLINE).await;
    assert_eq!(answer, Ok(Bytes::new()));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn nothing_leaks_when_connections_churn() {
    let gate = Gate::new(|_| false);
    let (one, two, proxy) = pair(gate);
    until_usable(&one, NodeId(2), DEADLINE).await;
    until_peers(&two, 1, DEADLINE).await;
    let before = one.shared.tasks.len();
    let first = one.shared.connection(NodeId(2));
    let first = Arc::downgrade(&first.unwrap());
    for _ in 0..20 {
        let made = one.established();
        proxy.close_connections();
        let mut peers = one.peers();
        let again = async {
            while one.established() == made {
                peers.changed().await.unwrap()
            }
        };
        within(DEADLINE, "it is made again", again).await;
        until_usable(&one, NodeId(2), DEADLINE).await;
    }
    let ended = async {
        while one.shared.tasks.len() > before || first.strong_count() > 0 {
            tokio::task::yield_now().await;
        }
    };
    within(DEADLINE, "the tasks of old connections end", ended).await;
    assert_eq!(one.shared.tasks.len(), before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_has_a_deadline_and_the_round_trip_is_known() {
    let gate = Gate::new(|_| true);
    let (one, _two, _proxy) = pair(gate);
    until_peers(&one, 1, DEADLINE).await;
    let answer =
        one.call(NodeId(2), MessageKind::Vote, Bytes::new(), Duration::from_millis(50)).await;
    assert_eq!(answer, Err(CallError::Timeout));
    let connection = one.shared.connection(NodeId(2)).unwrap();
    assert_eq!(connection.waiting(), 0, "nobody waits any more");
    let measured = async {
        while one.health(NodeId(2)).and_then(|health| health.round_trip).is_none() {
            tokio::task::yield_now().await;
        }
    };
    within(DEADLINE, "the round trip", measured).await;
    assert!(one.health(NodeId(2)).unwrap().heard.elapsed() < PEER_SILENCE);
    assert_eq!(one.health(NodeId(3)), None);
}

/// The server with the lower node ID dials, but only the other one knows the new address.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_server_that_has_moved_is_dialled_at_the_address_it_announces() {
    let nodes = node_configs(3);
    let mut old = nodes[..2].to_vec();
    old[1].host.clone_from(&nodes[2].host);
    let gate = Gate::new(|_| false);
    let one = start(NodeId(1), &old, gate.clone());
    let there =
        ServerAddress { node_id: NodeId(2), host: nodes[1].host.clone(), client: 1, peer: PORT };
    let announces: MakeHello =
        Arc::new(move |to| PeerHello { address: there.clone(), ..hello(NodeId(2), to) });
    let two = start_with_hello(NodeId(2), &nodes[..2], gate, Arc::new(|_, _| Ok(())), announces);
    until_usable(&one, NodeId(2), DEADLINE).await;
    until_usable(&two, NodeId(1), DEADLINE).await;
    assert!(one.refusals().borrow().is_empty() && two.refusals().borrow().is_empty());
    assert_eq!((one.established(), two.established()), (1, 1));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_address_keeps_the_connection_and_is_used_for_the_next_one() {
    let nodes = node_configs(3);
    let gate = Gate::new(|_| false);
    let one = start(NodeId(1), &nodes[..2], gate.clone());
    let two = start(NodeId(2), &nodes[..2], gate.clone());
    until_usable(&one, NodeId(2), DEADLINE).await;
    let mut moved = nodes[..2].to_vec();
    moved[1].host.clone_from(&nodes[2].host);
    // The old address may still be right, so it is tried as well.
    one.set_nodes([&moved[1..], &nodes[1..2]].concat());
    until_usable(&one, NodeId(2), DEADLINE).await;
    assert_eq!(one.established(), 1);
    drop(two);
    until_peers(&one, 0, DEADLINE).await;
    let two = start(NodeId(2), &[nodes[0].clone(), moved[1].clone()], gate);
    until_usable(&one, NodeId(2), DEADLINE).await;
    drop(two);
}
