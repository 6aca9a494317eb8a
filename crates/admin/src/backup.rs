//! Sends backups over HTTP.

use crate::caller::Operator;
use axum::body::Body;
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures::StreamExt as _;
use rustchat_admin_api::cluster::BackupQuery;
use rustchat_backup::{BackupError, BackupRequest, stream};
use rustchat_server::administration::AdminState;
use rustchat_server::gather::Holder;
use rustchat_store::StoreError;

/// Sends the backup while it is made.
pub(crate) async fn send(
    State(state): State<AdminState>,
    Operator(caller): Operator,
    Query(query): Query<BackupQuery>,
) -> Response {
    let Some(admin) = state.node() else {
        let why = "this server is not ready yet";
        return (StatusCode::SERVICE_UNAVAILABLE, why).into_response();
    };
    let is_set = |flag: Option<String>| flag.is_some_and(|flag| flag != "0");
    let request =
        BackupRequest { stale_ok: is_set(query.stale), without_files: is_set(query.without_files) };
    // Read first: they may move into the state once the backup's view of it is fixed.
    let pending = admin.backup_job().pending_recipients();
    match stream(&Holder::of(&admin.server), request).await {
        Ok(mut source) => {
            if let Some(keys) = pending {
                source.set_recipients(keys);
            }
            caller.keep_open();
            let pieces = source.into_stream().inspect(move |_| caller.keep_open());
            let kind = [(header::CONTENT_TYPE, "application/octet-stream")];
            (kind, Body::from_stream(pieces)).into_response()
        }
        Err(error) => (code(&error), error.to_string()).into_response(),
    }
}

const fn code(error: &BackupError) -> StatusCode {
    match error {
        BackupError::NoQuorum
        | BackupError::NoHolder(_)
        | BackupError::Store(StoreError::Unavailable(_) | StoreError::Damaged(_)) => {
            StatusCode::SERVICE_UNAVAILABLE
        }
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
        assert_eq!(of(StoreError::corrupt(String::new())), 500);
    }
}
