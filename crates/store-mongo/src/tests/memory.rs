//! Short messages must not put more documents into memory than long ones.

use crate::batches::{DOCUMENTS, MessageBatches};
use crate::testing::Database;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::search::Pattern;
use rustchat_store::prelude::*;
use rustchat_store::record::Row;
use rustchat_store::samples::{Sample, SampleEntry, seqs, take_all, texts};
use rustchat_wire::history_filter::HistoryFilter;

const ROW: usize = 400;
const MESSAGES: usize = 12 * ROW;
const MOST: usize = DOCUMENTS + ROW;

fn short_messages(sample: &mut Sample) -> Vec<SampleEntry> {
    let mut entries = vec![sample.found()];
    entries.extend((0..MESSAGES / ROW).map(|_| sample.send(&["ok"; ROW])));
    entries
}

/// The seqs of the messages in each batch.
fn batch_seqs(rows: &[Row], backwards: bool) -> Vec<Vec<i64>> {
    let mut batches = MessageBatches::of(rows.iter(), None);
    std::iter::from_fn(|| if backwards { batches.next_back() } else { batches.next() }.unwrap())
        .map(|batch| batch.iter().map(|document| document.get_i64("seq").unwrap()).collect())
        .collect()
}

#[test]
fn rows_become_documents_in_limited_batches() {
    let entries = short_messages(&mut Sample::new());
    let rows: Vec<Row> = entries.into_iter().flat_map(|entry| entry.rows).collect();
    let mut expected: Vec<i64> = (1..).take(MESSAGES).collect();
    for backwards in [false, true] {
        let batches = batch_seqs(&rows, backwards);
        assert!(batches.iter().all(|batch| batch.len() <= MOST));
        assert_eq!(batches.concat(), expected);
        expected.reverse();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn pages_of_short_messages_are_limited_and_leave_none_out() {
    let database = Database::fresh();
    let mut sample = Sample::new();
    let store = database.open(NodeId(1)).await.unwrap();
    take_all(&store, short_messages(&mut sample)).await;
    store.persist().await.unwrap();

    let mut read = Vec::new();
    while read.len() < MESSAGES {
        let rest = seqs(read.len() as u64 + 1, u64::MAX);
        let page = texts(store.history(sample.conversation(), rest, 1 << 20).await.unwrap());
        assert!((1..=MOST).contains(&page.len()), "{} messages", page.len());
        read.extend(page.into_iter().map(|(seq, _)| seq));
    }
    assert_eq!(read, Vec::from_iter(1..=MESSAGES as u64));

    let filter = HistoryFilter::new(Pattern::new(&["ok".to_owned()]).unwrap(), None);
    let mut found = Vec::new();
    let mut rest = seqs(1, MESSAGES as u64);
    while !rest.is_empty() {
        let matches = store.find(sample.conversation(), rest, &filter, 1 << 20).await.unwrap();
        assert!((1..=MOST).contains(&matches.runs.len()), "{} matches", matches.runs.len());
        found.extend(matches.runs.iter().rev().map(|run| run.first_seq.0));
        rest.to = matches.from.previous();
    }
    assert_eq!(found, Vec::from_iter((1..=MESSAGES as u64).rev()));

    let mut exported = Vec::new();
    let mut after = None;
    while let Some(page) = store.export(after, LogIndex(99), 1 << 20).await.unwrap() {
        let seqs = batch_seqs(&page.rows, false).concat();
        assert!(seqs.len() <= MOST, "{} messages", seqs.len());
        exported.extend(seqs);
        after = Some(page.last);
    }
    assert_eq!(exported, Vec::from_iter((1..).take(MESSAGES)));
}
