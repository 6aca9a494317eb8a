//! Tells the server that sent a backup what became of it. The backup is good even if this fails.

use rustchat_admin_api::backup_job::JobReport;
use rustchat_admin_api::{BACKUP, BACKUP_JOB, Empty, Request, ResultCode};
use rustchat_cli_core::connection::api::read;
use rustchat_cli_core::connection::error::Error;
use rustchat_cli_core::connection::http::{self, Endpoint};
use rustchat_cli_core::console::output::warn;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a report waits for a server that restarts.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Says that the backup is verified and stored.
pub(super) async fn confirm(server: &Endpoint) {
    if let Err(why) = post(server, &Request::post(BACKUP, &Empty {}), Duration::ZERO).await {
        warn(&format!("{server} did not record the time of this backup: {why}"));
    }
}

pub(super) async fn report(server: Option<&Endpoint>, report: JobReport) {
    if let Some(server) = server
        && (report.encryption.is_some() || report.copy_setting.is_some() || report.copy.is_some())
        && let Err(why) = post(server, &Request::post(BACKUP_JOB, &report), PATIENCE).await
    {
        warn(&format!("{server} did not record the result of this job: {why}"));
    }
}

async fn post(server: &Endpoint, request: &Request, patience: Duration) -> Result<(), String> {
    let deadline = Instant::now() + patience;
    loop {
        let document = http::ask(server, request, http::ANSWER).await;
        let why = match document.map(|document| read(&document)) {
            Ok(answer) => match answer.result {
                ResultCode::Done => {
                    answer.warning.iter().for_each(|text| warn(&format!("warning: {text}")));
                    return Ok(());
                }
                // An earlier version does not know the request.
                ResultCode::Missing => return Ok(()),
                ResultCode::NotNow | ResultCode::Unknown => format!("{:?}", answer.text),
                _ => return Err(format!("{:?}", answer.text)),
            },
            Err(Error::Refused(_)) => return Ok(()),
            Err(why) => why.to_string(),
        };
        if Instant::now() >= deadline {
            return Err(why);
        }
        sleep(RETRY_INTERVAL).await;
    }
}
