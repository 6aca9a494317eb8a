//! Turns a webhook request into messages, a report of its alerts, and a key by which its copies are
//! recognized. The format is detected from the body's structure. Sans-IO.

mod alerts;
pub mod attachments;
mod charset;
mod colour;
mod discord;
pub mod duplicates;
mod form;
pub mod gzip;
mod hashing;
mod headline;
mod labels;
mod list;
mod reading;
mod render;
mod request;
pub mod secret;
mod senders;
mod severity;
mod slack;
pub mod split;
mod styles;
mod teams;
mod texts;
mod titled;
mod tracking;
mod v0_2;
mod value;
mod words;

#[cfg(test)]
mod tests;

pub use hashing::hash;
pub use reading::{ReadAlert, Sourced, Warning};
pub use request::{
    AsJson, Attachment, Key, Layout, LongText, PARSED_BYTES, Post, Request, Unreadable, kept_bytes,
};

use attachments::Separator;
use encoding_rs::Encoding;
use hashing::combine;
use reading::Reading;
use rustchat_chat::limits;
use rustchat_chat::push::{Alert, Urgency};
use texts::join;
use tracking::{format_7, named};
use value::{Parser, Value};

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
    let (mut reading, alert) = read_alerts(request)?;
    let (content, key) = parse(request)?;
    let document = if let Content::Document(document) = &content { Some(document) } else { None };
    let (attachments, notes) = attachments::take(request, document);
    let is_like_0_2 = request.layout == Layout::Json && request.as_json.is_none();
    let text = match content {
        Content::Document(document) if is_like_0_2 => v0_2::read(document, request),
        Content::Text(charset) if is_like_0_2 => charset::decode(&request.body, charset),
        Content::Document(document) => {
            let heading = if request.as_json.is_none() { reading.heading.as_str() } else { "" };
            named::take_shown(&document, &request.fields, heading);
            render::document(document, request, heading)
        }
        Content::Text(charset) => {
            join([&request.event, &charset::decode(&request.body, charset)], "\n")
        }
    };
    let text = join([text].into_iter().chain(notes), "\n").replace("\r\n", "\n");
    let (texts, mut long_text) = split::into_entry(text.trim_matches('\n'), request);
    if texts.is_empty() && attachments.is_empty() {
        return Err(Unreadable::NoText);
    }
    if let Some(long) = &mut long_text {
        long.labels =
            labels::locate([&long.caption], &reading.marks, reading.has_all_marks).concat();
    }
    if texts.first().is_some_and(|text| Urgency::of(text.as_bytes()) == Some(Urgency::Urgent)) {
        reading.warnings.push(Warning::UrgentMarker);
    }
    Ok(Post {
        labels: labels::locate(&texts, &reading.marks, reading.has_all_marks),
        report: reading.finish(),
        explanation: if request.is_dry_run { reading.alerts } else { Vec::new() },
        warnings: reading.warnings,
        contents: Vec::new(),
        texts,
        long_text,
        attachments,
        key,
        alert,
    })
}

/// Reads the alerts, and the one alert of data format 7. Parses the body on its own, since they must
/// not depend on the layout.
fn read_alerts(request: &Request) -> Result<(Reading, Option<Alert>), Unreadable> {
    let (reading, id) = match parse(request)?.0 {
        Content::Text(charset) => {
            let text = charset::decode(&request.body, charset);
            let id = request.calls_people.then(|| format_7::id_of_text(&text));
            (tracking::of_text(&text, request), id)
        }
        Content::Document(mut document) => {
            Parser::new().unpack(&mut document, "", 0);
            let reading = tracking::of_document(&document, request);
            (reading, request.calls_people.then(|| format_7::id_of_document(document, request)))
        }
    };
    let with_state = if reading.is_firing() { Alert::Firing } else { Alert::Resolved };
    let alert = id.filter(|_| !reading.alerts.is_empty()).map(with_state);
    Ok((reading, alert))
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
