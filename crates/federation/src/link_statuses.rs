//! This node's current view of its links, for administrators.

use rustchat_chat::link::LinkNumber;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The state of the connection to another cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ConnectionState {
    /// This node does not pull: it does not lead, or the other cluster is not trusted.
    #[default]
    Idle,
    Connecting,
    /// Exports are being pulled.
    Up,
    /// There is no connection, for this reason.
    Down(String),
}

/// One link, as this node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkStatus {
    /// The connection on which this node pulls.
    pub connection: ConnectionState,
    /// How long the last answer took.
    pub round_trip: Option<Duration>,
    /// Position of the other cluster's last export, as it last reported.
    pub theirs: Option<u64>,
    /// Position up to which the other cluster has pulled from here, and when it reported that to
    /// this node.
    pub taken: Option<(u64, Instant)>,
    /// `host:port` of its servers, as reported when a guest was last relayed; at most
    /// [`rustchat_chat::limits::LINK_SERVERS`].
    pub servers: Vec<String>,
    /// Number of answers that broke the protocol.
    pub broken: u64,
}

/// All links as this node sees them. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct LinkStatuses {
    inner: Arc<Mutex<BTreeMap<LinkNumber, LinkStatus>>>,
}

impl LinkStatuses {
    pub fn note(&self, link: LinkNumber, change: impl FnOnce(&mut LinkStatus)) {
        let mut inner = self.inner.lock().unwrap_or_else(PoisonError::into_inner);
        change(inner.entry(link).or_default());
    }

    #[must_use]
    pub fn of(&self, link: LinkNumber) -> LinkStatus {
        let inner = self.inner.lock().unwrap_or_else(PoisonError::into_inner);
        inner.get(&link).cloned().unwrap_or_default()
    }
}
