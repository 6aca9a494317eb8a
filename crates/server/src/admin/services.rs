//! What admin commands and metrics use of a running server.

use crate::audit::Audit;
use crate::files::Downloads;
use crate::gateway::GatewayAddress;
use crate::handle::ServerHandle;
use crate::history::History;
use crate::liveness::Liveness;
use crate::presence::Presence;
use crate::session::passwords::PasswordChecks;
use crate::shards::Shards;
use crate::status::StatusReporter;
use std::sync::Arc;
use tokio::sync::watch;

pub(crate) struct AdminServices {
    pub server: ServerHandle,
    pub reporter: Arc<StatusReporter>,
    pub audit: Arc<Audit>,
    pub history: History,
    pub shards: Arc<Shards>,
    pub presence: Presence,
    pub passwords: Arc<PasswordChecks>,
    pub downloads: Downloads,
    pub hooks_gateway: Option<GatewayAddress>,
    pub liveness: watch::Receiver<Liveness>,
}
