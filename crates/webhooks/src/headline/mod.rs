//! Makes the first line for a document of an unknown sender: what has happened, and to what. The
//! rules know common words, and no sender.
//!
//! ```text
//! [STATE] title · name · place · sentence · event · severity
//! ```

pub(crate) mod conditions;
mod failure;
mod fields;
mod roles;

use crate::hashing::hash;
use crate::styles::without_mention_of_all;
use crate::texts::{join, shortened};
use crate::value::Value;
use crate::words;
use conditions::{has_condition, is_good_news, is_state};
use failure::Failure;
use fields::{Field, SHOWN_BYTES, SIBLINGS};
use roles::{Role, has_verb};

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

/// The fields that fit the roles best.
struct Chosen<'a> {
    states: [Option<Field<'a>>; 2],
    events: [Option<Field<'a>>; 2],
    severity: Option<Field<'a>>,
    title: Option<Field<'a>>,
    names: [Option<Field<'a>>; 2],
    places: [Option<Field<'a>>; 2],
    sentence: Option<Field<'a>>,
    figure: Option<Field<'a>>,
    reference: Option<Field<'a>>,
    failure: Option<Failure>,
}

impl<'a> Chosen<'a> {
    fn of(document: &'a Value) -> Self {
        let mut fields = fields::of(document);
        fields.retain(|field| field.value.has_rest());
        let failure = Failure::among(&fields);
        let mut choose = |role: Role| {
            let scores = fields.iter().map(|field| role.score(field)).enumerate();
            let (at, score) = scores.rev().max_by_key(|(_, score)| *score)?;
            (score > 0).then(|| fields.remove(at))
        };
        let state = choose(Role::State);
        let event = choose(Role::Event);
        Self {
            severity: choose(Role::Severity),
            title: choose(Role::Title),
            names: [choose(Role::Name), choose(Role::Name).filter(roles::is_second_name)],
            places: [choose(Role::Place), choose(Role::Place)],
            sentence: choose(Role::Sentence),
            figure: choose(Role::Figure),
            reference: choose(Role::Reference),
            states: [state, choose(Role::State).filter(roles::is_second_state)],
            events: [event, choose(Role::Event).filter(|field| field.distance == 0)],
            failure,
        }
    }

    /// Removes the field that stands in brackets.
    fn lead(&mut self, has_implied_event: bool) -> Option<Field<'a>> {
        let [state, _] = &mut self.states;
        let [event, _] = &mut self.events;
        // That a host is online says nothing about the incident on it.
        state
            .take_if(|it| self.title.is_some() && roles::is_of_place(it) && is_good_news(&it.text));
        // `monitor.deleted` says more than `active`, and `build.ended` less than `failed`.
        let has_outcome = event.as_ref().is_some_and(|event| has_condition(&event.text));
        let is_clear = |state: &mut Field<'_>| {
            has_condition(&state.text) && !(has_outcome && roles::is_of_place(state))
        };
        let is_clear_event = |event: &mut Field<'_>| {
            has_verb(&event.text) && (event.distance <= 2 || !has_implied_event)
        };
        state
            .take_if(is_clear)
            .or_else(|| event.take_if(is_clear_event))
            .or_else(|| state.take())
            .or_else(|| self.severity.take())
            .or_else(|| if self.title.is_some() || has_implied_event { None } else { event.take() })
    }
}

/// Takes the fields of a headline, and returns it with `text`, which is the document's own and may
/// be empty. `None` if the fields do not say what has happened. `header` names the event.
pub(super) fn with_text(document: &Value, header: &str, text: &str) -> Option<String> {
    let header = shortened(header, SHOWN_BYTES);
    let implied = if header.is_empty() { implied_event(document) } else { header.clone() };
    let mut chosen = Chosen::of(document);
    let lead = chosen.lead(!implied.is_empty());
    let Chosen { states, events, severity, title, names, places, sentence, .. } = &chosen;
    let has_subject = title.is_some() || names[0].is_some();
    let implied = match (&names[0], document.fields()) {
        _ if !implied.is_empty() || !text.is_empty() => implied,
        (Some(name), _) if roles::is_detector(name) => name.noun.clone(),
        (_, [(only, value)]) if value.is_object() && !has_subject && sentence.is_none() => {
            shortened(only, SHOWN_BYTES)
        }
        _ => implied,
    };
    let is_news = sentence.is_some() || !implied.is_empty() && places[0].is_some();
    if !(lead.is_some() || has_subject || text.is_empty() && is_news) {
        return None;
    }

    let state = lead.as_ref().map_or(implied, state_of);
    let corrected = chosen.failure.as_ref().and_then(|failure| failure.correct(&state));
    if let (Some(lead), None) = (&lead, &corrected) {
        take(lead);
    }
    let mut line = Line { state: label(&corrected.unwrap_or(state)), parts: vec![] };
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

/// A hash of the fields that name what the document is about. `None` unless a field has its
/// state: the name beside a text is often only that of the sender.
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

/// Some senders name the event only by a field, as in `{"push": {…}}` and `{"error": "…"}`.
fn implied_event(document: &Value) -> String {
    let mut fields = document.fields().iter().take(SIBLINGS).filter(|(_, value)| value.has_rest());
    let event = fields.find_map(|(name, value)| {
        let mut words = words::of_name(name);
        if value.is_object() {
            // In `saved_search`, the verb only describes the noun.
            let last = words.pop();
            words.retain(|word| !word.ends_with("ed") || has_condition(word));
            return words.into_iter().chain(last).find(|word| has_verb(word));
        }
        let is_worded = value.is_text() && value.peek().starts_with(char::is_alphabetic);
        let is_state = is_worded && words.len() == 1 && !roles::is_empty(value.peek());
        if is_state { words.pop().filter(|word| has_condition(word)) } else { None }
    });
    event.unwrap_or_default()
}

fn state_of(field: &Field<'_>) -> String {
    if roles::needs_name(field) {
        return join(field.words.iter().chain([&field.text]), " ");
    }
    roles::flag(field).unwrap_or_else(|| field.text.clone())
}

/// Both `deploy.failed` and `DeployFailed` become `[DEPLOY FAILED]`.
fn label(state: &str) -> String {
    if state.is_empty() {
        return String::new();
    }
    let spaced = if state.contains(' ') { state.to_owned() } else { words::split(state).join(" ") };
    without_mention_of_all(&format!("[{}]", spaced.to_uppercase()))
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
