//! The words that say how something stands.

use crate::words::{self, Vocabulary};

const GOOD: Vocabulary =
    Vocabulary("up ok passed passing success successful succeeded operational healthy online");
const ENDED: Vocabulary =
    Vocabulary("closed resolved recovered recovery restored cleared clear fixed deactivated");
/// These mean trouble for an alert, but not for a pull request or a job.
const STAGES: Vocabulary =
    Vocabulary("triggered opened acknowledged identified activated canceled cancelled");
const BAD: Vocabulary = Vocabulary(
    "down alarm alerting firing fired failed failure failing fail error errored broken critical \
    warning warn degraded outage unhealthy offline unavailable unreachable investigating aborted \
    expired crashed unstable problem timeout danger insufficient missing missed late expiring \
    exceeded breached violation trouble",
);

pub(super) fn is_condition(word: &str) -> bool {
    is_good(&word.to_lowercase()) || is_trouble(word)
}

pub(super) fn is_trouble(word: &str) -> bool {
    let word = word.to_lowercase();
    BAD.has(&word) || STAGES.has(&word)
}

fn is_good(word: &str) -> bool {
    GOOD.has(word) || ENDED.has(word)
}

/// The last word decides, as in `deploy.failed` and `not ok`, but not in `0 failed`.
pub(super) fn is_failure(text: &str) -> bool {
    match words::split(text).as_slice() {
        [.., before, last] if Vocabulary("not no without 0").has(before) => is_good(last),
        [.., last] => BAD.has(last),
        [] => false,
    }
}

pub(super) fn is_good_news(text: &str) -> bool {
    words::split(text).iter().any(|word| is_good(word)) && !is_failure(text)
}

pub(super) fn has_ended(text: &str) -> bool {
    ENDED.has_any(&words::split(text))
}

pub(super) fn has_condition(text: &str) -> bool {
    words::split(text).iter().any(|word| is_condition(word))
}
