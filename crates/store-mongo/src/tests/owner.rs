//! Only one process may own the data: a second one is refused, and one that was wrongly considered
//! dead is fenced.

use crate::tap::Stall;
use crate::testing::Database;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_store::StoreError;
use rustchat_store::prelude::*;
use rustchat_store::record::Vote;
use rustchat_store::samples::{Sample, append, entry, take};
use std::sync::Arc;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_second_process_is_refused_while_the_first_is_alive() {
    let database = Database::fresh();
    let first = database.open(NodeId(1)).await.unwrap();
    let Err(StoreError::NotOurs(why)) = database.open(NodeId(1)).await else {
        panic!("not refused")
    };
    let pid = std::process::id().to_string();
    assert!(why.contains("used by another rustchat process") && why.contains(&pid), "{why}");
    append(&first, vec![entry(1, 0)]).await.unwrap();
    first.close().await.unwrap();
    let second = database.open(NodeId(1)).await.unwrap();
    assert_eq!(second.read(LogIndex(0), LogIndex(9)).await.unwrap(), [entry(1, 0)]);
    second.close().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_database_of_another_server_or_cluster_is_refused() {
    let database = Database::fresh();
    let store = database.open(NodeId(1)).await.unwrap();
    let mut identity = store.identity();
    identity.cluster = Some(rustchat_chat::ids::ClusterId([7; 16]));
    store.save_identity(identity).await.unwrap();
    store.close().await.unwrap();
    let Err(StoreError::NotOurs(why)) = database.open(NodeId(2)).await else {
        panic!("not refused")
    };
    assert!(why.contains("server 1") && why.contains("server 2"), "{why}");
    let other = rustchat_chat::ids::ClusterId([8; 16]);
    let location = crate::DatabaseLocation { cluster: Some(other), ..database.location(NodeId(1)) };
    let Err(StoreError::NotOurs(why)) = crate::open(&location).await else { panic!("not refused") };
    assert!(why.contains("cluster"), "{why}");
}

/// The first process is suspended without noticing, and the second takes over. Later writes of the
/// first have no effect, and it learns that it was replaced.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_stalled_owner_that_comes_back_is_fenced() {
    let database = Database::fresh();
    let first = database.open(NodeId(1)).await.unwrap();
    let mut sample = Sample::new();
    take(&first, sample.found()).await.unwrap();
    take(&first, sample.send(&["kept"])).await.unwrap();
    first.persist().await.unwrap();
    assert!(first.owns_data());
    first.tap().stall(Stall::Everything);
    let second = database.open(NodeId(1)).await.unwrap();
    assert!(!first.owns_data(), "the first has lost its lease");
    assert_eq!(second.checkpoint(), sample.checkpoint);
    first.tap().stall(Stall::Nothing);

    // One write of each kind that the first process may have been about to send.
    let voted = first.save_vote(Vote { term: 9, node: RaftId(1), committed: false }).await;
    assert!(matches!(voted, Err(StoreError::NotOurs(_))), "{voted:?}");
    assert!(matches!(append(&first, vec![entry(9, 2)]).await, Err(StoreError::NotOurs(_))));
    assert!(matches!(first.failed().await, StoreError::NotOurs(_)));

    assert_eq!(second.vote(), None);
    append(&second, vec![entry(2, 2)]).await.unwrap();
    second.close().await.unwrap();
    drop(second);
    let third = database.open(NodeId(1)).await.unwrap();
    assert_eq!(
        third.read(LogIndex(2), LogIndex(9)).await.unwrap(),
        [entry(2, 2)],
        "the entry of the first is void"
    );
    assert_eq!((third.vote(), third.checkpoint()), (None, sample.checkpoint.clone()));
}

/// The first process writes an entry that never becomes valid, before or after the second one
/// writes its own entry at that index.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn an_entry_of_an_older_epoch_is_void() {
    for late in [false, true] {
        let database = Database::fresh();
        let first = database.open(NodeId(1)).await.unwrap();
        append(&first, vec![entry(1, 0)]).await.unwrap();
        if late {
            first.tap().stall(Stall::Everything);
        } else {
            // The entry is written, but not the update that makes it valid.
            first.tap().kill_after(1);
        }
        let (_, second) = tokio::join!(append(&first, vec![entry(1, 1)]), async {
            let second = database.open(NodeId(1)).await.unwrap();
            assert_eq!(second.bounds().last, Some(entry(1, 0).id), "late: {late}");
            append(&second, vec![entry(2, 1)]).await.unwrap();
            first.tap().stall(Stall::Nothing);
            second
        });
        assert!(first.failed().await.to_string().contains(if late { "taken" } else { "killed" }));
        second.close().await.unwrap();
        drop(second);
        let third = database.open(NodeId(1)).await.unwrap();
        assert_eq!(
            third.read(LogIndex(0), LogIndex(9)).await.unwrap(),
            [entry(1, 0), entry(2, 1)],
            "late: {late}"
        );
    }
}

/// The first process truncates its log and is suspended before it deletes the entries. When the
/// delete arrives, the second process has written new entries there.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_delete_that_comes_late_does_not_touch_entries_of_a_later_owner() {
    let database = Database::fresh();
    let first = Arc::new(database.open(NodeId(1)).await.unwrap());
    append(&*first, (0..4).map(|index| entry(1, index)).collect()).await.unwrap();
    let before = first.syncs();
    first.tap().stall(Stall::Deletes);
    let cutter = Arc::clone(&first);
    let cut = tokio::spawn(async move { cutter.truncate(LogIndex(2)).await });
    let counts = async {
        while first.syncs() == before {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(10), counts).await.expect("the cut counts");

    database.declare_free().await;
    let second = database.open(NodeId(1)).await.unwrap();
    let new = vec![entry(2, 2), entry(2, 3)];
    append(&second, new.clone()).await.unwrap();
    first.tap().stall(Stall::Nothing);
    drop(cut.await.unwrap());
    second.close().await.unwrap();
    drop(second);
    let third = database.open(NodeId(1)).await.unwrap();
    assert_eq!(third.read(LogIndex(2), LogIndex(9)).await.unwrap(), new);
}
