//! No store returns the text of a deleted message.

use super::Backend;
use super::compare::{catch_up, exported, same};
use crate::memory::Memory;
use crate::samples::{ALL_SEQS, EAST, SECRET, Sample, seqs, take, take_all, texts};
use crate::{Store, keeps_deleted_text, reactions};
use rustchat_chat::ids::NodeId;
use rustchat_chat::links::chain_hash;
use rustchat_chat::messages::Body;
use rustchat_chat::shards::Slots;
use rustchat_wire::stored;

/// Checks that no text is left, and that the exports have the hashes that they had.
pub(super) async fn check(store: &dyn Store, sample: &Sample) {
    let has_secret = |value: &[u8]| value.windows(SECRET.len()).any(|w| w == SECRET.as_bytes());
    for row in exported(store, None).await {
        assert!(!has_secret(&row.value), "in {:?}", row.table);
    }
    assert!(!keeps_deleted_text(store, &exported(store, None).await).await.unwrap());
    let page = store.history(sample.conversation(), ALL_SEQS, 1 << 20).await.unwrap();
    assert!(!page.is_empty() && !page.iter().any(|(_, value)| has_secret(value)));
    let mut hash = [0; 32];
    for (_, value) in store.exports(EAST, 1, 1 << 20).await.unwrap() {
        assert!(!has_secret(&value));
        let (before, items) = stored::decode_exports(value).unwrap();
        assert_eq!(before, hash);
        hash = items.iter().fold(before, |hash, item| chain_hash(&hash, item));
    }
    assert_eq!(Some(hash), sample.state.links().next().map(|link| link.exported.hash));
}

pub async fn deleted_texts_are_gone(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take_all(&*store, sample.secrets()).await;
    store.persist().await.unwrap();
    take_all(&*store, sample.deletions()).await;
    check(&*store, &sample).await;
    let store = backend.reopen(store).await;
    check(&*store, &sample).await;
    let other = Memory::new(NodeId(2));
    let mut again = Sample::new();
    take_all(&other, again.secrets()).await;
    take_all(&other, again.deletions()).await;
    same(&other, &*store, &sample).await;
}

/// Two stores with [`Sample::secrets`]. In the second one, the last secret has no seq yet in its
/// room of the other cluster.
pub(super) async fn with_an_unsequenced_secret(source: &dyn Store, target: &dyn Store) -> Sample {
    let mut sample = Sample::new();
    let mut steps = sample.secrets();
    take_all(source, steps.clone()).await;
    steps.pop();
    take_all(target, steps).await;
    sample
}

pub async fn a_snapshot_clears_the_export_of_a_deleted_message(backend: &dyn Backend) {
    let source = Memory::new(NodeId(2));
    let target = backend.open().await;
    let mut sample = with_an_unsequenced_secret(&source, &*target).await;
    take_all(&source, sample.deletions()).await;
    catch_up(&source, &*target, &sample, Slots::ALL).await;
    check(&*target, &sample).await;
    same(&source, &*target, &sample).await;
}

/// Also after a snapshot, which brings no index rows.
pub async fn reactions_are_found_until_they_are_deleted(backend: &dyn Backend) {
    let source = Memory::new(NodeId(2));
    let store = backend.open().await;
    let mut sample = Sample::new();
    let mut steps = sample.secrets();
    let id = sample.message(1);
    let other = sample.message(2);
    steps.push(sample.send_bodies(vec![Body::reaction("first", id), Body::reaction("no", other)]));
    take_all(&source, steps).await;
    catch_up(&source, &*store, &sample, Slots::ALL).await;
    let mut bodies = vec![Body::text("between"); 70];
    bodies.extend([Body::reaction("undone", id), Body::reaction("last", id)]);
    take(&*store, sample.send_bodies(bodies)).await.unwrap();
    let conversation = sample.conversation();
    let found =
        async |from| reactions(&*store, conversation, seqs(from, u64::MAX), &[id]).await.unwrap();
    let before = found(1).await;
    let bodies: Vec<_> = before.iter().flat_map(|run| run.bodies.clone()).collect();
    assert_eq!(bodies, ["first", "undone", "last"].map(|text| Body::reaction(text, id)));
    take(&*store, sample.send_bodies(vec![Body::deletion(before[1].id(0))])).await.unwrap();
    assert_eq!(found(before[0].first_seq.0 + 1).await, before[2..]);
}

/// There are more edits than one answer of a database holds, and more deletions than messages.
pub async fn a_deletion_finds_every_edit(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take_all(&*store, sample.secrets()).await;
    let ids = [1, 2].map(|number| sample.message(number));
    let edits = ids.map(|id| vec![Body::edit(SECRET, id); 200]).concat();
    take_all(&*store, (0..6).map(|_| sample.send_bodies(edits.clone())).collect()).await;
    assert_eq!(store.edits(&ids).await.unwrap().len(), 2401);
    for _ in 0..3 {
        take(&*store, sample.send_bodies(ids.map(Body::deletion).into())).await.unwrap();
        take(&*store, sample.send_bodies(vec![Body::edit(SECRET, ids[1])])).await.unwrap();
    }
    let mut all = Vec::new();
    loop {
        let rest = seqs(all.len() as u64 + 1, u64::MAX);
        let page = texts(store.history(sample.conversation(), rest, usize::MAX).await.unwrap());
        if page.is_empty() {
            break;
        }
        all.extend(page);
    }
    assert_eq!(all.len(), 2412);
    assert_eq!(all.iter().find(|(_, text)| text != "deleted"), None);
}
