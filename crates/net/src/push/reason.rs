//! Extracts a service's explanation of an error, in a form that is safe to log and display.

use bytes::Bytes;
use hyper::Response;
use rustchat_chat::push::{Endpoint, PushKind};
use rustchat_chat::text::printable;
use serde_json::Value;

const REASON_BYTES: usize = 160;
/// A longer word is probably a token.
const WORD_BYTES: usize = 32;
/// A shorter text may be part of a secret by chance.
const FRAGMENT_BYTES: usize = 6;
/// The fields that Apple, Mozilla, Google and ntfy use.
const FIELDS: [&str; 4] = ["/reason", "/message", "/error/message", "/error"];

/// `json` is the parsed body, or null.
pub(super) fn describe(endpoint: &Endpoint, response: &Response<Bytes>, json: &Value) -> String {
    let status = response.status();
    let explanation = explanation(endpoint.kind, response, json).unwrap_or_default();
    let redacted = redact(explanation, endpoint);
    let escaped = printable(&redacted);
    match &escaped[..escaped.floor_char_boundary(REASON_BYTES)] {
        "" => format!("it answers {status}"),
        reason => format!("it answers {status}: {reason}"),
    }
}

fn explanation<'a>(
    kind: PushKind,
    response: &'a Response<Bytes>,
    json: &'a Value,
) -> Option<&'a str> {
    // Requests to ntfy are not encrypted, so any other part of the body might quote the message.
    if kind == PushKind::Ntfy {
        return json["error"].as_str().or(json["reason"].as_str());
    }
    if let Some(header) = response.headers().get("x-wns-error-description") {
        return header.to_str().ok();
    }
    if json.is_object() {
        return FIELDS.iter().find_map(|field| json.pointer(field)?.as_str());
    }
    str::from_utf8(response.body()).ok().filter(|text| !text.trim_start().starts_with('<'))
}

/// Replaces each word that may quote the endpoint's path or access token.
fn redact(text: &str, endpoint: &Endpoint) -> String {
    let path = endpoint.url.0.splitn(4, '/').nth(3).unwrap_or_default();
    let token = str::from_utf8(&endpoint.auth.0).unwrap_or_default();
    let secrets: Vec<&str> = fragments(path).chain(fragments(token)).collect();
    let contains = |whole: &str, part: &str| part.len() >= FRAGMENT_BYTES && whole.contains(part);
    let is_secret = |fragment: &str| {
        secrets.iter().any(|it| *it == fragment || contains(it, fragment) || contains(fragment, it))
    };
    let words = text.split_whitespace().take(REASON_BYTES).map(|word| {
        if word.len() > WORD_BYTES || fragments(word).any(is_secret) { "…" } else { word }
    });
    words.collect::<Vec<_>>().join(" ")
}

fn fragments(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|fragment| !fragment.is_empty())
}
