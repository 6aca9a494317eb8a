//! Keeps good news from heading a document that also reports a failure, such as that of a scan
//! which has succeeded in finding a fault. Clients colour an alert by its heading.

use super::conditions::{INCIDENTS, has_ended, is_closure, is_failure, is_good_news};
use super::fields::Field;
use super::roles::{self, ERRORS, MATTERS, Role, STATES};
use crate::texts::join;
use crate::words::{self, Vocabulary};

/// The states of these do not describe the present.
pub(super) const PAST: Vocabulary = Vocabulary("last initial history timeline update");

pub(super) enum Failure {
    /// A field for a state reports it, as `gate.status` does.
    Stated(String),
    /// Another field does, which may also name the trouble that is over.
    Hinted(String),
}

impl Failure {
    pub(super) fn among(fields: &[Field<'_>]) -> Option<Self> {
        let mut present = fields.iter().filter(|field| !PAST.has(&field.owner));
        let first = present.clone().find_map(stated).map(Self::Stated);
        first.or_else(|| present.find_map(hinted).map(Self::Hinted))
    }

    /// The heading in the place of `state`, if that is good news. In doubt it names both.
    pub(super) fn correct(&self, state: &str) -> Option<String> {
        match (self, has_ended(state)) {
            _ if !is_good_news(state) && !is_closure(state) => None,
            (Self::Stated(failure), false) => Some(spaced(failure)),
            (Self::Hinted(_), true) => None,
            (Self::Stated(failure) | Self::Hinted(failure), _) => {
                Some(format!("{}, {}", spaced(state), spaced(failure)))
            }
        }
    }
}

fn spaced(text: &str) -> String {
    words::split(text).join(" ")
}

fn stated(field: &Field<'_>) -> Option<String> {
    let state =
        roles::flag(field).or_else(|| STATES.has(&field.noun).then(|| field.text.clone()))?;
    let owner = if field.owner == "is" { "" } else { &field.owner };
    let is_open = state.eq_ignore_ascii_case("open") && (owner.is_empty() || INCIDENTS.has(owner));
    let counts = (is_open || is_failure(&state)) && Role::State.score(field) > 0;
    counts.then(|| join([owner, &state], " "))
}

fn hinted(field: &Field<'_>) -> Option<String> {
    if ERRORS.has(&field.noun) && field.distance <= 1 {
        let is_worded = field.text.starts_with(char::is_alphabetic);
        let is_denied = roles::is_empty(&field.text) || spaced(&field.text).starts_with("no error");
        return (is_worded && !is_denied).then(|| "error".to_owned());
    }
    // The end of an alarm is also an event of the type `alarm`.
    if !is_failure(&field.text) || MATTERS.has(words::split(&field.text).last()?) {
        None
    } else if Role::Event.score(field) > 0 {
        Some(field.text.clone())
    } else {
        // A metric may be called `Errors`.
        let is_name = field.words.last().is_some_and(|word| word == "name");
        (!is_name && Role::State.score(field) > 0).then(|| join([&field.noun, &field.text], " "))
    }
}
