//! No store keeps a row or a text of a message that retention has removed.

use super::Backend;
use super::compare::{catch_up, exported, filled};
use super::deletions::{check, with_an_unsequenced_secret};
use crate::memory::Memory;
use crate::record::Table;
use crate::samples::{ALL_SEQS, Sample, device, seqs, take, take_all, texts};
use crate::{Removals, Store, Sweeper};
use rustchat_chat::ids::NodeId;
use rustchat_chat::messages::Body;
use rustchat_chat::shards::Slots;
use rustchat_wire::peer::export::ExportKey;

pub(super) async fn sweep(store: &dyn Store, sample: &Sample) {
    assert!(Sweeper::default().sweep(store, &Removals::of(&sample.state)).await.unwrap());
}

pub(super) async fn history(store: &dyn Store, sample: &Sample) -> Vec<(u64, String)> {
    texts(store.history(sample.conversation(), ALL_SEQS, 1 << 20).await.unwrap())
}

/// Removes all messages but the last one, which shares its row with a removed one.
async fn cut_secrets(store: &dyn Store, sample: &mut Sample) {
    take(store, sample.send(&["a last secret", "kept"])).await.unwrap();
    let first = sample.conversation();
    take(store, sample.cut(|id, last| last - u64::from(id == first))).await.unwrap();
}

pub async fn removed_messages_are_gone(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take_all(&*store, sample.secrets()).await;
    cut_secrets(&*store, &mut sample).await;
    let pin = store.upkeep().pin().await;
    let all = exported(&*store, None).await;
    assert!(!Sweeper::default().sweep(&*store, &Removals::of(&sample.state)).await.unwrap());
    assert_eq!(exported(&*store, None).await, all, "a backup or snapshot is being made");
    drop(pin);
    sweep(&*store, &sample).await;
    assert!(store.reclaim().await.unwrap());
    let store = backend.reopen(store).await;
    check(&*store, &sample).await;
    assert_eq!(history(&*store, &sample).await, [(4, "deleted".into()), (5, "kept".into())]);
    let rows = exported(&*store, None).await;
    assert_eq!(rows.iter().filter(|row| row.table == Table::History).count(), 1);
    assert_eq!(store.sent_index(device(1), 0, 1).await.unwrap(), None);
    assert_eq!(store.edits(&[sample.message(1)]).await.unwrap(), []);
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<_>>());
}

pub async fn a_cut_arrives_with_a_snapshot(backend: &dyn Backend) {
    let source = Memory::new(NodeId(2));
    let target = backend.open().await;
    let mut sample = Sample::new();
    take_all(&source, sample.secrets()).await;
    take_all(&*target, Sample::new().secrets()).await;
    let after = ExportKey::end_of(target.checkpoint().applied.unwrap().index);
    filled(&source, &mut sample, 6, 9).await;
    cut_secrets(&source, &mut sample).await;
    sweep(&source, &sample).await;
    target.begin_import(false).await.unwrap();
    target.import(exported(&source, Some(after)).await).await.unwrap();
    target.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
    assert!(Sweeper::default().is_outdated(&*target));
    sweep(&*target, &sample).await;
    check(&*target, &sample).await;
    assert_eq!(exported(&*target, None).await, exported(&source, None).await);
}

pub async fn edits_of_a_removed_message_can_be_deleted(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take_all(&*store, sample.secrets()).await;
    let first = sample.conversation();
    take(&*store, sample.cut(|id, _| if id == first { 2 } else { 0 })).await.unwrap();
    sweep(&*store, &sample).await;
    assert!(history(&*store, &sample).await.contains(&(3, "a better secret".into())));
    take_all(&*store, sample.deletions()).await;
    assert!(history(&*store, &sample).await.contains(&(3, "deleted".into())));
}

pub async fn a_snapshot_clears_the_export_of_a_removed_message(backend: &dyn Backend) {
    let source = Memory::new(NodeId(2));
    let target = backend.open().await;
    let mut sample = with_an_unsequenced_secret(&source, &*target).await;
    cut_secrets(&source, &mut sample).await;
    sweep(&source, &sample).await;
    catch_up(&source, &*target, &sample, Slots::ALL).await;
    sweep(&*target, &sample).await;
    check(&*target, &sample).await;
}

/// One message was deleted before the cut; the other one shares its row with a kept message.
pub async fn a_late_edit_does_not_depend_on_the_sweep(backend: &dyn Backend) {
    let swept = backend.open().await;
    let unswept = Memory::new(NodeId(2));
    let mut sample = Sample::new();
    let mut steps = vec![sample.found(), sample.shard(Slots::ALL), sample.send(&["a"])];
    let deletion = Body::deletion(sample.message(1));
    steps.extend([
        sample.send_bodies(vec![deletion]),
        sample.send(&["b", "c"]),
        sample.cut(|_, _| 3),
    ]);
    take_all(&*swept, steps.clone()).await;
    take_all(&unswept, steps).await;
    sweep(&*swept, &sample).await;
    let edits = [1, 3].map(|number| Body::edit("late", sample.message(number)));
    let edits = sample.send_bodies(edits.into());
    for store in [&*swept, &unswept] {
        take(store, edits.clone()).await.unwrap();
        let page = store.history(sample.conversation(), seqs(5, 6), 1).await.unwrap();
        assert_eq!(texts(page), [(5, "late".into()), (6, "late".into())]);
    }
}
