//! Takes a store through a random life as server 1 of a cluster: its log and its snapshots, moving
//! slots, retention, crashes and late writes. After each recovery it must have what it promised,
//! and answer like a store in memory that has committed every entry and has never failed.

mod cluster;
mod reads;
mod steps;

use crate::memory::Memory;
use crate::record::{LogId, Vote};
use crate::{Store, StoreError};
use async_trait::async_trait;
use cluster::Cluster;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use std::io::Write as _;
use std::sync::Arc;
use steps::Step;

const STEPS: usize = 50;
/// A store that fails so often in a row does not recover.
const RECOVERIES: usize = 30;

/// A kind of store, and the faults that it can have. It begins without data.
#[async_trait(?Send)]
pub trait Rig {
    /// Starts a process.
    async fn open(&mut self) -> Arc<dyn Store>;

    /// Ends the process, which has not closed its store. `store` is the caller's last reference.
    async fn crash(&mut self, store: Arc<dyn Store>, rng: &mut StdRng);

    /// Makes the store fail with [`StoreError::Unavailable`] after so many more of its own writes.
    /// Returns false if it can only be ended between two calls.
    fn fail_after(&mut self, _writes: u64) -> bool {
        false
    }

    /// The store has just promised that its state is durable.
    fn synced(&mut self) {}

    /// Lets writes arrive late or again, now or from now on. Returns false if that cannot happen.
    fn disturb(&mut self, _rng: &mut StdRng) -> bool {
        false
    }

    /// Ends all faults.
    fn calm(&mut self) {}

    /// Finds one of these texts in the raw data of the store, which is open and was scrubbed.
    async fn find_text(&mut self, texts: Vec<String>) -> Option<String>;
}

#[async_trait(?Send)]
impl Rig for Arc<Memory> {
    async fn open(&mut self) -> Arc<dyn Store> {
        *self = Self::new(Memory::reopen(self));
        Self::clone(self)
    }

    async fn crash(&mut self, _: Arc<dyn Store>, rng: &mut StdRng) {
        *self = Self::new(Memory::crash(self, rng));
    }

    async fn find_text(&mut self, texts: Vec<String>) -> Option<String> {
        texts.into_iter().find(|text| self.contains_bytes(text.as_bytes()))
    }
}

/// Runs one life. A failure panics, and prints the steps before it.
pub async fn live(rig: &mut dyn Rig, rng: &mut StdRng) {
    run(rig, rng, false).await;
}

/// Like [`live`], and many of the messages have files.
pub async fn live_with_files(rig: &mut dyn Rig, rng: &mut StdRng) {
    run(rig, rng, true).await;
}

async fn run(rig: &mut dyn Rig, rng: &mut StdRng, has_files: bool) {
    // Each life leaves out some steps, so that the others meet more often.
    let weights = Step::ALL.map(|(step, weight)| (step, weight * rng.random_range(0..4)));
    let crash_rate = rng.random_range(0.05..0.4);
    let mut server = Server {
        cluster: Cluster::new(rng, has_files).await,
        store: Some(rig.open().await),
        rig,
        rng,
        promised: Promised::default(),
        calls_left: None,
        is_disturbed: false,
        timeline: Vec::new(),
    };
    server.rig.synced();
    let mut step = Step::Talk;
    for _ in 0..STEPS {
        server.maybe_doom(crash_rate);
        let any = weights.choose_weighted(server.rng, |(_, weight)| *weight);
        step = match step.sequels().choose(server.rng) {
            Some(sequel) if server.rng.random_bool(0.8) => *sequel,
            _ => any.map_or(Step::Talk, |(step, _)| *step),
        };
        let result = server.take(step).await;
        server.recover_if_failed(result, crash_rate).await;
    }
    server.calls_left = None;
    server.rig.calm();
    let result = server.take(Step::Restart).await;
    server.recover_if_failed(result, 0.0).await;
    server.finish().await.unwrap();
}

/// The store under test, and what a server would do with it.
struct Server<'a> {
    rig: &'a mut dyn Rig,
    rng: &'a mut StdRng,
    cluster: Cluster,
    /// `None` while the process is down.
    store: Option<Arc<dyn Store>>,
    promised: Promised,
    /// The process ends at or soon after this many more calls that write.
    calls_left: Option<u32>,
    /// Late writes may have restored rows.
    is_disturbed: bool,
    timeline: Vec<String>,
}

/// The writes that the store has acknowledged, and must have after a crash.
#[derive(Debug, Default)]
struct Promised {
    vote: Option<Vote>,
    /// The last entry of the log that the cluster has committed.
    last: Option<LogId>,
    purged: Option<LogId>,
    applied: Option<LogId>,
    /// False once the entries that the cluster has not committed were truncated.
    may_have_conflicts: bool,
}

impl Server<'_> {
    fn store(&self) -> Arc<dyn Store> {
        self.store.clone().unwrap()
    }

    fn note(&mut self, line: String) {
        self.timeline.append(&mut self.cluster.timeline);
        self.timeline.push(line);
    }

    fn maybe_doom(&mut self, rate: f64) {
        if self.calls_left.is_none() && self.rng.random_bool(rate) {
            self.calls_left = Some(self.rng.random_range(0..5));
        }
    }

    /// Precedes each call that writes. Fails if the process ends here.
    fn survive(&mut self) -> Result<(), StoreError> {
        let Some(left) = self.calls_left else { return Ok(()) };
        self.calls_left = left.checked_sub(1);
        if left > 0 {
            return Ok(());
        }
        let most = *[3, 3, 8, 30].choose(self.rng).unwrap();
        let writes = self.rng.random_range(0..=most);
        if self.rig.fail_after(writes) {
            self.note(format!("  the process will end after {writes} writes"));
            return Ok(());
        }
        Err(StoreError::Unavailable("the process ends".into()))
    }

    /// The store has promised that its state is durable up to `applied`.
    fn synced(&mut self, applied: Option<LogId>) {
        self.promised.applied = self.promised.applied.max(applied);
        self.rig.synced();
    }

    async fn recover_if_failed(&mut self, mut result: Result<(), StoreError>, crash_rate: f64) {
        for _ in 0..RECOVERIES {
            let Err(error) = result else { return };
            assert!(matches!(error, StoreError::Unavailable(_)), "{error}");
            self.note(format!("crash: {error}"));
            self.rig.crash(self.store.take().unwrap(), self.rng).await;
            for _ in 0..self.rng.random_range(0..4) {
                self.cluster.meanwhile(self.rng).await;
            }
            self.maybe_doom(crash_rate);
            result = self.recover().await;
        }
        result.unwrap();
    }

    async fn recover(&mut self) -> Result<(), StoreError> {
        self.start().await?;
        self.catch_up().await?;
        self.compare().await
    }

    /// Opens the store, and checks it against its promises.
    async fn start(&mut self) -> Result<(), StoreError> {
        self.store = Some(self.rig.open().await);
        self.rig.synced();
        let store = self.store();
        let applied = store.checkpoint().applied;
        self.note(format!("started: applied {applied:?}, {:?}", store.bounds()));
        reads::promises_are_kept(&*store, &self.cluster, &self.promised).await?;
        // As Raft does, if the process has ended between installing a snapshot and purging the log.
        if let Some(applied) = applied.filter(|id| store.bounds().last < Some(*id)) {
            store.purge(applied).await?;
        }
        self.compare().await
    }

    async fn compare(&mut self) -> Result<(), StoreError> {
        self.note("compare".into());
        reads::compare(&*self.store(), &self.cluster, self.is_disturbed, self.rng).await
    }

    /// Without faults, the store ends with exactly its rows, and with no other text.
    async fn finish(&mut self) -> Result<(), StoreError> {
        self.catch_up().await?;
        self.is_disturbed = false;
        self.take(Step::Tidy).await?;
        let store = self.store();
        assert!(store.scrub().await?);
        let found = self.rig.find_text(self.cluster.gone_texts().await).await;
        assert_eq!(found, None, "a text that was deleted or removed");
        self.compare().await?;
        store.close().await
    }
}

impl Drop for Server<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.note("failed\n".into());
            drop(std::io::stderr().write_all(self.timeline.join("\n").as_bytes()));
        }
    }
}
