//! Waits for the messages and files that earlier runs have left in the outbox.

use rustchat_chat::command::Target;
use rustchat_cli_core::console::output::warn;
use rustchat_client_core::{Client, Recipient, WaitingFile, WaitingMessage, WaitingState};
use std::time::Duration;
use tokio::time::timeout;

/// How long to wait for earlier messages to the same recipient, which go first.
const EARLIER_SENDS_TIMEOUT: Duration = Duration::from_secs(10);

/// Waits until earlier messages to the same recipient are on their way, so that they go first.
/// Texts do not wait for files.
pub(super) async fn earlier_first(client: &Client, to: &str, target: Target) {
    let files = client.uploads();
    let is_earlier = |message: &WaitingMessage| {
        let same = match &message.to {
            Recipient::Known(recipient) => *recipient == target,
            Recipient::Named(name) => name == to,
        };
        same && message.state == WaitingState::Held
            && !files.iter().any(|file| file.id == message.id)
    };
    let mut changes = client.changes();
    let sent = async {
        while client.waiting().iter().any(is_earlier) {
            if changes.changed().await.is_err() {
                return;
            }
        }
    };
    drop(timeout(EARLIER_SENDS_TIMEOUT, sent).await);
}

pub(super) const fn is_uploading(file: &WaitingFile) -> bool {
    file.failure.is_none() && file.stored < file.info.size
}

/// Waits for the files of earlier runs while they make progress. Otherwise short runs would never
/// complete them.
pub(super) async fn earlier_files(client: &Client) {
    let mut changes = client.changes();
    let mut files = client.uploads();
    for file in files.iter().filter(|file| is_uploading(file)) {
        warn(&format!("sending {} of an earlier run", file.info.name));
    }
    while client.unfinished() > 0 && files.iter().any(|file| file.failure.is_none()) {
        let progress = async {
            while client.unfinished() > 0
                && client.uploads() == files
                && changes.changed().await.is_ok()
            {}
        };
        if timeout(EARLIER_SENDS_TIMEOUT, progress).await.is_err() {
            return;
        }
        let before = std::mem::replace(&mut files, client.uploads());
        for file in files.iter().filter(|file| !before.contains(file)) {
            if let Some(why) = &file.failure {
                warn(&format!("{} was not sent, and stays in the outbox: {why}", file.info.name));
            }
        }
    }
}
