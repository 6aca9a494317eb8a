//! Builds the requests. Each function returns `None` for an endpoint that is not [`is_usable`].

use super::encryption::encrypt;
use bytes::Bytes;
use hyper::Request;
use hyper::header::{AUTHORIZATION, CONTENT_ENCODING, CONTENT_TYPE, USER_AGENT};
use rustchat_chat::push::{Endpoint, PushKind};
use serde_json::json;
use std::time::Duration;

/// Firewalls in front of some services refuse requests without one.
pub(super) const AGENT: &str = "rustchat";
/// ntfy's limit.
const TOPIC_BYTES: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NtfyMessage {
    pub title: String,
    pub message: String,
    /// The URL that a tap opens.
    pub click: Option<String>,
    /// A message replaces an earlier one with this ID.
    pub sequence_id: String,
    pub is_urgent: bool,
    pub button: Option<NtfyButton>,
}

/// A button that makes the ntfy app send a POST request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NtfyButton {
    pub label: &'static str,
    pub url: String,
    pub body: String,
}

/// Whether the endpoint has the key or the topic that its kind needs.
pub fn is_usable(endpoint: &Endpoint) -> bool {
    match endpoint.kind {
        PushKind::Ntfy => split_topic(&endpoint.url.0).is_some(),
        PushKind::Web | PushKind::Irc => {
            encrypt(&endpoint.public_key, &endpoint.auth.0, &[]).is_some()
        }
    }
}

/// The service keeps the push for `ttl` while the device is offline. There is no header `Topic`,
/// since Apple refuses some values.
pub fn web_request(
    endpoint: &Endpoint,
    authorization: &str,
    payload: &[u8],
    ttl: Duration,
) -> Option<Request<Bytes>> {
    let body = encrypt(&endpoint.public_key, &endpoint.auth.0, payload)?;
    let request = Request::post(&endpoint.url.0)
        .header(USER_AGENT, AGENT)
        .header(AUTHORIZATION, authorization)
        .header(CONTENT_ENCODING, "aes128gcm")
        .header(CONTENT_TYPE, "application/octet-stream")
        // Microsoft refuses 0.
        .header("ttl", ttl.as_secs().max(1))
        // A sleeping Android phone holds back all others.
        .header("urgency", "high");
    request.body(body.into()).ok()
}

pub fn ntfy_request(endpoint: &Endpoint, message: &NtfyMessage) -> Option<Request<Bytes>> {
    let (server, topic) = split_topic(&endpoint.url.0)?;
    let mut body = json!({
        "topic": topic,
        "title": message.title,
        "message": message.message,
        "sequence_id": message.sequence_id,
        // Below 4, ntfy does not wake a sleeping Android phone.
        "priority": if message.is_urgent { 5 } else { 4 },
    });
    if let Some(click) = &message.click {
        body["click"] = json!(click);
    }
    if let Some(button) = &message.button {
        body["actions"] = json!([{
            "action": "http",
            "label": button.label,
            "method": "POST",
            "url": button.url,
            "body": button.body,
            "clear": true,
        }]);
    }
    let mut request = Request::post(format!("https://{server}/"))
        .header(USER_AGENT, AGENT)
        .header(CONTENT_TYPE, "application/json");
    if !endpoint.auth.0.is_empty() {
        request = request.header(AUTHORIZATION, [&b"Bearer "[..], &endpoint.auth.0].concat());
    }
    request.body(body.to_string().into()).ok()
}

fn split_topic(url: &str) -> Option<(&str, &str)> {
    let (server, topic) = url.strip_prefix("https://")?.rsplit_once('/')?;
    let is_valid = (1..=TOPIC_BYTES).contains(&topic.len())
        && topic.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        && !server.contains(['?', '#']);
    is_valid.then_some((server, topic))
}
