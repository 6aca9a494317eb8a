//! openraft's own storage test suite, on every store.

use super::cluster::{Backend, open};
use super::state_machine::TestMachine;
use crate::log_size::LogSize;
use crate::log_storage::LogStorage;
use crate::machine::{Committed, Machine};
use crate::state_machine::StateMachine;
use crate::stop::StopSignal;
use crate::timing::Timing;
use crate::type_config::{TypeConfig, index_after};
use async_trait::async_trait;
use bytes::Bytes;
use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};
use rustchat_chat::ids::{ClusterId, Format, NodeId};
use rustchat_store::{Store, StoreError};
use rustchat_wire::record::{Checkpoint, LogEntry, LogId, Row};
use std::sync::Arc;
use tempfile::TempDir;
use tokio::sync::oneshot;

/// A machine that appends every entry to the log of its store, durably, before it is applied.
struct LogFillingMachine {
    test_machine: TestMachine,
    store: Arc<dyn Store>,
}

impl LogFillingMachine {
    async fn fill(&self, upto: LogId) -> Result<(), StoreError> {
        let next = index_after(self.store.bounds().last);
        let entry = |index| LogEntry { id: LogId { index, ..upto }, payload: Bytes::new() };
        let entries: Vec<_> = next.through(upto.index).map(entry).collect();
        if entries.is_empty() {
            return Ok(());
        }
        let (sender, receiver) = oneshot::channel();
        self.store.append(entries, Box::new(move |done| drop(sender.send(done)))).await?;
        receiver.await.unwrap()
    }
}

#[async_trait]
impl Machine for LogFillingMachine {
    async fn apply(&mut self, entries: Vec<Committed>) -> Result<(), StoreError> {
        if let Some(last) = entries.last() {
            self.fill(last.id).await?;
        }
        self.test_machine.apply(entries).await
    }

    fn checkpoint(&self) -> Checkpoint {
        self.test_machine.checkpoint()
    }

    fn state_rows(&self) -> Vec<Row> {
        self.test_machine.state_rows()
    }

    async fn reload(&mut self) -> Result<(), StoreError> {
        self.test_machine.reload().await?;
        // After a snapshot openraft purges the log up to the state's position.
        match self.test_machine.checkpoint().applied {
            Some(applied) => self.store.purge(applied).await,
            None => Ok(()),
        }
    }

    fn founding_item(&self) -> Bytes {
        self.test_machine.founding_item()
    }

    fn format_item(&self, format: Format) -> Bytes {
        self.test_machine.format_item(format)
    }

    fn format(&self) -> Format {
        self.test_machine.format()
    }

    fn identity(&self) -> Option<(ClusterId, u64)> {
        self.test_machine.identity()
    }
}

struct FreshStores(Backend);

impl StoreBuilder<TypeConfig, LogStorage, StateMachine, TempDir> for FreshStores {
    async fn build(&self) -> Result<(TempDir, LogStorage, StateMachine), StorageError<TypeConfig>> {
        let dir = tempfile::tempdir().unwrap();
        let store = open(self.0, NodeId(1), &dir.path().join("data"));
        let stop = StopSignal::new();
        // The suite applies entries that it never appended, but a durable store waits until its log
        // holds them. So the state of a durable store gets a log of its own, which is filled first.
        let (state, machine) = match self.0 {
            Backend::Memory => {
                let machine: Box<dyn Machine> =
                    Box::new(TestMachine::load(Arc::clone(&store)).await);
                (Arc::clone(&store), machine)
            }
            _ => {
                let state = open(self.0, NodeId(1), &dir.path().join("state"));
                let test_machine = TestMachine::load(Arc::clone(&state)).await;
                let machine: Box<dyn Machine> =
                    Box::new(LogFillingMachine { test_machine, store: Arc::clone(&state) });
                (state, machine)
            }
        };
        let machine = StateMachine::new(machine, state, stop.clone());
        let log_size = Arc::new(LogSize::new(1 << 20, 0, store.bounds()));
        Ok((dir, LogStorage::new(store, log_size, stop, Timing::new("of_a_test")), machine))
    }
}

async fn passes(backend: Backend) {
    let passed = Suite::<TypeConfig, LogStorage, StateMachine, FreshStores, TempDir>::test_all(
        FreshStores(backend),
    );
    if let Err(error) = passed.await {
        panic!("{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn the_memory_store_passes_the_suite_of_openraft() {
    passes(Backend::Memory).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a MongoDB server: tests/all"]
async fn the_mongodb_store_passes_the_suite_of_openraft() {
    passes(Backend::Mongo).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn the_embedded_store_passes_the_suite_of_openraft() {
    passes(Backend::Embedded).await;
}
