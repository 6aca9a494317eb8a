//! The applied state and the identity, as every store must keep them.

use super::Backend;
use crate::samples::{ALL_SEQS, Sample, append, take, texts};
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::rows::Write;

pub async fn a_commit_is_idempotent(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take(&*store, sample.found()).await.unwrap();
    let first = sample.send(&["one", "two"]);
    let mark = first.checkpoint.clone();
    let writes = first.writes.clone();
    let rows = first.rows.clone();
    take(&*store, first).await.unwrap();
    take(&*store, sample.send(&["three"])).await.unwrap();
    let after = (store.checkpoint(), store.load().await.unwrap());
    // Committing an older entry again changes nothing.
    store.commit(mark.clone(), writes, rows).await.unwrap();
    assert_eq!((store.checkpoint(), store.load().await.unwrap()), after);
    assert_eq!(store.hash_at(LogIndex(1)).await.unwrap(), Some(mark.hash));
    assert_eq!(store.hash_at(LogIndex(2)).await.unwrap(), Some(sample.checkpoint.hash));
    assert_eq!(store.hash_at(LogIndex(3)).await.unwrap(), None);
}

pub async fn the_state_survives_a_restart(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take(&*store, sample.found()).await.unwrap();
    for n in 0..20 {
        take(&*store, sample.send(&[&n.to_string()])).await.unwrap();
    }
    // Several entries in one commit write rows with the same key.
    let one = sample.send(&["21"]);
    let two = sample.send(&["22"]);
    append(&*store, vec![one.entry, two.entry]).await.unwrap();
    let writes = one.writes.into_iter().chain(two.writes).collect();
    let rows = one.rows.into_iter().chain(two.rows).collect();
    store.commit(two.checkpoint, writes, rows).await.unwrap();
    store.persist().await.unwrap();
    let store = backend.reopen(store).await;
    assert_eq!(store.checkpoint(), sample.checkpoint);
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<Write>>());
    let page = store.history(sample.conversation(), ALL_SEQS, 1 << 20).await.unwrap();
    assert_eq!(texts(page).len(), 22);
}

pub async fn the_identity_is_kept(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut identity = store.identity();
    assert_eq!(
        (identity.node_id, identity.raft_id, identity.cluster),
        (NodeId(1), RaftId(1), None)
    );
    assert_ne!(identity.incarnation, [0; 16]);
    identity.cluster = Some(rustchat_chat::ids::ClusterId([4; 16]));
    identity.generation = 3;
    identity.raft_id = RaftId(2001);
    store.save_identity(identity).await.unwrap();
    assert_eq!(backend.reopen(store).await.identity(), identity);
}
