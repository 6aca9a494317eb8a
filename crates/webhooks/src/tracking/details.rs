//! Reduces an alert's description to the parts that stay the same from firing to resolved. For an
//! alert without a sender's ID, only these tell `db1 is down` from `db2 is down` under one title.

use crate::hashing::hash;
use crate::headline::conditions;
use crate::reading::{ReadAlert, Reading, Sourced};
use crate::request::Request;
use crate::words::{self, Vocabulary};
use rustchat_chat::limits;
use std::net::{IpAddr, SocketAddr};

/// These make a number a measurement or a time. Timestamps have `t` and `z`.
const UNITS: Vocabulary = Vocabulary(
    "% percent ns us µs ms s sec second m min minute h hour d day b byte k kb kib mb mib g gb gib \
    tb tib bps rps c x e am pm t z",
);
/// These come and go with the state, as in `db1 is back up`.
const FILLERS: Vocabulary = Vocabulary("is are was were has have now still back again");
/// A link with one of these leads to the monitor, and differs within a high-availability pair.
const MONITOR_PATHS: [&str; 3] = ["/alert", "/graph", "/silence"];
/// A number with this many digits is a UNIX time.
const TIME_DIGITS: usize = 10;

/// Sets the details of the alerts that `text` describes. Only paging uses them.
pub(super) fn add(mut reading: Reading, text: &str, request: &Request) -> Reading {
    if request.calls_people || request.is_dry_run {
        let description = Description::of(&text[..text.floor_char_boundary(limits::BODY_BYTES)]);
        reading.alerts.iter_mut().for_each(|alert| description.clone().assign_to(alert));
    }
    reading
}

#[derive(Clone, Default)]
struct Description {
    words: Vec<String>,
    /// Those without a unit.
    numbers: Vec<String>,
}

impl Description {
    fn of(text: &str) -> Self {
        let mut description = Self::default();
        let mut tokens = tokens(text).peekable();
        while let Some(token) = tokens.next() {
            let is_address = token.parse::<IpAddr>().is_ok() || token.parse::<SocketAddr>().is_ok();
            let (name, value) = match token.split_once(':') {
                Some(pair) if token.starts_with(char::is_alphabetic) => pair,
                _ => ("", token),
            };
            if is_address {
                description.words.push(token.to_owned());
            } else if !is_quantity(value) {
                description.words.extend(words::split(token));
            } else {
                description.words.extend(words::split(name));
                let has_unit = tokens.next_if(|next| UNITS.has(&next.to_lowercase())).is_some();
                // The count in `FIRING:2` belongs to the state.
                let may_be_name = !has_unit && !conditions::is_state(name);
                if may_be_name && value.len() < TIME_DIGITS && value.parse::<u64>().is_ok() {
                    description.numbers.push(value.to_owned());
                }
            }
        }
        description.words.retain(|word| !conditions::is_state(word) && !FILLERS.has(word));
        description
    }

    fn assign_to(mut self, alert: &mut ReadAlert) {
        let id = words::split(&alert.id.value);
        let state = words::split(&alert.state.value);
        let has_host = alert.details.has_host || id.iter().any(|word| is_host_name(word));
        self.words.retain(|word| !id.contains(word) && !state.contains(word));
        // Once the check and its host are known, a number is a measurement.
        self.numbers.retain(|number| !has_host && !id.contains(number));
        let all = [&self.words[..], &self.numbers].concat();
        alert.details.has_host = has_host;
        alert.details.words = (!all.is_empty()).then(|| hash(&self.words));
        alert.details.numbers = (!self.numbers.is_empty()).then(|| hash(&self.numbers));
        alert.description = Sourced::new(&all.join(" "), "the rest of the request");
    }
}

/// Splits a text at spaces and punctuation, and leaves out hashes and the queries of links.
fn tokens(text: &str) -> impl Iterator<Item = &str> {
    let pieces = text.split_whitespace().filter_map(|piece| match piece.contains("://") {
        true if MONITOR_PATHS.iter().any(|path| piece.contains(path)) => None,
        true => piece.split('?').next(),
        false => Some(piece),
    });
    pieces
        .flat_map(|piece| piece.split(|c| "=;|()[]{}*`\"".contains(c)))
        .map(|token| token.trim_matches(|c: char| !c.is_alphanumeric() && c != '%'))
        .filter(|token| !token.is_empty() && !words::is_opaque(token))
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
