//! The state in memory, which the replica writes and all tasks read.

use super::integrity::findings::Integrity;
use crate::recent_sends::RecentSends;
use parking_lot::RwLock;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ClusterId, LogIndex};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use std::sync::Arc;
use tokio::sync::{Notify, watch};

/// The state and the last entry it includes.
#[derive(Clone, Debug, Default)]
pub struct AppliedState {
    pub state: State,
    /// Index of the last entry applied.
    pub applied: LogIndex,
}

/// Read access to the state. Reads must be short: apply waits for them.
#[derive(Clone, Debug, Default)]
pub struct StateReader {
    inner: Arc<RwLock<AppliedState>>,
    /// Counts changes that concern other clusters.
    pub(crate) linked: Arc<watch::Sender<u64>>,
    /// Notified after entries while rooms have deletions that are not resolved.
    pub(crate) deleted: Arc<Notify>,
    pub(crate) integrity: Arc<Integrity>,
    pub(crate) recent_sends: Arc<RecentSends>,
}

impl StateReader {
    /// A reader of a state that no longer changes.
    #[cfg(test)]
    pub(crate) fn fixed(state: State, applied: LogIndex) -> Self {
        let inner = Arc::new(RwLock::new(AppliedState { state, applied }));
        Self { inner, ..Self::default() }
    }

    pub fn read<R>(&self, look: impl FnOnce(&AppliedState) -> R) -> R {
        look(&self.inner.read())
    }

    /// The cluster's ID and generation, once it is founded.
    pub fn identity(&self) -> Option<(ClusterId, u64)> {
        self.read(|r| {
            let meta = r.state.meta();
            (meta.cluster != ClusterId::default()).then_some((meta.cluster, meta.generation))
        })
    }

    pub fn supports(&self, feature: Feature) -> bool {
        self.read(|r| r.state.supports(feature))
    }

    pub fn require(&self, feature: Feature) -> Result<(), Refusal> {
        self.read(|r| r.state.require(feature))
    }

    /// Whether apply has stopped at an entry that it cannot apply.
    pub fn is_poisoned(&self) -> bool {
        self.integrity.poison().is_some()
    }

    /// Changes after an entry that concerns another cluster is in the store.
    pub fn linked(&self) -> watch::Receiver<u64> {
        self.linked.subscribe()
    }

    pub(super) fn write<R>(&self, change: impl FnOnce(&mut AppliedState) -> R) -> R {
        change(&mut self.inner.write())
    }
}
