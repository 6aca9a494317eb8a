//! The receipt with which a browser says that it has shown a push. Its token is the report itself
//! with a MAC, so any server takes it and none stores it.

use super::reports;
use crate::handle::ServerHandle;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::{Request, StatusCode};
use rustchat_chat::command::Command;
use rustchat_chat::push::{PushCommand, Report};
use rustchat_chat::state::State;
use rustchat_wire::log::{decode_command, encode_command};

pub(crate) const PATH: &str = "/push/receipt";
const TOKEN_BYTES: usize = 256;

pub(super) fn token(state: &State, report: Report) -> Option<String> {
    let command = encode_command(&Command::Push(PushCommand::Reports(vec![report])));
    Some(URL_SAFE_NO_PAD.encode([&mac(state, &command)?.as_bytes()[..], &command].concat()))
}

pub(super) fn verify(state: &State, token: &[u8]) -> Option<Vec<Report>> {
    let bytes = URL_SAFE_NO_PAD.decode(token).ok()?;
    let (given, command) = bytes.split_first_chunk::<{ blake3::OUT_LEN }>()?;
    // This type compares in constant time.
    if mac(state, command)? != *given {
        return None;
    }
    match decode_command(Bytes::copy_from_slice(command)) {
        Ok(Command::Push(PushCommand::Reports(reports))) => Some(reports),
        _ => None,
    }
}

/// It covers the time at which the cluster began, because a restored one uses seqs again.
fn mac(state: &State, command: &[u8]) -> Option<blake3::Hash> {
    let meta = state.meta();
    let key = blake3::derive_key("rustchat push receipt 1", &meta.push.key.0);
    let signed = [&meta.began_ms.to_be_bytes()[..], command].concat();
    (!meta.push.key.0.is_empty()).then(|| blake3::keyed_hash(&key, &signed))
}

/// The status and the text of the answer. The gateway limits the time for the body.
pub(crate) async fn take(
    server: &ServerHandle,
    request: Request<Incoming>,
) -> (StatusCode, &'static str) {
    let body = Limited::new(request.into_body(), TOKEN_BYTES).collect().await.ok();
    let token = body.map(|body| body.to_bytes()).unwrap_or_default();
    let Some(reports) = server.state.read(|r| verify(&r.state, &token)) else {
        return (StatusCode::BAD_REQUEST, "The body must be the receipt from a push.");
    };
    if reports::submit(server, &reports).await {
        (StatusCode::NO_CONTENT, "")
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, "The cluster has no majority. Try again.")
    }
}
