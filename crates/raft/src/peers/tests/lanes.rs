//! Lanes over sockets: order, priority, limits.

use super::*;
use crate::peers::connection::LOG_HANDLERS;
use futures::stream::{FuturesOrdered, FuturesUnordered, StreamExt as _};
use rustchat_chat::limits::{PEER_CONTROL_HANDLERS, PEER_LANE_BYTES};
use rustchat_wire::peer::PeerFeatures;

const PART: usize = 256 * 1024;

fn numbered(n: usize, length: usize) -> Bytes {
    let mut payload = vec![n as u8; length.max(4)];
    payload[..4].copy_from_slice(&(n as u32).to_be_bytes());
    payload.into()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_receiver_of_bulk_delays_no_urgent_message() {
    let gate = Gate::new(|kind| kind == MessageKind::SnapshotRows);
    let (one, _two, _proxy) = pair(gate.clone());
    until_peers(&one, 1, DEADLINE).await;
    // Twice what the lane holds, so that it is full on both sides.
    let parts = 2 * PEER_LANE_BYTES / PART;
    let rows = |n| one.call(NodeId(2), MessageKind::SnapshotRows, numbered(n, PART), 3 * DEADLINE);
    let mut bulk: FuturesUnordered<_> = (0..parts).map(rows).collect();
    let urgent = async {
        for _ in 0..100 {
            for kind in [MessageKind::Heartbeat, MessageKind::Append, MessageKind::Forward] {
                one.call(NodeId(2), kind, numbered(1, 1000), DEADLINE).await.expect("an answer");
            }
        }
    };
    tokio::select! {
        () = within(DEADLINE, "the urgent calls", urgent) => {}
        answer = bulk.next() => panic!("the gate is closed: {answer:?}"),
    }
    assert_eq!(gate.started(MessageKind::SnapshotRows), 1, "one at a time");
    gate.open.send_replace(true);
    let mut answered = 0;
    while let Some(answer) = within(3 * DEADLINE, "the bulk", bulk.next()).await {
        assert_eq!(answer.map(|rows| rows.len()), Ok(PART));
        answered += 1;
    }
    assert_eq!(answered, parts);
}

#[tokio::test(flavor = "multi_thread")]
async fn urgent_messages_overtake_bulk_in_flight() {
    let gate = Gate::new(|_| false);
    let (one, _two, proxy) = pair(gate.clone());
    until_peers(&one, 1, DEADLINE).await;
    // About 4 MiB/s.
    proxy.set(Flow::Slow(Duration::from_millis(4)));
    let parts = 16;
    let rows = |n| one.call(NodeId(2), MessageKind::SnapshotRows, numbered(n, PART), 3 * DEADLINE);
    let mut bulk: FuturesUnordered<_> = (0..parts).map(rows).collect();
    let first = within(DEADLINE, "the first part", bulk.next()).await.unwrap();
    assert_eq!(first.map(|rows| rows.len()), Ok(PART));
    // One at a time: each must overtake the remaining bulk.
    let urgent = async {
        for n in 0..5 {
            one.call(NodeId(2), MessageKind::Heartbeat, numbered(n, 10), DEADLINE)
                .await
                .expect("answer");
        }
    };
    let mut done = 1;
    tokio::pin!(urgent);
    loop {
        tokio::select! {
            () = &mut urgent => break,
            Some(rows) = bulk.next() => {
                rows.expect("an answer");
                done += 1;
            }
        }
    }
    assert!(done < parts, "five heartbeats took as long as {parts} parts of bulk");
    while let Some(rows) = within(3 * DEADLINE, "the rest", bulk.next()).await {
        rows.expect("an answer");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn messages_of_the_log_are_handled_in_order() {
    let gate = Gate::new(|_| false);
    let (one, _two, _proxy) = pair(gate.clone());
    until_peers(&one, 1, DEADLINE).await;
    for n in 0..1000 {
        let payload = numbered(n, if n % 50 == 0 { 100_000 } else { n });
        while one.send(NodeId(2), MessageKind::Append, payload.clone()) == Err(CallError::Full) {
            tokio::task::yield_now().await;
        }
    }
    let mut finished = gate.finished.subscribe();
    within(DEADLINE, "all are handled", finished.wait_for(|n| *n == 1000)).await.unwrap();
    for (n, (from, kind, payload)) in gate.started.borrow().iter().enumerate() {
        assert_eq!((*from, *kind), (NodeId(1), MessageKind::Append));
        assert_eq!(payload[..4], (n as u32).to_be_bytes());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_is_sent_only_message_kinds_that_it_knows() {
    let nodes = node_configs(3);
    let gate = Gate::new(|_| false);
    let knowing = |node_id, features| {
        let hello = move |to| PeerHello { features, ..hello(node_id, to) };
        start_with_hello(node_id, &nodes, gate.clone(), Arc::new(|_, _| Ok(())), Arc::new(hello))
    };
    let one = knowing(NodeId(1), PeerFeatures::PRESENCE);
    let _two = knowing(NodeId(2), PeerFeatures::PRESENCE);
    let _older = knowing(NodeId(3), PeerFeatures::empty());
    until_peers(&one, 2, DEADLINE).await;
    let send = |to| one.send(to, MessageKind::Presence, Bytes::new());
    assert_eq!((send(NodeId(3)), send(NodeId(2))), (Err(CallError::NotConnected), Ok(())));
    let mut started = gate.started.subscribe();
    let arrived =
        started.wait_for(|all| all.contains(&(NodeId(1), MessageKind::Presence, Bytes::new())));
    drop(within(DEADLINE, "the newer server is told", arrived).await.unwrap());
    // An unknown kind would have ended the connection.
    one.call(NodeId(3), MessageKind::Vote, Bytes::new(), DEADLINE).await.unwrap();
    assert_eq!(gate.started(MessageKind::Presence), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn appends_are_handled_concurrently_and_forwards_one_at_a_time() {
    let gate = Gate::new(|kind| kind != MessageKind::Heartbeat);
    let (one, _two, _proxy) = pair(gate.clone());
    until_peers(&one, 1, DEADLINE).await;
    let kinds = [MessageKind::Append, MessageKind::Forward];
    let ask = |n| one.begin_call(NodeId(2), kinds[n % 2], numbered(n / 2, 4), DEADLINE).answer;
    let mut open: FuturesOrdered<_> = (0..4 * LOG_HANDLERS).map(ask).collect();
    let mut started = gate.started.subscribe();
    let begun = |kind| gate.started(kind);
    let all = started.wait_for(|all| all.len() > LOG_HANDLERS);
    tokio::select! {
        all = within(DEADLINE, "the allowed number has begun", all) => drop(all.unwrap()),
        answer = open.next() => panic!("the gate is closed: {answer:?}"),
    }
    // If one call too many could start, it would do so during this round trip.
    one.call(NodeId(2), MessageKind::Heartbeat, Bytes::new(), DEADLINE).await.unwrap();
    assert_eq!(kinds.map(begun), [LOG_HANDLERS, 1]);
    gate.open.send_replace(true);
    for n in 0..4 * LOG_HANDLERS {
        let answer = within(DEADLINE, "the answers", open.next()).await.unwrap();
        assert_eq!(answer, Ok(numbered(n / 2, 4)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn queues_are_bounded_and_a_full_one_says_so() {
    let gate = Gate::new(|kind| kind == MessageKind::Append);
    let (one, _two, _proxy) = pair(gate.clone());
    until_peers(&one, 1, DEADLINE).await;
    let send = || one.send(NodeId(2), MessageKind::Append, numbered(0, PART));
    let stuck = || async {
        let time_limit = Duration::from_millis(300);
        one.call(NodeId(2), MessageKind::Append, numbered(0, PART), time_limit).await
    };
    let mut sent = 0;
    // `send` may find the queue full only because the socket is slower than this loop. If a call
    // finds no space either, the lane is full on both sides.
    while sent < 1000 {
        match send() {
            Ok(()) => sent += 1,
            Err(CallError::Full) if stuck().await == Err(CallError::Timeout) => {
                if send() == Err(CallError::Full) {
                    break;
                }
                sent += 1;
            }
            other => panic!("{other:?}"),
        }
    }
    let bound = 2 * PEER_LANE_BYTES / PART + 2;
    assert!(sent <= bound, "{sent} messages are under way, where {bound} fit");
    let long = Bytes::from(vec![0; PEER_LANE_BYTES]);
    assert_eq!(one.send(NodeId(2), MessageKind::Append, long), Err(CallError::TooLong));
    let answer = one.call(NodeId(2), MessageKind::Vote, Bytes::new(), DEADLINE).await;
    assert_eq!(answer, Ok(Bytes::new()), "other lanes are free");
    gate.open.send_replace(true);
    let mut finished = gate.finished.subscribe();
    within(DEADLINE, "it drains", finished.wait_for(|n| *n > sent)).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn many_slow_reads_do_not_hold_up_a_vote() {
    let gate = Gate::new(|kind| kind == MessageKind::ReadIndex);
    let (one, _two, _proxy) = pair(gate.clone());
    until_peers(&one, 1, DEADLINE).await;
    let reads = 2 * PEER_CONTROL_HANDLERS;
    let read = |_| one.call(NodeId(2), MessageKind::ReadIndex, Bytes::new(), DEADLINE);
    let mut open: FuturesUnordered<_> = (0..reads).map(read).collect();
    tokio::select! {
        vote = one.call(NodeId(2), MessageKind::Vote, Bytes::new(), DEADLINE) => {
            assert!(vote.is_ok());
        }
        read = open.next() => panic!("the gate is closed: {read:?}"),
    }
    assert!(gate.started(MessageKind::ReadIndex) <= PEER_CONTROL_HANDLERS);
    gate.open.send_replace(true);
    while let Some(read) = within(DEADLINE, "the reads", open.next()).await {
        assert!(read.is_ok());
    }
}
