//! Harmless requests that show whether this server can run an admin command now. The CLI chooses a
//! server with them, because it cannot repeat a command whose outcome is unknown.

use crate::reply::{AdminError, Reply};
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_chat::command::{Advance, Command};
use rustchat_chat::ids::{ClusterId, ConversationId, Seq, UserId};
use rustchat_server::ServerHandle;
use rustchat_server::administration::AdminState;
use std::time::Duration;

const COMMIT_TIME: Duration = Duration::from_secs(5);

/// A read marker that changes nothing in any version. An empty list of markers would not do: it
/// makes all servers hash their state for `verify`.
const NO_OP: Advance = Advance {
    user: UserId { cluster: ClusterId([0xff; 16]), number: 1 },
    conversation: ConversationId(1),
    delivered: Seq::ZERO,
    read: Seq::ZERO,
    notes: None,
};

/// Succeeds if the server has a leader, and has applied everything that is committed.
pub(crate) async fn read(State(state): State<AdminState>) -> Reply {
    let admin = state.ready()?;
    quorum_read(&admin.server).await?;
    Ok(Answer::done("this server is up to date"))
}

/// Succeeds if the server also applies a new entry. In an idle cluster, nothing else reveals a hung
/// disk.
pub(crate) async fn write(State(state): State<AdminState>) -> Reply {
    let admin = state.ready()?;
    let server = &admin.server;
    quorum_read(server).await?;
    let before = server.node.next_index();
    let no_op = [Command::Marks(vec![NO_OP])];
    server
        .propose_until(&no_op, COMMIT_TIME, |_| (server.node.next_index() > before).then_some(()))
        .await
        .ok_or_else(|| AdminError::unavailable("this server applies no new entries"))?;
    Ok(Answer::done("this server applies new entries"))
}

async fn quorum_read(server: &ServerHandle) -> Result<(), AdminError> {
    if server.node_status().leader.is_none() {
        return Err(AdminError::unavailable("this server has no leader"));
    }
    server.node.read_barrier().await.map(drop).map_err(|_| AdminError::no_majority())
}
