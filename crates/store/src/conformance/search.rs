//! Searches, which every store must answer alike.

use super::Backend;
use crate::samples::{Sample, seqs, take, take_all};
use crate::{Store, with_last_texts};
use rustchat_chat::ids::{ClusterId, ConversationId, SeqRange, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::search::Pattern;
use rustchat_wire::history_filter::HistoryFilter;
use rustchat_wire::stored;

/// Looks for the messages with these words, of alice (1), bob (2) or everybody.
pub(super) fn word_filter(words: &str, sender: Option<u64>) -> HistoryFilter {
    let words: Vec<String> = words.split_whitespace().map(str::to_owned).collect();
    let user = |number| UserId { cluster: ClusterId([1; 16]), number };
    HistoryFilter::new(Pattern::new(&words).unwrap(), sender.map(user))
}

/// All runs with these seqs. A page may end early.
async fn history(store: &dyn Store, id: ConversationId, range: SeqRange) -> Vec<Run> {
    let SeqRange { from, to } = range;
    let mut runs = Vec::new();
    let mut next = from;
    while next <= to {
        let page = store.history(id, SeqRange::new(next, to), 1 << 20).await.unwrap();
        runs.extend(page.into_iter().flat_map(|(_, value)| stored::decode_runs(value).unwrap().0));
        match runs.last().map(Run::last_seq) {
            Some(last) if last >= next => next = last + 1,
            _ => break,
        }
    }
    runs
}

pub async fn messages_are_found_by_their_words(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take(&*store, sample.found()).await.unwrap();
    let conversation = sample.conversation();
    let sent = [
        &["The disk is full"][..],
        &["Disk 2?", "no", r"(a|b).*\d"],
        &["his RÉSUMÉ: disk"],
        &["ディスク", "disco"],
    ];
    let check = async |store: &dyn Store, when: &str| {
        for (words, (from, to), expected) in [
            ("disk", (1, 7), &[1, 2, 5][..]),
            ("FULL disk", (1, 7), &[1]),
            ("resume", (1, 7), &[5]),
            ("ディス", (1, 7), &[6]),
            (r"(A|B).*\D", (1, 7), &[4]),
            ("dis", (2, 6), &[2, 5]),
            ("", (3, 5), &[3, 4, 5]),
            ("databases", (1, 7), &[]),
            ("disk", (8, 9), &[]),
        ] {
            let all = word_filter(words, Some(1));
            let none = word_filter(words, Some(2));
            let found = store.find(conversation, seqs(from, to), &all, 1 << 20).await.unwrap();
            let matched: Vec<_> = found.runs.iter().map(|run| run.first_seq.0).collect();
            assert_eq!((&matched[..], found.from.0), (expected, from), "{words} {when}");
            let runs = history(store, conversation, seqs(from, to)).await;
            let same = runs.into_iter().flat_map(|run| all.matches(run, &mut String::new()));
            let same = same.filter(|run| (from..=to).contains(&run.first_seq.0));
            assert_eq!(found.runs, same.collect::<Vec<Run>>(), "{words} {when}");
            let found = store.find(conversation, seqs(from, to), &none, 1 << 20).await.unwrap();
            assert_eq!(found.runs, [], "{words} {when}");
        }
        let some = store
            .find(conversation, seqs(3, 6), &word_filter("disk", None), 1 << 20)
            .await
            .unwrap();
        assert_eq!(some.at_ms, 1002, "{when}");
        // If `max_bytes` is too small for two matches, newer messages are searched first.
        let mut to = 7;
        let mut found = Vec::new();
        while to > 0 {
            let page =
                store.find(conversation, seqs(1, to), &word_filter("disk", None), 1).await.unwrap();
            assert!((1..=to).contains(&page.from.0), "{when}");
            assert!(page.runs.len() <= 1, "{when}");
            found.extend(page.runs.iter().map(|run| run.first_seq.0));
            to = page.from.0 - 1;
        }
        assert_eq!(found, [5, 2, 1], "{when}");
    };
    for (at, texts) in sent.into_iter().enumerate() {
        take(&*store, sample.send(texts)).await.unwrap();
        if at == 1 {
            store.persist().await.unwrap();
        }
    }
    check(&*store, "partly in memory").await;
    store.persist().await.unwrap();
    check(&*store, "written").await;
    let store = backend.reopen(store).await;
    check(&*store, "after a restart").await;
}

pub async fn edited_messages_are_found_by_their_last_texts(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    let conversation = sample.conversation();
    let found = async |store: &dyn Store, words: &str| {
        let word_filter = word_filter(words, None);
        let found = store.find(conversation, seqs(1, 9), &word_filter, 1 << 20).await.unwrap();
        let found = with_last_texts(store, found.runs, &word_filter).await.unwrap();
        let text = |run: &Run| String::from_utf8(run.bodies[0].data().to_vec()).unwrap();
        found.iter().map(|run| (run.first_seq.0, text(run))).collect::<Vec<_>>()
    };
    take_all(&*store, sample.secrets()).await;
    for words in ["better", "secret"] {
        assert_eq!(found(&*store, words).await, [(1, "a better secret".to_owned())]);
    }
    take_all(&*store, sample.deletions()).await;
    assert_eq!(found(&*store, "secret").await, []);
    let store = backend.reopen(store).await;
    assert_eq!(found(&*store, "").await, [(2, "hello".to_owned())]);
}
