//! Takes the reports of the nightly backup job, and lets the cluster remember the job's keys.

use crate::caller::Operator;
use crate::propose::commit;
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_admin_api::backup_job::{CopyState, Encryption, JobReport};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::limits;
use rustchat_chat::state::State as Chat;
use rustchat_os::clock::now_ms;
use rustchat_os::threads::spawn_blocking;
use rustchat_server::administration::{AdminServices, AdminState, JobRecord};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// How often keys are proposed that the replicated state still lacks.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) async fn receive(
    State(state): State<AdminState>,
    _: Operator,
    Json(report): Json<JobReport>,
) -> Reply {
    let admin = state.ready()?;
    if let Some(Encryption::Recipients(keys)) = &report.encryption
        && keys.iter().map(|key| key.len() + 1).sum::<usize>() > limits::BACKUP_RECIPIENTS
    {
        return Err(AdminError::refused("the cluster cannot remember so many recipients"));
    }
    match change(&admin, move |record| apply(record, report, now_ms())).await {
        Ok(()) => Ok(Answer::done("the report is noted")),
        Err(why) => Err(AdminError::unavailable(format!("cannot store the report: {why}"))),
    }
}

fn apply(record: &mut JobRecord, report: JobReport, now_ms: u64) {
    if let Some(encryption) = report.encryption {
        record.lacks_recipients = encryption == Encryption::Missing;
        if let Encryption::Recipients(keys) = encryption {
            record.pending_recipients = Some(keys);
        }
    }
    match report.copy {
        Some(CopyState::Started { limit_ms }) => record.start_copy(now_ms, limit_ms),
        Some(CopyState::Done) => record.end_copy(now_ms, Ok(())),
        Some(CopyState::Failed(why)) => record.end_copy(now_ms, Err(why.to_string())),
        Some(CopyState::Off) => record.forget_copies(),
        None => {}
    }
}

async fn change(
    admin: &AdminServices,
    change: impl FnOnce(&mut JobRecord) + Send + 'static,
) -> io::Result<()> {
    let job = Arc::clone(admin.backup_job());
    spawn_blocking(move || job.change(change)).await.map_err(io::Error::other).flatten()
}

/// Moves the keys from a report or a restore into the replicated state, until it is cancelled.
pub(crate) async fn replicate(admin: &AdminServices) {
    loop {
        replicate_once(admin).await;
        sleep(RETRY_INTERVAL).await;
    }
}

async fn replicate_once(admin: &AdminServices) {
    let Some(keys) = admin.backup_job().pending_recipients() else { return };
    let server = &admin.server;
    let is_supported = server.state.read(|r| r.state.supports(Feature::BackupRecipients));
    // Without the barrier, an outdated state could seem to have the keys.
    if !is_supported || server.node.read_barrier().await.is_err() {
        return;
    }
    let is_applied = |chat: &Chat| (chat.meta().backup_recipients == keys).then_some(Ok(()));
    if server.state.read(|r| is_applied(&r.state)).is_none()
        && commit(server, &[Command::SetBackupRecipients(keys.clone())], is_applied).await.is_err()
    {
        return;
    }
    let cleared = change(admin, move |record| {
        record.pending_recipients.take_if(|pending| *pending == keys);
    });
    if let Err(error) = cleared.await {
        tracing::warn!(%error, "cannot store the state of the backup job");
    }
}
