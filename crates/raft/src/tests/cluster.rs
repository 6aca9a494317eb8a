//! Clusters of nodes in one process, over real loopback sockets.

use super::database;
use super::state_machine::{TestMachine, applied_texts};
use crate::Node;
use crate::config::RaftConfig;
use crate::node_status::NodeStatus;
use bytes::Bytes;
use rustchat_chat::ids::{Format, LogIndex, NodeId};
use rustchat_store::memory::Memory;
use rustchat_store::{Store, embedded};
use rustchat_wire::code::Role;
use rustchat_wire::message::ServerAddress;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// Deadline for everything that must happen.
pub(super) const DEADLINE: Duration = Duration::from_secs(10);
const PORT: u16 = 17_301;
/// Poll interval for conditions.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A loopback network that no other test of this or another process uses.
fn network() -> [u8; 2] {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let n = std::process::id().wrapping_mul(61) + NEXT.fetch_add(1, Ordering::Relaxed);
    [1 + (n / 250 % 90) as u8, (1 + n % 250) as u8]
}

/// The kind of store that the nodes of a cluster use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Backend {
    Memory,
    Embedded,
    Mongo,
}

/// Turns each case into one test per backend.
macro_rules! on_every_backend {
    ($($case:ident),* $(,)?) => {
        mod memory {
            $(#[tokio::test(flavor = "multi_thread")] async fn $case() {
                super::$case(super::Backend::Memory).await
            })*
        }
        mod embedded {
            $(#[tokio::test(flavor = "multi_thread")] async fn $case() {
                super::$case(super::Backend::Embedded).await
            })*
        }
        mod mongodb {
            $(#[tokio::test(flavor = "multi_thread")]
            #[ignore = "needs a MongoDB server: tests/all"]
            async fn $case() { super::$case(super::Backend::Mongo).await })*
        }
    };
}
pub(super) use on_every_backend;

/// Opens a store: an embedded one in `dir`, a MongoDB one in a database that is named after `dir`.
pub(super) fn open(backend: Backend, node_id: NodeId, dir: &Path) -> Arc<dyn Store> {
    match backend {
        Backend::Memory => Arc::new(Memory::new(node_id)),
        Backend::Embedded => Arc::new(embedded::open(dir, node_id, None).unwrap()),
        Backend::Mongo => database::open(node_id, dir),
    }
}

fn copy_all(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_all(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), target).unwrap();
        }
    }
}

pub(super) struct Cluster {
    pub backend: Backend,
    pub configs: Vec<ServerAddress>,
    pub dir: tempfile::TempDir,
    pub stores: BTreeMap<NodeId, Arc<dyn Store>>,
    pub nodes: BTreeMap<NodeId, (Node, CancellationToken)>,
    pub snapshot_log_bytes: u64,
}

impl Cluster {
    pub(super) fn new(backend: Backend, n: u32) -> Self {
        let filter = tracing_subscriber::EnvFilter::from_default_env();
        let log = tracing_subscriber::fmt().with_env_filter(filter).with_test_writer();
        drop(log.try_init());
        let dir = tempfile::tempdir().unwrap();
        let [a, b] = network();
        let node = |node_id| ServerAddress {
            node_id,
            host: format!("127.{a}.{b}.{node_id}"),
            peer: PORT,
            client: 1,
        };
        let path = |node_id: NodeId| dir.path().join(node_id.to_string());
        let store = |node_id| (node_id, open(backend, node_id, &path(node_id)));
        Self {
            backend,
            configs: (1..=n).map(NodeId).map(node).collect(),
            stores: (1..=n).map(NodeId).map(store).collect(),
            dir,
            nodes: BTreeMap::new(),
            snapshot_log_bytes: 64 << 20,
        }
    }

    fn path(&self, node_id: NodeId) -> PathBuf {
        self.dir.path().join(node_id.to_string())
    }

    /// Replaces a node's store with an empty one.
    pub(super) async fn empty(&mut self, node_id: NodeId) {
        self.stores[&node_id].close().await.unwrap();
        self.stores.remove(&node_id);
        match self.backend {
            Backend::Memory => {}
            Backend::Embedded => std::fs::remove_dir_all(self.path(node_id)).unwrap(),
            Backend::Mongo => database::remove(node_id, &self.path(node_id)).await,
        }
        self.stores.insert(node_id, open(self.backend, node_id, &self.path(node_id)));
    }

    /// Stops a node and copies its data directory.
    pub(super) async fn keep_a_copy(&mut self, node_id: NodeId) {
        self.kill(node_id).await;
        self.swap(node_id, copy_all).await;
    }

    /// Replaces a stopped node's data directory with the copy.
    pub(super) async fn go_back_to_the_copy(&mut self, node_id: NodeId) {
        self.swap(node_id, |path, copy| {
            std::fs::remove_dir_all(path).unwrap();
            copy_all(copy, path);
        })
        .await;
    }

    async fn swap(&mut self, node_id: NodeId, act: impl FnOnce(&Path, &Path)) {
        self.stores.remove(&node_id).unwrap().close().await.unwrap();
        act(&self.path(node_id), &self.dir.path().join(format!("{node_id}.copy")));
        self.stores.insert(node_id, open(self.backend, node_id, &self.path(node_id)));
    }

    pub(super) async fn start(&mut self, node_id: NodeId) {
        self.start_with(node_id, false).await;
    }

    pub(super) fn config(&self, node_id: NodeId, rejoin: bool) -> RaftConfig {
        let store = &self.stores[&node_id];
        let own = self.configs.iter().find(|s| s.node_id == node_id).unwrap();
        RaftConfig {
            cluster_name: "west".into(),
            cluster: None,
            node_id,
            nodes: self.configs.clone(),
            listen: format!("{}:{}", own.host, own.peer).parse().unwrap(),
            peers: None,
            incarnation: store.identity().incarnation,
            raft_id: store.identity().raft_id,
            rejoin,
            snapshot_log_bytes: self.snapshot_log_bytes,
            preferred_leader: false,
            draining: false,
            dir: None,
            founders: Default::default(),
            doubted: false,
            resumes: false,
            format: Format::FIRST,
        }
    }

    pub(super) async fn start_with(&mut self, node_id: NodeId, rejoin: bool) {
        self.start_as(self.config(node_id, rejoin)).await;
    }

    pub(super) async fn start_as(&mut self, config: RaftConfig) {
        let machine = TestMachine::load(Arc::clone(self.store(config.node_id))).await;
        self.start_machine(config, machine);
    }

    pub(super) fn start_machine(&mut self, config: RaftConfig, machine: TestMachine) {
        let node_id = config.node_id;
        let store = Arc::clone(&self.stores[&node_id]);
        let token = CancellationToken::new();
        let node = Node::start(config, store, Box::new(machine), token.clone()).unwrap();
        self.nodes.insert(node_id, (node, token));
    }

    pub(super) async fn started(backend: Backend, n: u32) -> Self {
        let mut cluster = Self::new(backend, n);
        for node_id in (1..=n).map(NodeId) {
            cluster.start(node_id).await;
        }
        cluster
    }

    pub(super) fn node(&self, node_id: NodeId) -> &Node {
        &self.nodes[&node_id].0
    }

    pub(super) fn store(&self, node_id: NodeId) -> &Arc<dyn Store> {
        &self.stores[&node_id]
    }

    /// Stops a node without a leadership transfer.
    pub(super) async fn kill(&mut self, node_id: NodeId) {
        let (node, token) = self.nodes.remove(&node_id).unwrap();
        token.cancel();
        node.stopped().await;
        if self.backend != Backend::Memory {
            self.stores.remove(&node_id).unwrap().close().await.unwrap();
            self.stores.insert(node_id, open(self.backend, node_id, &self.path(node_id)));
        }
    }

    pub(super) async fn stop_all(&mut self) {
        for node_id in self.nodes.keys().copied().collect::<Vec<_>>() {
            self.kill(node_id).await;
        }
    }

    pub(super) fn status(&self, node_id: NodeId) -> NodeStatus {
        self.node(node_id).status().borrow().clone()
    }

    /// Waits until the node's status satisfies `ready`.
    pub(super) async fn until(
        &self,
        node_id: NodeId,
        what: &str,
        ready: impl FnMut(&NodeStatus) -> bool,
    ) {
        self.until_within(DEADLINE, node_id, what, ready).await;
    }

    pub(super) async fn until_within(
        &self,
        deadline: Duration,
        node_id: NodeId,
        what: &str,
        ready: impl FnMut(&NodeStatus) -> bool,
    ) {
        let mut status = self.node(node_id).status();
        let last = status.clone();
        let wait = tokio::time::timeout(deadline, status.wait_for(ready)).await;
        assert!(
            matches!(wait, Ok(Ok(_))),
            "node {node_id}: {what} did not happen: {:?}\n{:#?}",
            *last.borrow(),
            self.node(node_id).events().iter().rev().take(12).collect::<Vec<_>>()
        );
    }

    /// Waits for a leader that all running nodes follow, and returns its node ID.
    pub(super) async fn leader(&self) -> NodeId {
        let deadline = tokio::time::Instant::now() + DEADLINE;
        loop {
            let statuses: Vec<_> = self.nodes.keys().map(|node_id| self.status(*node_id)).collect();
            let leaders: Vec<_> = statuses.iter().map(|s| s.leader).collect();
            if let Some(Some(leader)) = leaders.first() {
                let all = leaders.iter().all(|l| l.as_ref() == Some(leader));
                let leads = self.nodes.get(leader).map(|_| self.status(*leader));
                let leads = leads.is_some_and(|s| s.role == Role::Leader && s.leads_with_quorum);
                if all && leads {
                    return *leader;
                }
            }
            assert!(tokio::time::Instant::now() < deadline, "no leader: {statuses:#?}");
            poll_pause().await;
        }
    }

    /// A running node that does not lead.
    pub(super) async fn follower(&self) -> NodeId {
        let leader = self.leader().await;
        *self.nodes.keys().find(|node_id| **node_id != leader).unwrap()
    }

    /// Submits a text through a node, again and again until it is applied there.
    pub(super) async fn commit_text(&self, node_id: NodeId, text: &str) {
        let item = Bytes::from(text.to_owned());
        let deadline = tokio::time::Instant::now() + DEADLINE;
        while !applied_texts(self.store(node_id).as_ref()).await.contains(&item) {
            assert!(tokio::time::Instant::now() < deadline, "\"{text}\" is not committed");
            // There may be no leader: the text is submitted again.
            self.node(node_id).submit(item.clone(), 1).ok();
            let next = self.status(node_id).applied + 1;
            self.node(node_id).wait_applied(next, Duration::from_millis(300)).await;
        }
    }

    /// Submits `count` items of `bytes` each through a node, and waits until all are applied.
    pub(super) async fn commit_items(&self, node_id: NodeId, count: usize, bytes: usize) {
        let before = applied_texts(self.store(node_id).as_ref()).await.len();
        for n in 0..count {
            let mut item = format!("{n} ").into_bytes();
            item.resize(bytes, b'.');
            while self.node(node_id).submit(item.clone().into(), 512).is_err() {
                tokio::task::yield_now().await;
            }
        }
        let deadline = tokio::time::Instant::now() + DEADLINE;
        while applied_texts(self.store(node_id).as_ref()).await.len() < before + count {
            assert!(tokio::time::Instant::now() < deadline, "not all is committed");
            let next = self.status(node_id).applied + 1;
            self.node(node_id).wait_applied(next, Duration::from_millis(100)).await;
        }
    }

    /// Waits until all running nodes have applied the same entries, with the same hash.
    pub(super) async fn agree(&self) {
        let deadline = tokio::time::Instant::now() + DEADLINE;
        let checkpoints =
            || self.nodes.keys().map(|s| self.store(*s).checkpoint()).collect::<Vec<_>>();
        loop {
            let before = checkpoints();
            if before.iter().all(|m| *m == before[0] && m.applied.is_some()) {
                let mut all = Vec::new();
                for node_id in self.nodes.keys() {
                    all.push(applied_texts(self.store(*node_id).as_ref()).await);
                }
                if checkpoints() == before {
                    let same = all.iter().all(|applied_texts| *applied_texts == all[0]);
                    assert!(same, "the same hash, another history");
                    return;
                }
            }
            let statuses = || self.nodes.keys().map(|s| self.status(*s)).collect::<Vec<_>>();
            assert!(tokio::time::Instant::now() < deadline, "{before:#?}\n{:#?}", statuses());
            poll_pause().await;
        }
    }

    pub(super) async fn wait(&self, what: &str, mut ready: impl FnMut() -> bool) {
        let deadline = tokio::time::Instant::now() + DEADLINE;
        while !ready() {
            let statuses = || self.nodes.keys().map(|s| self.status(*s)).collect::<Vec<_>>();
            assert!(tokio::time::Instant::now() < deadline, "{what}: {:#?}", statuses());
            poll_pause().await;
        }
    }

    /// Waits until the leader has recorded every member's incarnation.
    pub(super) async fn until_incarnations_are_known(&self) {
        let are_recorded = || {
            self.nodes.values().all(|(node, _)| {
                let membership = node.inner.ctx.consensus.membership();
                membership.is_some_and(|m| m.nodes().all(|(_, n)| n.incarnation.is_some()))
            })
        };
        self.wait("incarnations are not known", are_recorded).await;
    }

    /// Waits until all nodes of a new cluster are connected with each other, and have applied the
    /// entries that the leader writes by itself.
    pub(super) async fn until_settled(&self) {
        let is_ready = |(node, _): &(Node, CancellationToken)| {
            let ctx = &node.inner.ctx;
            ctx.consensus.live().len() == self.nodes.len()
                && ctx.consensus.applied.facts().identity.is_some()
        };
        self.wait("not all are connected and founded", || self.nodes.values().all(is_ready)).await;
        self.until_incarnations_are_known().await;
        let is_applied = |node_id: &NodeId| {
            let store = self.store(*node_id);
            store.checkpoint().applied == store.bounds().last
        };
        self.wait("not all is applied", || self.nodes.keys().all(is_applied)).await;
    }

    /// Waits until `leader` remembers that `node_id` acknowledged `index`.
    pub(super) async fn until_acknowledged(
        &self,
        leader: NodeId,
        node_id: NodeId,
        index: LogIndex,
    ) {
        let ctx = &self.node(leader).inner.ctx;
        let remembers =
            || ctx.peer_checks.acknowledged_by(node_id).is_some_and(|(_, upto)| upto >= index);
        self.wait("the acknowledgement is not remembered", remembers).await;
    }

    /// Waits until the log of a node no longer holds `index`.
    pub(super) async fn until_purged(&self, node_id: NodeId, index: LogIndex) {
        let purged = || self.store(node_id).bounds().purged.is_some_and(|id| id.index >= index);
        self.wait("the log is not purged", purged).await;
    }
}

/// Waits before a condition is checked again. The caller has a deadline.
pub(super) async fn poll_pause() {
    drop(tokio::time::timeout(POLL_INTERVAL, std::future::pending::<()>()).await);
}
