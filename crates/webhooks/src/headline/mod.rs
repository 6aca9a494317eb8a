//! Makes the first line for a document of an unknown sender: what has happened, and to what. The
//! rules know common words, and no sender.
//!
//! ```text
//! [STATE] title · name · place · sentence · event · severity
//! ```

mod assessment;
mod chosen;
pub(crate) mod conditions;
mod failure;
mod fields;
mod heading;
pub(crate) mod identity;
mod outcome;
mod roles;

pub(crate) use assessment::{Assessment, Named};
pub(crate) use heading::label;

use crate::hashing::hash;
use crate::styles::without_mention_of_all;
use crate::texts::{join, shortened};
use crate::value::Value;
use crate::words;
use chosen::Chosen;
use conditions::is_state;
use fields::{Field, SHOWN_BYTES};
use heading::{Heading, state_of};
use roles::has_verb;

/// A further part is added only if the line then has at most this length.
const LINE_BYTES: usize = 200;
/// The same for a part that matters less.
const SHORT_LINE_BYTES: usize = 100;
/// A shorter line gets a sentence although it has a title.
const TERSE_BYTES: usize = 30;

struct Line {
    state: String,
    parts: Vec<String>,
}

/// Takes the fields of a headline, and returns it with `text`, which is the document's own and may
/// be empty. `None` if the fields do not say what has happened. `header` names the event.
pub(super) fn with_text(document: &Value, header: &str, text: &str) -> Option<String> {
    let header = shortened(header, SHOWN_BYTES);
    let mut chosen = Chosen::of(document);
    let heading = Heading::of(document, &mut chosen, &header, text)?;
    let Chosen { states, events, severity, title, names, places, sentence, .. } = &chosen;
    heading.field.iter().for_each(take);
    let mut line = Line { state: label(&heading.state), parts: vec![] };
    line.add(title, LINE_BYTES);
    let mut below = if line.parts.is_empty() { line.add_first_line(text) } else { text };
    let is_titled = title.is_some() || document["title"].is_text();
    if is_titled && !has_verb(&line.text()) && line.text().len() < SHORT_LINE_BYTES / 2 {
        below = line.add_first_line(below);
    }
    let has_title = !line.parts.is_empty();
    line.add(&names[0], LINE_BYTES);
    line.add(&places[0], LINE_BYTES);
    let is_anonymous = line.parts.is_empty();
    if !has_title || below.is_empty() && line.text().len() < TERSE_BYTES {
        line.add(sentence, LINE_BYTES);
    }
    if is_anonymous {
        line.add(&chosen.reference, LINE_BYTES);
    }
    if line.state.is_empty() {
        line.add(&chosen.figure, LINE_BYTES);
    }
    for field in [&states[0], &states[1], &events[0], severity] {
        line.add(field, LINE_BYTES);
    }
    if !line.has(&header) {
        line.parts.push(header);
    }
    for field in [&places[1], &names[1], &events[1], sentence] {
        line.add(field, SHORT_LINE_BYTES);
    }
    let main = [title, &names[0], sentence].into_iter().flatten().next();
    if let Some(others @ 1..) = main.map(|field| field.others) {
        line.parts.push(format!("and {others} more"));
    }
    Some(join([line.text().as_str(), below], "\n"))
}

/// The alert's ID in data format 7: a hash of the fields that name what the document is about.
/// `None` unless a field has its state.
pub(super) fn subject(document: &Value) -> Option<u64> {
    let mut chosen = Chosen::of(document);
    let mut state = chosen.lead(false).map_or_else(Vec::new, |it| words::split(&state_of(&it)));
    let Chosen { title, names, places, .. } = &chosen;
    if let Some((tag, _)) = title.as_ref().and_then(|it| it.text.strip_prefix('[')?.split_once(']'))
        && words::split(tag).iter().all(|word| is_state(word))
    {
        state.extend(words::split(tag));
    }
    let is_named = title.is_some() || names[0].is_some();
    let fields = names.iter().chain(places).chain([title]).flatten();
    // A title may repeat the state.
    let all = fields.flat_map(|field| words::split(&field.text)).filter(|it| !state.contains(it));
    (is_named && state.iter().any(|word| is_state(word))).then(|| hash(all))
}

/// A value of which the headline has only the beginning is still listed.
fn take(field: &Field<'_>) {
    if field.text == field.value.peek() {
        field.value.take();
    }
}

impl Line {
    fn text(&self) -> String {
        let parts = self.parts.join(" · ");
        let has_state = parts.to_uppercase().starts_with(&self.state);
        if has_state { parts } else { join([&self.state, &parts], " ") }
    }

    fn has(&self, text: &str) -> bool {
        let shown = words::split(&self.text());
        words::split(text).iter().all(|word| shown.contains(word))
    }

    /// Adds a field that says something new, if the line then has at most `bytes`.
    fn add(&mut self, field: &Option<Field<'_>>, bytes: usize) {
        let Some(field) = field else { return };
        let flag = roles::flag(field);
        let is_needless = self.has(flag.as_ref().unwrap_or(&field.text));
        let fits = self.parts.is_empty() || self.text().len() + field.text.len() <= bytes;
        if is_needless || !fits {
            return;
        }
        take(field);
        self.parts.push(if let Some(flag) = flag {
            flag
        } else if field.text.parse::<f64>().is_ok() || roles::is_second_state(field) {
            without_mention_of_all(&join([&field.owner, &field.noun, &field.text], " "))
        } else if field.distance > 0 {
            // A nested text is usually quoted, from a ticket or a commit.
            without_mention_of_all(&field.text)
        } else {
            field.text.clone()
        });
    }

    /// Returns the lines that must follow the headline.
    fn add_first_line<'a>(&mut self, text: &'a str) -> &'a str {
        let (first, others) = text.trim_start().split_once('\n').unwrap_or((text.trim_start(), ""));
        if self.has(first) || first.starts_with("```") {
            return text;
        }
        self.parts.push(shortened(first.trim_end(), SHOWN_BYTES));
        if first.len() <= SHOWN_BYTES { others } else { text }
    }
}
