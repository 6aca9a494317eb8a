//! The parts of a node, for the tasks that join most of them: the handshake, the requests from and
//! to other servers, administrators' orders and the status. Other tasks get single parts.

use super::conditions::Conditions;
use super::config::RaftConfig;
use super::consensus::Consensus;
use super::events::Events;
use super::log_size::LogSize;
use super::peer_checks::PeerChecks;
use super::snapshot_source::SnapshotSource;
use super::state_machine::Applied;
use super::stop::StopSignal;
use rustchat_store::Store;
use std::sync::{Arc, OnceLock};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;

/// Requests for the disk writes of trial commits.
#[derive(Default)]
pub(super) struct TrialWrites {
    pub wanted: Notify,
    /// When the last completed write began.
    pub last_begin: watch::Sender<Option<Instant>>,
}

pub(super) struct NodeContext {
    pub consensus: Arc<Consensus>,
    pub store: Arc<dyn Store>,
    pub stop: StopSignal,
    pub events: Arc<Events>,
    pub conditions: Arc<Conditions>,
    pub peer_checks: Arc<PeerChecks>,
    pub log_size: Arc<LogSize>,
    pub trial_writes: TrialWrites,
    pub snapshot_source: OnceLock<Box<dyn SnapshotSource>>,
}

impl NodeContext {
    pub(super) fn new(
        config: RaftConfig,
        store: Arc<dyn Store>,
        stop: StopSignal,
        applied: Arc<Applied>,
    ) -> Self {
        let log_size = LogSize::new(config.snapshot_log_bytes, store.log_bytes(), store.bounds());
        let events = Events::new(config.node_id, config.dir.as_deref());
        let consensus = Arc::new(Consensus::new(config, applied));
        Self {
            events: Arc::new(events),
            conditions: Arc::new(Conditions::new(Arc::clone(&consensus), Arc::clone(&store) as _)),
            peer_checks: Arc::new(PeerChecks::new(Arc::clone(&consensus))),
            log_size: Arc::new(log_size),
            trial_writes: TrialWrites::default(),
            snapshot_source: OnceLock::new(),
            consensus,
            store,
            stop,
        }
    }

    pub(super) fn config(&self) -> &RaftConfig {
        &self.consensus.config
    }
}
