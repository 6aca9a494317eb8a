//! Turns a document into the text of its message.

use super::request::{AsJson, Layout, Request};
use super::texts::join;
use super::value::{Parser, Value};
use super::{alerts, discord, headline, list, senders, slack, styles, teams, titled};
use rustchat_chat::limits;

/// Each returns `None` for a document in another format. They come before Slack's, since Teams and
/// Apprise have `attachments`, too.
const FORMATS: [fn(&Value) -> Option<String>; 3] =
    [alerts::read, teams::read, titled::read_apprise];

/// The text of a known sender or format, or a headline, with the remaining fields; or JSON. A
/// `heading` that is not empty replaces the headline.
pub(super) fn document(mut document: Value, request: &Request, heading: &str) -> String {
    if let Some(summary) = senders::read(&document, request) {
        if request.as_json == Some(AsJson::All) {
            return styles::without_mention_of_all(&document.json());
        }
        return join([heading, &summary], "\n");
    }
    let known = FORMATS.iter().find_map(|read| read(&document));
    let is_laid_out = known.is_some() || has_parts(&document);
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
        _ if !heading.is_empty() => Some(below_heading(heading, short)),
        Layout::Headline => headline::with_text(&document, &request.topic, short),
        Layout::List | Layout::Json => None,
    };
    let event = &request.event;
    let rest = list::rest(&document, layout);
    match &headed {
        Some(headed) => join([headed, event, &rest, long], "\n"),
        None => join([event, short, &rest, long], "\n"),
    }
}

/// Leaves out a first line that the heading already has.
fn below_heading(heading: &str, text: &str) -> String {
    let (first, others) = text.split_once('\n').unwrap_or((text, ""));
    join([heading, if heading.ends_with(&format!("] {first}")) { others } else { text }], "\n")
}

/// Takes the text that the sender has worded. Also returns whether the sender has laid it out, in
/// which case the other fields make no headline.
pub(super) fn wording(document: &Value) -> (String, bool) {
    match FORMATS.iter().find_map(|read| read(document)) {
        Some(text) => (text, true),
        None => (read_chat(document, Layout::Headline).unwrap_or_default(), has_parts(document)),
    }
}

fn has_parts(document: &Value) -> bool {
    slack::has_parts(document) || !document["embeds"].items().is_empty()
}

/// The text in the formats of other chats and of push services.
fn read_chat(document: &Value, layout: Layout) -> Option<String> {
    let has_text = document.fields().iter().any(|(name, _)| name == "text");
    let may_be_slack = layout != Layout::Headline || has_text || slack::has_parts(document);
    let text = if may_be_slack { slack::read(document) } else { None };
    text.or_else(|| discord::read(document)).or_else(|| titled::read(document))
}
