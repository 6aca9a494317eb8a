//! Rates how well a field fills each role in a headline, by the words of its name and its value.

use super::conditions::{has_condition, is_condition, is_trouble};
use super::fields::Field;
use crate::words::{self, Vocabulary, is_link};

pub(super) const STATES: Vocabulary =
    Vocabulary("state status result outcome conclusion health transition verdict");
const EVENTS: Vocabulary = Vocabulary("event action trigger operation activity verb topic phase");
pub(super) const KINDS: Vocabulary = Vocabulary("type kind category class klass");
pub(super) const SEVERITIES: Vocabulary =
    Vocabulary("severity level priority urgency impact criticality");
const TITLES: Vocabulary = Vocabulary("title subject headline summary heading caption");
const MESSAGES: Vocabulary = Vocabulary("message msg error exception reason cause output");
const DESCRIPTIONS: Vocabulary =
    Vocabulary("description desc detail body content note memo remark comment info information");
/// The things that events are about.
pub(super) const MATTERS: Vocabulary = Vocabulary(
    "alert alarm incident problem issue ticket case check monitor rule policy trigger condition \
    detector search test sensor probe finding vulnerability threat job pipeline \
    workflow build deployment deploy release task story card maintenance component budget \
    backup anomaly violation goal watch",
);
pub(super) const ERRORS: Vocabulary = Vocabulary("error exception fault");
/// The things that they happen to.
pub(super) const PLACES: Vocabulary = Vocabulary(
    "host server device node instance machine computer agent entity service application app site \
    website project repository repo resource target domain database cluster pod container \
    bucket package image artifact endpoint workspace asset",
);
/// Values that say what was done, besides all words that end with `ed`.
const VERBS: Vocabulary = Vocabulary(
    "create update delete add remove close push new start stop trigger resolve acknowledge \
    change deploy build release confirmation validation ping test complete finish ready done \
    open comment lock submit",
);
/// The names of booleans that are a state.
const FLAGS: Vocabulary = Vocabulary(
    "up down ok success successful passed failed healthy resolved online firing triggered",
);
/// Values that every body of a sender has.
const EMPTY: Vocabulary =
    Vocabulary("notification event webhook none null default true false no n/a");
/// A longer value is a sentence, and no state.
const LABEL_WORDS: usize = 6;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// `DOWN`
    State,
    /// `incident.created`
    Event,
    /// `critical`
    Severity,
    /// `Checkout is slow`
    Title,
    /// The name of the check, rule or job.
    Name,
    /// The host, service or project.
    Place,
    /// A message, reason or description.
    Sentence,
    /// A numeric state, for an event that has no other.
    Figure,
    /// An address or a number, for an event that names nothing.
    Reference,
}

impl Role {
    /// Positive if the field can fill the role.
    pub(super) fn score(self, field: &Field<'_>) -> i32 {
        let is_readable = field.text.contains(char::is_alphabetic)
            && !is_link(&field.text)
            && field.text.parse::<jiff::Timestamp>().is_err();
        let score = match self {
            Self::State if flag(field).is_some() => 7,
            _ if is_empty(&field.text) => 0,
            Self::Reference => reference(field),
            Self::Figure => figure(field),
            Self::Place => place(field),
            _ if !is_readable => 0,
            Self::State => state(field),
            Self::Event => event(field),
            Self::Severity => severity(field),
            Self::Title => title(field),
            Self::Name => name(field),
            Self::Sentence => sentence(field),
        };
        score - field.distance
    }
}

/// The state that a boolean stands for: `"success": false` is `not success`.
pub(super) fn flag(field: &Field<'_>) -> Option<String> {
    let is_set: bool = field.text.parse().ok()?;
    let is_state = FLAGS.has(&field.noun) && (field.words.len() == 1 || field.owner == "is");
    is_state.then(|| format!("{}{}", if is_set { "" } else { "not " }, field.noun))
}

pub(super) fn is_empty(text: &str) -> bool {
    EMPTY.has(&text.to_lowercase())
}

/// Whether the value of a state means nothing without its name, as in `"disk": "critical"`.
pub(super) fn needs_name(field: &Field<'_>) -> bool {
    let general = [STATES, EVENTS, KINDS, SEVERITIES, MATTERS];
    let is_general = field.noun.is_empty() || general.iter().any(|it| it.has(&field.noun));
    is_condition(&field.text) && !is_general && !STATES.has(&field.owner)
}

/// A search or a rule posts when it matches, so its kind tells what has happened.
pub(super) fn is_detector(field: &Field<'_>) -> bool {
    Vocabulary("alert alarm search rule detector").has(&field.noun)
}

pub(super) fn is_of_place(field: &Field<'_>) -> bool {
    PLACES.has(&field.owner) && field.words.len() == 1
}

/// Whether the text says that something has happened, unlike `metric alert`.
pub(super) fn has_verb(text: &str) -> bool {
    let words = words::split(text);
    let is_past = |word: &String| word.len() > 4 && word.ends_with("ed");
    VERBS.has_any(&words) || has_condition(text) || words.iter().any(is_past)
}

/// Whether the field is a state that deserves a place beside the main one.
pub(super) fn is_second_state(field: &Field<'_>) -> bool {
    STATES.has(&field.noun) && field.distance <= 2 && has_condition(&field.text)
}

/// The same for a name.
pub(super) fn is_second_name(field: &Field<'_>) -> bool {
    is_named(field) && field.distance <= 3
}

pub(super) fn is_phrase(field: &Field<'_>) -> bool {
    field.text.split(' ').count() > 3
}

fn bonus(applies: bool, points: i32) -> i32 {
    if applies { points } else { 0 }
}

fn is_label(field: &Field<'_>) -> bool {
    field.text.len() <= 60 && field.text.split(' ').count() <= LABEL_WORDS
}

fn is_named(field: &Field<'_>) -> bool {
    field
        .words
        .last()
        .is_some_and(|last| ["name", "slug", "label", "display", "alias"].contains(&last.as_str()))
}

fn state(field: &Field<'_>) -> i32 {
    if !is_label(field) || Vocabulary("response http address desired expected").has(&field.owner) {
        return 0;
    }
    if STATES.has(&field.noun) {
        let is_current = Vocabulary("new current").has_any(&field.words);
        let base = if is_of_place(field) { bonus(has_verb(&field.text), 6) } else { 9 };
        // A host may be up while its service is critical.
        let is_wide = PLACES.has(&field.owner) && field.owner != "service";
        base + bonus(has_condition(&field.text), 4) + bonus(is_current, 2)
            - bonus(is_wide, 1)
            - bonus(field.owner == "last", 5)
    } else if STATES.has(&field.owner) {
        bonus(is_condition(&field.text), 11)
    } else {
        let has_role =
            [SEVERITIES, KINDS, PLACES, Vocabulary("source")].iter().any(|it| it.has(&field.noun));
        // That one part is well says nothing about the whole.
        let counts = if needs_name(field) { is_trouble } else { is_condition };
        bonus(!has_role && counts(&field.text), 8)
    }
}

fn event(field: &Field<'_>) -> i32 {
    let is_of_event =
        EVENTS.has(&field.owner) || Vocabulary("notification detail change").has(&field.owner);
    let base = match field.noun.as_str() {
        // Further down, these words describe a setting or a resource.
        _ if field.distance > 5 || field.noun == "topic" && field.distance > 1 => return 0,
        _ if is_phrase(field) || is_error_class(field) => return 0,
        noun if EVENTS.has(noun) => 6,
        noun if is_of_event && (KINDS.has(noun) || noun == "key" || noun == "code") => 6,
        noun if KINDS.has(noun) => bonus(field.owner.is_empty() || field.owner == "alert", 2),
        _ => {
            let verb = field.text.rsplit_once(['.', '/', ':']).map_or("", |(_, last)| last);
            return bonus(verb.ends_with("ed") && !field.text.contains(' '), 3);
        }
    };
    // A colon or a dot joins an object and its verb, as in `user.lock`.
    let is_compound = base > 0 && field.text.contains(['.', ':']);
    base + bonus(has_verb(&field.text), 6) + bonus(is_of_event, 1) + bonus(is_compound, 2)
}

fn is_error_class(field: &Field<'_>) -> bool {
    KINDS.has(&field.noun) && ERRORS.has(&field.owner) || ERRORS.has(&field.noun) && is_named(field)
}

fn figure(field: &Field<'_>) -> i32 {
    let noun = &field.noun;
    let is_state = STATES.has(noun) || SEVERITIES.has(noun) || noun == "code";
    bonus(is_state && field.text.parse::<f64>().is_ok(), 4)
}

fn severity(field: &Field<'_>) -> i32 {
    bonus(SEVERITIES.has(&field.noun) && is_label(field), 8 + bonus(field.noun == "severity", 2))
}

fn title(field: &Field<'_>) -> i32 {
    let is_short_text = field.owner == "short" && DESCRIPTIONS.has(&field.noun);
    if TITLES.has(&field.noun) || is_short_text {
        let is_address = field.text.contains([':', '/']) && !field.text.contains(' ');
        let is_main = field.noun == "title" || MATTERS.has(&field.owner);
        return 9 + bonus(is_main, 1) + bonus(field.text.contains(' '), 2) - bonus(is_address, 4);
    }
    let is_wording = is_phrase(field) && Vocabulary("event type signature").has(&field.noun);
    bonus(is_wording || field.owner == "alert" && field.noun == "message", 5)
}

fn name(field: &Field<'_>) -> i32 {
    let noun = &field.noun;
    let is_path = field.text.matches('/').count() > 1;
    if is_error_class(field) {
        return 13;
    }
    if MATTERS.has(noun)
        && (is_named(field) || field.words.last() == Some(noun) && noun != "condition")
    {
        let is_main = Vocabulary("alert alarm incident check monitor").has(noun);
        let rank = bonus(is_main, 1) - bonus(noun == "policy", 1) - bonus(is_path, 4);
        return 11 + bonus(is_named(field), 2) + rank;
    }
    let circumstances = Vocabulary(
        "environment branch region location first last provider manager webhook file thread",
    );
    let others = [STATES, SEVERITIES, PLACES, KINDS, circumstances];
    if !is_named(field) || is_path || others.iter().any(|other| other.has(noun)) {
        return 0;
    }
    if noun.is_empty() { 13 } else { 6 }
}

fn place(field: &Field<'_>) -> i32 {
    if field.text.parse::<f64>().is_ok() {
        return 0;
    }
    if PLACES.has(&field.noun) {
        let is_path = field.text.matches(['/', ':']).count() > 2;
        return 11 + bonus(is_named(field), 2) - bonus(is_path, 5);
    }
    let is_affected = Vocabulary("affected impacted configuration").has(&field.owner);
    let is_described = field.noun == "desc" && PLACES.has(&field.owner) && is_label(field);
    if is_affected || is_described || field.noun == "fqdn" {
        return 7;
    }
    match field.noun.as_str() {
        "environment" | "env" | "namespace" | "queue" | "metric" => 6,
        _ => 0,
    }
}

fn sentence(field: &Field<'_>) -> i32 {
    let is_code = field.noun == "reason" || STATES.has(&field.noun) || STATES.has(&field.owner);
    if is_code && !field.text.contains(' ') && field.words.len() > 1 {
        return 0;
    }
    let base = if MESSAGES.has(&field.noun) || field.words.last().is_some_and(|it| it == "text") {
        10
    } else if DESCRIPTIONS.has(&field.noun) {
        8
    } else {
        // A sentence under any name, in any language, says more than none.
        let words = field.text.split(' ').filter(|word| word.chars().all(char::is_alphabetic));
        return match words.count() {
            0 | 1 => 0,
            2 | 3 => 1,
            _ => 4,
        };
    };
    let owner = &field.owner;
    let is_of_matter = MATTERS.has(owner) && owner != "trigger" || ERRORS.has(owner);
    // The description of a project or a status is the same in all its events.
    let is_static = DESCRIPTIONS.has(&field.noun)
        && field.distance > 0
        && owner != "result"
        && [PLACES, KINDS, STATES].iter().any(|kind| kind.has(owner));
    base + bonus(field.text.contains(' '), 2) + bonus(is_of_matter, 2) - bonus(is_static, 8)
}

fn reference(field: &Field<'_>) -> i32 {
    let base = match field.noun.as_str() {
        _ if is_named(field) => 16,
        _ if field.text.contains('@') && !field.text.contains(' ') => 16,
        "source" if is_link(&field.text) => return 0,
        "url" | "uri" | "address" | "ip" | "email" | "path" | "arn" => 11,
        "key" | "number" | "identifier" | "source" | "ref" | "branch" => 10,
        "id" => 6 + bonus(field.distance > 0, 3),
        _ => return 0,
    };
    let is_of_subject = MATTERS.has(&field.owner) || PLACES.has(&field.owner);
    bonus(!field.text.ends_with('…'), base + bonus(is_of_subject, 6))
}
