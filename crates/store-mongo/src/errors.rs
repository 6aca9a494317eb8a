//! Classifies errors of the MongoDB driver by what the store does next.

use super::fields::{self, DUPLICATE};
use mongodb::bson::{Bson, Document};
use mongodb::error::{Error, ErrorKind};
use rustchat_store::StoreError;
use std::error::Error as _;

/// Server codes for missing rights and for a failed login.
const REFUSED: [i32; 2] = [13, 18];

pub(super) enum DatabaseError {
    /// The outcome is unknown, or a later attempt may succeed.
    Retry(String),
    /// The database refuses access. Only final at the first start, because a restarting database
    /// also refuses logins for a moment.
    Refused(StoreError),
    /// No later attempt can succeed.
    Final(StoreError),
}

/// Classifies an error of the driver.
pub(super) fn classify(error: Error) -> DatabaseError {
    let why = text(&error);
    match error.kind.as_ref() {
        ErrorKind::Authentication { .. } => match code_of_source(&error) {
            // The login was interrupted, for example by a shutdown.
            Some(code) if !REFUSED.contains(&code) => {
                DatabaseError::Retry(format!("{why} (code {code})"))
            }
            _ => DatabaseError::Refused(refused(&why)),
        },
        ErrorKind::Command(command) if REFUSED.contains(&command.code) => {
            DatabaseError::Refused(refused(&why))
        }
        ErrorKind::IncompatibleServer { .. } => DatabaseError::Refused(incompatible(&why)),
        ErrorKind::ServerSelection { message, .. } if message.contains("reports wire version") => {
            DatabaseError::Refused(incompatible(&why))
        }
        ErrorKind::ServerSelection { message, .. } => DatabaseError::Retry(no_primary(message)),
        ErrorKind::InvalidTlsConfig { .. } => DatabaseError::Refused(wrong_url(&error)),
        ErrorKind::InvalidArgument { .. } => DatabaseError::Final(wrong_url(&error)),
        _ => DatabaseError::Retry(why),
    }
}

/// Shortens the driver's description of every member to the first error among them.
fn no_primary(message: &str) -> String {
    tracing::debug!(message, "no server of the database was selected");
    let rest = message.split_once("Error: Kind: ").map(|(_, rest)| rest);
    match rest.and_then(|rest| rest.split_once(", labels: ")) {
        Some((error, _)) => format!("it has no primary that answers: {error}"),
        None => "it has no primary that answers".to_owned(),
    }
}

/// Classifies an error in the URL. Names that cannot be resolved now may be resolved later.
pub(super) fn wrong_url(error: &Error) -> StoreError {
    let why = format!("--store: {}", text(error));
    match error.kind.as_ref() {
        ErrorKind::DnsResolve { .. } => StoreError::Unavailable(why),
        _ => StoreError::NotOurs(why),
    }
}

fn code_of_source(error: &Error) -> Option<i32> {
    error.source().and_then(|source| source.downcast_ref::<Error>()).and_then(code)
}

fn refused(why: &str) -> StoreError {
    StoreError::NotOurs(format!(
        "the database refuses this user or password: {why}; check the URL given with --store or \
         in nodes.conf, and the user's rights on the database"
    ))
}

fn incompatible(why: &str) -> StoreError {
    StoreError::NotOurs(format!("the database is too old: {why} Use MongoDB 4.4 or newer"))
}

/// The server's code for a command that failed.
pub(super) fn code(error: &Error) -> Option<i32> {
    match error.kind.as_ref() {
        ErrorKind::Command(command) => Some(command.code),
        _ => None,
    }
}

/// The error's message without the driver's wrapping.
pub(super) fn text(error: &Error) -> String {
    match error.kind.as_ref() {
        ErrorKind::Command(command) => format!("{} (code {})", command.message, command.code),
        kind => kind.to_string(),
    }
}

/// Refuses a reply that is not yet durable on a majority, or has errors other than duplicate keys.
pub(super) fn checked(reply: Document) -> Result<Document, DatabaseError> {
    if let Ok(error) = reply.get_document("writeConcernError") {
        return Err(DatabaseError::Retry(write_error_text(error)));
    }
    let errors = reply.get_array("writeErrors").map(Vec::as_slice).unwrap_or_default();
    let mut errors = errors.iter().filter_map(Bson::as_document);
    match errors.find(|error| fields::number(error, "code") != Some(DUPLICATE)) {
        Some(error) => Err(DatabaseError::Retry(write_error_text(error))),
        None => Ok(reply),
    }
}

fn write_error_text(error: &Document) -> String {
    let code = fields::number(error, "code").unwrap_or(0);
    let message = error.get_str("errmsg").unwrap_or("no reason was given");
    format!("it refuses a write: {message} (code {code})")
}

#[cfg(test)]
mod tests {
    use super::*;
    use mongodb::bson::doc;

    #[tokio::test]
    #[ignore = "slow: tests/all"]
    async fn a_missing_primary_is_one_short_line_with_its_cause() {
        let closed = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let url = format!("mongodb://{closed}/?replicaSet=rs0&serverSelectionTimeoutMS=2000");
        let client = mongodb::Client::with_uri_str(url).await.unwrap();
        let error = client.database("chat").run_command(doc! { "ping": 1 }).await.unwrap_err();
        let DatabaseError::Retry(why) = classify(error) else { panic!("it is final") };
        assert!(why.starts_with("it has no primary") && why.contains("refused"), "{why}");
        assert!(!why.contains('{'), "{why}");
    }

    #[test]
    fn a_write_without_a_majority_is_not_done() {
        let late = doc! { "code": 64, "errmsg": "waiting for replication timed out" };
        let reply = doc! { "ok": 1.0, "writeConcernError": late };
        assert!(
            matches!(checked(reply), Err(DatabaseError::Retry(why)) if why.contains("replication"))
        );
        assert!(checked(doc! { "ok": 1.0 }).is_ok());
    }
}
