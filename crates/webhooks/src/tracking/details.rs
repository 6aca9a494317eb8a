//! Reduces an alert's description to the parts that stay the same from firing to resolved. For an
//! alert without a sender's ID, only these tell `db1 is down` from `db2 is down` under one title.

use crate::hashing::hash;
use crate::headline::conditions;
use crate::headline::identity::HOSTS;
use crate::reading::{ReadAlert, Reading, Sourced};
use crate::request::Request;
use crate::words::{self, Vocabulary};
use rustchat_chat::limits;
use rustchat_chat::push::AlertDetails;
use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};

/// These make a number a measurement or a time. Timestamps have `t` and `z`.
const UNITS: Vocabulary = Vocabulary(
    "% percent ns us µs ms s sec second m min minute h hour d day b byte k kb kib mb mib g gb gib \
    tb tib bps rps c x e am pm t z",
);
/// A number after one of these names a part of a host or of a cluster.
const PARTS: Vocabulary = Vocabulary("port slot bay drive shard partition replica vlan rack unit");
/// These come and go with the state, as in `db1 is back up`.
const FILLERS: Vocabulary = Vocabulary("is are was were has have now still back again");
/// A link with one of these leads to the monitor, and differs within a high-availability pair.
const MONITOR_PATHS: [&str; 3] = ["/alert", "/graph", "/silence"];
/// A number with this many digits is a UNIX time.
const TIME_DIGITS: usize = 10;

/// Sets the details of the alerts that `text` describes. Only paging uses them.
pub(super) fn add(mut reading: Reading, text: &str, request: &Request) -> Reading {
    if request.calls_people || request.is_dry_run {
        let text = &text[..text.floor_char_boundary(limits::BODY_BYTES)];
        // Grafana's default text has a line with the current values.
        let lines = text.lines().filter(|line| !line.starts_with("Value:"));
        let terms: Vec<_> = lines.flat_map(terms_in).collect();
        reading.alerts.iter_mut().for_each(|alert| describe(alert, &terms));
    }
    reading
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Name,
    Word,
    /// A number that may be a name or a measurement.
    Number,
    Measurement,
}

struct Term {
    kind: Kind,
    /// Without states and fillers.
    words: Vec<String>,
}

impl Term {
    fn new(kind: Kind, text: &str) -> Self {
        let mut words = words::split(text);
        words.retain(|word| !conditions::is_state(word) && !FILLERS.has(word));
        Self { kind, words }
    }

    fn text(&self) -> String {
        self.words.join("-")
    }
}

fn terms_in(line: &str) -> Vec<Term> {
    let tokens: Vec<_> = tokens(line).collect();
    let token = |index: usize| tokens.get(index).copied().unwrap_or_default();
    (0..tokens.len())
        .filter_map(|at| term(token(at.wrapping_sub(1)), token(at), token(at + 1)))
        .collect()
}

/// `None` for a time, a unit or the count of a group.
fn term(previous: &str, token: &str, next: &str) -> Option<Term> {
    if token.parse::<IpAddr>().is_ok() || token.parse::<SocketAddr>().is_ok() {
        return Some(Term::new(Kind::Name, token));
    }
    if words::is_opaque(token) {
        return Some(Term::new(Kind::Word, token));
    }
    let (label, value) = match token.rsplit_once(':') {
        Some(pair) if token.starts_with(char::is_alphabetic) => pair,
        _ => (previous, token),
    };
    if !is_quantity(value) {
        let is_unit = is_quantity(previous) && UNITS.has(&token.to_lowercase());
        let kind = if is_name(token) { Kind::Name } else { Kind::Word };
        return (!is_unit).then(|| Term::new(kind, token));
    }
    let label = label.to_lowercase();
    let is_integer = value.len() < TIME_DIGITS && value.parse::<u64>().is_ok();
    let is_host_and_port = value != token && is_name(&label);
    if is_integer && (PARTS.has(&label) || HOSTS.has(&label) || is_host_and_port) {
        return Some(Term::new(Kind::Name, &format!("{label} {value}")));
    }
    // A plural counts as a unit, as in `1200 messages`. The count in `FIRING:2` is part of the state.
    let is_plural = next.len() > 3 && next.ends_with('s') && !conditions::is_state(next);
    let has_unit = is_plural || UNITS.has(&next.to_lowercase());
    let is_count = matches!(label.as_str(), "firing" | "resolved") && value != token;
    if is_integer && !has_unit && !is_count {
        return Some(Term::new(Kind::Number, token));
    }
    if is_host_and_port {
        return Some(Term::new(Kind::Name, &label));
    }
    let is_time = value.contains(':');
    (!is_time && !is_count).then(|| Term::new(Kind::Measurement, value))
}

fn describe(alert: &mut ReadAlert, terms: &[Term]) {
    let id = words::split(&alert.id.value);
    let state = words::split(&alert.state.value);
    let has_specific_id = alert.details.has_specific_id || id.iter().any(|it| is_host_name(it));
    // Once the check and its host are known, a number is most likely a measurement.
    let is_measurement = |term: &&Term| {
        term.kind == Kind::Measurement || has_specific_id && term.kind == Kind::Number
    };
    let measurements: Vec<_> = terms.iter().filter(is_measurement).map(Term::text).collect();
    let is_kept = |term: &&Term| {
        !is_measurement(term)
            && term.words.iter().any(|word| !id.contains(word) && !state.contains(word))
    };
    let kept = || terms.iter().filter(is_kept);
    let hashes = |of_names: bool| {
        let chosen = kept().filter(|term| (term.kind == Kind::Name) == of_names);
        Vec::from_iter(chosen.map(|term| hash(&term.words) as u32).collect::<BTreeSet<_>>())
    };
    let all: Vec<_> = kept().map(Term::text).collect();
    alert.details = AlertDetails {
        digest: (!all.is_empty()).then(|| hash(&all)),
        names: hashes(true),
        words: hashes(false),
        measurements: (!measurements.is_empty()).then(|| hash(&measurements)),
        has_specific_id,
        ..AlertDetails::default()
    };
    alert.description = Sourced::new(&all.join(" "), "the rest of the request");
}

/// Splits a line at spaces and punctuation, and leaves out links to the monitor.
fn tokens(line: &str) -> impl Iterator<Item = &str> {
    line.split_whitespace()
        .filter(|it| !(it.contains("://") && MONITOR_PATHS.iter().any(|path| it.contains(path))))
        .flat_map(|piece| piece.split(|c| "=;|?&()[]{}*`\"".contains(c)))
        .map(|token| token.trim_matches(|c: char| !c.is_alphanumeric() && !"%/".contains(c)))
        .filter(|token| !token.is_empty())
}

/// Accepts `db1`, `web-3`, `shop.example` and `/var`.
fn is_name(token: &str) -> bool {
    token.starts_with('/') || token.contains(|c: char| c.is_numeric() || c == '.')
}

/// Whether the token has only digits, punctuation and units, as in `97%`, `1h12m` and `09:14`.
fn is_quantity(token: &str) -> bool {
    let mut letters = token.split(|c: char| !c.is_alphabetic()).filter(|it| !it.is_empty());
    token.starts_with(char::is_numeric) && letters.all(|unit| UNITS.has(&unit.to_lowercase()))
}

/// Accepts `db1`, but not `p99` or `5xx`.
fn is_host_name(word: &str) -> bool {
    !words::is_opaque(word)
        && word.find(char::is_numeric).is_some_and(|start| start > 1)
        && word.ends_with(char::is_numeric)
}
