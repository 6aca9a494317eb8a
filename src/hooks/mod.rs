//! Turns the body of a webhook request into messages, and into a key by which repeats are
//! recognized. The format is detected from the body's structure. Sans-IO.

mod alerts;
pub(crate) mod rounds;
pub(crate) mod secret;
mod slack;
pub(crate) mod split;

#[cfg(test)]
mod tests;

use serde_json::Value;
use std::borrow::Cow;

/// The content of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Post {
    /// At least one. Each fits into a message, and all fit into one log entry.
    pub texts: Vec<String>,
    pub key: Key,
}

/// The deduplication key, which is the same for all copies of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Key {
    /// Identifies an event: if the same thing happens again, it has another key.
    Event(u64),
    /// The state of the alerts that `subject` names. They may fire again with their old start, so
    /// only a repeat of their last state is a copy.
    Alerts { subject: u64, key: u64 },
    /// A hash of the text, which a later event may use again. See [`rounds`].
    Words(u64),
}

/// Reads a request's body, of which `dropped` further bytes were not kept. `None` if it has no
/// text. A body in an unknown format is shown as it is, because refusing it would lose the alert.
#[must_use]
pub(crate) fn read(body: &[u8], dropped: usize) -> Option<Post> {
    // Follows a byte order mark, and replaces invalid bytes.
    let (body, ..) = encoding_rs::UTF_8.decode(body);
    let (text, key) = match document(&body) {
        Some(document) => alerts::read(&document)
            .or_else(|| slack::read(&document))
            .or_else(|| titled(&document).map(words))
            .or_else(|| has_content(&document).then(|| words(document.to_string())))?,
        None => words(body.into_owned()),
    };
    let texts = split::into_entry(text.replace("\r\n", "\n").trim_matches('\n'), dropped);
    (!texts.is_empty()).then_some(Post { texts, key })
}

/// The JSON object that is the body, or its form field `payload`. The content type is ignored:
/// `curl -d` declares every body a form without encoding it.
fn document(body: &str) -> Option<Value> {
    let object = |text: &str| serde_json::from_str(text).ok().filter(Value::is_object);
    let in_form = || {
        let mut fields = form_urlencoded::parse(body.as_bytes());
        object(&fields.find(|(name, _)| name == "payload")?.1)
    };
    // No line of JSON begins like a boundary.
    let in_multipart = || {
        let mut parts = body.strip_prefix("--")?.split("\r\n--");
        let part = parts.find(|part| part.contains(" name=\"payload\""))?;
        object(part.split_once("\r\n\r\n")?.1)
    };
    object(body.strip_prefix("payload=").unwrap_or(body)).or_else(in_form).or_else(in_multipart)
}

/// Title and text from the fields that other chats and push services use.
fn titled(document: &Value) -> Option<String> {
    let text = ["message", "content"].iter().find_map(|name| document[name].as_str())?;
    Some(join([&*field(document, "title"), text], "\n")).filter(|_| !text.trim().is_empty())
}

fn has_content(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_content),
        Value::Object(fields) => fields.values().any(has_content),
        other => !scalar(other).is_empty(),
    }
}

fn words(text: String) -> (String, Key) {
    let key = Key::Words(hash([&text]));
    (text, key)
}

/// A hash that is stable across servers and versions.
#[must_use]
pub(crate) fn hash(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> u64 {
    let mut hasher = blake3::Hasher::new();
    for part in parts {
        hasher.update(&(part.as_ref().len() as u64).to_le_bytes()).update(part.as_ref());
    }
    let mut first = [0; 8];
    hasher.finalize_xof().fill(&mut first);
    u64::from_le_bytes(first)
}

/// A string, number or boolean as text; empty for anything else.
fn scalar(value: &Value) -> Cow<'_, str> {
    match value {
        Value::String(text) => text.trim().into(),
        Value::Number(_) | Value::Bool(_) => value.to_string().into(),
        _ => "".into(),
    }
}

fn field<'a>(object: &'a Value, name: &str) -> Cow<'a, str> {
    scalar(&object[name])
}

/// The items of a list. Some senders give a single item without the list.
fn items(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => items,
        Value::Object(_) => std::slice::from_ref(value),
        _ => &[],
    }
}

/// Joins the parts that are not empty.
fn join(parts: impl IntoIterator<Item = impl AsRef<str>>, between: &str) -> String {
    let mut joined = String::new();
    for part in parts.into_iter().filter(|part| !part.as_ref().is_empty()) {
        if !joined.is_empty() {
            joined.push_str(between);
        }
        joined.push_str(part.as_ref());
    }
    joined
}
