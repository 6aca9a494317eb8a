//! Checks and reads one webhook request.

use super::post::{authorize, publish};
use super::rejection::Rejection;
use super::shared::Hooks;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, Request, header};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use rustchat_gateways::hooks::secret::{self, Credential};
use rustchat_gateways::hooks::{Key, Post, hash};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, SemaphorePermit};

/// Bytes of a body that are kept: a group of several thousand alerts. The rest is only hashed.
const BODY_BYTES: usize = 4 * 1024 * 1024;
const LONGEST_WINDOW: Duration = Duration::from_secs(86_400);

/// Posts the request's message. Notifies `admitted` once its URL is found valid.
pub(super) async fn handle(
    hooks: &Hooks,
    request: Request<Incoming>,
    admitted: &Notify,
) -> Result<(), Rejection> {
    let (head, mut body) = request.into_parts();
    let admission = admit(hooks, &head).await;
    let result = match &admission {
        Ok((credential, _)) => {
            admitted.notify_one();
            execute(hooks, *credential, &head, &mut body).await
        }
        // Reading the body would ask the sender for it.
        Err(rejection) if head.headers.contains_key(header::EXPECT) => return Err(*rejection),
        Err(rejection) => Err(*rejection),
    };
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
    if is_compressed(&head.headers) {
        return Err(Rejection::Encoding);
    }
    let window = window(head.uri.query().unwrap_or_default())?;
    let (mut post, _memory) = read(hooks, head, body).await?;
    if let Some(key) = head.headers.get("idempotency-key").filter(|key| !key.is_empty()) {
        post.key = Key::Event(hash([key]));
    }
    publish(hooks, credential, post, window).await
}

/// Whether the body has any content coding. Some senders put their charset into that header.
fn is_compressed(headers: &HeaderMap) -> bool {
    let values = headers.get_all(header::CONTENT_ENCODING).iter();
    let mut codings = values.flat_map(|value| value.as_bytes().split(|byte| *byte == b','));
    codings.any(|coding| {
        let coding = coding.trim_ascii().to_ascii_lowercase();
        let is_charset = encoding_rs::Encoding::for_label(&coding).is_some();
        let is_plain = matches!(
            &coding[..],
            b"" | b"identity" | b"none" | b"binary" | b"7bit" | b"8bit" | b"chunked"
        );
        !(is_charset || is_plain)
    })
}

/// The header that says what happened, such as `X-GitHub-Event`. The bodies of two kinds of events
/// can be the same.
fn event(headers: &HeaderMap) -> Option<String> {
    let names_event = |name: &str| name.ends_with("-event") || name == "x-event-key";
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

/// Reads and parses the body. The permit accounts for its memory.
async fn read<'a>(
    hooks: &'a Hooks,
    head: &Parts,
    body: &mut Incoming,
) -> Result<(Post, SemaphorePermit<'a>), Rejection> {
    let reserve = |bytes: usize| {
        let bytes = u32::try_from(bytes).map_err(|_| Rejection::Busy)?;
        hooks.bodies.try_acquire_many(bytes).map_err(|_| Rejection::Busy)
    };
    let mut content = Vec::new();
    let mut dropped = 0_usize;
    let mut memory = reserve(0)?;
    let mut overflow = blake3::Hasher::new();
    while let Some(frame) = body.frame().await {
        let data = frame.map_err(|_| Rejection::Incomplete)?.into_data().unwrap_or_default();
        let (fits, over) = data.split_at(data.len().min(BODY_BYTES - content.len()));
        memory.merge(reserve(fits.len())?);
        content.extend_from_slice(fits);
        overflow.update(over);
        dropped = dropped.saturating_add(over.len());
    }
    let query = head.uri.query().unwrap_or_default().split('&');
    let query = query.filter(|pair| !pair.is_empty() && !pair.starts_with("window="));
    let content_type = head.headers.get(header::CONTENT_TYPE).map(|value| value.as_bytes());
    let request = rustchat_gateways::hooks::Request {
        body: content,
        dropped,
        unshown: hash(query.chain([overflow.finalize().to_hex().as_str()])),
        content_type: String::from_utf8_lossy(content_type.unwrap_or_default()).into_owned(),
        event: event(&head.headers).unwrap_or_default(),
        token: secret::split(head.uri.path()).ok_or(Rejection::Unknown)?.1.to_owned(),
    };
    let turn = Arc::clone(&hooks.parser).acquire_owned().await;
    let parsed = rustchat_os::threads::spawn_blocking(move || {
        let _turn = turn;
        rustchat_gateways::hooks::read(&request)
    });
    Ok((parsed.await.map_err(|_| Rejection::Busy)??, memory))
}
