//! What the webhook requests of one server share.

use super::lanes::Lanes;
use crate::audit::Audit;
use crate::files::Uploads;
use crate::handle::ServerHandle;
use crate::listener::ClientListener;
use std::sync::Arc;
use tokio::sync::Semaphore;

pub(super) struct Hooks {
    pub server: ServerHandle,
    pub audit: Arc<Audit>,
    pub uploads: Uploads,
    pub listener: ClientListener,
    pub requests: Semaphore,
    pub lanes: Lanes,
    pub posts: Semaphore,
}
