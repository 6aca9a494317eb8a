//! Turns a webhook request into messages, and into a key by which its copies are recognized. The
//! format is detected from the body's structure. Sans-IO.

mod alerts;
mod charset;
pub mod duplicates;
mod form;
mod hashing;
mod request;
pub mod secret;
mod slack;
pub mod split;
mod texts;
mod value;

#[cfg(test)]
mod tests;

pub use hashing::hash;
pub use request::{Key, Post, Request, Unreadable};

use hashing::combine;
use rustchat_chat::limits;
use texts::{PLAIN_TEXTS, join};

use value::{Parser, Value};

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
