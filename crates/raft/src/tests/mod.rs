//! Nodes in one process, over real loopback sockets, with every store.

mod cluster;
mod database;
mod elections;
mod format;
mod handshake;
mod lanes;
mod liveness;
mod members;
mod snapshots;
mod state_machine;
mod suite;
mod unavailable;

use crate::errors::{StopReason, SubmitError};
use cluster::{Backend, Cluster, on_every_backend};
use rustchat_chat::ids::NodeId;
use rustchat_store::Store;
use rustchat_store::memory::Memory;
use rustchat_wire::code::EventKind;
use std::sync::Arc;

on_every_backend![three_nodes_elect_commit_apply_and_forward];

async fn three_nodes_elect_commit_apply_and_forward(backend: Backend) {
    let cluster = Cluster::started(backend, 3).await;
    let leader = cluster.leader().await;
    cluster.commit_text(leader, "at the leader").await;
    let follower = cluster.follower().await;
    cluster.commit_text(follower, "at a follower").await;
    cluster.agree().await;

    let index = cluster.node(follower).read_barrier().await.unwrap();
    let applied = cluster.store(follower).checkpoint().applied.unwrap();
    assert!(applied.index >= index);

    let events = cluster.node(leader).events();
    for kind in [
        EventKind::Timeout,
        EventKind::PreVoteAnswered,
        EventKind::VoteAnswered,
        EventKind::Elected,
    ] {
        assert!(events.iter().any(|e| e.kind == kind), "no {kind:?} in {events:#?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn concurrent_proposals_are_batched_in_order() {
    let cluster = Cluster::started(Backend::Memory, 3).await;
    let follower = cluster.follower().await;
    let count = 20_000;
    for n in 0..count {
        let item = bytes::Bytes::from(format!("{n}"));
        while cluster.node(follower).submit(item.clone(), 1).is_err() {
            tokio::task::yield_now().await;
        }
    }
    let store = cluster.store(follower);
    let deadline = tokio::time::Instant::now() + cluster::DEADLINE;
    let mut applied_texts = Vec::new();
    while applied_texts.len() < count {
        assert!(tokio::time::Instant::now() < deadline, "only {} arrived", applied_texts.len());
        let next = cluster.status(follower).applied + 1;
        cluster.node(follower).wait_applied(next, std::time::Duration::from_millis(50)).await;
        applied_texts = state_machine::applied_texts(store.as_ref()).await;
    }
    let expected: Vec<_> = (0..count).map(|n| bytes::Bytes::from(format!("{n}"))).collect();
    assert_eq!(applied_texts, expected, "in the order of submission");
    let entries = store.checkpoint().applied.unwrap().index.0;
    assert!(entries < count as u64 / 4, "{entries} entries for {count} items");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_disk_fails_stops_and_the_others_go_on() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    let broken = Arc::new(Memory::new(NodeId(1)));
    cluster.stores.insert(NodeId(1), Arc::clone(&broken) as Arc<dyn Store>);
    for node_id in (1..=3).map(NodeId) {
        cluster.start(node_id).await;
    }
    // No other entry may break the disk before the submitted one.
    cluster.until_settled().await;
    let leader = cluster.leader().await;
    cluster.commit_text(leader, "before").await;
    cluster.agree().await;
    broken.fail_next_append();
    cluster.node(leader).submit("breaks it".into(), 1).unwrap();
    let node = cluster.node(NodeId(1)).clone();
    let reason = tokio::time::timeout(cluster::DEADLINE, node.stopped()).await;
    assert!(matches!(reason, Ok(StopReason::Disk(_))), "{reason:?}");
    assert_eq!(node.submit("too late".into(), 1).err(), Some(SubmitError::Stopped));
    cluster.nodes.remove(&NodeId(1));
    let leader = cluster.leader().await;
    cluster.commit_text(leader, "after").await;
    cluster.agree().await;
}
