//! Reports the messages that an earlier run has queued, and that this run could not send.

use rustchat_cli_core::console::output::warn;
use rustchat_client_core::{Client, LocalId, WaitingState};
use std::collections::BTreeSet;

/// The texts that were in the outbox at the start, and had not failed. Files have their own report.
#[derive(Default)]
pub(super) struct QueuedBefore(BTreeSet<LocalId>);

impl QueuedBefore {
    pub(super) fn of(client: &Client) -> Self {
        let files: BTreeSet<_> = client.uploads().iter().map(|file| file.id).collect();
        let waiting = client.waiting().into_iter();
        let open = waiting.filter(|message| !matches!(message.state, WaitingState::Failed(_)));
        Self(open.map(|message| message.id).filter(|id| !files.contains(id)).collect())
    }

    pub(super) fn warn_of_failed(&self, client: &Client) {
        let waiting = client.waiting().into_iter().filter(|message| self.0.contains(&message.id));
        let mut refusals = waiting.filter_map(|message| match message.state {
            WaitingState::Failed(refusal) => Some(refusal),
            _ => None,
        });
        if let Some(first) = refusals.next() {
            warn(&format!(
                "messages of an earlier run were not sent ({} in all): {first}. To send them again \
                 or discard them, open `rustchat chat`",
                1 + refusals.count()
            ));
        }
    }
}
