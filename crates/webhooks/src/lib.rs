//! Turns a webhook request into messages, and into a key by which its copies are recognized. The
//! format is detected from the body's structure. Sans-IO.

mod alerts;
pub mod attachments;
mod calls;
mod charset;
mod colour;
mod discord;
pub mod duplicates;
mod form;
pub mod gzip;
mod hashing;
mod headline;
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
mod v0_2;
mod value;
mod words;

#[cfg(test)]
mod tests;

pub use hashing::hash;
pub use request::{
    AsJson, Attachment, Key, Layout, LongText, PARSED_BYTES, Post, Request, Unreadable, kept_bytes,
};

use attachments::Separator;
use calls::{Hints, Reading};
use encoding_rs::Encoding;
use hashing::combine;
use rustchat_chat::limits;
use rustchat_chat::push::Alert;
use texts::join;
use value::{Parser, Value};

/// Each returns `None` for a document in another format. They come before Slack's, since Teams and
/// Apprise have `attachments`, too.
const FORMATS: [fn(&Value) -> Option<String>; 3] =
    [alerts::read, teams::read, titled::read_apprise];

enum Content {
    Document(Value),
    /// The body is a text in this charset.
    Text(&'static Encoding),
}

/// Reads a request. A body in an unknown format is shown as it is, because refusing it would lose
/// the alert.
pub fn read(request: &Request) -> Result<Post, Unreadable> {
    let Some(mut separator) = Separator::of(request) else { return read_separated(request) };
    separator.push(&request.body);
    let (remaining, contents) = separator.finish(request);
    let mut post = Post { contents, ..read_separated(&remaining)? };
    // Servers of version 0.3.0 make the key from the body with its files.
    if request.body.len() <= PARSED_BYTES
        && let Ok((_, key)) = parse(request)
    {
        post.key = key;
    }
    Ok(post)
}

fn read_separated(request: &Request) -> Result<Post, Unreadable> {
    let (content, key) = parse(request)?;
    let document = if let Content::Document(document) = &content { Some(document) } else { None };
    let (attachments, notes) = attachments::take(request, document);
    let is_like_0_2 = request.layout == Layout::Json && request.as_json.is_none();
    let text = match content {
        Content::Document(document) if is_like_0_2 => v0_2::read(document, request),
        Content::Text(charset) if is_like_0_2 => charset::decode(&request.body, charset),
        Content::Document(document) => read_document(document, request),
        Content::Text(charset) => {
            join([&request.event, &charset::decode(&request.body, charset)], "\n")
        }
    };
    let text = join([text].into_iter().chain(notes), "\n").replace("\r\n", "\n");
    let (texts, long_text) = split::into_entry(text.trim_matches('\n'), request);
    if texts.is_empty() && attachments.is_empty() {
        return Err(Unreadable::NoText);
    }
    let alert = if request.calls_people { alert_of(request)? } else { None };
    Ok(Post { texts, long_text, attachments, contents: Vec::new(), key, alert })
}

/// Reads the body again, since the alert must not depend on the layout that the URL has chosen.
fn alert_of(request: &Request) -> Result<Option<Alert>, Unreadable> {
    let (text, hints) = match parse(request)?.0 {
        Content::Text(charset) => (charset::decode(&request.body, charset), Hints::default()),
        Content::Document(mut document) => {
            Parser::new().unpack(&mut document, "", 0);
            let usual = Request { topic: request.topic.clone(), ..Request::default() };
            match calls::of_fields(&document) {
                Reading::Decided(alert) => return Ok(alert),
                Reading::Hinted(hints) => (read_document(document, &usual), hints),
            }
        }
    };
    Ok(Some(calls::of_text(&text, hints)))
}

/// The key must be the same in all versions, so it does not depend on how the content is shown.
fn parse(request: &Request) -> Result<(Content, Key), Unreadable> {
    let charset = charset::declared(&request.content_type)
        .or_else(|| charset::evident(&request.body))
        .ok_or(Unreadable::UnknownCharset)?;
    let body = possible_json(&request.body, charset).unwrap_or_default();
    let key_of = |hashed| Key::Content(combine([hashed, request.unshown, hash([&request.event])]));
    // The content type does not decide: `curl -d` declares every body a form without encoding it.
    let json = body.strip_prefix("payload=").unwrap_or(&body);
    if let Some(document) = Parser::new().body(json).or_else(|| form::read(request, charset)) {
        let key = alerts::key(&document).unwrap_or_else(|| key_of(document.digest(&[])));
        return Ok((Content::Document(document), key));
    }
    let key = key_of(hash([&request.body[..], charset.name().as_bytes()]));
    // More lines of JSON than fit into a message are a log.
    if request.layout == Layout::Headline
        && request.as_json.is_none()
        && body.len() <= limits::BODY_BYTES
        && let Some(events) = Parser::new().lines(&body).filter(Value::has_rest)
    {
        return Ok((Content::Document(events), key));
    }
    Ok((Content::Text(charset), key))
}

/// The decoded body, unless its size or beginning rules JSON out. Decoding a binary file is slow.
fn possible_json(body: &[u8], charset: &'static Encoding) -> Option<String> {
    let beginning = charset::decode(&body[..body.len().min(64)], charset);
    let first = beginning.trim_start_matches("payload=").trim_start().chars().next();
    let is_possible = body.len() <= PARSED_BYTES && matches!(first, None | Some('{' | '['));
    is_possible.then(|| charset::decode(body, charset))
}

/// The text of a known sender or format, or a headline, with the remaining fields; or JSON.
fn read_document(mut document: Value, request: &Request) -> String {
    if let Some(summary) = senders::read(&document, request) {
        if request.as_json == Some(AsJson::All) {
            return styles::without_mention_of_all(&document.json());
        }
        return summary;
    }
    let event = &request.event;
    let known = FORMATS.iter().find_map(|read| read(&document));
    let is_laid_out =
        known.is_some() || slack::has_parts(&document) || !document["embeds"].items().is_empty();
    let layout =
        if is_laid_out || request.as_json.is_some() { Layout::List } else { request.layout };
    if layout == Layout::Headline {
        Parser::new().unpack(&mut document, "", 0);
    }
    let text = known.or_else(|| read_chat(&document, request.layout)).unwrap_or_default();
    let is_json = match request.as_json {
        Some(AsJson::All) => !text.is_empty() || document.has_rest(),
        Some(AsJson::Unknown) => text.is_empty() && document.has_rest(),
        None => false,
    };
    if is_json {
        return document.json();
    }
    // The end of a long text may be cut, so the fields come before it.
    let (short, long) = if text.len() > limits::BODY_BYTES { ("", &*text) } else { (&*text, "") };
    let headed = match layout {
        Layout::Headline => headline::with_text(&document, &request.topic, short),
        Layout::List | Layout::Json => None,
    };
    let rest = list::rest(&document, layout);
    match &headed {
        Some(headed) => join([headed, event, &rest, long], "\n"),
        None => join([event, short, &rest, long], "\n"),
    }
}

/// The text in the formats of other chats and of push services.
fn read_chat(document: &Value, layout: Layout) -> Option<String> {
    let has_text = document.fields().iter().any(|(name, _)| name == "text");
    let may_be_slack = layout != Layout::Headline || has_text || slack::has_parts(document);
    let text = if may_be_slack { slack::read(document) } else { None };
    text.or_else(|| discord::read(document)).or_else(|| titled::read(document))
}
