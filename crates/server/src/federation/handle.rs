//! The parts of a server that the links to other clusters use.

use crate::files;
use crate::handle::ServerHandle;
use crate::history::History;
use crate::presence::Presence;
use parking_lot::Mutex;
use rustchat_chat::links::LinkNumber;
use rustchat_federation::LinkStatuses;
use rustchat_federation::dial::LinkConnection;
use std::collections::BTreeMap;
use std::sync::Arc;

/// This cluster, as the links to other clusters see it.
#[derive(Clone)]
pub(crate) struct Federation {
    pub server: ServerHandle,
    pub history: History,
    pub presence: Presence,
    pub link_statuses: LinkStatuses,
    pub downloads: files::Downloads,
    /// The last connection to each cluster, which saves a handshake for each part of a file.
    pub file_connections: Arc<Mutex<BTreeMap<LinkNumber, Vec<LinkConnection>>>>,
}
