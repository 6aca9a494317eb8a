//! Turns a webhook request into messages, and into a key by which its copies are recognized. The
//! format is detected from the body's structure. Sans-IO.

mod alerts;
mod charset;
pub mod duplicates;
mod form;
pub mod secret;
mod slack;
pub mod split;
mod value;

#[cfg(test)]
mod tests;

use rustchat_chat::limits;
use std::collections::BTreeSet;
use value::{Parser, Value};

/// The fields in which other chats and push services take a text without markup.
const PLAIN_TEXTS: [&str; 3] = ["message", "content", "msg"];
/// A summary with more words is not compared with the text that it stands for.
const SUMMARY_WORDS: usize = 50_000;

/// What matters of an HTTP request.
#[derive(Default)]
pub struct Request {
    /// The beginning of the body.
    pub body: Vec<u8>,
    /// Bytes of the body that were not kept.
    pub dropped: usize,
    /// A hash of those bytes and of the query, which are not shown.
    pub unshown: u64,
    pub content_type: String,
    /// The header that names the kind of event, as `name: value`; empty if there is none.
    pub event: String,
    /// The secret part of the URL.
    pub token: String,
}

/// The content of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Post {
    /// At least one. Each fits into a message, and all fit into one log entry.
    pub texts: Vec<String>,
    pub key: Key,
}

/// The deduplication key, which is the same for all copies of a request. It is computed from the
/// request, because different requests can have the same text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    /// Identifies an event: if the same thing happens again, it has another key.
    Event(u64),
    /// The state of the alerts that `subject` names. They may fire again with their old start, so
    /// only a repeat of their last state is a copy.
    Alerts { subject: u64, key: u64 },
    /// A hash of the content, which a later event may have again.
    Content(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unreadable {
    NoText,
    UnknownCharset,
}

/// Reads a request. A body in an unknown format is shown as it is, because refusing it would lose
/// the alert.
pub fn read(request: &Request) -> Result<Post, Unreadable> {
    let charset = charset::declared(&request.content_type)
        .or_else(|| charset::evident(&request.body))
        .ok_or(Unreadable::UnknownCharset)?;
    let body = charset::decode(&request.body, charset);
    // The content type does not decide: `curl -d` declares every body a form without encoding it.
    let json = Parser::new().object(body.strip_prefix("payload=").unwrap_or(&body));
    let (text, key) = if let Some(json) = json {
        read_document(&json, Value::json)
    } else if let Some(form) = form::read(request, charset) {
        read_document(&form, Value::take_rest)
    } else {
        (body, Key::Content(hash([&request.body[..], charset.name().as_bytes()])))
    };
    let mut text = text.replace("\r\n", "\n");
    if !request.event.is_empty() {
        text.insert_str(0, &format!("{}\n", request.event));
    }
    let parts = split::into_entry(text.trim_matches('\n'), request.dropped);
    if parts.is_empty() {
        return Err(Unreadable::NoText);
    }
    let texts = parts.iter().map(|part| secret::redact(part, &request.token)).collect();
    let key = match key {
        Key::Content(content) => {
            Key::Content(combine([content, request.unshown, hash([&request.event])]))
        }
        other => other,
    };
    Ok(Post { texts, key })
}

/// The text of a known format with the fields that it has left over, or else what `whole` makes of
/// the document.
fn read_document(document: &Value, whole: fn(&Value) -> String) -> (String, Key) {
    let key = alerts::key(document).unwrap_or_else(|| Key::Content(document.digest(&[])));
    let known =
        alerts::read(document).or_else(|| slack::read(document)).or_else(|| titled(document));
    let text = match known {
        // The end of a long text may be cut.
        Some(text) if text.len() > limits::BODY_BYTES => join([document.take_rest(), text], "\n"),
        Some(text) => join([text, document.take_rest()], "\n"),
        None if document.has_rest() => whole(document),
        None => String::new(),
    };
    (text, key)
}

/// Title and text in the formats of Discord and of push services.
fn titled(document: &Value) -> Option<String> {
    let text = PLAIN_TEXTS.iter().map(|name| &document[*name]).find(|text| text.is_text())?;
    document.skip(&["tts", "wait", "avatar_url", "allowed_mentions"]);
    Some(join([document["title"].take(), text.take_untrimmed()], "\n"))
}

/// Whether `summary` has a word that none of `texts` has. Senders repeat their content in
/// summaries, but some put more there.
fn adds_to<'a>(summary: &str, texts: impl IntoIterator<Item = &'a str>) -> bool {
    fn words(text: &str) -> impl Iterator<Item = &str> {
        let is_sign = |c: char| c.is_whitespace() || c.is_ascii_punctuation();
        text.split(is_sign).filter(|word| !word.is_empty())
    }
    if words(summary).nth(SUMMARY_WORDS).is_some() {
        return true;
    }
    let mut missing: BTreeSet<_> = words(summary).collect();
    let mut present = texts.into_iter().flat_map(words);
    while !missing.is_empty()
        && let Some(word) = present.next()
    {
        missing.remove(word);
    }
    !missing.is_empty()
}

/// A hash that is stable across servers and versions.
#[must_use]
pub fn hash(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> u64 {
    let mut hasher = blake3::Hasher::new();
    for part in parts {
        hasher.update(&(part.as_ref().len() as u64).to_le_bytes()).update(part.as_ref());
    }
    let mut first = [0; 8];
    hasher.finalize_xof().fill(&mut first);
    u64::from_le_bytes(first)
}

/// A hash of hashes.
fn combine(hashes: impl IntoIterator<Item = u64>) -> u64 {
    hash(hashes.into_iter().map(u64::to_le_bytes))
}

/// A hash of hashes whose order means nothing.
fn combine_unordered(hashes: impl Iterator<Item = u64>) -> u64 {
    let mut hashes: Vec<_> = hashes.collect();
    hashes.sort_unstable();
    combine(hashes)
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
