//! Shows the fields that no format has taken: a short list of those that are likely to matter, and
//! all others folded into one line.

use super::request::Layout;
use super::secret::is_credential;
use super::texts::join;
use super::value::Value;
use super::words::{self, Vocabulary, is_link, is_opaque};

/// Lines of the list.
const LINES: usize = 8;
/// So few further fields are listed, too: folding them would save nothing.
const SPARE_LINES: usize = 2;
/// A field with a longer path is folded. Each line repeats the names above its field.
const PATH_BYTES: usize = 60;
/// A longer value is listed last, so that it does not push the others out of view.
const SHORT_BYTES: usize = 200;
/// Names of the fields that say what has happened, and where to look.
const TELLING: &str = "title subject summary name message msg description text status state \
    severity level priority action event type host service error reason value url link permalink \
    html_url web_url login";
/// The last words in the names of fields that are meant for programs.
const TECHNICAL: [&str; 7] = ["id", "ids", "uuid", "url", "sha", "hash", "version"];
/// Words in the names of fields that only secure or end the delivery.
const DELIVERY: Vocabulary = Vocabulary("signature signing hmac nonce unsubscribe");
/// Words in the names of links that somebody must open before events are sent.
const CONFIRMING: Vocabulary =
    Vocabulary("subscribe confirm confirmation validation verify verification activation");
/// Below a headline, later fields are folded without being rated.
const RATED: usize = 2000;

struct Line<'a> {
    /// The lines with the lowest costs are listed.
    cost: usize,
    position: usize,
    path: String,
    text: String,
    value: &'a Value,
}

struct Selection<'a> {
    /// Ordered by cost.
    lines: Vec<Line<'a>>,
    capacity: usize,
    visited: usize,
    layout: Layout,
}

/// The remaining fields of a document.
pub(super) fn rest(document: &Value, layout: Layout) -> String {
    join([take_short(document, layout), folded(document)], "\n")
}

/// Takes the few fields that are likely to matter.
pub(super) fn take_short(document: &Value, layout: Layout) -> String {
    let count = document.count_rest();
    let capacity = if count <= LINES + SPARE_LINES { count } else { LINES };
    let mut selection = Selection { lines: Vec::new(), capacity, visited: 0, layout };
    selection.visit_children(document, "", "", 0);
    let mut lines = selection.lines;
    lines.sort_by_key(|line| (line.text.len() > SHORT_BYTES, line.position));
    for line in &lines {
        line.value.skip_whole();
    }
    join(lines.iter().map(|line| format!("{}: {}", line.path, line.text)), "\n")
}

/// A block of code, since the chat screen gives each of its lines one row, however long it is.
fn folded(document: &Value) -> String {
    match document.count_rest() {
        0 => String::new(),
        count => format!("```\n{count} more: {}\n```", document.rest().replace('\n', "\\n")),
    }
}

impl<'a> Selection<'a> {
    fn visit_children(&mut self, parent: &'a Value, path: &str, name: &str, cost: usize) {
        if parent.is_object() {
            for (name, value) in parent.fields() {
                self.visit(value, join([path, name], "."), name, cost + 1);
            }
        } else {
            for (index, item) in parent.items().iter().enumerate() {
                self.visit(item, format!("{path}[{index}]"), name, cost + index);
            }
        }
    }

    fn visit(&mut self, value: &'a Value, path: String, name: &str, cost: usize) {
        if path.len() > PATH_BYTES || !value.has_rest() {
            return;
        }
        if !value.is_leaf() {
            return self.visit_children(value, &path, name, cost);
        }
        self.visited += 1;
        let has_room = |cost| self.lines.partition_point(|line| line.cost <= cost) < self.capacity;
        if !has_room(cost) {
            return;
        }
        let cost = match self.layout {
            Layout::List | Layout::Json => cost + cost_of_field(name, value.peek()),
            Layout::Headline if self.visited > RATED => return,
            Layout::Headline => match cost_below_headline(name, value.peek(), cost) {
                Some(cost) => cost,
                None => return,
            },
        };
        if has_room(cost) {
            let text = value.rest_as(name);
            self.lines.push(Line { cost, position: self.visited, path, text, value });
            self.lines.sort_by_key(|line| line.cost);
            self.lines.truncate(self.capacity);
        }
    }
}

/// `None` if the field is always folded.
fn cost_below_headline(name: &str, text: &str, nesting: usize) -> Option<usize> {
    let words = words::of_name(name);
    // The signature of an attack is a sentence.
    let is_sentence = text.split(' ').nth(2).is_some();
    let is_key = is_credential(name, text) || words.last().is_some_and(|last| last == "key");
    if DELIVERY.has_any(&words) && !is_sentence || is_key && is_opaque(text) {
        return None;
    }
    if is_link(text) && CONFIRMING.has_any(&words) {
        return Some(0);
    }
    let cost = cost_of_field(&words.join("_"), text);
    let is_page = is_link(text) && !is_api_link(text) && !Vocabulary("avatar icon").has_any(&words);
    Some(nesting + if is_page { cost.min(2) } else { cost })
}

fn is_api_link(text: &str) -> bool {
    text.starts_with("http") && ["://api.", "/api/"].iter().any(|it| text.contains(it))
}

/// In levels of nesting.
fn cost_of_field(name: &str, text: &str) -> usize {
    let lower = name.to_ascii_lowercase();
    let words = || lower.split(['_', '-', '.', ' ']);
    let is_technical = words().next_back().is_some_and(|last| TECHNICAL.contains(&last));
    let is_api_link = is_api_link(text);
    if !is_api_link && TELLING.split(' ').any(|telling| telling == lower) {
        0
    } else if is_api_link || is_technical || name.ends_with("Id") || name.ends_with("ID") {
        5
    } else if words().any(|word| TELLING.split(' ').any(|telling| word.starts_with(telling))) {
        1
    } else {
        3
    }
}
