//! Reads alerts from the fields that a webhook's settings name. The other properties are guessed.

use super::guess;
use super::paths::View;
use crate::hashing::{combine, hash};
use crate::headline::{self, Named, conditions};
use crate::labels::Mark;
use crate::reading::{Completeness, ReadAlert, Reading, Sourced, Warning};
use crate::request::Request;
use crate::styles::without_mention_of_all;
use crate::texts::join;
use crate::value::Value;
use crate::{alerts, secret};
use rustchat_chat::push::{AlertDetails, AlertFields};
use rustchat_chat::text::alert_state::AlertState;
use std::collections::BTreeSet;

/// Alerts that get a line at the top of the message.
const HEADING_LINES: usize = 20;

/// Several fields, separated by commas, can form the ID together.
fn id_paths(fields: &AlertFields) -> impl Iterator<Item = &str> {
    fields.id.split(',').map(str::trim).filter(|path| !path.is_empty())
}

/// The paths without which an alert fires.
fn required(fields: &AlertFields) -> impl Iterator<Item = &str> {
    id_paths(fields).chain([fields.state.as_str()]).filter(|path| !path.is_empty())
}

fn text_at(view: &View<'_>, path: &str) -> String {
    join(view.find(path).iter().map(|value| value.peek()), ", ")
}

/// Masks a credential, since the heading may show the value.
fn shown_at(view: &View<'_>, path: &str) -> Sourced {
    let text = text_at(view, path);
    let is_secret = !text.is_empty() && secret::is_credential(path, &text);
    Sourced::new(if is_secret { secret::MASK } else { &text }, path)
}

pub(super) fn read(document: &Value, request: &Request) -> Reading {
    let fields = &request.fields;
    let whole = View::whole(document);
    let splits = required(fields).chain([fields.title.as_str()]).map(|path| whole.split(path));
    let views = splits.filter(|views| views[0].item().is_some()).max_by_key(Vec::len);
    let can_guess_items = document.count_rest() <= guess::GUESSED_VALUES;
    let named = |view| Named {
        state: View::find(view, &fields.state).pop(),
        title: View::find(view, &fields.title).pop(),
    };
    let mut reading = guess::read(document, request, named(&whole));
    document.restore();
    let is_group = alerts::group_id(document).is_some();
    if !is_group && (views.is_some() || !fields.id.is_empty()) {
        reading.group = None;
        reading.unlisted = None;
    }
    let mut warnings = BTreeSet::new();
    let summary = summary(&reading, document);
    if let Some(views) = &views {
        let of_view = |view| {
            let item = View::item(view).unwrap_or(document);
            let mut guessed = match item {
                _ if is_group && item["labels"].is_object() => alerts::member(document, item),
                _ if can_guess_items => guess::item(item, request, named(view)),
                _ => ReadAlert::unidentified(item.digest(&[])),
            };
            // The state may be given once for the whole list.
            if guessed.state.value.is_empty() && document[&*summary.state.source].is_text() {
                guessed.is_resolved = summary.is_resolved;
                guessed.state = summary.state.clone();
            }
            apply(view, item, guessed, fields, &mut warnings)
        };
        reading.alerts = views.iter().take(alerts::ALERTS).map(of_view).collect();
        if views.len() > alerts::ALERTS {
            reading.alerts.push(ReadAlert::unidentified(document.digest(&[])));
        }
    } else if required(fields).next().is_none() || fields.id.is_empty() && is_group {
        // The fields describe the request, whose alerts are still tracked individually.
        let named = apply(&whole, document, summary, fields, &mut warnings);
        if !fields.state.is_empty() && named.is_resolved == reading.is_firing() {
            reading.alerts.iter_mut().for_each(|alert| alert.is_resolved = named.is_resolved);
        }
        reading.alerts.iter_mut().for_each(|alert| alert.title = named.title.clone());
    } else if !reading.alerts.is_empty() || !fields.state.is_empty() {
        reading.alerts = vec![apply(&whole, document, summary, fields, &mut warnings)];
    }
    if warnings.iter().any(|warning| matches!(warning, Warning::MissingField(_))) {
        reading.completeness = Completeness::Never;
    }
    reading.warnings.extend(warnings);
    add_heading(&mut reading, fields);
    reading
}

/// All guessed alerts as one, which fires if any of them does.
fn summary(guessed: &Reading, document: &Value) -> ReadAlert {
    let Some(first) = guessed.alerts.iter().min_by_key(|alert| alert.is_resolved) else {
        return ReadAlert::unidentified(document.digest(&[]));
    };
    let others = guessed.alerts.iter().map(|alert| alert.hash);
    let hash = if guessed.alerts.len() == 1 { first.hash } else { combine(others) };
    ReadAlert { hash, is_resolved: !guessed.is_firing(), ..first.clone() }
}

/// Replaces the guesses about one alert with its named fields.
fn apply(
    view: &View<'_>,
    content: &Value,
    mut alert: ReadAlert,
    fields: &AlertFields,
    warnings: &mut BTreeSet<Warning>,
) -> ReadAlert {
    let title = shown_at(view, &fields.title);
    if !title.value.is_empty() {
        alert.title = title;
    } else if !fields.title.is_empty() {
        warnings.insert(Warning::MissingTitle(fields.title.clone()));
    }
    if !fields.state.is_empty() {
        alert.state = shown_at(view, &fields.state);
        alert.is_resolved = view.find(&fields.state).iter().all(|it| resolves(it.peek(), fields));
    }
    let id: Vec<_> = id_paths(fields).map(|path| text_at(view, path)).collect();
    if id.iter().any(String::is_empty) {
        let unidentified = ReadAlert::unidentified(content.digest(&[]));
        alert = ReadAlert { state: alert.state, title: alert.title, ..unidentified };
    } else if !id.is_empty() {
        alert.hash = hash(&id);
        alert.details = AlertDetails::default();
        alert.description = Sourced::default();
        alert.id = Sourced::joined(&Vec::from_iter(id_paths(fields).map(|it| shown_at(view, it))));
    }
    for path in required(fields).filter(|path| view.find(path).is_empty()) {
        alert.is_resolved = false;
        warnings.insert(Warning::MissingField(path.to_owned()));
    }
    alert
}

fn resolves(state: &str, fields: &AlertFields) -> bool {
    if fields.resolved.is_empty() {
        return conditions::colour(state) == AlertState::Good;
    }
    let state = state.to_lowercase();
    fields.resolved.iter().any(|value| value.to_lowercase() == state)
}

/// Begins the message with the named states and titles, since a page quotes its beginning.
fn add_heading(reading: &mut Reading, fields: &AlertFields) {
    let is_named = |found: &Sourced, path: &str| !path.is_empty() && found.source == path;
    let has_named = |alert: &ReadAlert| {
        is_named(&alert.state, &fields.state) || is_named(&alert.title, &fields.title)
    };
    if !reading.alerts.iter().any(has_named) {
        return;
    }
    let mut alerts: Vec<_> = reading.alerts.iter().collect();
    alerts.sort_by_key(|alert| alert.is_resolved);
    alerts.dedup_by(|a, b| a.is_resolved == b.is_resolved && subject(a) == subject(b));
    let mut lines = Vec::new();
    let mut marks = Vec::new();
    for alert in alerts.iter().take(HEADING_LINES) {
        let (tag, colour) = tag(alert);
        lines.push(join([&tag, &without_mention_of_all(subject(alert))], " "));
        marks.extend(Mark::tag(tag, colour));
    }
    if alerts.len() > HEADING_LINES {
        lines.push(format!("and {} more", alerts.len() - HEADING_LINES));
    }
    reading.heading = join(lines, "\n");
    reading.marks.splice(..0, marks);
}

fn subject(alert: &ReadAlert) -> &str {
    if alert.title.value.is_empty() { &alert.id.value } else { &alert.title.value }
}

/// The sender's word for the state, unless a reader could not tell the state from it.
fn tag(alert: &ReadAlert) -> (String, AlertState) {
    match (alert.is_resolved, conditions::colour(&alert.state.value)) {
        (true, colour @ AlertState::Good)
        | (false, colour @ (AlertState::Bad | AlertState::Warning)) => {
            (headline::label(alert.state.value.trim_matches(['[', ']'])), colour)
        }
        (true, _) => ("[RESOLVED]".to_owned(), AlertState::Good),
        (false, _) => ("[FIRING]".to_owned(), AlertState::Bad),
    }
}

/// Takes the named values that the heading shows in full, so that they are not listed again.
pub(crate) fn take_shown(document: &Value, fields: &AlertFields, heading: &str) {
    let view = View::whole(document);
    if let [title] = view.find(&fields.title)[..]
        && heading.ends_with(title.peek())
    {
        title.take();
    }
    if let [state] = view.find(&fields.state)[..]
        && heading.starts_with(&headline::label(state.peek()))
    {
        state.take();
    }
}

/// Corrects the reading of a plain text, which lacks every named field.
pub(super) fn without_fields(mut reading: Reading, text: &str, fields: &AlertFields) -> Reading {
    if required(fields).next().is_some() {
        let title = Sourced::new(text, "the first line");
        reading = Reading::of(ReadAlert { title, ..ReadAlert::unidentified(hash([text])) });
    }
    reading.warnings.extend(required(fields).map(|path| Warning::MissingField(path.to_owned())));
    if !fields.title.is_empty() {
        reading.warnings.push(Warning::MissingTitle(fields.title.clone()));
    }
    reading
}
