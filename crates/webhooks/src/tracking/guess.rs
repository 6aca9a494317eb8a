//! Reads the alerts of a document without being told its fields.

use super::{details, text};
use crate::hashing::{combine, hash};
use crate::headline::identity::{self, Basis, Identity, Part};
use crate::headline::{Assessment, Named, conditions};
use crate::labels::Mark;
use crate::reading::{Completeness, ReadAlert, Reading, Sourced, Warning};
use crate::request::Request;
use crate::texts::join;
use crate::value::Value;
use crate::words::Vocabulary;
use crate::{alerts, render, senders, severity};
use rustchat_chat::limits;
use rustchat_chat::text::alert_state::{self, AlertState};
use std::collections::BTreeSet;

/// The names of lists whose items are separate alerts.
const BATCHES: Vocabulary = Vocabulary("alert alarm incident problem finding record event");
/// Guessing rates every field many times, so the items of a larger document are not guessed.
pub(super) const GUESSED_VALUES: usize = 20_000;

pub(super) fn read(document: &Value, request: &Request, named: Named<'_>) -> Reading {
    if let Some(known) = senders::reading(document, request).or_else(|| alerts::reading(document)) {
        return known;
    }
    let whole = single(document, request, named);
    document.restore();
    match batch(document) {
        Some(items) => Reading { marks: whole.marks, ..of_batch(document, items, request) },
        None => whole,
    }
}

pub(super) fn has_cards(document: &Value) -> bool {
    ["attachments", "embeds"].iter().any(|name| !document[*name].items().is_empty())
}

/// The items of a document that only wraps a list of alerts. If it describes an alert itself, the
/// list is evidence for that alert.
fn batch(document: &Value) -> Option<&[Value]> {
    if !document.is_object() {
        return Some(document.items());
    }
    let (_, list) = document.fields().iter().find(|(name, value)| {
        !value.is_object() && !value.is_leaf() && BATCHES.has(&name.to_lowercase())
    })?;
    let is_wrapper = !Assessment::describes_alert(document, list) && !has_cards(document);
    is_wrapper.then(|| list.items())
}

fn of_batch(document: &Value, items: &[Value], request: &Request) -> Reading {
    if document.count_rest() > GUESSED_VALUES {
        let alert = ReadAlert::unidentified(document.digest(&[]));
        return Reading { warnings: vec![Warning::TooManyAlerts], ..Reading::of(alert) };
    }
    let mut alerts: Vec<_> = items.iter().map(|it| item(it, request, Named::default())).collect();
    let mut seen = BTreeSet::new();
    alerts.retain(|alert| seen.insert((alert.key(), alert.is_resolved)));
    Reading { alerts, ..Reading::default() }
}

/// Reads an item of a list as one alert.
pub(super) fn item(item: &Value, request: &Request, named: Named<'_>) -> ReadAlert {
    let alert = if item.has_rest() { single(item, request, named).alerts.pop() } else { None };
    alert.unwrap_or_else(|| ReadAlert::unidentified(item.digest(&[])))
}

fn single(document: &Value, request: &Request, named: Named<'_>) -> Reading {
    let (wording, is_laid_out) = render::wording(document);
    if is_laid_out || wording.len() > limits::BODY_BYTES {
        let identity = Assessment::of(document, "", "").identity("", Named::default());
        let alert = text::alert(&wording, has_cards(document));
        return identify(document, &wording, "", identity, alert, request);
    }
    let other_fields = identity::descriptive_text(document, named.state);
    let assessment = Assessment::of(document, &request.topic, &wording);
    let Assessment { tag, colour, title, .. } = &assessment;
    let wording = join([&title.value, &wording], "\n");
    let mut state = assessment.state.clone();
    let mut is_resolved = *colour == AlertState::Good;
    let mut mark = Mark::tag(tag.clone(), *colour);
    // A title such as `[Recovered] Load` may have the state, and the fields only a severity.
    if !alert_state::find(&wording).is_empty() {
        let tag = if is_resolved { "[OK]" } else { tag };
        let worded = text::alert(&join([tag, &wording], " "), false);
        let has_ended = is_resolved && conditions::has_ended(&state.value);
        is_resolved = worded.is_resolved
            || has_ended && text::alert(&format!("[RESOLVED] {wording}"), false).is_resolved;
        state = if state.value.is_empty() { worded.state } else { state };
        mark = mark.filter(|mark| mark.state == AlertState::Good && is_resolved);
    }
    let identity = assessment.identity(&state.value, named);
    let alert = ReadAlert { state: state.clone(), ..ReadAlert::default() };
    let mut reading = identify(document, &wording, &other_fields, identity, alert, request);
    for alert in &mut reading.alerts {
        alert.is_resolved = is_resolved;
        alert.state = state.clone();
        alert.title = assessment.description();
    }
    Reading { marks: Vec::from_iter(mark), ..reading }
}

/// Gives `alert` the identity from the document's fields, or else reads the wording.
fn identify(
    document: &Value,
    wording: &str,
    other_fields: &str,
    mut identity: Identity,
    alert: ReadAlert,
    request: &Request,
) -> Reading {
    let bare_id = identity.bare_id.take();
    let basis = identity.basis;
    let mut reading = match identity {
        Identity { group: None, .. } => of_wording(document, wording, identity),
        Identity { group, completeness, hash, id, .. } => Reading {
            group,
            completeness,
            unlisted: text::counted(&text::alert(wording, has_cards(document))),
            ..Reading::of(ReadAlert { hash, id, ..alert })
        },
    };
    let severity = severity::of_document(document);
    reading.alerts.iter_mut().for_each(|alert| alert.severity = severity.or(alert.severity));
    if let Some(id) = bare_id {
        add_bare_id(&mut reading, id);
    }
    if basis == Basis::SendersId || reading.completeness == Completeness::IfUnmatched {
        return reading;
    }
    for alert in &mut reading.alerts {
        alert.details.has_specific_id |= basis != Basis::Title;
    }
    details::add(reading, &join([wording, other_fields], "\n"), request)
}

/// Tells alerts with one name apart by their `id`. If that belongs to the delivery instead, a
/// resolving request matches none of them, and ends all.
fn add_bare_id(reading: &mut Reading, id: Part) {
    let [alert] = &mut reading.alerts[..] else { return };
    if reading.completeness == Completeness::IfResolved && reading.unlisted.is_none() {
        alert.hash = combine([alert.hash, id.hash]);
        if alert.id != id.shown {
            alert.id = Sourced::joined(&[alert.id.clone(), id.shown]);
        }
        reading.completeness = Completeness::IfUnmatched;
    }
}

/// Reads a document whose fields do not identify its alert. Those with the same wording and `place`
/// form a group, which a resolving request ends. Any other field tells alerts without a state apart.
fn of_wording(document: &Value, wording: &str, place: Identity) -> Reading {
    let mut reading = text::read(wording, has_cards(document));
    let [alert] = &mut reading.alerts[..] else { return reading };
    if place.id != Sourced::default() {
        alert.hash = combine([alert.hash, place.hash]);
        alert.id = Sourced::joined(&[alert.id.clone(), place.id]);
        reading.group = Some(alert.hash);
    }
    if alert.state.value.is_empty() && document.has_rest() {
        let rest = ReadAlert::unidentified(hash([document.rest()]));
        alert.hash = combine([alert.hash, rest.hash]);
        alert.id = Sourced::joined(&[alert.id.clone(), rest.id]);
        reading.completeness = Completeness::Never;
    }
    text::by_host(reading, wording)
}
