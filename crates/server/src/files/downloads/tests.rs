//! Shared reads, turns and the cache, in simulated time.

use super::*;
use futures::future::{join_all, pending, ready};
use rustchat_chat::limits::FILE_PART;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::time::{advance, timeout};

const READ_TIME: Duration = Duration::from_millis(100);

struct Counted {
    downloads: Downloads,
    reads: Arc<AtomicUsize>,
}

fn key(number: u8) -> PartKey {
    PartKey::Own { shelf: ConversationId::of_shelf(1), first: Seq(number.into()), plan: 0 }
}

impl Counted {
    fn start() -> Self {
        let (downloads, task) = Downloads::start(CancellationToken::new());
        tokio::spawn(task);
        Self { downloads, reads: Arc::default() }
    }

    /// Returns whether the part was cached.
    async fn fetch(&self, number: u8) -> bool {
        let reads = Arc::clone(&self.reads);
        let read = async move {
            reads.fetch_add(1, Ordering::Relaxed);
            sleep_until(Instant::now() + READ_TIME).await;
            Ok(FilePart { info: None, data: vec![number; FILE_PART as usize].into() })
        };
        let fetched = self.downloads.fetch(key(number), read.boxed()).await.unwrap();
        assert_eq!(fetched.part.data[0], number);
        fetched.is_cached
    }

    fn reads(&self) -> usize {
        self.reads.load(Ordering::Relaxed)
    }
}

#[tokio::test(start_paused = true)]
async fn readers_share_one_read_also_if_the_first_one_stalls() {
    let parts = Counted::start();
    let mut stalled = Box::pin(parts.fetch(1));
    assert_eq!(stalled.as_mut().now_or_never(), None);
    assert_eq!(join_all((0..200).map(|_| parts.fetch(1))).await, [false; 200]);
    assert!(parts.fetch(1).await);
    assert_eq!(parts.reads(), 1);
    advance(CACHE_TIME).await;
    assert!(!parts.fetch(1).await);
}

#[tokio::test(start_paused = true)]
async fn different_parts_take_turns_and_the_oldest_leave_the_cache() {
    let parts = Counted::start();
    let mut all = join_all((0..200).map(|number| parts.fetch(number)));
    assert!(timeout(READ_TIME / 2, &mut all).await.is_err());
    assert_eq!(parts.reads(), READS);
    all.await;
    assert!(parts.fetch(199).await);
    assert!(!parts.fetch(0).await);
}

#[tokio::test(start_paused = true)]
async fn failures_and_descriptions_are_not_cached() {
    for result in [Err(Refusal::Unreachable.into()), Ok(FilePart::default())] {
        let parts = Counted::start();
        drop(parts.downloads.fetch(key(1), ready(result).boxed()).await);
        assert!(!parts.fetch(1).await);
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_cluster_fills_only_its_own_queue() {
    let parts = Counted::start();
    let fetch = |number: usize| {
        let key = PartKey::Linked(LinkNumber::default(), LinkAsk::Resolve(number.to_string()));
        timeout(READ_TIME, parts.downloads.fetch(key, pending().boxed()))
    };
    assert!(join_all((0..WAITING).map(fetch)).await.iter().all(Result::is_err));
    assert!(matches!(fetch(WAITING).await, Ok(Err(FileError::Refused(Refusal::Overloaded, _)))));
    timeout(CACHE_TIME, parts.fetch(1)).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_stopping_server_says_so_to_waiting_readers_and_to_new_ones() {
    let stop = CancellationToken::new();
    let (downloads, task) = Downloads::start(stop.clone());
    let task = tokio::spawn(task);
    let mut waiting = Box::pin(downloads.fetch(key(1), pending().boxed()));
    assert!(timeout(READ_TIME, waiting.as_mut()).await.is_err());
    stop.cancel();
    task.await.unwrap();
    for result in [waiting.await, downloads.fetch(key(2), pending().boxed()).await] {
        assert!(matches!(result, Err(FileError::Refused(Refusal::Stopping, _))));
    }
}
