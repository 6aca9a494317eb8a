//! Notes when a backup was verified, and tells the other servers, so that `status` knows of it
//! while any of them is up.

use crate::caller::Operator;
use crate::peers;
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::State;
use futures::future::join_all;
use rustchat_admin_api::{Answer, Empty, LAST_BACKUP, Request};
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_os::threads::spawn_blocking;
use rustchat_server::administration::{AdminServices, AdminState};
use rustchat_wire::status::{BackupNote, MemberView};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Time limit for telling one server.
const TIMEOUT: Duration = Duration::from_secs(3);
/// How often the members are told that are new, or have not answered.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Deserialize, Serialize)]
pub(crate) struct NoteRequest {
    at_ms: u64,
    node_id: NodeId,
}

/// The note that each member has acknowledged, by Raft ID: a server with a new disk is told again.
type Acknowledged = BTreeMap<RaftId, BackupNote>;

/// Notes that the caller has verified and stored a backup. The server alone cannot know that.
pub(crate) async fn confirm(State(state): State<AdminState>, _: Operator) -> Reply {
    let admin = state.ready()?;
    let note = BackupNote { at_ms: admin.server.node.now_ms(), node_id: admin.server.node_id };
    let reply = record(Arc::clone(&admin), note).await;
    tell_members(&admin, &Acknowledged::new()).await;
    reply
}

pub(crate) async fn receive(
    State(state): State<AdminState>,
    Json(NoteRequest { at_ms, node_id }): Json<NoteRequest>,
) -> Reply {
    let admin = state.ready()?;
    record(Arc::clone(&admin), BackupNote { at_ms, node_id }).await
}

async fn record(admin: Arc<AdminServices>, note: BackupNote) -> Reply {
    let now_ms = admin.server.node.now_ms();
    let noted = spawn_blocking(move || admin.last_backup().record(note, now_ms)).await;
    match noted.map_err(std::io::Error::other).flatten() {
        Ok(()) => Ok(Answer::done("the time of the backup is noted")),
        Err(why) => Err(AdminError::unavailable(format!("cannot store the time: {why}"))),
    }
}

/// Shares the newest backup's note with the other servers, until it is cancelled.
pub(crate) async fn spread(admin: &AdminServices) {
    let mut acknowledged = Acknowledged::new();
    loop {
        sleep(RETRY_INTERVAL).await;
        acknowledged = tell_members(admin, &acknowledged).await;
    }
}

async fn tell_members(admin: &AdminServices, before: &Acknowledged) -> Acknowledged {
    let Some(note) = admin.last_backup().newest() else { return Acknowledged::new() };
    let server = &admin.server;
    let node = server.node_status();
    let peers = &node.peers;
    let tell = |member: MemberView| async move {
        let node_id = member.server.node_id;
        if !peers.iter().any(|peer| peer.live && peer.node_id == node_id) {
            return None;
        }
        if before.get(&member.raft_id) != Some(&note) {
            let body = NoteRequest { at_ms: note.at_ms, node_id: note.node_id };
            let asked = peers::ask(server, node_id, Request::post(LAST_BACKUP, &body), TIMEOUT);
            let Empty {} = timeout(TIMEOUT, asked).await.ok()?.ok()?;
        }
        Some((member.raft_id, note))
    };
    join_all(node.members.into_iter().map(tell)).await.into_iter().flatten().collect()
}
