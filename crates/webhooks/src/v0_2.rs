//! The message layout of 0.2.0. It formats alert groups, Slack messages and titled messages, and
//! posts any other object as JSON with sorted keys.

use super::request::Request;
use super::styles::without_mention_of_all;
use super::texts::join;
use super::value::{Parser, Value};
use super::{alerts, slack, teams, titled};

pub(super) fn read(mut document: Value, request: &Request) -> String {
    let (body, ..) = encoding_rs::UTF_8.decode(&request.body);
    if !has_json_object(&body) {
        return body.into_owned();
    }
    if !document.has_rest() {
        return String::new();
    }
    document.sort_fields();
    alerts::read(&document)
        .or_else(|| read_slack(&document))
        .or_else(|| read_titled(&document))
        // Events such as GitHub's contain text written by strangers.
        .unwrap_or_else(|| without_mention_of_all(&document.json()))
}

/// Whether the body is a JSON object, or a form with Slack's field `payload`. 0.2.0 posted other
/// forms and JSON arrays unchanged.
fn has_json_object(body: &str) -> bool {
    body.split('&').any(|field| field.starts_with("payload="))
        || (body.starts_with("--") && body.contains(" name=\"payload\""))
        || Parser::new().object(body).is_some()
}

fn read_slack(document: &Value) -> Option<String> {
    // Teams and Apprise also send `attachments`, in which 0.2.0 found no text.
    let is_other_format = document["text"].peek().is_empty()
        && teams::read(document).or_else(|| titled::read_apprise(document)).is_some();
    if is_other_format { None } else { slack::read(document) }
}

fn read_titled(document: &Value) -> Option<String> {
    let texts = ["message", "content"].map(|name| document[name].peek());
    let text = texts.into_iter().find(|text| !text.is_empty())?;
    Some(join([document["title"].peek(), text], "\n"))
}
