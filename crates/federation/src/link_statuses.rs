//! This node's current view of its links, for administrators.

use parking_lot::Mutex;
use rustchat_chat::links::LinkNumber;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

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

/// The other cluster's last pull from this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pulled {
    /// Position of the last export that it has imported.
    pub position: u64,
    pub at: Instant,
}

/// One link, as this node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LinkStatus {
    /// The connection on which this node pulls.
    pub connection: ConnectionState,
    /// How long the last answer took.
    pub round_trip: Option<Duration>,
    /// Position of the other cluster's last export, as it last reported.
    pub remote_position: Option<u64>,
    /// How far the other cluster has pulled from here.
    pub pulled: Option<Pulled>,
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
    pub fn update(&self, link: LinkNumber, change: impl FnOnce(&mut LinkStatus)) {
        change(self.inner.lock().entry(link).or_default());
    }

    pub fn of(&self, link: LinkNumber) -> LinkStatus {
        self.inner.lock().get(&link).cloned().unwrap_or_default()
    }
}
