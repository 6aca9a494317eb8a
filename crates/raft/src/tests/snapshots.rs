//! Snapshots for a follower that lacks entries which the log no longer holds.

use super::cluster::{Backend, Cluster, on_every_backend, open};
use super::state_machine::{TestMachine, applied_texts};
use crate::machine::{Committed, Machine as _};
use crate::snapshot_source::StoredHistory;
use crate::snapshot_transfer::{self, SnapshotPages, SnapshotReceiver};
use crate::state_machine::SnapshotData;
use crate::stop::StopSignal;
use crate::type_config;
use bytes::Bytes;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_store::Store;
use rustchat_wire::code::Role;
use rustchat_wire::raft::Membership;
use rustchat_wire::record::{LogEntry, LogId, Vote};
use std::sync::Arc;
use tokio::sync::oneshot;

on_every_backend![
    a_follower_catches_up_by_a_snapshot,
    a_transfer_that_breaks_off_at_any_page_leaves_nothing_behind,
];

const ITEMS: usize = 60;
const BYTES: usize = 8 * 1024;

/// A cluster whose leader has purged entries that a stopped follower lacks, and the node IDs of
/// both.
async fn purged(backend: Backend) -> (Cluster, NodeId, NodeId) {
    let mut cluster = Cluster::new(backend, 3);
    cluster.snapshot_log_bytes = 64 * 1024;
    for node_id in (1..=3).map(NodeId) {
        cluster.start(node_id).await;
    }
    let leader = cluster.leader().await;
    let behind = cluster.follower().await;
    cluster.commit_text(behind, "all there").await;
    cluster.agree().await;
    let last = cluster.store(behind).bounds().last.unwrap().index;
    cluster.kill(behind).await;
    cluster.commit_items(leader, ITEMS, BYTES).await;
    for node_id in cluster.nodes.keys() {
        cluster.until_purged(*node_id, last + 1).await;
    }
    // The log is purged in steps, the first of them maybe while most items are still being
    // submitted.
    let left = || {
        let bounds = cluster.store(leader).bounds();
        bounds.last.unwrap().index.since(bounds.purged.unwrap().index)
    };
    cluster.wait("most of the log is not purged", || left() < ITEMS as u64 / 2).await;
    (cluster, leader, behind)
}

async fn a_follower_catches_up_by_a_snapshot(backend: Backend) {
    let (mut cluster, leader, behind) = purged(backend).await;
    let bounds = cluster.store(leader).bounds();
    let entries = bounds.last.unwrap().index.since(bounds.purged.unwrap().index);
    assert!(entries < ITEMS as u64 / 2, "{entries} entries are left");
    assert!(entries > 2, "a tail is left, not {entries}");
    cluster.start(behind).await;
    cluster.commit_text(behind, "caught up").await;
    cluster.agree().await;
    // The leader no longer had the missing entries, so they came by a snapshot. openraft purges
    // the receiver's log some time after that.
    cluster.until_purged(behind, LogIndex(1)).await;

    // A node without any data gets everything.
    cluster.kill(behind).await;
    cluster.empty(behind).await;
    cluster.start_with(behind, true).await;
    cluster.until(behind, "its promotion", |s| s.role == Role::Follower).await;
    cluster.commit_text(behind, "from nothing").await;
    cluster.agree().await;
}

/// Appends entries of this term to the log, and applies them.
async fn grow(store: &Arc<dyn Store>, term: u64, indexes: std::ops::Range<u64>) {
    let mut test_machine = TestMachine::load(Arc::clone(store)).await;
    for index in indexes {
        let id = LogId { term, index: LogIndex(index) };
        let item = Bytes::from(format!("{term}/{index} ").repeat(BYTES));
        let (sender, receiver) = oneshot::channel();
        let entry = LogEntry { id, payload: item.slice(..10) };
        let on_durable = Box::new(move |result| drop(sender.send(result)));
        store.append(vec![entry], on_durable).await.unwrap();
        receiver.await.unwrap().unwrap();
        let membership = (index == 0).then(|| Membership::default().encode());
        let committed = Committed { id, at_ms: index, items: vec![item], membership };
        test_machine.apply(vec![committed]).await.unwrap();
    }
}

/// Transfers at most `pages` pages of `from`'s snapshot. Returns whether that was all of it.
async fn hand_over(from: &Arc<dyn Store>, to: &Arc<dyn Store>, pages: usize) -> bool {
    let stop = StopSignal::new();
    let mut receiver = SnapshotReceiver::default();
    let test_machine = TestMachine::load(Arc::clone(from)).await;
    let vote = type_config::vote(Vote { term: 9, node: RaftId(1), committed: true });
    let offer = snapshot_transfer::offer(&test_machine.checkpoint(), &vote).unwrap();
    let upto = offer.last.index;
    let accept = receiver.offered(NodeId(1), offer, &to.checkpoint());
    let state = test_machine.state_rows();
    let history = Box::new(StoredHistory::new(Arc::clone(from), from.upkeep().pin().await, upto));
    let mut sending = SnapshotPages::new(&**from, &accept, history, state).await.unwrap();
    for _ in 0..pages {
        let page = sending.next().await.unwrap().expect("the last page ends it");
        if let Some((_, snapshot)) =
            receiver.page(to.as_ref(), &stop, NodeId(1), page).await.unwrap()
        {
            let SnapshotData::Received(checkpoint, rows) = snapshot.snapshot else {
                unreachable!()
            };
            to.install(checkpoint, rows).await.unwrap();
            return true;
        }
    }
    false
}

async fn a_transfer_that_breaks_off_at_any_page_leaves_nothing_behind(backend: Backend) {
    let dir = tempfile::tempdir().unwrap();
    let from = open(backend, NodeId(1), &dir.path().join("from"));
    grow(&from, 1, 0..24).await;
    // The receiver begins with nothing, a part of the same history, or another history.
    for (case, had, term) in [("nothing", 0, 1), ("the same", 6, 1), ("another", 6, 2)] {
        for pages in 0.. {
            let path = dir.path().join(format!("{case} {pages}"));
            let mut to = open(backend, NodeId(2), &path);
            grow(&to, term, 0..had).await;
            let before = (to.checkpoint(), applied_texts(to.as_ref()).await);
            let whole = hand_over(&from, &to, pages).await;
            if !whole {
                assert!(
                    (to.checkpoint(), applied_texts(to.as_ref()).await) == before,
                    "{case} {pages}"
                );
                if backend != Backend::Memory {
                    to.close().await.unwrap();
                    to = open(backend, NodeId(2), &path);
                    let after = (to.checkpoint(), applied_texts(to.as_ref()).await);
                    assert!(after == before, "{case} {pages}, opened again");
                }
                assert!(hand_over(&from, &to, usize::MAX).await, "{case} {pages}");
            }
            assert_eq!(to.checkpoint(), from.checkpoint(), "{case} {pages}");
            let ours = applied_texts(to.as_ref()).await;
            let theirs = applied_texts(from.as_ref()).await;
            assert!(ours == theirs, "{case} {pages}: another history");
            to.close().await.unwrap();
            if whole {
                assert!(pages >= 3, "{case}: one page alone tests nothing");
                break;
            }
        }
    }
}
