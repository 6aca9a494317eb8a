//! Data directories that were emptied or rolled back, and how they are replaced.

use super::cluster::{Backend, Cluster, DEADLINE, on_every_backend};
use crate::consensus::Leader;
use crate::errors::StopReason;
use openraft::ChangeMembers;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_wire::code::Role;

on_every_backend![an_emptied_directory_is_refused_and_rejoins_under_a_new_id];

async fn stopped(cluster: &mut Cluster, node_id: NodeId) -> StopReason {
    let node = cluster.node(node_id).clone();
    let reason = tokio::time::timeout(DEADLINE, node.stopped()).await;
    cluster.nodes.remove(&node_id);
    reason.unwrap_or_else(|_| panic!("node {node_id} does not stop"))
}

async fn an_emptied_directory_is_refused_and_rejoins_under_a_new_id(backend: Backend) {
    let mut cluster = Cluster::started(backend, 3).await;
    let leader = cluster.leader().await;
    let node_id = cluster.follower().await;
    cluster.commit_text(leader, "before").await;
    cluster.until_incarnations_are_known().await;
    cluster.kill(node_id).await;
    cluster.empty(node_id).await;

    cluster.start(node_id).await;
    let reason = stopped(&mut cluster, node_id).await;
    assert!(
        matches!(&reason, StopReason::Refused(text) if text.contains("--rejoin")),
        "{reason:?}"
    );
    assert!(cluster.store(node_id).vote().is_none(), "it did not vote");

    cluster.start_with(node_id, true).await;
    cluster.until(node_id, "the new id", |s| s.raft_id == RaftId::new(node_id, 1)).await;
    cluster.until(node_id, "its promotion", |s| s.role == Role::Follower).await;
    cluster.until(leader, "three voters", |s| s.voters == 3 && s.live == 3).await;
    cluster.commit_text(node_id, "after").await;
    cluster.agree().await;

    // The new Raft ID survives a restart.
    cluster.kill(node_id).await;
    cluster.start(node_id).await;
    cluster.commit_text(node_id, "again").await;
    assert_eq!(cluster.status(node_id).raft_id, RaftId::new(node_id, 1));
    cluster.agree().await;
}

/// openraft lets it lead for a moment longer, but must not be asked to change the membership then.
#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_has_removed_itself_no_longer_acts_as_one() {
    let cluster = Cluster::started(Backend::Memory, 3).await;
    cluster.until_settled().await;
    let leader = cluster.leader().await;
    let consensus = &cluster.node(leader).inner.ctx.consensus;
    let others = (1..=3).map(RaftId).filter(|id| *id != consensus.raft_id()).collect();
    let change = ChangeMembers::ReplaceAllVoters(others);
    consensus.raft().unwrap().change_membership(change, false).await.unwrap();
    assert_ne!(consensus.leader(), Leader::ThisNode);
}

#[tokio::test(flavor = "multi_thread")]
async fn peers_detect_a_rolled_back_directory() {
    let mut cluster = Cluster::started(Backend::Embedded, 3).await;
    let leader = cluster.leader().await;
    let node_id = cluster.follower().await;
    cluster.commit_text(leader, "one").await;
    cluster.until_incarnations_are_known().await;
    cluster.keep_a_copy(node_id).await;
    cluster.start(node_id).await;
    cluster.commit_text(node_id, "two").await;
    cluster.agree().await;
    let last = cluster.store(node_id).bounds().last.unwrap().index;
    cluster.until_acknowledged(leader, node_id, last).await;
    cluster.kill(node_id).await;
    cluster.go_back_to_the_copy(node_id).await;
    cluster.start(node_id).await;
    let reason = stopped(&mut cluster, node_id).await;
    assert!(
        matches!(&reason, StopReason::Refused(text) if text.contains("--rejoin")),
        "{reason:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_truncated_conflicting_tail_is_not_mistaken_for_a_rollback() {
    let mut cluster = Cluster::started(Backend::Memory, 3).await;
    let old = cluster.leader().await;
    cluster.commit_text(old, "before").await;
    cluster.agree().await;
    for node_id in (1..=3).map(NodeId) {
        if node_id != old {
            cluster.kill(node_id).await;
        }
    }
    // Alone, the old leader appends items that no other node will ever see.
    let before = cluster.store(old).bounds().last.unwrap().index;
    let deadline = tokio::time::Instant::now() + DEADLINE;
    while cluster.store(old).bounds().last.unwrap().index < before + 5 {
        assert!(tokio::time::Instant::now() < deadline, "nothing is appended");
        cluster.node(old).submit("never committed".into(), 512).ok();
        tokio::task::yield_now().await;
    }
    cluster.kill(old).await;
    for node_id in (1..=3).map(NodeId) {
        if node_id != old {
            cluster.start(node_id).await;
        }
    }
    let new = cluster.leader().await;
    cluster.commit_text(new, "after").await;
    cluster.start(old).await;
    cluster.commit_text(old, "together again").await;
    cluster.agree().await;
    let applied_texts = super::state_machine::applied_texts(cluster.store(old).as_ref()).await;
    assert!(!applied_texts.contains(&"never committed".into()));
}
