//! Finds the outcome of an event whose most obvious field only names its kind or its progress, as
//! `push` and `completed` do.

use super::conditions::{self, INCIDENTS, is_failure, is_trouble};
use super::failure::PAST;
use super::fields::Field;
use super::roles::{self, ERRORS, KINDS, SEVERITIES, STATES};
use crate::words::{self, Vocabulary};
use rustchat_chat::text::alert_state::AlertState;

/// Fields that are further from the event describe its parts or its settings.
const NEAR: i32 = 5;
/// On the usual scale from 0 to 10, high severities begin here.
const HIGH_SEVERITY: f64 = 7.0;

fn near<'f, 'a>(fields: &'f [Field<'a>]) -> impl Iterator<Item = &'f Field<'a>> + Clone {
    fields.iter().filter(|field| field.distance <= NEAR && !PAST.has_any(&field.words))
}

/// A field about the state that reports a failure, such as `status_message`.
pub(super) fn failure<'f, 'a>(fields: &'f [Field<'a>]) -> Option<&'f Field<'a>> {
    near(fields).find(|field| {
        STATES.has_any(&field.words)
            && !PAST.has(&field.owner)
            && !roles::is_of_place(field)
            && !roles::is_phrase(field)
            && is_failure(&field.text)
    })
}

/// The state of a document without a field for it: the word with which a sentence reports trouble,
/// or the name of a flag such as `"alert": true`.
pub(super) fn implied(fields: &[Field<'_>], sentence: Option<&Field<'_>>) -> Option<String> {
    let worded = sentence.and_then(|sentence| {
        let last = words::split(&sentence.text).pop()?;
        (last == "stopped" || is_trouble(&last) && is_failure(&sentence.text)).then_some(last)
    });
    let is_flag = |it: &&Field<'_>| it.text == "true" && it.words == ["alert"];
    worded.or_else(|| Some(near(fields).find(is_flag)?.noun.clone()))
}

/// Whether a job that has only `completed` says in a sentence that it has succeeded.
pub(super) fn is_success(state: &str, sentence: &str) -> bool {
    let sentence = words::split(sentence);
    let doubts = Vocabulary("not no but with except partially found detected");
    Vocabulary("completed complete finished done").has(&state.to_lowercase())
        && Vocabulary("successfully succeeded").has_any(&sentence)
        && !sentence.iter().any(|word| is_trouble(word) || doubts.has(word))
}

/// The colour of a state that is neither good nor bad in itself, such as `created`.
pub(super) fn colour(state: &str, fields: &[Field<'_>]) -> AlertState {
    let names_trouble = |word: &String| {
        INCIDENTS.has(word) || ERRORS.has(word) || Vocabulary("finding threat").has(word)
    };
    let is_about_trouble = |field: &Field<'_>| {
        let is_set = !roles::is_empty(&field.text) && field.text != "0";
        let is_kind = KINDS.has(&field.noun)
            && (field.text == "issue" || words::split(&field.text).iter().any(names_trouble));
        is_kind || is_set && [&field.noun, &field.owner].into_iter().any(names_trouble)
    };
    let is_severe = |field: &Field<'_>| {
        let is_high = field.text.eq_ignore_ascii_case("high")
            || field.text.parse().is_ok_and(|level: f64| level >= HIGH_SEVERITY);
        SEVERITIES.has(&field.noun) && conditions::colour(&field.text) == AlertState::Bad
            || field.noun == "severity" && is_high
    };
    let state = words::split(state);
    if state == ["activated"] || near(fields).any(is_severe) {
        AlertState::Bad
    } else if state.iter().any(|word| names_trouble(word) || word == "stopped")
        || near(fields).any(is_about_trouble)
    {
        AlertState::Warning
    } else {
        AlertState::Neutral
    }
}
