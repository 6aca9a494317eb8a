//! The alerts of a request in readable form, and their reduction to the report that is replicated.

use super::hashing::{combine_unordered, hash};
use super::labels::Mark;
use super::severity;
use super::texts::{join, shortened};
use super::value::Value;
use rustchat_chat::limits::{ALERT_TERMS, FIRING_ALERTS, FIRING_TERMS};
use rustchat_chat::push::{
    Alert, AlertDetails, AlertKey, AlertReport, Omitted, Severity, Unlisted, UnlistedKind,
};
use std::fmt;

/// Bytes of a value that a dry run shows.
const SHOWN_BYTES: usize = 200;

/// A value, and the part of the request that it comes from. Both are empty if there is none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sourced {
    pub value: String,
    pub source: String,
}

impl Sourced {
    pub(crate) fn new(value: &str, source: &str) -> Self {
        let Some(line) = value.trim().lines().next() else { return Self::default() };
        Self { value: shortened(line, SHOWN_BYTES), source: shortened(source, SHOWN_BYTES) }
    }

    pub(crate) fn field(document: &Value, field: &Value) -> Self {
        Self::new(field.peek(), &document.path_to(field).unwrap_or_default())
    }

    pub(crate) fn joined(parts: &[Self]) -> Self {
        let values = join(parts.iter().map(|part| &part.value), ", ");
        Self::new(&values, &join(parts.iter().map(|part| &part.source), ", "))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReadAlert {
    /// The ID in the [`AlertReport`].
    pub hash: u64,
    pub is_resolved: bool,
    pub id: Sourced,
    pub state: Sourced,
    pub title: Sourced,
    pub details: AlertDetails,
    /// The terms that `details` has hashed.
    pub description: Sourced,
    /// The severity in a field of its own. One that `state` names takes precedence.
    pub severity: Option<Severity>,
}

impl ReadAlert {
    /// A firing alert that only an identical request repeats.
    pub(crate) fn unidentified(digest: u64) -> Self {
        let id = Sourced::new(&format!("{digest:016x}"), "a hash of the content");
        Self { hash: digest, id, ..Self::default() }
    }

    pub const fn key(&self) -> AlertKey {
        AlertKey { id: self.hash, digest: self.details.digest }
    }

    fn reported_details(&self) -> AlertDetails {
        let severity = severity::named_by(&self.state.value).or(self.severity).unwrap_or_default();
        AlertDetails { severity, ..self.details.clone() }
    }

    const fn reported(&self) -> Alert {
        if self.is_resolved { Alert::Resolved(self.hash) } else { Alert::Firing(self.hash) }
    }
}

/// Something that the sender of an accepted request should correct.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Warning {
    /// The path of the ID or the state.
    MissingField(String),
    MissingTitle(String),
    /// The sender left out this many alerts.
    Truncated(u64),
    /// The text gives the number of alerts in a group, but not the alerts.
    Counted,
    TooManyAlerts,
    UrgentMarker,
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MissingField(path) => {
                write!(f, "the field {path} is missing, so the alert is treated as firing")
            }
            Self::MissingTitle(path) => write!(f, "the title field {path} is missing"),
            Self::Truncated(count) => write!(
                f,
                "the sender left out {count} of the alerts, and any of them may be new, so even a \
                 partial recovery pages: raise its max_alerts"
            ),
            Self::Counted => f.write_str(
                "the text only counts its alerts, so a new alert may not page if two others end \
                 at the same time: send Alertmanager's or Grafana's own webhook format",
            ),
            Self::TooManyAlerts => f.write_str(
                "the request has too many alerts to track each one: send smaller groups",
            ),
            Self::UrgentMarker => f.write_str(
                "[!urgent] in a request has no effect: only a webhook added with --urgent pages \
                 people",
            ),
        }
    }
}

/// When a request also ends the alerts of its group that it does not list.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Completeness {
    #[default]
    Never,
    IfResolved,
    /// See [`Omitted::ResolvedIfUnmatched`].
    IfUnmatched,
    /// See [`Omitted::Unknown`].
    Probably,
}

#[derive(Default)]
pub(crate) struct Reading {
    pub alerts: Vec<ReadAlert>,
    /// The kind and number of the alerts that the sender only counts.
    pub unlisted: Option<(UnlistedKind, u64)>,
    pub group: Option<u64>,
    pub completeness: Completeness,
    pub marks: Vec<Mark>,
    /// The message's other lines only quote text, so what looks like a state there is none.
    pub has_all_marks: bool,
    /// Lines that replace the guessed headline.
    pub heading: String,
    pub warnings: Vec<Warning>,
}

impl Reading {
    pub(crate) fn of(alert: ReadAlert) -> Self {
        Self { alerts: vec![alert], ..Self::default() }
    }

    pub(crate) fn is_firing(&self) -> bool {
        matches!(self.unlisted, Some((UnlistedKind::Truncated, _)))
            || self.alerts.iter().any(|alert| !alert.is_resolved)
    }

    /// Makes `alerts` the list that the report has, and returns the report.
    pub(crate) fn finish(&mut self) -> AlertReport {
        self.fit_to_limit(FIRING_ALERTS - usize::from(self.unlisted.is_some()));
        let unlisted = self.add_unlisted();
        let omitted = match self.completeness {
            _ if self.group.is_none() => Omitted::Unchanged,
            Completeness::Never => Omitted::Unchanged,
            Completeness::IfResolved if self.is_firing() => Omitted::Unchanged,
            Completeness::IfUnmatched => Omitted::ResolvedIfUnmatched,
            Completeness::Probably => Omitted::Unknown,
            Completeness::IfResolved => Omitted::Resolved,
        };
        let mut details: Vec<_> = self.alerts.iter().map(ReadAlert::reported_details).collect();
        if details.iter().all(|it| *it == AlertDetails::default()) {
            details.clear();
        }
        let limit = ALERT_TERMS.min(FIRING_TERMS / details.len().max(1));
        details.iter_mut().for_each(|it| it.truncate(limit));
        AlertReport {
            alerts: self.alerts.iter().map(ReadAlert::reported).collect(),
            group: self.group,
            omitted,
            details,
            unlisted,
        }
    }

    /// Chooses or adds the firing alert that stands for the unlisted ones, and warns the sender.
    fn add_unlisted(&mut self) -> Option<Unlisted> {
        let (kind, count) = self.unlisted?;
        if kind == UnlistedKind::Counted {
            let id = self.alerts.iter().find(|alert| !alert.is_resolved)?.hash;
            self.warnings.insert(0, Warning::Counted);
            return Some(Unlisted { id, count, kind });
        }
        let id = hash(["unlisted"]);
        let shown = Sourced::new("the alerts that were left out", "truncatedAlerts");
        self.alerts.push(ReadAlert { hash: id, id: shown, ..ReadAlert::default() });
        self.warnings.insert(0, Warning::Truncated(count));
        Some(Unlisted { id, count, kind })
    }

    /// Replaces the firing alerts beyond the limit with one whose ID changes with any of theirs.
    fn fit_to_limit(&mut self, limit: usize) {
        if self.alerts.len() <= limit {
            return;
        }
        self.warnings.push(Warning::TooManyAlerts);
        // The stand-in's ID is in no later request, and the resolved alerts may be cut off.
        if self.completeness == Completeness::Probably && !self.is_firing() {
            self.completeness = Completeness::IfResolved;
        }
        self.alerts.sort_by_key(|alert| (alert.is_resolved, alert.hash));
        if !self.alerts[limit].is_resolved {
            let rest = self.alerts.drain(limit - 1..).filter(|alert| !alert.is_resolved);
            let digest = combine_unordered(rest.map(|alert| alert.hash));
            self.alerts.push(ReadAlert::unidentified(digest));
        }
        self.alerts.truncate(limit);
    }
}
