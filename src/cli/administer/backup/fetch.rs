//! Downloads a backup from a running server.

use rustchat_admin_api::cluster::BackupQuery;
use rustchat_admin_api::{Answer, BACKUP, Request};
use rustchat_backup::BackupRequest;
use rustchat_cli_core::connection::error::Error;
use rustchat_cli_core::connection::http::{self, Endpoint};
use rustchat_cli_core::outcome::{Failure, Kind};

/// Downloads a backup and passes it to `write`. Returns `false` if no connection is possible.
pub(super) async fn fetch(
    server: &Endpoint,
    BackupRequest { stale_ok, without_files }: BackupRequest,
    write: &mut impl FnMut(&[u8]) -> Result<(), Failure>,
) -> Result<bool, Failure> {
    let flag = |is_set: bool| is_set.then(|| "1".to_owned());
    let query = BackupQuery { stale: flag(stale_ok), without_files: flag(without_files) };
    let request = Request::get(BACKUP, &query);
    let broke = |why: Error| match why {
        Error::After(why) => Failure::text(Kind::Again, format!("{server}: {why}")),
        other => other.failure(server),
    };
    let mut reply = match http::open(server, &request, http::ANSWER).await {
        Err(Error::Connect(_)) => return Ok(false),
        opened => opened.map_err(broke)?,
    };
    let status = reply.status.as_u16();
    if status != 200 {
        return Err(refusal_failure(server, status, &reply.bytes().await.map_err(broke)?));
    }
    while let Some(bytes) = reply.next().await.map_err(broke)? {
        write(&bytes)?;
    }
    Ok(true)
}

fn refusal_failure(address: &Endpoint, status: u16, body: &[u8]) -> Failure {
    let answer = serde_json::from_slice::<Answer>(body);
    let reason = answer.map_or_else(|_| String::from_utf8_lossy(body), |answer| answer.text.into());
    let reason = rustchat_chat::text::printable(reason.trim());
    let kind = match status {
        401 | 403 => Kind::Auth,
        503 => Kind::Unavailable,
        404 | 405 => Kind::Usage,
        500..=599 => Kind::Io,
        _ => Kind::Refused,
    };
    Failure::text(kind, format!("{address} answers {status}: {reason}"))
}
