//! Guesses the alert in a text that its sender has worded.

use crate::hashing::{combine, hash};
use crate::headline::conditions;
use crate::headline::identity::HOSTS;
use crate::reading::{Completeness, ReadAlert, Reading, Sourced};
use crate::{severity, words};
use rustchat_chat::limits;
use rustchat_chat::push::UnlistedKind;
use rustchat_chat::text::alert_state::{self, AlertState, StateLabel};
use std::collections::BTreeSet;

/// A text that begins with `[FIRING:3]` stands for a group of three alerts.
pub(super) fn read(text: &str, has_cards: bool) -> Reading {
    let alert = alert(text, has_cards);
    Reading {
        unlisted: counted(&alert),
        group: Some(alert.hash),
        completeness: Completeness::IfResolved,
        ..Reading::of(alert)
    }
}

/// Tells alerts with one title apart by a line such as `host: db1`. A text that counts its alerts
/// stands for all of them, whichever hosts it names.
pub(super) fn by_host(mut reading: Reading, text: &str) -> Reading {
    let fields = text.lines().skip(1).filter_map(|line| line.split_once(':'));
    let (names, places): (BTreeSet<_>, Vec<_>) = fields
        .map(|(name, value)| (words::split(name), value.trim()))
        .filter(|(name, _)| matches!(&name[..], [word] if HOSTS.has(word)))
        .unzip();
    let [whole] = &reading.alerts[..] else { return reading };
    if places.is_empty() || whole.state.value.is_empty() || reading.unlisted.is_some() {
        return reading;
    }
    let id = Sourced::joined(&[whole.id.clone(), Sourced::new(&places.join(", "), "the text")]);
    let mut own = ReadAlert { hash: combine([whole.hash, hash(&places)]), id, ..whole.clone() };
    own.details.has_specific_id = true;
    // The text that began the alert may have named no host, or counted its alerts.
    reading.alerts.retain(|whole| whole.is_resolved);
    reading.alerts.insert(0, own);
    // A field that is repeated belongs to a list of alerts, which covers the whole group.
    reading.completeness =
        if names.len() < places.len() { Completeness::IfResolved } else { Completeness::Never };
    reading
}

/// The number in a state such as `[FIRING:3]`.
pub(super) fn counted(alert: &ReadAlert) -> Option<(UnlistedKind, u64)> {
    let state = words::split(&alert.state.value);
    let count = state.iter().skip_while(|word| *word != "firing").nth(1)?.parse().ok()?;
    Some((UnlistedKind::Counted, count))
}

/// A text resolves its alert if all its states are good news. One with cards, such as attachments
/// or embeds, may have an introduction before its state.
pub(super) fn alert(text: &str, has_cards: bool) -> ReadAlert {
    let title = Sourced::new(text, "the first line");
    if text.len() > limits::ENTRY_BYTES {
        return ReadAlert { title, ..ReadAlert::unidentified(hash([text])) };
    }
    let text = text.trim();
    let labels = alert_state::find(text);
    let head = labels.first().filter(|it| has_cards || !text[..it.range.start].contains('\n'));
    let (id, source) = match head.and_then(|head| subject(text, head)) {
        Some(subject) => (subject, "the line with the state"),
        None => (words::split(text), "the whole text"),
    };
    let is_over = |label: &StateLabel| {
        let tags = &text[label.range.clone()];
        // The last tag may name the place, as in `[Recovered on {host:db1}]`.
        let is_placed_end = tags.split_once(" on {").is_some_and(|(state, place)| {
            !place.contains('[') && conditions::colour(state) == AlertState::Good
        });
        label.state == AlertState::Good || conditions::is_closure(tags) || is_placed_end
    };
    ReadAlert {
        hash: hash(&id),
        is_resolved: head.is_some() && labels.iter().all(is_over),
        id: Sourced::new(&id.join(" "), source),
        state: Sourced::new(head.map_or("", |head| &text[head.range.clone()]), "the text"),
        title,
        severity: severity::of_text(text),
        ..ReadAlert::default()
    }
}

/// The words of the label's line without its state. `None` if only a colour gives the state,
/// since the line may then be the same for all alerts of its sender.
fn subject(text: &str, label: &StateLabel) -> Option<Vec<String>> {
    let lead = text[..label.range.start].rsplit('\n').next()?;
    let title = text[label.range.end..].split('\n').next()?;
    let state = without_link(&text[label.range.clone()]);
    let mut kept = words::split(lead);
    let mut may_be_count = false;
    for word in words::split(state) {
        let is_count = may_be_count && word.parse::<u32>().is_ok();
        may_be_count = matches!(word.as_str(), "firing" | "resolved");
        if !is_count && !conditions::is_state(&word) {
            kept.push(word);
        }
    }
    kept.extend(words::split(without_link(title)));
    let is_worded = words::split(state).iter().any(|word| conditions::is_state(word));
    (is_worded && kept != words::split(lead)).then_some(kept)
}

/// A title's link differs between the two senders of a high-availability pair.
fn without_link(title: &str) -> &str {
    let is_to_sender = |link: &str| words::is_link(link) && link.contains("/alert");
    title.rsplit_once(" (").filter(|(_, link)| is_to_sender(link)).map_or(title, |(text, _)| text)
}
