//! A title and a text without markup, as Apprise, push services and many scripts send them.

use super::texts::{PLAIN_TEXTS, join};
use super::value::Value;

const APPRISE_TYPES: [&str; 4] = ["info", "success", "warning", "failure"];

/// `None` if the document has no such text.
pub(super) fn read(document: &Value) -> Option<String> {
    let text = PLAIN_TEXTS.iter().map(|name| &document[*name]).find(|text| text.is_text())?;
    Some(join([document["title"].take(), text.take_untrimmed()], "\n"))
}

/// `None` unless the document is from Apprise's `json://` or `form://`.
pub(super) fn read_apprise(document: &Value) -> Option<String> {
    if document["version"].peek() != "1.0" || !APPRISE_TYPES.contains(&document["type"].peek()) {
        return None;
    }
    let text = read(document)?;
    document.skip(&["version"]);
    let state = document["type"].take().to_uppercase();
    let files = document["attachments"].items().iter().filter(|file| file["base64"].is_text());
    let files = files.map(|file| {
        let bytes = file["base64"].take().trim_end_matches('=').len() * 3 / 4;
        let name = file["filename"].take();
        format!("file: {name} ({}, {bytes} bytes, omitted)", file["mimetype"].take())
    });
    Some(join([format!("[{state}] {text}")].into_iter().chain(files), "\n"))
}
