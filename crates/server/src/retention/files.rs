//! Removes the files whose time is over, or whose messages were cut off or refused. Apply cannot,
//! since one cut may end any number of them.

use super::{POLL_INTERVAL, ROWS_PER_COMMAND};
use crate::handle::ServerHandle;
use rustchat_chat::command::Command;
use rustchat_chat::files::FileCommand;
use rustchat_chat::state::State;
use std::time::Duration;

/// A command that is not applied after this time is made again.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Works while this server leads.
pub(super) async fn run(server: &ServerHandle) {
    let status = server.node.status();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if status.borrow().leads_with_quorum {
            expire(server).await;
        }
    }
}

/// Returns whether no file is left that had expired at the call.
pub(super) async fn expire(server: &ServerHandle) -> bool {
    let now_ms = server.node.now_ms();
    loop {
        let (due, removals): (Vec<_>, _) = server.state.read(|r| {
            (r.state.expired_files(now_ms).take(ROWS_PER_COMMAND).collect(), r.state.removals())
        });
        let Some(first) = due.first().copied() else { return true };
        let is_applied = |state: &State| {
            let is_empty = state.shelf(first).is_none_or(|shelf| shelf.file.is_none());
            (is_empty || state.removals() != removals).then_some(())
        };
        let commands = [Command::Files(FileCommand::Expire(due))];
        if server.propose_until(&commands, TIMEOUT, is_applied).await.is_none() {
            return false;
        }
    }
}
