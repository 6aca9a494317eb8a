//! The liveness signal needs no leader, and stops when openraft's loop does.

use super::cluster::{Backend, Cluster, DEADLINE};
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use std::sync::mpsc;
use tokio::sync::watch;
use tokio::time::timeout;

async fn beats_on(beats: &mut watch::Receiver<u64>) {
    for _ in 0..3 {
        let changed = timeout(DEADLINE, beats.changed()).await;
        changed.expect("a beat in time").expect("a node that runs");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn liveness_continues_without_a_majority_and_ends_with_the_node() {
    let mut cluster = Cluster::new(Backend::Memory, 3);
    cluster.start(NodeId(1)).await;
    let mut beats = cluster.node(NodeId(1)).beats();
    beats_on(&mut beats).await;
    assert_eq!(cluster.status(NodeId(1)).leader, None);
    cluster.kill(NodeId(1)).await;
    beats.mark_unchanged();
    assert!(timeout(DEADLINE, beats.changed()).await.unwrap().is_err(), "it beats after its end");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[expect(clippy::disallowed_methods, reason = "it blocks on purpose")]
#[ignore = "slow: tests/all"]
async fn liveness_pauses_while_the_raft_loop_is_stuck() {
    let mut cluster = Cluster::new(Backend::Memory, 1);
    cluster.start(NodeId(1)).await;
    cluster.leader().await;
    let node = cluster.node(NodeId(1));
    let mut beats = node.beats();
    beats_on(&mut beats).await;
    let (go_on, blocked) = mpsc::sync_channel::<()>(1);
    let (stuck, is_stuck) = tokio::sync::oneshot::channel();
    let raft = node.inner.ctx.consensus.raft().unwrap();
    let block = raft.external_request(move |_| {
        stuck.send(()).unwrap();
        // A worker that just blocks may leave nobody to run the timers.
        tokio::task::block_in_place(|| blocked.recv().unwrap());
    });
    block.await.unwrap();
    timeout(DEADLINE, is_stuck).await.unwrap().unwrap();
    // One query may have been answered just before.
    drop(timeout(limits::LIVENESS_INTERVAL * 2, beats.changed()).await);
    assert!(
        timeout(limits::LIVENESS_INTERVAL * 4, beats.changed()).await.is_err(),
        "a stuck loop beats"
    );
    go_on.send(()).unwrap();
    beats_on(&mut beats).await;
}
