//! Exports to other clusters, as every store must keep them.

use super::Backend;
use crate::record::Row;
use crate::samples::{EAST, Sample, SampleEntry, append, take};
use crate::tables::is_small;
use bytes::Bytes;
use rustchat_chat::links::{ChainHash, Export, LinkNumber, chain_hash};
use rustchat_chat::rows::Write;
use rustchat_wire::stored;

/// Checks a page of exports against `expected`; returns the first position and length of each
/// value.
fn checked_page(page: &[(u64, Bytes)], expected: &[(ChainHash, Export)]) -> Vec<(u64, usize)> {
    let mut at = None;
    let mut values = Vec::new();
    for (first, value) in page {
        let (before, items) = stored::decode_exports(value.clone()).unwrap();
        let from = at.unwrap_or(*first as usize - 1);
        assert_eq!(*first as usize - 1, from, "no position is missing");
        assert_eq!(before, expected[from].0, "the hash before position {first}");
        let expected = expected[from..].iter().map(|(_, item)| item);
        assert!(items.iter().zip(expected).all(|(item, expected)| item == expected));
        values.push((*first, items.len()));
        at = Some(from + items.len());
    }
    values
}

/// All items that the steps export to the other cluster, each with the hash before it.
fn all_exports(steps: &[SampleEntry]) -> Vec<(ChainHash, Export)> {
    let mut all = Vec::new();
    let mut hash = ChainHash::default();
    for write in steps.iter().flat_map(|step| &step.writes) {
        let Write::Exports { link, first, items, .. } = write else { continue };
        assert_eq!((*link, *first), (EAST, all.len() as u64 + 1));
        for item in items {
            let before = hash;
            hash = chain_hash(&before, item);
            all.push((before, item.clone()));
        }
    }
    all
}

/// Steps of which three export to the other cluster (three positions, one, and a read marker), with
/// other entries between them.
fn exporting_entries(sample: &mut Sample) -> Vec<SampleEntry> {
    let mut steps = vec![sample.found(), sample.link(), sample.tell(&["1", "2", "3"])];
    steps.push(sample.send(&["to bob"]));
    steps.push(sample.tell(&["4"]));
    steps.push(sample.answered("and you"));
    steps.push(sample.send(&["to bob"]));
    steps
}

pub async fn exports_are_paged(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    let steps = exporting_entries(&mut sample);
    let all = all_exports(&steps);
    assert_eq!(all.len(), 5);
    assert_eq!(sample.exported(), 5);
    for step in steps {
        take(&*store, step).await.unwrap();
    }
    for flushed in [false, true] {
        if flushed {
            store.persist().await.unwrap();
        }
        let page = async |from, bytes| {
            checked_page(&store.exports(EAST, from, bytes).await.unwrap(), &all)
        };
        assert_eq!(page(1, 1 << 20).await, [(1, 3), (4, 1), (5, 1)]);
        assert_eq!(page(2, 1 << 20).await, [(1, 3), (4, 1), (5, 1)], "values are not cut");
        assert_eq!(page(3, 1 << 20).await, [(1, 3), (4, 1), (5, 1)]);
        assert_eq!(page(4, 1 << 20).await, [(4, 1), (5, 1)]);
        assert_eq!(page(5, 1 << 20).await, [(5, 1)]);
        assert_eq!(page(6, 1 << 20).await, [(5, 1)], "the last one, which ends before");
        assert_eq!(page(u64::MAX, 1 << 20).await, [(5, 1)]);
        assert_eq!(page(1, 1).await, [(1, 3)], "at least one value");
        assert_eq!(page(4, 1).await, [(4, 1)]);
        assert_eq!(page(0, 1 << 20).await, [], "there is no position 0");
        for nobody in [0, 2, u64::MAX] {
            assert_eq!(store.exports(LinkNumber(nobody), 1, 1 << 20).await.unwrap(), []);
        }
    }
    // Now part of the exports is flushed and part is not.
    let step = sample.tell(&["5", "6"]);
    take(&*store, step).await.unwrap();
    for from in [1, 3, 5, 6, 7] {
        let page = store.exports(EAST, from, 1 << 20).await.unwrap();
        assert_eq!(page.last().map(|(first, _)| *first), Some(6), "from {from}");
        let first = page.first().map(|(first, _)| *first);
        assert_eq!(first, Some([1, 1, 1, 1, 4, 5, 6, 6][from as usize]), "from {from}");
    }
}

/// Exports above the checkpoint are invisible wherever they are stored, and return with their
/// entry.
pub async fn exports_round_trip(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    let steps = exporting_entries(&mut sample);
    let all = all_exports(&steps);
    for step in steps {
        take(&*store, step).await.unwrap();
    }
    // Only in the log, and truncated there.
    let lost = sample.clone().tell(&["lost"]);
    let index = lost.entry.id.index;
    append(&*store, vec![lost.entry]).await.unwrap();
    store.truncate(index).await.unwrap();
    // From a snapshot that was never installed.
    let mut later = sample.clone();
    let brought = later.tell(&["brought", "too early"]);
    store.begin_import(false).await.unwrap();
    let is_history = |row: &&Row| !is_small(row.table);
    let rows = brought.rows.iter().filter(is_history).cloned().collect();
    store.import(rows).await.unwrap();
    let page = store.exports(EAST, 1, 1 << 20).await.unwrap();
    assert_eq!(
        checked_page(&page, &all),
        [(1, 3), (4, 1), (5, 1)],
        "invisible until it is installed"
    );
    let store = backend.reopen(store).await;
    store.begin_import(false).await.unwrap();
    let page = store.exports(EAST, 1, 1 << 20).await.unwrap();
    assert_eq!(checked_page(&page, &all), [(1, 3), (4, 1), (5, 1)]);
    assert_eq!(store.load().await.unwrap(), sample.state.rows().collect::<Vec<Write>>());
    take(&*store, brought).await.unwrap();
    store.persist().await.unwrap();
    let store = backend.reopen(store).await;
    let page = store.exports(EAST, 6, 1 << 20).await.unwrap();
    let (before, items) = stored::decode_exports(page[0].1.clone()).unwrap();
    assert_eq!((page.len(), page[0].0, items.len()), (1, 6, 2));
    let ends = items.iter().fold(before, |hash, item| chain_hash(&hash, item));
    assert_eq!(Some(ends), later.state.links().next().map(|link| link.exported.hash));
}
