//! Notes when a backup was verified, and tells the other servers, so that `status` knows of it
//! while any of them is up.

use super::api::{Answer, Empty, LAST_BACKUP, Request};
use super::caller::Operator;
use super::peers;
use super::reply::{AdminError, Reply};
use super::state::AdminState;
use crate::status::StatusReporter;
use axum::Json;
use axum::extract::State;
use futures::future::join_all;
use rustchat_chat::ids::NodeId;
use rustchat_os::threads::spawn_blocking;
use rustchat_wire::status::MemberView;
use rustchat_wire::status_details::BackupNote;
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
pub(super) struct NoteRequest {
    at_ms: u64,
    node_id: NodeId,
}

/// What each member has acknowledged, by Raft ID: a server with a new disk is told again.
type Acknowledged = BTreeMap<u64, BackupNote>;

/// Notes that the caller has verified and stored a backup. The server alone cannot know that.
pub(super) async fn confirm(State(state): State<AdminState>, _: Operator) -> Reply {
    let admin = state.ready()?;
    let note = BackupNote { at_ms: admin.server.node.now_ms(), node_id: admin.server.node_id };
    let reply = record(Arc::clone(&admin.reporter), note).await;
    tell_members(&admin.reporter, &Acknowledged::new()).await;
    reply
}

pub(super) async fn receive(
    State(state): State<AdminState>,
    Json(NoteRequest { at_ms, node_id }): Json<NoteRequest>,
) -> Reply {
    let admin = state.ready()?;
    record(Arc::clone(&admin.reporter), BackupNote { at_ms, node_id }).await
}

async fn record(reporter: Arc<StatusReporter>, note: BackupNote) -> Reply {
    let now_ms = reporter.server.node.now_ms();
    let noted = spawn_blocking(move || reporter.last_backup.record(note, now_ms)).await;
    match noted.map_err(std::io::Error::other).flatten() {
        Ok(()) => Ok(Answer::done("the time of the backup is noted")),
        Err(why) => Err(AdminError::unavailable(format!("cannot store the time: {why}"))),
    }
}

/// Runs until the server stops.
pub(crate) async fn spread_backup_notes(reporter: Arc<StatusReporter>) {
    let work = async {
        let mut acknowledged = Acknowledged::new();
        loop {
            sleep(RETRY_INTERVAL).await;
            acknowledged = tell_members(&reporter, &acknowledged).await;
        }
    };
    reporter.server.stop.run_until_cancelled(work).await;
}

async fn tell_members(reporter: &StatusReporter, before: &Acknowledged) -> Acknowledged {
    let Some(note) = reporter.last_backup.newest() else { return Acknowledged::new() };
    let server = &reporter.server;
    let node = server.node_status();
    let peers = &node.peers;
    let tell = |member: MemberView| async move {
        let node_id = member.server.node_id();
        if !peers.iter().any(|peer| peer.live && peer.node_id() == node_id) {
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
