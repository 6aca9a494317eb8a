//! The words that say how something stands. They are those by which clients colour an alert.

use crate::words::{self, Vocabulary};
use rustchat_chat::text::alert_state::{self, AlertState};

/// These are bad while they are open, unlike a pull request.
pub(super) const INCIDENTS: Vocabulary = Vocabulary("alert alarm incident problem");
/// These end an incident, but are no good news about a connection or an account.
const CLOSED: Vocabulary = Vocabulary("closed clear deactivated recovery");
/// These mean trouble for an alert, but not for a pull request or a job.
const STAGES: Vocabulary =
    Vocabulary("triggered opened acknowledged identified activated canceled cancelled");
/// These are states in a heading, but too common in the fields of other events.
const COMMON: Vocabulary = Vocabulary("open close trigger");
/// It is bad news if a scan finds one of these.
const FINDINGS: Vocabulary =
    Vocabulary("threat malware virus vulnerability vulnerabilities anomaly issue");
const DENIALS: Vocabulary = Vocabulary("not no without 0");

pub(crate) fn is_state(word: &str) -> bool {
    is_condition(word) || COMMON.has(word)
}

pub(super) fn is_condition(word: &str) -> bool {
    is_good(&word.to_lowercase()) || is_trouble(word)
}

pub(super) fn is_trouble(word: &str) -> bool {
    let word = word.to_lowercase();
    is_bad(&word) || STAGES.has(&word)
}

/// Accepts the plural, too.
fn is_bad(word: &str) -> bool {
    let mut forms = word.strip_suffix('s').into_iter().chain([word]);
    forms.any(alert_state::is_trouble) && !STAGES.has(word) && !COMMON.has(word)
}

fn is_good(word: &str) -> bool {
    alert_state::is_good(word) || CLOSED.has(word)
}

/// Whether a heading says that an incident is closed, and not something else, such as a connection.
pub(crate) fn is_closure(heading: &str) -> bool {
    let mut words = words::split(heading);
    let Some(last) = words.pop() else { return false };
    words.retain(|word| !Vocabulary("notification event state status auto degraded").has(word));
    let is_of_incident = words.last().is_some_and(|word| INCIDENTS.has(word));
    let is_end = CLOSED.has(&last)
        || Vocabulary("close resolve recover").has(&last)
        || last == "ended" && is_of_incident;
    let is_doubtful = |word: &String| word == "not" || is_bad(word) && !INCIDENTS.has(word);
    is_end && (words.is_empty() || is_of_incident) && !words.iter().any(is_doubtful)
}

/// Classifies the value of a state field. [`AlertState::Good`] ends an alert.
pub(crate) fn colour(state: &str) -> AlertState {
    if is_closure(state) {
        return AlertState::Good;
    }
    let tag = format!("[{}]", words::split(state).join(" "));
    match alert_state::find(&tag).first() {
        Some(label) => label.state,
        None if is_failure(state) => AlertState::Bad,
        None => AlertState::Neutral,
    }
}

/// The last word decides, as in `deploy.failed` and `not ok`, but not in `0 failed`.
pub(super) fn is_failure(text: &str) -> bool {
    match words::split(text).as_slice() {
        [.., before, last] if DENIALS.has(before) => is_good(last),
        [before @ .., what, last] if Vocabulary("found detected").has(last) => {
            (FINDINGS.has(what) || is_bad(what)) && !DENIALS.has_any(before)
        }
        [.., last] => is_bad(last),
        [] => false,
    }
}

pub(super) fn is_good_news(text: &str) -> bool {
    words::split(text).iter().any(|word| is_good(word)) && !is_failure(text)
}

pub(crate) fn has_ended(text: &str) -> bool {
    is_closure(text)
        || words::split(text).iter().any(|word| alert_state::is_ended(word) || CLOSED.has(word))
}

pub(super) fn has_condition(text: &str) -> bool {
    words::split(text).iter().any(|word| is_condition(word))
}
