//! Benchmarks of the embedded store: appends to its log, commits of applied entries, and pages of
//! history. `cargo bench --bench store`

#![expect(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a benchmark that fails may panic, and has no users"
)]

#[expect(dead_code, reason = "each benchmark uses a part of it")]
mod workload;

use bytes::Bytes;
use criterion::{Bencher, Criterion, SamplingMode, Throughput};
use rustchat_chat::ids::{ConversationId, Seq, SeqRange};
use rustchat_chat::limits;
use rustchat_store::Store;
use rustchat_store::record::LogEntry;
use rustchat_wire::client::{self, Page};
use rustchat_wire::stored;
use std::hint::black_box;
use std::time::{Duration, Instant};
use workload::{MESSAGES, SIZE, Step, Workload, append, opened, runtime};

/// Messages in a page when a user scrolls back.
const PAGE: u64 = 50;
/// Entries in the history that is read.
const HISTORY: usize = 400;
/// Concurrent senders.
const SENDERS: usize = 8;

/// Appends entries of 512 messages. Either each entry is synced before the next one, or only the
/// last one is waited for: then entries that arrive during a sync share the next one, as under
/// load.
fn appends(criterion: &mut Criterion) {
    let runtime = runtime();
    let mut group = criterion.benchmark_group("store/append");
    group.throughput(Throughput::Bytes((MESSAGES * SIZE) as u64));
    group.sampling_mode(SamplingMode::Flat).sample_size(20);
    group.measurement_time(Duration::from_secs(3));
    for (name, each) in [("each_synced", true), ("synced_behind", false)] {
        let (_dir, store) = opened();
        let (mut workload, founding) = Workload::founded(SENDERS);
        runtime.block_on(append(store.as_ref(), vec![founding.entry()]));
        let mut appended = |times: u64| {
            let entries: Vec<_> = (0..times).map(|_| workload.next_step().entry()).collect();
            let last = entries.last().map(|entry| entry.id);
            let begin = Instant::now();
            runtime.block_on(write(store.as_ref(), entries, each));
            let took = begin.elapsed();
            assert_eq!(store.bounds().last, last);
            took
        };
        group.bench_function(name, |bencher: &mut Bencher<'_>| {
            bencher.iter_custom(&mut appended);
        });
        runtime.block_on(store.close()).unwrap();
    }
    group.finish();
}

/// Appends entries one by one, and waits for each of them or for the last one.
async fn write(store: &dyn Store, entries: Vec<LogEntry>, each: bool) {
    let mut entries = entries.into_iter().peekable();
    while let Some(entry) = entries.next() {
        if each || entries.peek().is_none() {
            append(store, vec![entry]).await;
        } else {
            store.append(vec![entry], Box::new(|result| result.unwrap())).await.unwrap();
        }
    }
}

/// Commits the rows of applied entries, each entry in one transaction.
fn commits(criterion: &mut Criterion) {
    let runtime = runtime();
    let (_dir, store) = opened();
    let (mut workload, founding) = Workload::founded(SENDERS);
    runtime.block_on(commit(store.as_ref(), vec![founding]));
    let mut group = criterion.benchmark_group("store/commit");
    group.throughput(Throughput::Elements(MESSAGES as u64));
    group.sampling_mode(SamplingMode::Flat).sample_size(20);
    group.measurement_time(Duration::from_secs(3));
    group.bench_function(format!("rows_of_{MESSAGES}"), |bencher| {
        bencher.iter_custom(|times| {
            let steps = (0..times).map(|_| workload.next_step()).collect();
            runtime.block_on(commit(store.as_ref(), steps))
        });
    });
    group.finish();
    runtime.block_on(store.close()).unwrap();
}

/// Appends the steps' entries to the log, then commits the steps. Returns how long the commits
/// took.
async fn commit(store: &dyn Store, steps: Vec<Step>) -> Duration {
    append(store, steps.iter().map(Step::entry).collect()).await;
    let begin = Instant::now();
    for step in steps {
        store.commit(step.checkpoint, step.applied.writes, step.rows).await.unwrap();
    }
    begin.elapsed()
}

/// Reads a page of history, from the disk to the frame for the client.
fn pages(criterion: &mut Criterion) {
    let runtime = runtime();
    let (_dir, store) = opened();
    let (mut workload, founding) = Workload::founded(SENDERS);
    let steps: Vec<_> = std::iter::once(founding)
        .chain(std::iter::repeat_with(|| workload.next_step()).take(HISTORY))
        .collect();
    let value = steps.last().and_then(|step| step.history().next()).unwrap().clone();
    let newest = newest(value);
    runtime.block_on(async {
        commit(store.as_ref(), steps).await;
        store.persist().await.unwrap();
    });
    let (conversation, last) = newest;
    let mut from = 1;
    let mut group = criterion.benchmark_group("store/history");
    group.throughput(Throughput::Elements(PAGE));
    group.bench_function(format!("page_of_{PAGE}"), |bencher| {
        bencher.iter(|| {
            // Pages that are far apart, over the whole history.
            from = (from + 7919) % (last.0 - PAGE) + 1;
            let page = Page { request: 1, conversation, from: Seq(from), to: Seq(from + PAGE - 1) };
            let read =
                store.history(conversation, SeqRange::new(page.from, page.to), limits::PAGE_BYTES);
            let values = runtime.block_on(read).unwrap();
            black_box(client::encode_history(page, &values).unwrap())
        });
    });
    group.finish();
    runtime.block_on(store.close()).unwrap();
}

/// The conversation of a value of history, and the seq of its last message.
fn newest(value: Bytes) -> (ConversationId, Seq) {
    let (runs, _) = stored::decode_runs(value).unwrap();
    let run = runs.last().expect("a value has messages");
    (run.conversation, run.last_seq())
}

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    appends(&mut criterion);
    commits(&mut criterion);
    pages(&mut criterion);
    criterion.final_summary();
}
