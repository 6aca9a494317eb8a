//! The parts of a server that a session needs, on a store in memory. The test is its log.

use crate::history::History;
use crate::hub::Hub;
use crate::push::PushConfig;
use crate::read_limit::ReadLimit;
use crate::replica::Replica;
use crate::session::SessionContext;
use crate::state_reader::StateReader;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_raft::{Committed, Machine};
use rustchat_store::Store;
use rustchat_store::memory::Memory;
use rustchat_store::record::LogId;
use rustchat_wire::log::encode_command;
use rustchat_wire::message::ServerFeatures;
use std::sync::Arc;

/// Runs a future on a store in memory, which never blocks.
pub(super) fn block_on<F: Future>(future: F) -> F::Output {
    thread_local! {
        static RUNTIME: tokio::runtime::Runtime =
            tokio::runtime::Builder::new_current_thread().build().unwrap();
    }
    RUNTIME.with(|runtime| runtime.block_on(future))
}

pub(super) struct Server {
    replica: Replica,
    pub hub: Hub,
    pub store: Arc<dyn Store>,
    pub history: History,
    pub state: StateReader,
    pub read_limit: ReadLimit,
    pub push: PushConfig,
    applied: usize,
}

impl Server {
    pub(super) fn new(node_id: u32) -> Self {
        let store: Arc<dyn Store> = Arc::new(Memory::new(NodeId(node_id)));
        let hub = Hub::default();
        let load = Replica::load(Arc::clone(&store), hub.clone(), "west".to_owned());
        let (replica, state) = block_on(load).unwrap();
        let history = History::local(Arc::clone(&store), state.clone());
        let read_limit = ReadLimit::default();
        read_limit.on_leader(0);
        Self {
            replica,
            hub,
            store,
            history,
            state,
            read_limit,
            push: PushConfig::default(),
            applied: 0,
        }
    }

    /// Applies the next entry of the log, if there is one.
    pub(super) fn apply(&mut self, log: &[Vec<Command>]) -> bool {
        let Some(commands) = log.get(self.applied) else { return false };
        self.apply_entry(commands);
        true
    }

    pub(super) fn append(&mut self, command: Command) {
        self.apply_entry(&[command]);
    }

    /// Replaces the state with that of a server that is ahead.
    pub(super) fn install_snapshot(&mut self, of: &Self) {
        block_on(self.store.install(of.replica.checkpoint(), of.replica.state_rows())).unwrap();
        block_on(self.replica.reload()).unwrap();
        self.applied = of.applied;
    }

    fn apply_entry(&mut self, commands: &[Command]) {
        let index = self.applied as u64 + 1;
        self.applied += 1;
        let entry = Committed {
            id: LogId { term: 1, index: LogIndex(index) },
            at_ms: 1_000 * index,
            items: commands.iter().map(encode_command).collect(),
            membership: None,
        };
        block_on(self.replica.apply(vec![entry])).unwrap();
    }

    pub(super) fn context(&self, node_id: u32) -> Arc<SessionContext> {
        let state = self.state.clone();
        Arc::new(SessionContext {
            cluster_name: "west".to_owned(),
            node_id: NodeId(node_id),
            servers: Vec::new(),
            features: ServerFeatures::empty(),
            state,
            presence: Default::default(),
            read_limit: self.read_limit.clone(),
            push: self.push.clone(),
            clock: Default::default(),
        })
    }
}
