//! Kills the store after every one of its writes. After a restart it must hold everything that it
//! acknowledged and reach the same final state.

use crate::Mongo;
use crate::testing::Database;
use parking_lot::Mutex;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_store::memory::Memory;
use rustchat_store::prelude::*;
use rustchat_store::record::{LogId, Row, Vote};
use rustchat_store::samples::{
    ALL_SEQS, EAST, Sample, SampleEntry, append, entry, take_all, texts,
};
use rustchat_store::{SnapshotPage, Store, StoreError};
use rustchat_wire::peer::export::ExportKey;

const VOTE: Vote = Vote { term: 2, node: RaftId(1), committed: true };
/// Number of entries before the snapshot, and in total.
const OWN: u64 = 8;
const ALL: u64 = 14;

/// The operations that a store goes through, and the peer that sends it the snapshot.
struct Scenario {
    /// The state after each entry.
    samples: Vec<Sample>,
    steps: Vec<Box<dyn Fn() -> rustchat_store::samples::SampleEntry + Send + Sync>>,
    peer: Memory,
}

/// The writes that a store acknowledged before it was killed.
#[derive(Default)]
struct Promised {
    vote: Option<Vote>,
    last: Option<LogId>,
}

impl Scenario {
    async fn new() -> Self {
        let mut sample = Sample::new();
        let peer = Memory::new(NodeId(2));
        sample.term = 2;
        let mut samples: Vec<Sample> = Vec::new();
        let mut steps: Vec<Box<dyn Fn() -> _ + Send + Sync>> = Vec::new();
        for index in 0..ALL {
            let before = Mutex::new(sample.clone());
            let make = move |sample: &mut Sample| match index {
                0 => sample.found(),
                1 => sample.link(),
                3 | 9 | 11 => sample.tell(&["told", "elsewhere"]),
                5 | 12 => sample.answered("from elsewhere"),
                6 => sample.room(),
                7 | 10 => sample.post(&["@bob look", "and you"]),
                n => sample.send(&vec![format!("message {n}").as_str(); 1 + (n % 3) as usize]),
            };
            rustchat_store::samples::take(&peer, make(&mut sample)).await.unwrap();
            steps.push(Box::new(move || make(&mut before.lock().clone())));
            samples.push(sample.clone());
        }
        Self { samples, steps, peer }
    }

    /// Runs the scenario from wherever the store is to its end.
    async fn run_to_end(
        &self,
        store: &dyn Store,
        promised: &Mutex<Promised>,
    ) -> Result<(), StoreError> {
        if store.vote() != Some(VOTE) {
            store.save_vote(VOTE).await?;
        }
        promised.lock().vote = Some(VOTE);
        self.write_log(store, promised).await?;
        let next = |store: &dyn Store| store.checkpoint().applied.map_or(0, |id| id.index.0 + 1);
        while next(store) < OWN {
            let step = self.steps[next(store) as usize]();
            store.commit(step.checkpoint, step.writes, step.rows).await?;
            if next(store).is_multiple_of(3) {
                store.persist().await?;
            }
        }
        store.persist().await?;
        let end = self.samples[ALL as usize - 1].clone();
        if store.checkpoint() != end.checkpoint {
            store.begin_import(false).await?;
            let mut after = Some(ExportKey::end_of(LogIndex(OWN - 1)));
            while let Some(SnapshotPage { rows, last }) =
                self.peer.export(after, LogIndex::MAX, 200).await?
            {
                store.import(rows).await?;
                after = Some(last);
            }
            store.install(end.checkpoint.clone(), end.rows()).await?;
        }
        store.purge(end.checkpoint.applied.unwrap()).await
    }

    /// Writes the log, after truncating the tail left by an older leader.
    async fn write_log(
        &self,
        store: &dyn Store,
        promised: &Mutex<Promised>,
    ) -> Result<(), StoreError> {
        if store.bounds().last.is_none() {
            append(store, (0..3).map(|index| entry(1, index)).collect()).await?;
        }
        let stale = store.bounds().last.is_some_and(|last| last.term == 1);
        if stale {
            store.truncate(LogIndex(0)).await?;
        }
        while store.bounds().last.map_or(0, |last| last.index.0 + 1) < OWN {
            let index = store.bounds().last.map_or(0, |last| last.index.0 + 1);
            append(store, vec![self.steps[index as usize]().entry]).await?;
            promised.lock().last = store.bounds().last;
        }
        Ok(())
    }

    /// Checks what must hold after every start.
    async fn check(&self, store: &dyn Store, promised: &Promised, at: u64) {
        if let Some(vote) = promised.vote {
            assert_eq!(store.vote(), Some(vote), "killed after {at} writes");
        }
        assert!(store.bounds().last >= promised.last, "killed after {at} writes: the log");
        let rows = match store.checkpoint().applied {
            Some(id) => {
                let sample = &self.samples[id.index.0 as usize];
                assert_eq!(store.checkpoint(), sample.checkpoint, "killed after {at} writes");
                sample.state.rows().collect()
            }
            None => Vec::new(),
        };
        assert_eq!(store.load().await.unwrap(), rows, "killed after {at} writes: the state");
        let expected = match store.checkpoint().applied {
            Some(id) => exported(&self.peer, id.index).await,
            None => Vec::new(),
        };
        let found = exported(store, LogIndex::MAX).await;
        assert_eq!(found, expected, "killed after {at} writes: the history");
        let exports = async |store: &dyn Store| store.exports(EAST, 1, 1 << 20).await.unwrap();
        let mut expected = exports(&self.peer).await;
        let upto = match store.checkpoint().applied {
            Some(id) => self.samples[id.index.0 as usize].exported(),
            None => 0,
        };
        expected.retain(|(first, _)| *first <= upto);
        assert_eq!(exports(store).await, expected, "killed after {at} writes: the exports");
    }
}

impl Scenario {
    /// Checks what must hold at the end of the scenario.
    async fn check_end(&self, store: &dyn Store, at: u64) {
        let last = self.samples.last().unwrap().checkpoint.applied;
        self.check(store, &Promised { vote: Some(VOTE), last }, at).await;
        let conversation = self.samples[0].conversation();
        let page = async |store: &dyn Store| {
            texts(store.history(conversation, ALL_SEQS, 1 << 20).await.unwrap())
        };
        assert_eq!(page(store).await, page(&self.peer).await, "killed after {at} writes");
    }
}

async fn exported(store: &dyn Store, upto: LogIndex) -> Vec<Row> {
    let mut all = Vec::new();
    let mut after = None;
    while let Some(SnapshotPage { rows, last }) = store.export(after, upto, 1 << 20).await.unwrap()
    {
        all.extend(rows);
        after = Some(last);
    }
    all
}

/// Runs the scenario until the store is killed after `at` writes, then again to its end. Returns
/// false if the scenario has fewer writes.
async fn killed_after(database: &Database, scenario: &Scenario, at: u64) -> bool {
    let promised = Mutex::new(Promised::default());
    let store: Mongo = database.open(NodeId(1)).await.unwrap();
    store.tap().kill_after(at);
    let was_killed = scenario.run_to_end(&store, &promised).await.is_err();
    store.tap().kill_after(0);
    drop(store);

    database.declare_free().await;
    let store = database.open(NodeId(1)).await.unwrap();
    let promised = promised.into_inner();
    scenario.check(&store, &promised, at).await;
    scenario.run_to_end(&store, &Mutex::default()).await.unwrap();
    scenario.check_end(&store, at).await;
    store.close().await.unwrap();
    was_killed
}

/// Calls `killed` for one kill point after the other, each on an empty database, until it returns
/// false. Returns the number of points.
async fn at_every_write(killed: impl AsyncFn(&Database, u64) -> bool) -> u64 {
    let database = Database::fresh();
    let mut at = 0;
    while killed(&database, at).await {
        database.clear().await;
        at += 1;
    }
    database.remove().await;
    at
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn killed_between_any_two_writes_it_comes_to_the_same_end() {
    let scenario = Scenario::new().await;
    let writes = at_every_write(async |database, at| killed_after(database, &scenario, at).await);
    let writes = writes.await;
    assert!(writes > 40, "the scenario has more writes than {writes}");
}

/// Applies the entries that the store has not applied yet.
async fn catch_up(store: &dyn Store, steps: Vec<SampleEntry>) -> Result<(), StoreError> {
    for step in steps {
        if store.bounds().last < Some(step.entry.id) {
            append(store, vec![step.entry]).await?;
        }
        if store.checkpoint().applied < step.checkpoint.applied {
            store.commit(step.checkpoint, step.writes, step.rows).await?;
        }
    }
    store.persist().await
}

/// Deletes messages until the store is killed after `at` writes, then restarts it and finishes.
/// Returns false if there are fewer writes.
async fn killed_while_deleting(database: &Database, at: u64) -> bool {
    let peer = Memory::new(NodeId(2));
    let mut sample = Sample::new();
    take_all(&peer, sample.secrets()).await;
    take_all(&peer, sample.clone().deletions()).await;
    let store = database.open(NodeId(1)).await.unwrap();
    catch_up(&store, Sample::new().secrets()).await.unwrap();
    store.tap().kill_after(at);
    let was_killed = catch_up(&store, sample.clone().deletions()).await.is_err();
    store.tap().kill_after(0);
    drop(store);

    database.declare_free().await;
    let store = database.open(NodeId(1)).await.unwrap();
    catch_up(&store, sample.deletions()).await.unwrap();
    let found = exported(&store, LogIndex::MAX).await;
    let expected = exported(&peer, LogIndex::MAX).await;
    assert_eq!(found, expected, "killed after {at} writes");
    store.close().await.unwrap();
    was_killed
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn killed_within_a_deletion_it_keeps_no_deleted_text() {
    let writes = at_every_write(killed_while_deleting).await;
    assert!(writes > 20, "there are more writes than {writes}");
}
