//! The receipts with which a browser says that it has shown a push, and a user confirms a drill. A
//! token is the report itself with a MAC, so any server accepts it and none stores it.

use super::reports;
use crate::handle::ServerHandle;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::header::{
    ACCESS_CONTROL_ALLOW_ORIGIN, CACHE_CONTROL, CONNECTION, CONTENT_SECURITY_POLICY, CONTENT_TYPE,
    REFERRER_POLICY,
};
use hyper::{Request, Response, StatusCode};
use rustchat_chat::command::Command;
use rustchat_chat::push::{Occasion, PushCommand, Report, Status};
use rustchat_chat::state::State;
use rustchat_wire::log::{decode_command, encode_command};

pub(crate) const PATH: &str = "/push/receipt";
/// The page that a drill's link opens. Its query is the token.
pub(crate) const CONFIRM_PATH: &str = "/push/confirm";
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

/// A static page whose script posts the token, so that a link preview's GET confirms nothing.
pub(crate) fn confirmation_page() -> Response<Full<Bytes>> {
    let policy = "default-src 'none'; script-src 'unsafe-inline'; connect-src 'self'; \
                  frame-ancestors 'none'";
    let response = Response::builder()
        .header(CONTENT_TYPE, "text/html; charset=utf-8")
        .header(CONTENT_SECURITY_POLICY, policy)
        .header(CACHE_CONTROL, "no-store")
        .header(REFERRER_POLICY, "no-referrer");
    response.body(Full::from(include_str!("confirm.html"))).unwrap_or_default()
}

/// Answers a POST request with a token. The gateway limits the time for the body.
pub(crate) async fn take(
    server: &ServerHandle,
    request: Request<Incoming>,
) -> Response<Full<Bytes>> {
    let (status, text) = record(server, request).await;
    let response = Response::builder()
        .status(status)
        .header(CONNECTION, "close")
        .header(CONTENT_TYPE, "text/plain; charset=utf-8")
        // ntfy's web app posts from its own origin. The token is the only credential.
        .header(ACCESS_CONTROL_ALLOW_ORIGIN, "*");
    response.body(Full::from(text)).unwrap_or_default()
}

/// Whether the report is a drill confirmation that arrived too late to count.
fn is_too_late(state: &State, report: &Report) -> bool {
    let (Occasion::Urgent { conversation, seq, .. }, Status::Confirmed) =
        (report.occasion, report.status)
    else {
        return false;
    };
    let meant = state.subscription(report.device).filter(|(_, it)| it.since_ms == report.since_ms);
    meant.zip(state.urgent(conversation, seq)).is_none_or(|((device, _), drill)| {
        !drill.is_open()
            && drill
                .recipient(device.user)
                .is_none_or(|it| it.proof.is_none() || it.acknowledged_ms == 0)
    })
}

async fn record(server: &ServerHandle, request: Request<Incoming>) -> (StatusCode, &'static str) {
    let body = Limited::new(request.into_body(), TOKEN_BYTES).collect().await.ok();
    let token = body.map(|body| body.to_bytes()).unwrap_or_default();
    let Some(reports) = server.state.read(|r| verify(&r.state, &token)) else {
        return (StatusCode::BAD_REQUEST, "The body must be the receipt from a push.");
    };
    // This server may not have applied the urgent message yet.
    let is_current = server.node.read_barrier().await.is_ok();
    if is_current && server.state.read(|r| reports.iter().any(|it| is_too_late(&r.state, it))) {
        (StatusCode::GONE, "The drill has already ended, or this subscription has.")
    } else if is_current && reports::submit(server, &reports).await {
        (StatusCode::NO_CONTENT, "")
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, "The cluster has no majority. Try again.")
    }
}
