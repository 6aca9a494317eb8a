//! Tells the user of a new device, on standard error, that its login waits for a majority.

use rustchat_cli_core::console::output::warn;
use rustchat_client_core::{Client, ClientEvent};
use rustchat_wire::message::ClusterState;

/// Watches the events before a login, and prints the notice at most once.
#[derive(Default)]
pub(super) struct LoginNotice {
    is_printed: bool,
}

impl LoginNotice {
    pub(super) fn on_event(&mut self, client: &Client, event: &ClientEvent) {
        if let ClientEvent::Cluster(ClusterState { live, voters: voters @ 1.., .. }) = *event
            && live <= voters / 2
            && !self.is_printed
            && client.is_new_device()
        {
            self.is_printed = true;
            warn(&format!(
                "a new device cannot log in without a majority ({live} of {voters} servers up); \
                 the login continues when enough servers are back"
            ));
        }
    }
}
