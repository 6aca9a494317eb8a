//! What the webhook requests of one server share.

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
    /// One permit for each byte.
    pub bodies: Semaphore,
    /// One permit, since a parsed body needs several times the memory of its text.
    pub parser: Arc<Semaphore>,
    pub posts: Semaphore,
}
