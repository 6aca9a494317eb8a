//! Fills stores, copies one to another, and compares them.

use crate::record::Row;
use crate::samples::{ALL_SEQS, EAST, Sample, device, take, texts};
use crate::shards::filter_page;
use crate::{SnapshotPage, Store};
use rustchat_chat::ids::LogIndex;
use rustchat_chat::shards::Slots;
use rustchat_wire::peer::export::ExportKey;

pub(super) async fn filled(store: &dyn Store, sample: &mut Sample, from: u64, to: u64) {
    for n in from..to {
        let text = format!("message {n}");
        let texts = vec![text.as_str(); 1 + (n % 3) as usize];
        let step = match n {
            0 => sample.found(),
            2 => sample.link(),
            4 => sample.room(),
            n if n % 8 == 7 => sample.post(&[&format!("@bob {text}"), &text]),
            n if n > 2 && n % 4 == 3 => sample.tell(&texts),
            n if n > 4 && n % 4 == 1 => sample.answered(&text),
            _ => sample.send(&texts),
        };
        take(store, step).await.unwrap();
    }
}

/// Everything that `export` returns, in small pages.
pub(super) async fn exported(store: &dyn Store, mut after: Option<ExportKey>) -> Vec<Row> {
    let mut all = Vec::new();
    while let Some(SnapshotPage { rows, last }) =
        store.export(after, LogIndex::MAX, 300).await.unwrap()
    {
        assert!(Some(last) > after, "goes forward");
        after = Some(last);
        all.extend(rows);
    }
    all
}

/// Installs a snapshot with the history that the target lacks in these slots.
pub(super) async fn catch_up(
    source: &dyn Store,
    target: &dyn Store,
    sample: &Sample,
    slots: Slots,
) {
    let after = target.checkpoint().applied.map(|id| ExportKey::end_of(id.index));
    let rows = filter_page(source, slots, true, exported(source, after).await).await.unwrap();
    target.begin_import(false).await.unwrap();
    target.import(rows).await.unwrap();
    target.install(sample.checkpoint.clone(), sample.rows()).await.unwrap();
    target.purge(sample.checkpoint.applied.unwrap()).await.unwrap();
}

pub(super) async fn same(one: &dyn Store, two: &dyn Store, sample: &Sample) {
    assert_eq!(one.checkpoint(), two.checkpoint());
    assert_eq!(one.load().await.unwrap(), two.load().await.unwrap());
    assert_eq!(exported(one, None).await, exported(two, None).await);
    for conversation in [Some(sample.conversation()), sample.room_id()].into_iter().flatten() {
        let page = async |store: &dyn Store| {
            texts(store.history(conversation, ALL_SEQS, 1 << 20).await.unwrap())
        };
        assert_eq!(page(one).await, page(two).await);
    }
    for from in [1, sample.exported() / 2 + 1, sample.exported()] {
        let page = async |store: &dyn Store| store.exports(EAST, from, 1 << 20).await.unwrap();
        assert_eq!(page(one).await, page(two).await);
        assert!(sample.exported() == 0 || !page(one).await.is_empty());
    }
    let number = sample.state.sent(device(1), 0).map_or(0, |sent| sent.last_number);
    for number in 1..=number {
        let found = one.sent_index(device(1), 0, number).await.unwrap();
        assert!(found.is_some(), "number {number}");
        assert_eq!(found, two.sent_index(device(1), 0, number).await.unwrap());
    }
}
