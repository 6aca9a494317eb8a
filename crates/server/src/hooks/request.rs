//! Checks and reads one webhook request.

use super::body::{self, Received};
use super::post::{Attachments, authorize, publish};
use super::receipt;
use super::rejection::Rejection;
use super::shared::Hooks;
use super::warnings;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, Request, header};
use axum::response::{IntoResponse, Response};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use rustchat_chat::feature::Feature;
use rustchat_chat::limits;
use rustchat_webhooks::attachments::media;
use rustchat_webhooks::secret::{self, Credential};
use rustchat_webhooks::{AsJson, Key, Layout, hash};
use std::time::Duration;
use tokio::sync::{SemaphorePermit, SetOnce};
use tokio::time::{Instant, timeout_at};

const LONGEST_WINDOW: Duration = Duration::from_secs(86_400);
const BODY_TIME: Duration = Duration::from_secs(60);

/// Posts the request's message. Sets `admitted` once its URL is found valid.
pub(super) async fn handle(
    hooks: &Hooks,
    request: Request<Incoming>,
    admitted: &SetOnce<()>,
) -> Result<Response, Rejection> {
    let (head, mut body) = request.into_parts();
    let (credential, _permit) = admit(hooks, &head).await?;
    admitted.set(()).ok();
    let deadline = Instant::now() + BODY_TIME + time_for_large_files(hooks);
    let result = execute(hooks, credential, &head, &mut body, deadline).await;
    // Closing with unread input would reset the connection and lose the answer.
    timeout_at(deadline, async { while let Some(Ok(_)) = body.frame().await {} }).await.ok();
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
    deadline: Instant,
) -> Result<Response, Rejection> {
    let query = head.uri.query().unwrap_or_default();
    let window = window(query)?;
    let is_gzip = is_gzip(&head.headers)?;
    let (_, token) = secret::split(head.uri.path()).ok_or(Rejection::Unknown)?;
    let pairs = query.split('&').filter(|pair| !pair.is_empty() && !pair.starts_with("window="));
    let pairs: Vec<_> = pairs.collect();
    let layout = hooks.server.state.read(|r| r.state.hook_layout(credential.device));
    let layout = layout.ok_or(Rejection::Unknown)?;
    let request = without_body(hooks, credential, head, &pairs, token, layout);
    let received = Box::pin(body::receive(hooks, request, &pairs, is_gzip, body));
    let Received { mut post, spool, memory: _memory } =
        timeout_at(deadline, received).await.map_err(|_| Rejection::Slow)??;
    if let Some(key) = head.headers.get("idempotency-key").filter(|key| !key.is_empty()) {
        post.key = Key::Event(hash([key]));
    }
    let text = post.texts.first().map_or("", String::as_str);
    // 0.3.0 always responded with `ok`. The parameter `layout=0.3` changes only the messages.
    let mut response = if layout == Layout::Headline && receipt::is_requested(query) {
        axum::Json(receipt::of(&hooks.server, credential, text)).into_response()
    } else {
        "ok".into_response()
    };
    Box::pin(publish(hooks, credential, &mut post, Attachments { spool, token }, window)).await?;
    let now_ms = hooks.server.node.now_ms();
    let warning =
        hooks.server.state.read(|r| warnings::header(&r.state, credential.device, &post, now_ms));
    if let Some(warning) = warning {
        response.headers_mut().insert(warnings::NAME, warning);
    }
    Ok(response)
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

fn names_event(header: &str) -> bool {
    header.ends_with("-event") || matches!(header, "x-event-key" | "sentry-hook-resource")
}

/// Knows more headers than [`event`], whose choice is part of the key that all versions share.
fn topic(headers: &HeaderMap) -> Option<String> {
    let endings = ["-topic", "-event-type", "-event-name"];
    let names_topic = |name: &str| {
        names_event(name) || name == "ce-type" || endings.iter().any(|end| name.ends_with(end))
    };
    let (_, value) = headers.iter().find(|(name, _)| names_topic(name.as_str()))?;
    Some(String::from_utf8_lossy(value.as_bytes()).into_owned())
}

/// The header that says what happened, such as `X-GitHub-Event`. The bodies of two kinds of events
/// can be the same.
fn event(headers: &HeaderMap) -> Option<String> {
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

/// The name for a body that is a file: the parameter `filename`, or else that of the header.
fn file_name(head: &Parts) -> String {
    let mut query = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes());
    match query.find(|(name, _)| name == "filename") {
        Some((_, name)) => name.into_owned(),
        None => media::declared_name(&header_text(head, header::CONTENT_DISPOSITION)).to_owned(),
    }
}

fn header_text(head: &Parts, name: header::HeaderName) -> String {
    let value = head.headers.get(name).map(|value| value.as_bytes());
    String::from_utf8_lossy(value.unwrap_or_default()).into_owned()
}

fn without_body(
    hooks: &Hooks,
    credential: Credential,
    head: &Parts,
    query: &[&str],
    token: &str,
    layout: Layout,
) -> rustchat_webhooks::Request {
    let largest_file = largest_file(hooks);
    let calls = hooks.server.state.read(|r| r.state.hook_calls(credential.device).cloned());
    let calls = calls.unwrap_or_default();
    rustchat_webhooks::Request {
        file_bytes: largest_file.min(limits::FILE_BYTES) as usize,
        largest_file,
        file_name: file_name(head),
        shows_all_fields: query.contains(&"fields=all"),
        as_json: query.iter().copied().find_map(AsJson::of_parameter),
        layout: if query.contains(&"layout=0.3") { Layout::List } else { layout },
        calls_people: calls.names_anybody(),
        fields: calls.fields,
        content_type: header_text(head, header::CONTENT_TYPE),
        event: event(&head.headers).unwrap_or_default(),
        topic: topic(&head.headers).unwrap_or_default(),
        token: token.to_owned(),
        ..Default::default()
    }
}

/// The limit is in bytes, and 0 if the cluster takes no files.
fn largest_file(hooks: &Hooks) -> u64 {
    hooks.server.state.read(|r| {
        if r.state.supports(Feature::Files) { r.state.meta().space.files.largest() } else { 0 }
    })
}

/// A body gets a further second for each MiB by which the limit for files was raised.
fn time_for_large_files(hooks: &Hooks) -> Duration {
    Duration::from_secs(largest_file(hooks).saturating_sub(limits::FILE_BYTES) >> 20)
}
