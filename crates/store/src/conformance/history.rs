//! Pages of history and the send index, which every store must answer alike.

use super::Backend;
use crate::samples::{Sample, device, seqs, take, texts};
use rustchat_chat::ids::ConversationId;

pub async fn history_comes_in_pages(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take(&*store, sample.found()).await.unwrap();
    for texts in [&["1"][..], &["2", "3", "4"], &["5", "6"]] {
        take(&*store, sample.send(texts)).await.unwrap();
    }
    let conversation = sample.conversation();
    let page = async |from, to, bytes| {
        let page = store.history(conversation, seqs(from, to), bytes).await.unwrap();
        texts(page).into_iter().map(|(seq, _)| seq).collect::<Vec<_>>()
    };
    assert_eq!(page(1, 6, 1 << 20).await, [1, 2, 3, 4, 5, 6]);
    assert_eq!(page(3, 3, 1 << 20).await, [2, 3, 4], "runs are not cut");
    assert_eq!(page(4, 5, 1 << 20).await, [2, 3, 4, 5, 6]);
    assert_eq!(page(5, 100, 1 << 20).await, [5, 6]);
    assert_eq!(page(1, 6, 1).await, [1], "at least one value");
    assert_eq!(page(2, 6, 1).await, [2, 3, 4]);
    assert_eq!(page(7, 100, 1 << 20).await, [0; 0]);
    assert_eq!(page(5, 4, 1 << 20).await, [0; 0]);
    let nobody = store.history(ConversationId(9), seqs(1, 9), 1 << 20).await.unwrap();
    assert_eq!(nobody, []);
}

pub async fn messages_are_found_by_their_number(backend: &dyn Backend) {
    let store = backend.open().await;
    let mut sample = Sample::new();
    take(&*store, sample.found()).await.unwrap();
    take(&*store, sample.send(&["1", "2", "3"])).await.unwrap();
    take(&*store, sample.send(&["4"])).await.unwrap();
    for number in 1..5 {
        let found = store.sent_index(device(1), 0, number).await.unwrap().unwrap();
        assert!((found.first_number..=found.last_number).contains(&number));
        assert_eq!(found.first_seq.0 - found.first_number, 0);
        assert_eq!(found.conversation, sample.conversation());
    }
    assert_eq!(store.sent_index(device(1), 0, 5).await.unwrap(), None);
    assert_eq!(store.sent_index(device(1), 1, 1).await.unwrap(), None);
    assert_eq!(store.sent_index(device(2), 0, 1).await.unwrap(), None);
}
