//! Downloads a backup from a running server.

use super::target::BackupFile;
use crate::cli::operate::error::Error;
use crate::cli::operate::http::{self, Endpoint};
use crate::cli::outcome::{Failure, Kind};

/// Downloads a backup into `to`. Returns `false` if no connection is possible.
pub(super) async fn fetch(
    server: &Endpoint,
    stale: bool,
    to: &mut BackupFile,
) -> Result<bool, Failure> {
    let path = if stale { "/v1/backup?stale=1" } else { "/v1/backup" };
    let broke = |why: Error| match why {
        Error::After(why) => Failure::text(Kind::Again, format!("{server}: {why}")),
        other => other.failure(server),
    };
    let mut reply = match http::open(server, path, None).await {
        Err(Error::Connect(_)) => return Ok(false),
        opened => opened.map_err(broke)?,
    };
    let status = reply.status.as_u16();
    if status != 200 {
        return Err(refusal_failure(server, status, &reply.bytes().await.map_err(broke)?));
    }
    while let Some(bytes) = reply.next().await.map_err(broke)? {
        to.write(&bytes)?;
    }
    Ok(true)
}

fn refusal_failure(address: &Endpoint, status: u16, body: &[u8]) -> Failure {
    let document: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let reason =
        document["text"].as_str().map_or_else(|| String::from_utf8_lossy(body), Into::into);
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
