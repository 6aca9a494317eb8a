//! Turns a webhook request into messages, and into a key by which its copies are recognized. The
//! format is detected from the body's structure. Sans-IO.

mod alerts;
mod charset;
mod colour;
mod discord;
pub mod duplicates;
mod form;
pub mod gzip;
mod hashing;
mod list;
mod request;
pub mod secret;
mod senders;
mod slack;
pub mod split;
mod styles;
mod teams;
mod texts;
mod titled;
mod value;

#[cfg(test)]
mod tests;

pub use hashing::hash;
pub use request::{AsJson, Key, LongText, Post, Request, Unreadable, kept_bytes};

use hashing::combine;
use request::PARSED_BYTES;
use rustchat_chat::limits;
use texts::join;
use value::{Parser, Value};

/// Each returns `None` for a document in another format. Teams and Apprise come before Slack, since
/// they have `attachments`, too.
const FORMATS: [fn(&Value) -> Option<String>; 6] =
    [alerts::read, teams::read, titled::read_apprise, slack::read, discord::read, titled::read];

/// Reads a request. A body in an unknown format is shown as it is, because refusing it would lose
/// the alert.
pub fn read(request: &Request) -> Result<Post, Unreadable> {
    let charset = charset::declared(&request.content_type)
        .or_else(|| charset::evident(&request.body))
        .ok_or(Unreadable::UnknownCharset)?;
    let body = charset::decode(&request.body, charset);
    // The content type does not decide: `curl -d` declares every body a form without encoding it.
    let parse = || {
        let json = Parser::new().body(body.strip_prefix("payload=").unwrap_or(&body));
        json.or_else(|| form::read(request, charset))
    };
    let (text, key) = match (request.body.len() <= PARSED_BYTES).then(parse).flatten() {
        Some(document) => read_document(&document, request),
        None => {
            let key = Key::Content(hash([&request.body[..], charset.name().as_bytes()]));
            (join([&request.event, &body], "\n"), key)
        }
    };
    drop(body);
    let text = text.replace("\r\n", "\n");
    let (texts, long_text) = split::into_entry(text.trim_matches('\n'), request);
    if texts.is_empty() {
        return Err(Unreadable::NoText);
    }
    let key = match key {
        Key::Content(content) => {
            Key::Content(combine([content, request.unshown, hash([&request.event])]))
        }
        other => other,
    };
    Ok(Post { texts, long_text, key })
}

/// The text of a known sender or format, with the fields that it has left over; or JSON.
fn read_document(document: &Value, request: &Request) -> (String, Key) {
    let key = alerts::key(document).unwrap_or_else(|| Key::Content(document.digest(&[])));
    if let Some(summary) = senders::read(document, request) {
        if request.as_json == Some(AsJson::All) {
            return (styles::without_mention_of_all(&document.json()), key);
        }
        return (summary, key);
    }
    let event = &request.event;
    let text = FORMATS.iter().find_map(|read| read(document)).unwrap_or_default();
    let rest = list::rest(document);
    let is_json = match request.as_json {
        Some(AsJson::All) => !text.is_empty() || !rest.is_empty(),
        Some(AsJson::Unknown) => text.is_empty() && !rest.is_empty(),
        None => false,
    };
    if is_json {
        return (document.json(), key);
    }
    // The end of a long text may be cut.
    let parts: [&str; 3] =
        if text.len() > limits::BODY_BYTES { [event, &rest, &text] } else { [event, &text, &rest] };
    (join(parts, "\n"), key)
}
