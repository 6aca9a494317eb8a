//! The data for HTTP answers: the status of the running node or, while there is none, its last one.

use super::services::AdminServices;
use crate::liveness::Liveness;
use crate::status;
use crate::unavailable::LastKnown;
use rustchat_net::security::Security;
use rustchat_wire::status::Status;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

#[derive(Debug, thiserror::Error)]
#[error("this server is not ready yet")]
pub struct NotReady;

#[derive(Clone, Default)]
pub enum ServerPhase {
    /// It opens its store for the first time.
    #[default]
    Starting,
    Serving(Arc<AdminServices>),
    /// It waits for its database, or for space on its disk.
    Unavailable(LastKnown),
}

/// Cheap to clone.
#[derive(Clone)]
pub struct AdminState {
    phase: watch::Receiver<ServerPhase>,
    liveness: watch::Receiver<Liveness>,
    started: Instant,
    /// `host:port` of the server's own client port.
    client: String,
    /// How the servers of the cluster prove their identity.
    security: Security,
}

impl AdminState {
    /// `liveness` receives the server's keepalives. `client` is `host:port` of its client port, and
    /// `security` is for connections to other servers.
    pub fn new(
        phase: watch::Receiver<ServerPhase>,
        liveness: watch::Receiver<Liveness>,
        client: String,
        security: Security,
    ) -> Self {
        Self { phase, liveness, started: Instant::now(), client, security }
    }

    /// The state for a connection that ends with this node.
    pub(super) fn of_node(admin: &Arc<AdminServices>) -> Self {
        let phase = watch::channel(ServerPhase::Serving(Arc::clone(admin))).1;
        let client = admin.server.address(admin.server.node_id).unwrap_or_default().for_clients();
        Self::new(phase, admin.liveness.clone(), client, admin.server.security())
    }

    pub const fn security(&self) -> Security {
        self.security
    }

    /// The node, while one is running.
    pub fn node(&self) -> Option<Arc<AdminServices>> {
        match &*self.phase.borrow() {
            ServerPhase::Serving(admin) => Some(Arc::clone(admin)),
            ServerPhase::Starting | ServerPhase::Unavailable(_) => None,
        }
    }

    pub fn ready(&self) -> Result<Arc<AdminServices>, NotReady> {
        self.node().ok_or(NotReady)
    }

    /// The server's status; `None` until its store is open.
    pub fn current_status(&self, events_after: Option<u64>) -> Option<Status> {
        match &*self.phase.borrow() {
            ServerPhase::Starting => None,
            ServerPhase::Serving(admin) => Some(status::answer(&admin.reporter, events_after)),
            ServerPhase::Unavailable(last) => Some(last.status(events_after)),
        }
    }

    /// The time since the server's last keepalive.
    pub fn silence(&self) -> Duration {
        self.liveness.borrow().at.unwrap_or(self.started).elapsed()
    }

    pub fn client(&self) -> &str {
        &self.client
    }
}
