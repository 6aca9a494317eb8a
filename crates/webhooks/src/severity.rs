//! Reads how severe an alert is, so that a warning which becomes critical pages again.

use crate::value::Value;
use crate::words::{self, Vocabulary};
use rustchat_chat::push::Severity;

/// The names of the fields that give a severity.
const FIELDS: Vocabulary = Vocabulary("severity level priority");
const WARNING: Vocabulary = Vocabulary("warning warn degraded info low minor");
const CRITICAL: Vocabulary = Vocabulary("critical crit fatal emergency disaster");

/// The severity that a state such as `[WARNING]`, or the value of a field, names.
pub(crate) fn named_by(text: &str) -> Option<Severity> {
    let words = words::split(text);
    if CRITICAL.has_any(&words) {
        return Some(Severity::Critical);
    }
    WARNING.has_any(&words).then_some(Severity::Warning)
}

pub(crate) fn of_document(document: &Value) -> Option<Severity> {
    of_fields(document.fields().iter().map(|(name, value)| (&**name, value.peek())))
}

/// Reads a line such as `severity: warning`.
pub(crate) fn of_text(text: &str) -> Option<Severity> {
    of_fields(text.lines().filter_map(|line| line.split_once(':')))
}

fn of_fields<'a>(fields: impl Iterator<Item = (&'a str, &'a str)>) -> Option<Severity> {
    let severities = fields.filter(|(name, _)| FIELDS.has_any(&words::of_name(name)));
    severities.filter_map(|(_, value)| named_by(value)).max()
}
