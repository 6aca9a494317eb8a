//! A removal of messages that was interrupted within the documents of one entry.

use crate::fields::MESSAGES;
use crate::testing::{Database, doc};
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_store::prelude::*;
use rustchat_store::samples::{Sample, seqs, take, take_all, texts};
use rustchat_store::{Removals, StoreError, Sweeper};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_missing_document_is_damage_only_above_the_cut() {
    let database = Database::fresh();
    let mut sample = Sample::new();
    let store = database.open(NodeId(1)).await.unwrap();
    take_all(&store, vec![sample.found(), sample.send(&["a", "b"]), sample.send(&["c"])]).await;
    store.persist().await.unwrap();
    store.flush.db.delete(MESSAGES, vec![doc! { "text": "a" }]).await.unwrap();
    let id = sample.conversation();
    assert!(matches!(store.history(id, seqs(1, 3), 1).await, Err(StoreError::Damaged(_))));
    assert!(matches!(store.export(None, LogIndex(9), 1 << 20).await, Err(StoreError::Damaged(_))));

    take(&store, sample.cut(|_, _| 2)).await.unwrap();
    store.load().await.unwrap();
    assert_eq!(texts(store.history(id, seqs(1, 3), 1).await.unwrap()), [(3, "c".into())]);
    assert_eq!(
        store.export(None, LogIndex(9), 1 << 20).await.unwrap().unwrap().rows.len(),
        3,
        "rows of c"
    );
    assert!(Sweeper::default().sweep(&store, &Removals::of(&sample.state)).await.unwrap());
    assert_eq!(store.flush.db.find(MESSAGES, doc! {}).await.unwrap().len(), 1);
}
