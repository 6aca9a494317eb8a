//! Checks and reads one webhook request.

use super::lanes::Reservation;
use super::post::{authorize, publish};
use super::rejection::Rejection;
use super::shared::Hooks;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, Request, header};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use rustchat_chat::feature::Feature;
use rustchat_chat::limits;
use rustchat_webhooks::secret::{self, Credential};
use rustchat_webhooks::{AsJson, Key, Post, hash, kept_bytes};
use std::time::Duration;
use tokio::sync::{SemaphorePermit, SetOnce};

const LONGEST_WINDOW: Duration = Duration::from_secs(86_400);

/// Posts the request's message. Sets `admitted` once its URL is found valid.
pub(super) async fn handle(
    hooks: &Hooks,
    request: Request<Incoming>,
    admitted: &SetOnce<()>,
) -> Result<(), Rejection> {
    let (head, mut body) = request.into_parts();
    let (credential, _permit) = admit(hooks, &head).await?;
    admitted.set(()).ok();
    let result = execute(hooks, credential, &head, &mut body).await;
    // Closing with unread input would reset the connection and lose the answer.
    while let Some(Ok(_)) = body.frame().await {}
    result
}

async fn admit<'a>(
    hooks: &'a Hooks,
    head: &Parts,
) -> Result<(Credential, SemaphorePermit<'a>), Rejection> {
    let credential = Credential::of_path(head.uri.path()).ok_or(Rejection::Unknown)?;
    if !matches!(head.method, Method::POST | Method::PUT) {
        return Err(Rejection::Method);
    }
    authorize(&hooks.server, credential).await?;
    Ok((credential, hooks.requests.try_acquire().map_err(|_| Rejection::Busy)?))
}

async fn execute(
    hooks: &Hooks,
    credential: Credential,
    head: &Parts,
    body: &mut Incoming,
) -> Result<(), Rejection> {
    let window = window(head.uri.query().unwrap_or_default())?;
    let (mut post, _memory) = read(hooks, head, body).await?;
    if let Some(key) = head.headers.get("idempotency-key").filter(|key| !key.is_empty()) {
        post.key = Key::Event(hash([key]));
    }
    publish(hooks, credential, post, window).await
}

/// Whether the body is declared as gzip. Any other compression is refused. Some senders put their
/// charset into that header.
fn is_gzip(headers: &HeaderMap) -> Result<bool, Rejection> {
    let values = headers.get_all(header::CONTENT_ENCODING).iter();
    let mut is_gzip = false;
    for coding in values.flat_map(|value| value.as_bytes().split(|byte| *byte == b',')) {
        match &coding.trim_ascii().to_ascii_lowercase()[..] {
            b"gzip" | b"x-gzip" => is_gzip = true,
            b"" | b"identity" | b"none" | b"binary" | b"7bit" | b"8bit" | b"chunked" => {}
            charset if encoding_rs::Encoding::for_label(charset).is_some() => {}
            _ => return Err(Rejection::Encoding),
        }
    }
    Ok(is_gzip)
}

/// The header that says what happened, such as `X-GitHub-Event`. The bodies of two kinds of events
/// can be the same.
fn event(headers: &HeaderMap) -> Option<String> {
    let names_event = |name: &str| {
        name.ends_with("-event") || matches!(name, "x-event-key" | "sentry-hook-resource")
    };
    let (name, value) = headers.iter().find(|(name, _)| names_event(name.as_str()))?;
    Some(format!("{name}: {}", String::from_utf8_lossy(value.as_bytes())))
}

/// The parameter `window` of a query.
fn window(query: &str) -> Result<Option<Duration>, Rejection> {
    let given = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "window");
    let Some((_, seconds)) = given else { return Ok(None) };
    let window = seconds.parse().ok().map(Duration::from_secs);
    window.filter(|window| *window <= LONGEST_WINDOW).map(Some).ok_or(Rejection::Window)
}

/// Reads and parses the body. The reservation accounts for its memory.
async fn read<'a>(
    hooks: &'a Hooks,
    head: &Parts,
    body: &mut Incoming,
) -> Result<(Post, Reservation<'a>), Rejection> {
    let is_gzip = is_gzip(&head.headers)?;
    let file_bytes = hooks.server.state.read(|r| {
        let largest = r.state.meta().space.files.largest().min(limits::FILE_BYTES);
        if r.state.supports(Feature::Files) { largest as usize } else { 0 }
    });
    let kept = kept_bytes(file_bytes);
    let mut content = Vec::new();
    let mut dropped = 0_usize;
    let mut memory = hooks.lanes.enter()?;
    let mut overflow = blake3::Hasher::new();
    while let Some(frame) = body.frame().await {
        let data = frame.map_err(|_| Rejection::Incomplete)?.into_data().unwrap_or_default();
        let (fits, over) = data.split_at(data.len().min(kept - content.len()));
        memory.grow_to(content.len() + fits.len())?;
        content.extend_from_slice(fits);
        overflow.update(over);
        dropped = dropped.saturating_add(over.len());
    }
    let query = head.uri.query().unwrap_or_default().split('&');
    let query = query.filter(|pair| !pair.is_empty() && !pair.starts_with("window="));
    let content_type = head.headers.get(header::CONTENT_TYPE).map(|value| value.as_bytes());
    let request = rustchat_webhooks::Request {
        body: content,
        dropped,
        file_bytes,
        is_partly_unpacked: false,
        shows_all_fields: query.clone().any(|pair| pair == "fields=all"),
        as_json: query.clone().find_map(AsJson::of_parameter),
        unshown: hash(query.chain([overflow.finalize().to_hex().as_str()])),
        content_type: String::from_utf8_lossy(content_type.unwrap_or_default()).into_owned(),
        event: event(&head.headers).unwrap_or_default(),
        token: secret::split(head.uri.path()).ok_or(Rejection::Unknown)?.1.to_owned(),
    };
    let post = memory.parse(request, is_gzip).await?;
    Ok((post, memory))
}
