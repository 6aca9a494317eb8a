//! Takes the reports of the nightly backup job, and lets the cluster remember the job's settings.

use crate::caller::Operator;
use crate::propose::commit;
use crate::reply::{AdminError, Reply};
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_admin_api::backup_job::{CopyFailure, CopySetting, CopyState, Encryption, JobReport};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits;
use rustchat_chat::state::State as Chat;
use rustchat_os::clock::now_ms;
use rustchat_os::threads::spawn_blocking;
use rustchat_server::administration::{AdminServices, AdminState, JobRecord};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// How often settings are proposed that the replicated state still lacks.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) async fn receive(
    State(state): State<AdminState>,
    _: Operator,
    Json(mut report): Json<JobReport>,
) -> Reply {
    let admin = state.ready()?;
    if let Some(Encryption::Recipients(keys)) = &report.encryption
        && keys.iter().map(|key| key.len() + 1).sum::<usize>() > limits::BACKUP_RECIPIENTS
    {
        return Err(AdminError::refused("the cluster cannot remember so many recipients"));
    }
    let mut warning = None;
    if matches!(report.copy_setting, Some(CopySetting::Unset)) && is_copy_expected(&admin) {
        report.copy = Some(CopyState::Failed(CopyFailure::NotSet));
        warning = Some(CopyFailure::NotSet.to_string());
    }
    match change(&admin, move |record| apply(record, report, now_ms())).await {
        Ok(()) => Ok(Answer { warning, ..Answer::done("the report is noted") }),
        Err(why) => Err(AdminError::unavailable(format!("cannot store the report: {why}"))),
    }
}

/// Whether this server has copied its backups so far, or only removed servers have.
fn is_copy_expected(admin: &AdminServices) -> bool {
    admin.backup_job().pending_copying().unwrap_or_else(|| {
        let (members, removed) = copiers(admin);
        members.contains(&admin.server.node_id) || (members.is_empty() && !removed.is_empty())
    })
}

/// The servers that have copied their backups: first the members, then the others.
fn copiers(admin: &AdminServices) -> (Vec<NodeId>, Vec<NodeId>) {
    let members = admin.server.node_status().members;
    let copiers = admin.server.state.read(|r| r.state.meta().backup_copiers.clone());
    copiers.into_iter().partition(|id| members.iter().any(|member| member.server.node_id == *id))
}

fn apply(record: &mut JobRecord, report: JobReport, now_ms: u64) {
    if let Some(encryption) = report.encryption {
        record.lacks_recipients = encryption == Encryption::Missing;
        if let Encryption::Recipients(keys) = encryption {
            record.pending_recipients = Some(keys);
        }
    }
    match report.copy_setting {
        Some(CopySetting::On) => record.pending_copying = Some(true),
        Some(CopySetting::Off) => record.stop_copying(),
        Some(CopySetting::Unset) | None => {}
    }
    match report.copy {
        Some(CopyState::Started { limit_ms }) => record.start_copy(now_ms, limit_ms),
        Some(CopyState::Done) => record.end_copy(now_ms, Ok(())),
        Some(CopyState::Failed(why)) => record.end_copy(now_ms, Err(why.to_string())),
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

/// Moves the settings from a report or a restore into the replicated state, until it is cancelled.
pub(crate) async fn replicate(admin: &AdminServices) {
    loop {
        if let Err(error) = replicate_once(admin).await {
            tracing::warn!(%error, "cannot store the state of the backup job");
        }
        sleep(RETRY_INTERVAL).await;
    }
}

async fn replicate_once(admin: &AdminServices) -> io::Result<()> {
    let keys = admin.backup_job().pending_recipients();
    let is_copying = admin.backup_job().pending_copying();
    let server = &admin.server;
    let is_supported = server.state.read(|r| r.state.supports(Feature::BackupJob));
    if !is_supported || (keys.is_none() && is_copying.is_none()) {
        return Ok(());
    }
    // Without the barrier, an outdated state could seem to have the settings.
    if server.node.read_barrier().await.is_err() {
        return Ok(());
    }
    if let Some(keys) = keys
        && replicate_recipients(admin, &keys).await
    {
        change(admin, move |record| {
            record.pending_recipients.take_if(|pending| *pending == keys);
        })
        .await?;
    }
    if let Some(is_on) = is_copying
        && replicate_copying(admin, is_on).await
    {
        change(admin, move |record| {
            record.pending_copying.take_if(|pending| *pending == is_on);
        })
        .await?;
    }
    Ok(())
}

async fn replicate_recipients(admin: &AdminServices, keys: &[String]) -> bool {
    let is_applied = |chat: &Chat| (chat.meta().backup_recipients == keys).then_some(Ok(()));
    commit(&admin.server, &[Command::SetBackupRecipients(keys.to_vec())], is_applied).await.is_ok()
}

/// Turning copying off also forgets the removed servers, which cannot do that themselves.
async fn replicate_copying(admin: &AdminServices, is_on: bool) -> bool {
    let mut node_ids = vec![admin.server.node_id];
    if !is_on {
        let (_, removed) = copiers(admin);
        node_ids.extend(removed);
    }
    let commands: Vec<_> =
        node_ids.iter().map(|&node_id| Command::SetBackupCopying { node_id, is_on }).collect();
    let is_applied = |chat: &Chat| {
        let copiers = &chat.meta().backup_copiers;
        node_ids.iter().all(|id| copiers.contains(id) == is_on).then_some(Ok(()))
    };
    commit(&admin.server, &commands, is_applied).await.is_ok()
}
