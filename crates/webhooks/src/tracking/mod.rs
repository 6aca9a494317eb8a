//! Reads which alerts a request begins or ends. In doubt an alert fires, and has an ID of its own:
//! a page that goes on is better than one that ends by mistake.

mod details;
pub(crate) mod format_7;
mod guess;
pub(crate) mod named;
mod paths;
mod text;

use crate::hashing::{combine, hash};
use crate::headline::Named;
use crate::reading::{ReadAlert, Reading};
use crate::request::Request;
use crate::value::Value;
use rustchat_chat::push::AlertFields;

pub(crate) fn of_document(document: &Value, request: &Request) -> Reading {
    if request.fields == AlertFields::default() {
        guess::read(document, request, Named::default())
    } else {
        named::read(document, request)
    }
}

pub(crate) fn of_text(text: &str, request: &Request) -> Reading {
    // Files without a text, or symbols without a word, would all be the same alert.
    let reading = if text.contains(char::is_alphanumeric) {
        details::add(text::by_host(text::read(text, false), text), text, request)
    } else {
        let is_resolved = text::alert(text, false).is_resolved;
        let digest = combine([hash([text]), request.unshown]);
        Reading::of(ReadAlert { is_resolved, ..ReadAlert::unidentified(digest) })
    };
    named::without_fields(reading, text, &request.fields)
}
