//! When there is an election, and when there is none.

use super::cluster::{Backend, Cluster, DEADLINE, poll_pause};
use crate::config::RaftConfig;
use crate::leader_transfer::transfer_to;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_wire::code::{Cause, EventKind, Role};
use rustchat_wire::status::Event;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// Why a node campaigned in the first election that it won.
fn election_cause(events: &[Event]) -> Option<Cause> {
    events.iter().find(|event| event.kind == EventKind::Elected)?.cause.known()
}

/// Checks for `time` that no vote is requested and no term changes.
async fn nothing_happens(cluster: &Cluster, time: Duration) {
    let terms = || -> Vec<_> {
        cluster.nodes.keys().map(|s| (cluster.status(*s).term, cluster.status(*s).vote)).collect()
    };
    let asked = || -> usize {
        let asks = [EventKind::PreVoteRequested, EventKind::VoteRequested, EventKind::Timeout];
        let all = cluster.nodes.keys().flat_map(|s| cluster.node(*s).events());
        all.filter(|e| asks.iter().any(|ask| e.kind == *ask)).count()
    };
    let term = terms();
    let before = asked();
    let end = Instant::now() + time;
    while Instant::now() < end {
        assert_eq!(terms(), term, "the term or the vote changed");
        assert_eq!(asked(), before, "a vote was asked for");
        poll_pause().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn there_is_no_election_until_a_majority_is_up() {
    let mut cluster = Cluster::new(Backend::Memory, 5);
    cluster.start(NodeId(2)).await;
    cluster.start(NodeId(5)).await;
    cluster.until(NodeId(2), "a connection", |s| s.live == 2).await;
    nothing_happens(&cluster, Duration::from_secs(3)).await;
    cluster.start(NodeId(4)).await;
    cluster.leader().await;
    cluster.commit_text(NodeId(5), "with three of five").await;
    cluster.start(NodeId(1)).await;
    cluster.start(NodeId(3)).await;
    cluster.commit_text(NodeId(1), "with all").await;
    cluster.agree().await;

    cluster.stop_all().await;
    cluster.start(NodeId(1)).await;
    cluster.start(NodeId(2)).await;
    cluster.until(NodeId(1), "a connection", |s| s.live == 2).await;
    nothing_happens(&cluster, Duration::from_secs(3)).await;
    cluster.start(NodeId(3)).await;
    cluster.leader().await;
    cluster.commit_text(NodeId(1), "after a full stop").await;
    cluster.agree().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_dies_is_followed_by_another_and_comes_back_as_a_follower() {
    let mut cluster = Cluster::started(Backend::Memory, 3).await;
    let first = cluster.leader().await;
    cluster.commit_text(first, "before").await;
    cluster.agree().await;
    cluster.kill(first).await;
    let second = cluster.leader().await;
    assert_ne!(first, second);
    for node_id in cluster.nodes.keys() {
        let mesh = cluster.node(*node_id).inner.ctx.consensus.mesh().unwrap();
        assert!(mesh.port_closed_at(first).is_some(), "node {node_id} has waited for the lease");
    }
    cluster.commit_text(second, "between").await;
    cluster.start(first).await;
    cluster.commit_text(first, "after").await;
    cluster.agree().await;
    assert_eq!(cluster.leader().await, second, "the restarted node caused no election");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_node_without_all_committed_entries_is_not_elected() {
    let mut cluster = Cluster::started(Backend::Memory, 3).await;
    cluster.commit_text(NodeId(1), "all have it").await;
    cluster.kill(NodeId(1)).await;
    cluster.leader().await;
    cluster.commit_text(NodeId(2), "the first does not").await;
    cluster.agree().await;
    cluster.stop_all().await;
    // Node 1 campaigns first: a drained node that has heard a leader lately leaves that to others.
    let drained = RaftConfig { draining: true, ..cluster.config(NodeId(2), false) };
    cluster.start_as(drained).await;
    cluster.node(NodeId(2)).inner.ctx.consensus.elections.record_leader_heard(Instant::now());
    cluster.start(NodeId(1)).await;
    let refused = |e: &Event| e.text.contains("log is behind") && e.peer == Some(NodeId(1));
    cluster
        .wait("node 1 is not refused", || cluster.node(NodeId(2)).events().iter().any(refused))
        .await;
    cluster.node(NodeId(2)).inner.ctx.consensus.elections.set_draining(false);
    assert_eq!(cluster.leader().await, NodeId(2));
    cluster.commit_text(NodeId(1), "now all of it").await;
    cluster.agree().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_leaves_hands_over_at_once() {
    let mut cluster = Cluster::started(Backend::Memory, 3).await;
    // The successor needs the whole log, and the vote of the third node.
    cluster.until_settled().await;
    let first = cluster.leader().await;
    cluster.commit_text(first, "before").await;
    cluster.agree().await;
    let term = cluster.status(first).term;
    let last_event = |node_id| cluster.node(node_id).events().last().unwrap().id;
    let before: BTreeMap<_, _> = cluster.nodes.keys().map(|id| (*id, last_event(*id))).collect();
    cluster.node(first).shutdown().await;
    cluster.nodes.remove(&first);
    let second = cluster.leader().await;
    let events = cluster.node(second).events_after(before[&second]);
    assert_eq!(election_cause(&events), Some(Cause::Transfer), "{events:#?}");
    // Only an election by transfer needs no pre-vote, which is refused until the lease has ended.
    let is_pre_vote = |e: &Event| e.kind == EventKind::PreVoteRequested && e.term == term + 1;
    assert!(!events.iter().any(is_pre_vote), "it waited for a lease: {events:#?}");
    assert_eq!(cluster.status(second).term, term + 1);
    cluster.commit_text(second, "after").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_transfer_to_a_dead_server_goes_on_to_another() {
    let mut cluster = Cluster::started(Backend::Memory, 3).await;
    cluster.until_settled().await;
    let first = cluster.leader().await;
    let dead = cluster.follower().await;
    cluster.kill(dead).await;
    let ctx = &cluster.node(first).inner.ctx;
    let raft = ctx.consensus.raft().unwrap();
    let term = ctx.store.vote().unwrap().term;
    transfer_to(ctx, raft, RaftId::new(dead, 0)).await;
    assert!(ctx.consensus.metrics().unwrap().current_term > term);
    cluster.commit_text(first, "after").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_preferred_server_gets_the_leadership_unless_it_is_drained() {
    let mut cluster = Cluster::new(Backend::Memory, 5);
    for node_id in (1..=3).map(NodeId) {
        cluster.start(node_id).await;
    }
    cluster.leader().await;
    for (node_id, draining) in [(NodeId(5), true), (NodeId(4), false)] {
        let config = cluster.config(node_id, false);
        cluster.start_as(RaftConfig { preferred_leader: true, draining, ..config }).await;
    }
    // On a busy machine a trial commit may be slow, which restarts the probation of five seconds.
    cluster.until_within(6 * DEADLINE, NodeId(4), "leadership", |s| s.leads_with_quorum).await;
    assert_eq!(cluster.status(NodeId(5)).elections.won, 0);
    cluster.commit_text(NodeId(1), "after").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_of_one_leads_at_once_also_after_a_restart() {
    let mut cluster = Cluster::new(Backend::Embedded, 1);
    for text in ["first", "second"] {
        cluster.start(NodeId(1)).await;
        cluster.until(NodeId(1), "leadership", |s| s.leads_with_quorum).await;
        cluster.commit_text(NodeId(1), text).await;
        cluster.node(NodeId(1)).read_barrier().await.unwrap();
        // An election by openraft's timer would have no cause.
        let events = cluster.node(NodeId(1)).events();
        assert_eq!(election_cause(&events), Some(Cause::NoLeader), "{events:#?}");
        cluster.kill(NodeId(1)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn a_partitioned_leader_stops_reporting_that_it_leads() {
    let mut cluster = Cluster::started(Backend::Memory, 3).await;
    let leader = cluster.leader().await;
    cluster.commit_text(leader, "before").await;
    for node_id in (1..=3).map(NodeId) {
        if node_id != leader {
            cluster.kill(node_id).await;
        }
    }
    cluster.until(leader, "the loss of the lease", |s| !s.leads_with_quorum).await;
    assert_eq!(cluster.status(leader).role, Role::Leader);
    assert!(cluster.node(leader).read_barrier().await.is_err(), "no quorum, no quorum read");
}
