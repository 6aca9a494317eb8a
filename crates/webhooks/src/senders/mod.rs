//! Summarizes the events of known senders, whose bodies have hundreds of fields. A table for each
//! sender names the few that matter, and the summary says how many others there are.

mod github;
mod gitlab;
mod monitor;
mod monitoring;
mod table;
mod template;

pub(crate) use monitor::Monitor;

use super::hashing::hash;
use super::headline::conditions;
use super::labels::Mark;
use super::reading::{ReadAlert, Reading, Sourced};
use super::request::{Layout, Request};
use super::styles::without_mention_of_all;
use super::texts::join;
use super::value::Value;
use super::{list, words};
use rustchat_chat::text::alert_state::AlertState;
use table::{Event, Sender};
use template::{Extent, Scope};

const SENDERS: [&Sender; 6] = [
    &github::GITHUB,
    &gitlab::GITLAB,
    &monitoring::SENTRY,
    &monitoring::SENTRY_PLUGIN,
    &monitoring::PAGERDUTY,
    &monitoring::UPTIME_KUMA,
];
/// Lines for the items of a list, such as commits.
const ITEMS: usize = 5;

/// The document's sender, and its event if the sender's table has it.
fn recognise<'a>(
    document: &'a Value,
    request: &'a Request,
) -> Option<(&'static Sender, Option<&'static Event>, Scope<'a>)> {
    let event_name = request.event.split_once(": ").map_or("", |(_, value)| value);
    let scope = Scope { document, subject: document, event_name };
    let sender = SENDERS.into_iter().find(|sender| scope.matches(sender.when))?;
    let known = sender.events.iter().find_map(|event| Some((event, scope_of(event, scope)?)));
    Some(known.map_or((sender, None, scope), |(event, scope)| (sender, Some(event), scope)))
}

/// The event as an alert. `None` if the document is from no known sender.
pub(super) fn reading(document: &Value, request: &Request) -> Option<Reading> {
    let (sender, known, scope) = recognise(document, request)?;
    let event = known.unwrap_or(&sender.other);
    let state = scope.sourced(event.state);
    let title = scope.sourced(event.title);
    let tag = state_text(&state.value);
    let colour = conditions::colour(&tag);
    let is_resolved = colour == AlertState::Good;
    let alert = match Monitor::of(document) {
        Some(monitor) => monitor.alert(document),
        None if words::split(&tag).iter().any(|word| conditions::is_state(word)) => {
            let project = scope.sourced(sender.facts.first().unwrap_or(&""));
            let hash = hash([&project.value, &title.value]);
            let id = Sourced::joined(&[project, title.clone()]);
            Some(ReadAlert { hash, is_resolved, id, ..ReadAlert::default() })
        }
        None => Some(ReadAlert { is_resolved, ..ReadAlert::unidentified(document.digest(&[])) }),
    };
    // Closing a pull request ends its alert, but is no success.
    let colour = if conditions::is_closure(&tag) { AlertState::Neutral } else { colour };
    Some(Reading {
        alerts: Vec::from_iter(alert.map(|alert| ReadAlert { state, title, ..alert })),
        marks: Vec::from_iter(Mark::tag(tag, colour)),
        has_all_marks: true,
        ..Reading::default()
    })
}

/// `None` if the document is from no known sender.
pub(super) fn read(document: &Value, request: &Request) -> Option<String> {
    let (sender, known, scope) = recognise(document, request)?;
    let event = known.unwrap_or(&sender.other);

    let state = state_text(&scope.fill(event.state, Extent::FirstLine));
    let title = scope.fill(event.title, Extent::FirstLine);
    let facts = sender.facts.iter().chain(event.facts);
    let mut facts: Vec<_> = facts.map(|fact| scope.fill(fact, Extent::FirstLine)).collect();
    facts.retain(|fact| !state.trim_matches(['[', ']']).eq_ignore_ascii_case(fact));
    let mut text = scope.fill(event.text, Extent::Excerpt);
    if text == title {
        text.clear();
    }
    let items = items(event, scope);
    let mut link = scope.fill(event.link, Extent::Whole);
    if link.is_empty() {
        link = scope.fill(sender.link, Extent::Whole);
    }
    let mut listed = String::new();
    if request.shows_all_fields {
        listed = list::rest(document, Layout::List);
    } else {
        let mut omitted = 0;
        if known.is_none() {
            omitted = sender.boilerplate.iter().map(|name| document[*name].count_rest()).sum();
            document.skip(sender.boilerplate);
            listed = list::take_short(document, Layout::List);
        }
        facts.push(omission_note(omitted + document.count_rest()));
    }
    let lines = [join([state, title], " "), join(facts, " · "), text, items, link, listed];
    Some(without_mention_of_all(&join(lines, "\n")))
}

/// `None` if the document is another event.
fn scope_of<'a>(event: &Event, mut scope: Scope<'a>) -> Option<Scope<'a>> {
    let has_names = !event.names.is_empty() && !scope.event_name.is_empty();
    if has_names && !event.names.contains(&scope.event_name) {
        return None;
    }
    if !event.subject.is_empty() {
        let mut found = event.subject.split('|').flat_map(|path| scope.find(path.trim()));
        scope.subject = found.find(|subject| subject.is_object())?;
    }
    scope.matches(event.when).then_some(scope)
}

/// Both `in_progress` and `incident.in_progress` become `[IN PROGRESS]`.
fn state_text(state: &str) -> String {
    let state = state.split_once('.').map_or(state, |(_, state)| state);
    if state.is_empty() {
        return String::new();
    }
    format!("[{}]", state.replace(['_', '.'], " ").to_uppercase())
}

fn items(event: &Event, scope: Scope<'_>) -> String {
    if event.list.is_empty() {
        return String::new();
    }
    let all = scope.find(event.list).into_iter().map(|subject| Scope { subject, ..scope });
    let mut matching = all.filter(|item| item.matches(event.item));
    let line = |item: Scope<'_>| format!("- {}", item.fill(event.item, Extent::FirstLine));
    let mut lines: Vec<_> = matching.by_ref().take(ITEMS).map(line).collect();
    match matching.count() {
        0 => {}
        more => lines.push(format!("- {more} more")),
    }
    join(lines, "\n")
}

fn omission_note(count: usize) -> String {
    match count {
        0 => String::new(),
        1 => "1 field omitted".to_owned(),
        _ => format!("{count} fields omitted"),
    }
}
