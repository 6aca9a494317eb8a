//! Facts that are learned after two servers have connected.

use super::unknown_peers::{reluctant, until_refused};
use super::*;
use rustchat_chat::ids::ClusterId;

#[tokio::test(flavor = "multi_thread")]
async fn a_live_connection_is_rechecked_on_either_side() {
    for refuser in [1, 2].map(NodeId) {
        let nodes = node_configs(2);
        let gate = Gate::new(|_| false);
        let (accept, refuse, _asks) = reluctant();
        refuse.send_replace(false);
        let other = NodeId(3 - refuser.0);
        let here = start_with(refuser, &nodes, gate.clone(), accept);
        let there = start(other, &nodes, gate.clone());
        until_usable(&here, other, DEADLINE).await;
        until_usable(&there, refuser, DEADLINE).await;

        refuse.send_replace(true);
        here.recheck();
        until_refused(&here, other, true, "its log was damaged").await;
        until_refused(&there, refuser, false, "its log was damaged").await;
        assert!(here.peers().borrow().is_empty());
        // The refusal comes on a new connection, maybe before the end of the old one is noticed.
        until_peers(&there, 0, DEADLINE).await;
        let message = here.send(other, MessageKind::Append, Bytes::new());
        assert_eq!(message, Err(CallError::NotConnected));

        refuse.send_replace(false);
        until_usable(&here, other, DEADLINE).await;
        until_usable(&there, refuser, DEADLINE).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_learned_late_ends_the_connection_with_another_one() {
    let nodes = node_configs(3);
    let gate = Gate::new(|_| false);
    let anyone = || -> Accept { Arc::new(|_, _| Ok(())) };
    let (own, learns) = watch::channel(None);
    let of = |node_id: NodeId, cluster: watch::Receiver<Option<u8>>| -> MakeHello {
        Arc::new(move |to| PeerHello {
            cluster: cluster.borrow().map(|n| ClusterId([n; 16])),
            ..hello(node_id, to)
        })
    };
    let (_same, same) = watch::channel(Some(1));
    let (_other, other) = watch::channel(Some(2));
    let one = start_with_hello(NodeId(1), &nodes, gate.clone(), anyone(), of(NodeId(1), same));
    let two = start_with_hello(NodeId(2), &nodes, gate.clone(), anyone(), of(NodeId(2), learns));
    until_usable(&two, NodeId(1), DEADLINE).await;
    let three = start_with_hello(NodeId(3), &nodes, gate, anyone(), of(NodeId(3), other));
    until_usable(&two, NodeId(3), DEADLINE).await;
    let made = two.established();

    own.send_replace(Some(1));
    two.recheck();
    let id = |n| ClusterId([n; 16]);
    let reason = format!("it belongs to the cluster {}, this server to {}", id(2), id(1));
    until_refused(&two, NodeId(3), true, &reason).await;
    // The third server notices it on its own or is told, whichever comes first.
    let mut refusals = three.refusals();
    let refused = refusals.wait_for(|all| all.contains_key(&NodeId(2)));
    within(DEADLINE, "the third knows it too", refused).await.unwrap();
    assert_eq!(two.peers().borrow().keys().copied().collect::<Vec<_>>(), [NodeId(1)]);
    until_usable(&two, NodeId(1), DEADLINE).await;
    assert_eq!(two.established(), made, "the connection within the cluster stays");
    drop(one);
}

/// Facts that are learned between the check of a hello and the connection are not missed.
#[tokio::test(flavor = "multi_thread")]
async fn a_connection_is_rechecked_once_it_is_established() {
    let nodes = node_configs(2);
    let gate = Gate::new(|_| false);
    let (asked, _) = watch::channel(0);
    let accept: Accept = Arc::new(move |_, _| {
        asked.send_modify(|n| *n += 1);
        if *asked.borrow() == 1 { Ok(()) } else { Err("it was learned just now".into()) }
    });
    let two = start_with(NodeId(2), &nodes, gate.clone(), accept);
    let one = start(NodeId(1), &nodes, gate);
    until_refused(&two, NodeId(1), true, "it was learned just now").await;
    until_refused(&one, NodeId(2), false, "it was learned just now").await;
    assert_eq!(two.established(), 1);
}
