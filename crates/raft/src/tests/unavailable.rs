//! A store that does not answer, or that another process has taken over: its node gives up
//! leadership and stops, and takes part again when the store is back.

use super::cluster::{Backend, Cluster, DEADLINE, poll_pause};
use super::state_machine::applied_texts;
use crate::Node;
use crate::errors::StopReason;
use crate::node_status::NodeStatus;
use bytes::Bytes;
use rustchat_chat::ids::NodeId;
use rustchat_store::Store;
use rustchat_store::memory::Memory;
use rustchat_wire::code::EventKind;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

/// Deadline for a new leader after the old one has lost its store.
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(5);

async fn cluster() -> (Cluster, BTreeMap<NodeId, Arc<Memory>>) {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    let stores: BTreeMap<NodeId, _> =
        (1..=3).map(NodeId).map(|node_id| (node_id, Arc::new(Memory::new(node_id)))).collect();
    for (node_id, store) in &stores {
        cluster.stores.insert(*node_id, Arc::clone(store) as Arc<dyn Store>);
        cluster.start(*node_id).await;
    }
    (cluster, stores)
}

/// Submits items through a node until `end` is cancelled or the node stops.
async fn submit_until_cancelled(node: Node, name: NodeId, end: CancellationToken) {
    for n in 0.. {
        let item = Bytes::from(format!("{name} says {n}"));
        if end.is_cancelled() || node.stop_reason().is_some() {
            return;
        }
        // There may be no leader, or the node is busy: the next item is submitted later.
        node.submit(item, 1).ok();
        tokio::task::yield_now().await;
    }
}

async fn until_applied(cluster: &Cluster, node_id: NodeId, count: usize) {
    let deadline = tokio::time::Instant::now() + DEADLINE;
    while applied_texts(cluster.store(node_id).as_ref()).await.len() < count {
        assert!(tokio::time::Instant::now() < deadline, "{node_id} applies nothing under load");
        poll_pause().await;
    }
}

async fn stopped(cluster: &mut Cluster, node_id: NodeId) -> Node {
    let (node, _) = cluster.nodes.remove(&node_id).unwrap();
    let reason = timeout(DEADLINE, node.stopped()).await;
    assert!(matches!(reason, Ok(StopReason::Unavailable(_))), "{reason:?}");
    node
}

/// `hangs`: before the store fails, its writes no longer become durable.
async fn a_leader_loses_its_store(hangs: bool) {
    let (mut cluster, stores) = cluster().await;
    // The successor needs the vote of the third node.
    cluster.until_settled().await;
    let first = cluster.leader().await;
    cluster.commit_text(first, "before").await;
    let term = cluster.status(first).term;
    if hangs {
        stores[&first].hang();
        let follower = cluster.follower().await;
        cluster.commit_text(follower, "the others are a majority").await;
    }
    let end = CancellationToken::new();
    let tasks: Vec<_> = (1..=3)
        .map(NodeId)
        .map(|node_id| {
            tokio::spawn(submit_until_cancelled(
                cluster.node(node_id).clone(),
                node_id,
                end.clone(),
            ))
        })
        .collect();
    until_applied(&cluster, first, 100).await;
    stores[&first].set_unavailable(true);
    let old = stopped(&mut cluster, first).await;
    let second = timeout(FAILOVER_TIMEOUT, cluster.leader()).await.expect("another leader in time");
    end.cancel();
    for task in tasks {
        task.await.unwrap();
    }
    let from = |node: &Node, peer| {
        node.events().iter().any(|e| e.kind == EventKind::Transfer && e.peer == Some(peer))
    };
    let successor =
        [second].into_iter().chain((1..=3).map(NodeId).filter(|node_id| *node_id != first));
    let successor = successor.into_iter().find(|node_id| from(&old, *node_id));
    let successor =
        successor.unwrap_or_else(|| panic!("handed over to nobody: {:#?}", old.events()));
    // If the third node had more of the log by then, it refused the chosen one and was elected
    // itself.
    assert!(from(cluster.node(successor), first), "{:#?}", cluster.node(successor).events());
    assert_eq!(cluster.status(second).term, term + 1);
    cluster.commit_text(second, "after").await;
    cluster.agree().await;
    let all = applied_texts(stores[&second].as_ref()).await;
    let acknowledged = applied_texts(stores[&first].as_ref()).await;
    assert!(acknowledged.len() >= 100 && all.starts_with(&acknowledged), "something is lost");

    stores[&first].set_unavailable(false);
    stores[&first].release_syncs();
    cluster.start(first).await;
    cluster.commit_text(first, "back").await;
    cluster.agree().await;
    assert_eq!(cluster.leader().await, second, "the restarted node caused no election");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_store_fails_hands_over_and_nothing_is_lost() {
    a_leader_loses_its_store(false).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_store_first_hangs_hands_over_and_nothing_is_lost() {
    a_leader_loses_its_store(true).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_whose_store_fails_stops_and_the_others_go_on() {
    let (mut cluster, stores) = cluster().await;
    let leader = cluster.leader().await;
    let follower = cluster.follower().await;
    cluster.commit_text(follower, "before").await;
    let term = cluster.status(leader).term;
    stores[&follower].set_unavailable(true);
    stopped(&mut cluster, follower).await;
    cluster.commit_text(leader, "with two of three").await;
    assert_eq!((cluster.leader().await, cluster.status(leader).term), (leader, term));
    stores[&follower].set_unavailable(false);
    cluster.start(follower).await;
    cluster.commit_text(follower, "back").await;
    cluster.agree().await;
    assert_eq!((cluster.leader().await, cluster.status(leader).term), (leader, term));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_of_one_stops_at_once_and_starts_again_with_everything() {
    let mut cluster = Cluster::new(Backend::Memory, 1);
    let store = Arc::new(Memory::new(NodeId(1)));
    cluster.stores.insert(NodeId(1), Arc::clone(&store) as Arc<dyn Store>);
    cluster.start(NodeId(1)).await;
    cluster.commit_text(NodeId(1), "before").await;
    store.set_unavailable(true);
    stopped(&mut cluster, NodeId(1)).await;
    store.set_unavailable(false);
    cluster.start(NodeId(1)).await;
    cluster.commit_text(NodeId(1), "after").await;
    let all = applied_texts(store.as_ref()).await;
    assert!(all.contains(&"before".into()) && all.contains(&"after".into()), "{all:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_node_without_its_lease_is_silent() {
    let (cluster, stores) = cluster().await;
    let leader = cluster.leader().await;
    let followers: Vec<NodeId> = (1..=3).map(NodeId).filter(|node_id| *node_id != leader).collect();
    cluster.commit_text(leader, "before").await;
    cluster.agree().await;
    stores[&followers[0]].set_taken_over(true);
    cluster.commit_text(leader, "one of them is silent").await;
    let lacks = |s: &NodeStatus| {
        let matched = |node_id| s.peers.iter().find(|p| p.node_id == node_id && p.live)?.matched;
        let last = s.last.map(|id| id.index);
        last == matched(followers[1]) && last > matched(followers[0])
    };
    cluster.until(leader, "an entry that one has not acknowledged", lacks).await;
    stores[&followers[1]].set_taken_over(true);
    cluster.until(leader, "the loss of its majority", |s| !s.leads_with_quorum).await;
    for follower in followers {
        stores[&follower].set_taken_over(false);
    }
    let leader = cluster.leader().await;
    cluster.commit_text(leader, "after").await;
    cluster.agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_follower_whose_disk_hangs_does_not_complete_the_majority() {
    let (mut cluster, stores) = cluster().await;
    let leader = cluster.leader().await;
    cluster.commit_text(leader, "before").await;
    cluster.kill(cluster.follower().await).await;
    let follower = cluster.follower().await;
    stores[&follower].hold_syncs();
    cluster.node(leader).submit(Bytes::from("waits"), 1).unwrap();
    // The leader allows up to 12 s for the disks of a majority.
    cluster
        .until_within(3 * DEADLINE, leader, "the loss of its majority", |s| !s.leads_with_quorum)
        .await;
    stores[&follower].release_syncs();
    cluster.commit_text(follower, "after").await;
    cluster.stop_all().await;
}
