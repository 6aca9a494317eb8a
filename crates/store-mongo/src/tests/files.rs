//! The documents of chunks, and what reading them costs.

use crate::fields::{CHUNK, FILES, MESSAGES, chunk_size};
use crate::testing::{Database, doc};
use mongodb::event::EventHandler;
use mongodb::event::command::CommandEvent;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_chat::limits::FILE_CHUNK;
use rustchat_store::prelude::*;
use rustchat_store::samples::{Sample, noise, seqs, take, take_all};
use rustchat_store::{Removals, StoreError, Sweeper};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const CHUNK_BYTES: usize = FILE_CHUNK as usize;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_read_transfers_hardly_more_chunks_than_it_returns() {
    let received = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&received);
    let handler = EventHandler::callback(move |event| {
        if let CommandEvent::Succeeded(event) = event {
            counter.fetch_add(event.reply.to_vec().unwrap().len(), Ordering::Relaxed);
        }
    });
    let database = Database::fresh();
    let store = database.open_with(|options| options.command_event_handler = Some(handler)).await;
    let store = store.unwrap();
    let mut sample = Sample::new();
    take_all(&store, vec![sample.found(), sample.send(&["text"; 150])]).await;
    take_all(&store, sample.send_file(&noise(1, 100 * CHUNK_BYTES), 1)).await;
    store.load().await.unwrap();
    let id = sample.shelf(151).id;
    received.store(0, Ordering::Relaxed);
    let chunks_received = || received.swap(0, Ordering::Relaxed) / CHUNK_BYTES;

    assert_eq!(store.history(id, seqs(5, 8), usize::MAX).await.unwrap().len(), 4);
    assert_eq!(chunks_received(), 4);
    assert_eq!(store.history(id, seqs(1, 100), 2 * CHUNK_BYTES).await.unwrap().len(), 2);
    assert_eq!(chunks_received(), 2);
    store.export(None, LogIndex::MAX, 4 * CHUNK_BYTES).await.unwrap().unwrap();
    assert!((4..=6).contains(&chunks_received()));
    assert!(store.flush.db.page(MESSAGES, doc! {}, 2000).await.unwrap().len() < 250);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn a_missing_chunk_is_damage_only_until_its_file_is_removed() {
    let database = Database::fresh();
    let store = database.open(NodeId(1)).await.unwrap();
    let mut sample = Sample::new();
    let data = noise(1, CHUNK_BYTES + 3);
    take(&store, sample.found()).await.unwrap();
    store.load().await.unwrap();
    assert!(!store.flush.db.collections().await.unwrap().contains(&FILES.to_owned()));
    take_all(&store, sample.send_file(&data, 9)).await;
    store.load().await.unwrap();
    let id = sample.shelf(1).id;
    let chunks = async || {
        store.flush.db.find(MESSAGES, doc! { "conversation": id.to_string() }).await.unwrap()
    };
    let last = chunks().await.pop().unwrap();
    assert_eq!(last.get_binary_generic(CHUNK).unwrap(), &data[CHUNK_BYTES..]);
    assert_eq!(chunk_size(&last), 3);
    assert!(["room", "to", "from", "data"].iter().all(|field| !last.contains_key(field)));

    database.edit(MESSAGES, doc! { "conversation": id.to_string(), "seq": 1 }, None).await;
    assert!(matches!(store.history(id, seqs(1, 2), 1).await, Err(StoreError::Damaged(_))));
    take(&store, sample.delete(1)).await.unwrap();
    store.load().await.unwrap();
    assert!(Sweeper::default().sweep(&store, &Removals::of(&sample.state)).await.unwrap());
    assert_eq!(chunks().await, []);
}
