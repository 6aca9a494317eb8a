//! Lists the fields of a document that a headline may show, each with the words that describe it.

use super::conditions::is_trouble;
use crate::secret::is_credential;
use crate::texts::shortened;
use crate::value::Value;
use crate::words::{self, Vocabulary};
use std::collections::VecDeque;

/// Values that are looked at, those nearest to the top first.
const VISITED: usize = 1000;
/// Fields of one object that are looked at, so that a large map cannot hide the other objects.
pub(super) const SIBLINGS: usize = 200;
/// Bytes of a value that a headline shows.
pub(super) const SHOWN_BYTES: usize = 140;

/// Containers that say nothing about their content.
const ENVELOPES: Vocabulary = Vocabulary(
    "data payload body detail attribute properties field object record item essential context \
    content message info metadata meta annotation label current new params entry",
);
/// `status.name`, `statusText` and `status_value` all are a status.
const WRAPPERS: Vocabulary = Vocabulary(
    "name value label text display friendly full slug string str formatted human readable \
    extended plain",
);
/// Fields about the past, about settings, or about the delivery.
const ASIDES: Vocabulary = Vocabulary(
    "previous prev old before prior from original parent config setting option header \
    integration unsubscribe pref schema avatar icon template permission default \
    stacktrace backtrace frame breadcrumb sdk notifier browser os mime timezone",
);
/// They are named only if nothing else is.
const BYSTANDERS: Vocabulary = Vocabulary(
    "user author actor owner creator committer assignee assigned reporter requester sender by \
    member contact recipient pusher account org organization organisation team workspace company \
    tenant page subscription channel commit client monitoring",
);

#[derive(Clone)]
pub(super) struct Field<'a> {
    pub value: &'a Value,
    /// The value's first line, shortened.
    pub text: String,
    /// The word that says what the value is: `check` for both `check_name` and `check.name`. Empty
    /// for a `name` at the top.
    pub noun: String,
    /// The word before the noun: `alert` for both `alert_type` and `alert.type`.
    pub owner: String,
    /// The words of the field's own name.
    pub words: Vec<String>,
    /// How far the field is from the event. A level of nesting counts 2.
    pub distance: i32,
    /// The further items of the outermost list that has the field.
    pub others: usize,
    pub is_in_list: bool,
}

#[derive(Clone)]
struct Node<'a> {
    value: &'a Value,
    words: Vec<String>,
    /// The words of the containers' names, without those of envelopes.
    above: Vec<String>,
    distance: i32,
    others: Option<usize>,
}

pub(super) fn of(document: &Value) -> Vec<Field<'_>> {
    collect(document, |value| !first_line(value).is_some_and(words::is_opaque))
}

/// Includes hashes and UUIDs, which identify something but tell a reader nothing.
pub(super) fn with_opaque(document: &Value) -> Vec<Field<'_>> {
    collect(document, |_| true)
}

/// Like [`with_opaque`], without the fields in `part`.
pub(super) fn outside<'a>(document: &'a Value, part: &Value) -> Vec<Field<'a>> {
    collect(document, |value| !std::ptr::eq(value, part))
}

fn first_line(value: &Value) -> Option<&str> {
    value.peek().lines().find(|line| line.contains(char::is_alphanumeric))
}

fn collect(document: &Value, is_wanted: impl Fn(&Value) -> bool) -> Vec<Field<'_>> {
    let top = Node { value: document, words: vec![], above: vec![], distance: 0, others: None };
    let mut queue = VecDeque::from([top]);
    let mut left = VISITED;
    let mut fields = Vec::new();
    while let Some(node) = queue.pop_front() {
        if node.value.items().is_empty() {
            fields.extend(node.into_field());
        } else {
            let children = node.children(left.min(SIBLINGS));
            left -= children.len();
            queue.extend(children.into_iter().filter(|child| is_wanted(child.value)));
        }
    }
    fields
}

/// Reads `{"name": "host", "value": "db1"}` as a field `host`.
fn pair(item: &Value) -> Option<(&str, &Value)> {
    let [(first, one), (second, other)] = item.fields() else { return None };
    if first.eq_ignore_ascii_case("value") {
        return Some((other.peek(), one));
    }
    second.eq_ignore_ascii_case("value").then(|| (one.peek(), other))
}

fn is_in_trouble(item: &Value) -> bool {
    item.fields().iter().any(|(_, value)| value.is_text() && is_trouble(value.peek()))
}

impl<'a> Node<'a> {
    /// One item of a list stands for all: the first in trouble, unless the list is a history.
    fn children(&self, most: usize) -> Vec<Self> {
        let items = self.value.items();
        if self.value.is_object() {
            let fields = self.value.fields().iter().take(most);
            fields.filter_map(|(name, value)| self.child(name, value)).collect()
        } else if items.first().and_then(pair).is_some() {
            let pairs = items.iter().take(most).filter_map(pair);
            pairs.filter_map(|(name, value)| self.child(name, value)).collect()
        } else {
            let others = self.others.or(Some(items.len() - 1));
            let distance = self.distance + i32::from(!self.words.is_empty());
            let is_history = Vocabulary("update history timeline").has_any(&self.words);
            let searched = if is_history || most == 0 { 0 } else { SIBLINGS };
            let troubled = items.iter().take(searched).find(|item| is_in_trouble(item));
            let first = troubled.into_iter().chain(items).take(most.min(1));
            first.map(|value| Self { value, others, distance, ..self.clone() }).collect()
        }
    }

    fn child(&self, name: &str, value: &'a Value) -> Option<Self> {
        let words = words::of_name(name);
        if ASIDES.has_any(&words) || is_credential(name, value.peek()) {
            return None;
        }
        let mut above = self.above.clone();
        above.extend(self.words.iter().filter(|word| !ENVELOPES.has(word)).cloned());
        let step =
            if above.len() > self.above.len() { 2 } else { i32::from(!self.words.is_empty()) };
        let is_bystander = BYSTANDERS.has_any(&words);
        let distance = self.distance + step + if is_bystander { 6 } else { 0 };
        // Only the last words can become a noun or an owner.
        above.drain(..above.len().saturating_sub(4));
        Some(Self { value, words, above, distance, others: self.others })
    }

    fn into_field(self) -> Option<Field<'a>> {
        let line = first_line(self.value)?;
        if line.starts_with("{\"") || line.starts_with("```") {
            return None;
        }
        let mut path = self.above.iter().chain(&self.words).filter(|word| !WRAPPERS.has(word));
        Some(Field {
            value: self.value,
            text: shortened(line.trim(), SHOWN_BYTES),
            noun: path.next_back().cloned().unwrap_or_default(),
            owner: path.next_back().cloned().unwrap_or_default(),
            words: self.words,
            distance: self.distance,
            others: self.others.unwrap_or(0),
            is_in_list: self.others.is_some(),
        })
    }
}
