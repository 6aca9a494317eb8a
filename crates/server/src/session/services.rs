//! What every session needs of its server, whichever protocol the client speaks.

use super::queries::Queries;
use super::{Session, SessionContext};
use crate::audit::Audit;
use crate::handle::ServerHandle;
use crate::hub::Hub;
use crate::placement::Dismissal;
use crate::presence::Presence;
use crate::read_markers::MarkerQueue;
use crate::shares::Shares;
use crate::status::MessageCounts;
use parking_lot::Mutex;
use rustchat_wire::message::{ClusterState, ServerFeatures};
use std::sync::Arc;
use tokio::sync::watch;
use tokio::time::Instant;

pub(crate) struct SessionServices {
    pub server: ServerHandle,
    /// The context that the last session got.
    pub context: Mutex<Arc<SessionContext>>,
    pub queries: Arc<Queries>,
    pub hub: Hub,
    pub presence: Presence,
    pub markers: Arc<MarkerQueue>,
    pub audit: Arc<Audit>,
    pub counts: Arc<MessageCounts>,
    /// Bytes of messages that wait to be committed, by user.
    pub pending_bytes_by_user: Shares,
    /// Sessions that are logged in, by user.
    pub sessions_by_user: Shares,
    /// The leader, its term and the number of live voters. Notified only when they change.
    pub cluster_state: watch::Receiver<ClusterState>,
    pub dismissal: watch::Receiver<Option<Dismissal>>,
}

impl SessionServices {
    pub(crate) fn new_session(&self, now: Instant) -> Session {
        let cluster = self.server.cluster_state();
        Session::new(self.current_context(), cluster, rand::random(), now)
    }

    /// The context with the present members and features. Sessions share it until these change.
    pub(crate) fn current_context(&self) -> Arc<SessionContext> {
        let servers = self.server.servers();
        let is_far_apart = self.server.is_far_apart();
        let mut context = self.context.lock();
        let mut features = context.features;
        features.set(ServerFeatures::FAR_APART, is_far_apart);
        if context.servers != servers || context.features != features {
            *context =
                Arc::new(SessionContext { servers, features, ..SessionContext::clone(&context) });
        }
        Arc::clone(&context)
    }
}
