//! Submits an administrator's commands to the log, and waits until this server has applied them.

use super::reply::{AdminError, answer};
use super::services::AdminServices;
use super::state::AdminState;
use crate::handle::ServerHandle;
use axum::http::StatusCode;
use axum::response::Response;
use rustchat_chat::command::Command;
use rustchat_chat::state::{FORMAT, State as Chat};
use rustchat_wire::log;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A command that is not applied after this time is submitted again.
const RESUBMIT: Duration = Duration::from_secs(1);
/// A command that was not even queued is submitted again after this time.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// Deadline for the whole request.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Time allowed for servers that start together to connect to each other.
const CONNECT_TIME: Duration = Duration::from_secs(3);
/// How often the state is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The node, after a quorum read: it has applied everything that was committed before the request.
///
/// # Errors
/// The answer to return instead.
pub(super) async fn current_node(state: &AdminState) -> Result<Arc<AdminServices>, Response> {
    let not_now = |text| answer(StatusCode::SERVICE_UNAVAILABLE, "not_now", text);
    let admin = state.node().ok_or_else(|| not_now("this server is not ready yet"))?;
    admin.server.node.read_barrier().await.map_err(|_| not_now("no majority answered in time"))?;
    wait_for_format(&admin).await;
    Ok(admin)
}

/// Waits for a new or just upgraded cluster to raise its format, which many commands need.
async fn wait_for_format(admin: &AdminServices) {
    let end = Instant::now() + TIMEOUT;
    while admin.server.state.read(|r| r.state.meta().format) < FORMAT
        && (admin.server.node.format_rises_soon()
            || admin.reporter.started.elapsed() < CONNECT_TIME)
        && Instant::now() < end
    {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The answer to a command. One that found its result in place succeeds, so that scripts can repeat
/// it, but says so.
pub(super) fn noting_no_change(text: String, is_unchanged: bool) -> String {
    if is_unchanged { format!("{text}, as before: nothing was changed") } else { text }
}

/// Submits commands to the log. `outcome` reads their result from the state.
pub(super) async fn propose(
    server: &ServerHandle,
    commands: &[Command],
    outcome: impl Fn(&Chat) -> Option<Result<(), String>>,
    text: &str,
) -> Response {
    let outcome = |chat: &Chat| outcome(chat).map(|done| done.map_err(AdminError::refused));
    match commit(server, commands, outcome).await {
        Ok(()) => answer(StatusCode::OK, "done", text),
        Err(error) => error.into(),
    }
}

/// Like [`propose`], for a command that is a part of a request.
pub(super) async fn commit(
    server: &ServerHandle,
    commands: &[Command],
    outcome: impl Fn(&Chat) -> Option<Result<(), AdminError>>,
) -> Result<(), AdminError> {
    let end = Instant::now() + TIMEOUT;
    let mut submit_at = Instant::now();
    loop {
        if let Some(outcome) = server.state.read(|r| outcome(&r.state)) {
            return outcome;
        }
        let now = Instant::now();
        if now >= end {
            return Err(AdminError::unknown("it was not committed in time, but may still be"));
        }
        if now >= submit_at {
            let submit = |command| server.node.submit(log::encode_command(command), 1);
            let queued = commands.iter().try_for_each(submit);
            submit_at = now + if queued.is_ok() { RESUBMIT } else { RETRY_INTERVAL };
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
