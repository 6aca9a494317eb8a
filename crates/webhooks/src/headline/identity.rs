//! Finds the fields that are the same in all requests about one alert, and differ for another. An
//! ID is trusted only if its name says what it identifies: an `event_id` usually belongs to the
//! delivery, and a bare `id` may.

use super::chosen::Chosen;
use super::conditions::{INCIDENTS, is_closure, is_state};
use super::fields::{self, Field};
use super::roles::{self, PLACES};
use crate::hashing::{combine, combine_unordered, hash};
use crate::reading::{Completeness, Sourced};
use crate::texts::join;
use crate::value::Value;
use crate::words::{self, Vocabulary};

const IDS: Vocabulary = Vocabulary("id uuid uid guid key identifier number arn");
pub(crate) const HOSTS: Vocabulary = Vocabulary(
    "host fqdn instance node server device pod cluster namespace environment env service scope \
    mount mountpoint",
);
/// The [`HOSTS`] that name one machine.
const MACHINES: Vocabulary = Vocabulary("host fqdn instance node server device pod");
/// The IDs of these differ for each request.
const DELIVERIES: Vocabulary =
    Vocabulary("event delivery message notification request trace correlation");
/// The fields with these names change while an alert fires.
const READINGS: Vocabulary = Vocabulary("value count attempt duration time timestamp date at");
/// These begin an alert that a later request may end.
const BEGINNINGS: Vocabulary =
    Vocabulary("start started active create created new raised reopened");
/// An ID that is further from the event belongs to something else.
const NEAR: i32 = 7;

/// What a sender's ID identifies, the most specific first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// One occurrence, wherever it spreads.
    Incident,
    /// An occurrence for some senders, and a rule for others.
    Alert,
    /// A rule, which may fire for several hosts at once.
    Rule,
}

impl Kind {
    fn of(field: &Field<'_>) -> Option<Self> {
        // A template leaves its variable, or a zero, where it has no value.
        let is_unset = roles::is_empty(&field.text)
            || field.text == "0"
            || field.text.starts_with(['$', '{', '*', '%', '<']);
        if is_unset || field.distance > NEAR || field.others > 0 {
            return None;
        }
        let owner = match field.noun.as_str() {
            "fingerprint" if field.owner.is_empty() => "alert",
            noun if IDS.has(noun) || noun == "fingerprint" => &field.owner,
            noun => noun.strip_suffix("id")?,
        };
        let kinds = [
            (Self::Incident, "incident problem issue finding ticket case"),
            (Self::Alert, "alert alarm dedup deduplication"),
            (Self::Rule, "check monitor rule trigger detector sensor"),
        ];
        kinds.into_iter().find(|(_, owners)| Vocabulary(owners).has(owner)).map(|(kind, _)| kind)
    }
}

/// The source of an alert's ID.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Basis {
    #[default]
    SendersId,
    Rule,
    TitleAndHost,
    Title,
}

#[derive(Default)]
pub(crate) struct Identity {
    pub basis: Basis,
    /// `None` if the fields only say where the alert is, and not which one it is.
    pub group: Option<u64>,
    pub completeness: Completeness,
    pub hash: u64,
    pub id: Sourced,
    /// A field named only `id`, if there is no better ID. It is not part of `hash`.
    pub bare_id: Option<Part>,
}

/// A part of an ID.
pub(crate) struct Part {
    pub hash: u64,
    pub shown: Sourced,
}

impl Part {
    fn field(document: &Value, field: &Field<'_>) -> Self {
        let hash = hash([&field.noun, field.value.peek()]);
        Self { hash, shown: Sourced::field(document, field.value) }
    }

    fn words(words: &[String], source: &str) -> Option<Self> {
        let shown = Sourced::new(&words.join(" "), source);
        (!words.is_empty()).then(|| Self { hash: hash(words), shown })
    }
}

impl Identity {
    /// The alerts with one `subject` form a group, in which `scope` tells them apart.
    fn new(subject: Vec<Part>, scope: Vec<Part>, completeness: Completeness) -> Self {
        let digest = |parts: &[Part]| combine_unordered(parts.iter().map(|part| part.hash));
        let group = (!subject.is_empty()).then(|| digest(&subject));
        let hash = combine([digest(&subject), digest(&scope)]);
        let shown: Vec<_> = subject.into_iter().chain(scope).map(|part| part.shown).collect();
        Self { group, completeness, hash, id: Sourced::joined(&shown), ..Self::default() }
    }
}

/// Whether the field is the ID of an alert or of its rule.
pub(super) fn is_id(field: &Field<'_>) -> bool {
    Kind::of(field).is_some()
}

/// The values of the remaining fields that may tell an alert from another one with its title.
pub(crate) fn descriptive_text(document: &Value, state: Option<&Value>) -> String {
    let mut fields = fields::with_opaque(document);
    fields.retain(|field| {
        let is_state = state.is_some_and(|state| std::ptr::eq(state, field.value));
        let is_reading = field.words.last().is_some_and(|word| READINGS.has(word));
        let is_delivery =
            IDS.has(&field.noun) && (field.owner.is_empty() || DELIVERIES.has(&field.owner));
        field.value.has_rest() && !(is_state || is_reading || is_delivery)
    });
    fields.sort_by(|a, b| a.words.cmp(&b.words));
    let line = |field: &Field<'_>| match field.text.parse::<u64>() {
        // Only its name says whether a number is a measurement.
        Ok(number) => format!("{}:{number}", field.noun),
        Err(_) => field.value.peek().to_owned(),
    };
    join(fields.iter().map(line), "\n")
}

/// Whether a sender that reports this state is likely to report both ends of an alert.
pub(super) fn has_lifecycle(state: &str) -> bool {
    is_closure(state) || words::split(state).iter().any(|it| is_state(it) || BEGINNINGS.has(it))
}

/// The inputs for identifying a document's alert.
pub(super) struct Clues<'a> {
    pub document: &'a Value,
    pub chosen: &'a Chosen<'a>,
    pub title: Option<&'a Value>,
    /// The first line of the sender's own text.
    pub line: &'a str,
    pub state: &'a str,
    /// The state has a field of its own, and is not just part of a text.
    pub has_state_field: bool,
    /// Without one, two events of a rule or with a name are different alerts.
    pub has_lifecycle: bool,
}

impl Clues<'_> {
    pub(super) fn identity(&self) -> Identity {
        let fields = fields::with_opaque(self.document);
        let ids = fields.iter().filter_map(|field| Some((Kind::of(field)?, field)));
        let usable = ids.filter(|(kind, _)| self.has_lifecycle || *kind != Kind::Rule);
        let best = usable.min_by_key(|(kind, it)| (*kind, it.distance, it.noun != "id", &it.words));
        let mut scope = self.places(&fields, best.map(|(kind, _)| kind));
        let Some((kind, id)) = best else {
            let is_named = self.has_lifecycle && (self.has_state_field || self.title.is_some());
            let subject = if is_named { self.subject(&fields, &scope) } else { Vec::new() };
            let has_host = fields.iter().any(|it| MACHINES.has(&it.noun) && it.distance <= NEAR);
            let basis = if has_host { Basis::TitleAndHost } else { Basis::Title };
            let named = Identity::new(subject, scope, Completeness::IfResolved);
            let bare_id = bare_id(&fields).map(|id| Part::field(self.document, id));
            return Identity { group: named.group.map(|_| named.hash), basis, bare_id, ..named };
        };
        if scope.is_empty() && kind != Kind::Incident {
            scope.extend(self.names_in_title(&id.text));
        }
        // The request that ends an alert often has nothing but its ID.
        let ends_all = kind == Kind::Incident || scope.is_empty();
        let completeness = if ends_all { Completeness::IfResolved } else { Completeness::Never };
        let basis = if kind == Kind::Rule { Basis::Rule } else { Basis::SendersId };
        Identity {
            basis,
            ..Identity::new(vec![Part::field(self.document, id)], scope, completeness)
        }
    }

    /// Beside a check's ID, a region is where the check ran, which varies. So does the list of the
    /// places that one alert affects.
    fn places(&self, fields: &[Field<'_>], id: Option<Kind>) -> Vec<Part> {
        let is_place = |field: &&Field<'_>| {
            let mut chosen = self.chosen.places.iter().flatten();
            let is_host = HOSTS.has(&field.noun)
                || field.noun == "id" && PLACES.has(&field.owner)
                || field.noun == "region" && id != Some(Kind::Rule);
            chosen.any(|place| std::ptr::eq(place.value, field.value))
                || is_host && field.distance <= NEAR && !is_state(&field.text)
        };
        let stable =
            fields.iter().filter(|it| !it.is_in_list || id.is_none_or(|id| id == Kind::Rule));
        stable.filter(is_place).map(|field| Part::field(self.document, field)).collect()
    }

    /// What names an alert that has no ID.
    fn subject(&self, fields: &[Field<'_>], places: &[Part]) -> Vec<Part> {
        let names = self.chosen.names.iter().flatten();
        let mut parts: Vec<_> = names.map(|name| self.name(name)).collect();
        let title = self.title.map_or("", Value::peek);
        // Monitors build their titles from the alert's name, its host and changing measurements.
        let own_name = self.chosen.names[0].as_ref().filter(|name| {
            Vocabulary("alert alarm check monitor").has(&name.noun)
                && (!places.is_empty() || title.contains(&name.text))
        });
        if let Some(name) = own_name {
            let known = places.iter().fold(name.text.clone(), |all, it| all + &it.shown.value);
            parts.extend(self.names_in_title(&known));
        } else {
            parts.extend(self.title.and_then(|title| self.wording(title)));
        }
        if parts.is_empty() { self.nameless_subject(fields, places) } else { parts }
    }

    /// A name with spaces may be a sentence that includes the state.
    fn name(&self, name: &Field<'_>) -> Part {
        let is_sentence = name.text.contains(' ') && name.words.len() == 1;
        let wording = if is_sentence { self.wording(name.value) } else { None };
        wording.unwrap_or_else(|| Part::field(self.document, name))
    }

    fn nameless_subject(&self, fields: &[Field<'_>], places: &[Part]) -> Vec<Part> {
        // The output of a host's or a service's check changes with its state.
        let is_of_service = self.chosen.places.iter().flatten().any(|place| {
            self.chosen.places[1].is_some()
                && [&place.noun, &place.owner].contains(&&"service".into())
        });
        let sentence = self.chosen.sentence.as_ref();
        let sentence =
            sentence.filter(|it| places.is_empty() || !is_of_service && it.noun != "output");
        let wording = Part::words(&self.without_state(self.line), "the text")
            .or_else(|| self.wording(sentence?.value));
        let mut parts = Vec::from_iter(wording);
        if parts.is_empty() && places.is_empty() {
            let reference = self.chosen.reference.as_ref().or_else(|| bare_id(fields));
            let Some(reference) = reference else { return parts };
            parts.push(Part::field(self.document, reference));
        }
        // `backup.failed` and `deploy.failed` are different alerts on one host.
        let mut kind = words::split(self.state);
        kind.pop();
        kind.retain(|word| !is_state(word) && !Vocabulary("not still").has(word));
        parts.push(Part { hash: hash(&kind), shown: Sourced::new(&kind.join(" "), "the state") });
        parts
    }

    fn wording(&self, field: &Value) -> Option<Part> {
        let source = self.document.path_to(field).unwrap_or_default();
        Part::words(&self.without_state(field.peek()), &source)
    }

    /// The words of a title without those that report a state, as in `DOWN -> UP` and `has failed`.
    /// The same words stay where they name the problem, as in `Error rate`.
    fn without_state(&self, title: &str) -> Vec<String> {
        let own = words::split(self.state);
        let mut kept = Vec::new();
        let mut previous = "";
        for token in tokens(title) {
            let is_set_off = !token.contains(char::is_lowercase)
                || token.starts_with('[')
                || token.ends_with(':')
                || matches!(previous, "is" | "are" | "has" | "have");
            let is_own = |word: &String| {
                own.contains(word) && (is_state(word) || own.len() == 1 && word.len() > 2)
            };
            let mut words = words::split(token);
            words.retain(|word| !(is_own(word) || is_set_off && is_state(word)));
            // `ALARM` is a state too, so the word would otherwise be missing only while it fires.
            words.retain(|word| !INCIDENTS.has(word));
            let is_count = token.starts_with("[FIRING:") || token.starts_with("[RESOLVED:");
            kept.extend(words.into_iter().filter(|_| !is_count));
            previous = token;
        }
        kept
    }

    /// The parts of the title that look like hosts or paths, unless `known` has them.
    fn names_in_title(&self, known: &str) -> Option<Part> {
        let title = self.title?;
        let trimmed = tokens(title.peek())
            .map(|token| token.trim_matches(|c: char| !c.is_alphanumeric() && c != '/'));
        let names = trimmed.filter(|token| {
            !token.starts_with(char::is_numeric)
                && token.contains(|c: char| c.is_numeric() || "/.:".contains(c))
                && !known.contains(token)
        });
        let source = self.document.path_to(title).unwrap_or_default();
        Part::words(&names.map(str::to_owned).collect::<Vec<_>>(), &source)
    }
}

fn bare_id<'a, 'b>(fields: &'a [Field<'b>]) -> Option<&'a Field<'b>> {
    fields.iter().find(|field| field.words == ["id"])
}

fn tokens(title: &str) -> impl Iterator<Item = &str> {
    const TITLE_BYTES: usize = 1000;
    title[..title.floor_char_boundary(TITLE_BYTES)].split_whitespace()
}
