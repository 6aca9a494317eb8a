//! Sends backups over HTTP, and notes when one was verified.

use super::api::Answer;
use super::api::cluster::BackupQuery;
use super::caller::Operator;
use super::reply::{AdminError, Reply};
use super::state::AdminState;
use crate::backup::{BackupError, BackupRequest, stream};
use crate::gather::Holder;
use axum::body::Body;
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use rustchat_os::clock::now_ms;
use rustchat_os::threads::spawn_blocking;
use rustchat_store::StoreError;

/// Sends the backup while it is made.
pub(super) async fn send(
    State(state): State<AdminState>,
    operator: Operator,
    Query(query): Query<BackupQuery>,
) -> Response {
    let Some(admin) = state.node() else {
        let why = "this server is not ready yet";
        return (StatusCode::SERVICE_UNAVAILABLE, why).into_response();
    };
    let is_set = |flag: Option<String>| flag.is_some_and(|flag| flag != "0");
    let request =
        BackupRequest { stale_ok: is_set(query.stale), without_files: is_set(query.without_files) };
    match stream(&Holder::of(&admin.server), request).await {
        Ok(source) => {
            operator.mark_long();
            let kind = [(header::CONTENT_TYPE, "application/octet-stream")];
            (kind, Body::from_stream(source.into_stream())).into_response()
        }
        Err(error) => (code(&error), error.to_string()).into_response(),
    }
}

/// Notes that the caller has verified and stored a backup. The server alone cannot know that.
pub(super) async fn confirm(State(state): State<AdminState>, _: Operator) -> Reply {
    let admin = state.ready()?;
    let noted = spawn_blocking(move || admin.reporter.last_backup.record(now_ms())).await;
    match noted.map_err(std::io::Error::other).flatten() {
        Ok(()) => Ok(Answer::done("the time of the backup is noted")),
        Err(why) => Err(AdminError::unavailable(format!("cannot store the time: {why}"))),
    }
}

const fn code(error: &BackupError) -> StatusCode {
    match error {
        BackupError::NoQuorum
        | BackupError::NoHolder(_)
        | BackupError::Store(StoreError::Unavailable(_)) => StatusCode::SERVICE_UNAVAILABLE,
        BackupError::Refused(_) => StatusCode::CONFLICT,
        BackupError::Damaged(_) | BackupError::Io(_) | BackupError::Store(_) => {
            StatusCode::INTERNAL_SERVER_ERROR
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// After 503, the command asks the next server.
    #[test]
    fn an_unavailable_database_is_no_failure_of_the_disk() {
        let of = |error| code(&BackupError::Store(error)).as_u16();
        assert_eq!(of(StoreError::Unavailable(String::new())), 503);
        assert_eq!(of(StoreError::Corrupt(String::new())), 500);
    }
}
