//! Submits an administrator's commands to the log, and waits until this server has applied them.

use crate::reply::AdminError;
use rustchat_chat::command::Command;
use rustchat_chat::ids::Format;
use rustchat_chat::state::State as Chat;
use rustchat_server::ServerHandle;
use rustchat_server::administration::{AdminServices, AdminState};
use std::sync::Arc;
use std::time::Duration;

/// Deadline for the whole request.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Time allowed for servers that start together to connect to each other.
const CONNECT_TIME: Duration = Duration::from_secs(3);

/// The node, after a quorum read: it has applied everything that was committed before the request.
pub(crate) async fn current_node(state: &AdminState) -> Result<Arc<AdminServices>, AdminError> {
    let admin = state.ready()?;
    admin.server.node.read_barrier().await.map_err(|_| AdminError::no_majority())?;
    // Many commands need the format that a new or just upgraded cluster is about to raise.
    let connecting = CONNECT_TIME.saturating_sub(admin.uptime());
    let is_raised = |chat: &Chat| (chat.meta().format >= Format::CURRENT).then_some(());
    admin.server.propose_until(&[], connecting, is_raised).await;
    admin.server.node.wait_for_format(TIMEOUT).await;
    Ok(admin)
}

/// The answer to a command. One that found its result in place succeeds, so that scripts can repeat
/// it, but says so.
pub(crate) fn noting_no_change(text: String, is_unchanged: bool) -> String {
    if is_unchanged { format!("{text}, as before: nothing was changed") } else { text }
}

/// Submits commands to the log. `outcome` reads their result from the state.
pub(crate) async fn commit(
    server: &ServerHandle,
    commands: &[Command],
    outcome: impl Fn(&Chat) -> Option<Result<(), AdminError>>,
) -> Result<(), AdminError> {
    let late = || Err(AdminError::unknown("it was not committed in time, but may still be"));
    server.propose_until(commands, TIMEOUT, outcome).await.unwrap_or_else(late)
}
