//! Decides whether a request begins or ends an alert, for a hook that calls people. In doubt it
//! fires, and has an ID of its own: a call that rings on is better than one that ends by mistake.

use super::hashing::hash;
use super::headline::{self, conditions};
use super::value::Value;
use super::{alerts, senders, words};
use rustchat_chat::limits;
use rustchat_chat::push::Alert;
use rustchat_chat::text::alert_state::{self, AlertState, StateLabel};

/// A document's fields either decide about its alert, or only help to read its text.
pub(super) enum Reading {
    /// `None` for a monitor's other news, such as a comment.
    Decided(Option<Alert>),
    /// [`of_text`] decides.
    Hinted(Hints),
}

#[derive(Clone, Copy, Default)]
pub(super) struct Hints {
    id: Option<u64>,
    /// A text with attachments or embeds may have an introduction before its state.
    has_cards: bool,
}

/// Call this before the document is turned into text, which consumes its fields.
pub(super) fn of_fields(document: &Value) -> Reading {
    if let Some(monitor) = senders::Monitor::of(document) {
        return Reading::Decided(monitor.alert(document));
    }
    if let Some(alert) = alerts::alert(document) {
        return Reading::Decided(Some(alert));
    }
    let has_cards = ["attachments", "embeds"].iter().any(|it| !document[*it].items().is_empty());
    let id = if has_cards { None } else { headline::subject(document) };
    Reading::Hinted(Hints { id, has_cards })
}

/// A text resolves its alert if clients show all its states as good news.
pub(super) fn of_text(text: &str, hints: Hints) -> Alert {
    if text.len() > limits::ENTRY_BYTES {
        return Alert::Firing(hash([text]));
    }
    let text = text.trim();
    let labels = alert_state::find(text);
    let head =
        labels.first().filter(|it| hints.has_cards || !text[..it.range.start].contains('\n'));
    let id = hints.id.or_else(|| id_of_line(text, head?));
    let id = id.unwrap_or_else(|| hash(words::split(text)));
    let is_over = |label: &StateLabel| {
        label.state == AlertState::Good || conditions::is_closure(&text[label.range.clone()])
    };
    if head.is_some() && labels.iter().all(is_over) {
        Alert::Resolved(id)
    } else {
        Alert::Firing(id)
    }
}

/// Hashes the label's line without its state. `None` if only a colour gives the state, since the
/// line may then be the same for all alerts of its sender.
fn id_of_line(text: &str, label: &StateLabel) -> Option<u64> {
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
    (is_worded && kept != words::split(lead)).then(|| hash(kept))
}

/// A title's link differs between the two senders of a high-availability pair.
fn without_link(title: &str) -> &str {
    let is_to_sender = |link: &str| words::is_link(link) && link.contains("/alert");
    title.rsplit_once(" (").filter(|(_, link)| is_to_sender(link)).map_or(title, |(text, _)| text)
}
