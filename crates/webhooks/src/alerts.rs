//! The webhooks of Alertmanager and Grafana. Fields that all alerts of a group share are shown
//! once; then each alert has a line with its own fields.

use super::hashing::{combine, combine_unordered, hash};
use super::labels::Mark;
use super::reading::{Completeness, ReadAlert, Reading, Sourced};
use super::request::{AlertGroup, Key};
use super::texts::{adds_to, join};
use super::value::Value;
use jiff::Timestamp;
use rustchat_chat::push::{AlertDetails, UnlistedKind};
use rustchat_chat::text::alert_state::AlertState;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

/// Annotations that are sentences, in the order in which they are shown.
const SENTENCES: [&str; 3] = ["summary", "description", "message"];
/// The fields with links, and their labels in the message.
const LINKS: [(&str, &str); 5] = [
    ("generatorURL", "source"),
    ("dashboardURL", "dashboard"),
    ("panelURL", "panel"),
    ("silenceURL", "silence"),
    ("imageURL", "image"),
];
/// The labels and annotations that Grafana adds for its own use.
const INTERNAL: [&str; 8] = [
    "__alert_rule_uid__",
    "__alert_rule_namespace_uid__",
    "__alertImageToken__",
    "__dashboardUid__",
    "__orgId__",
    "__panelId__",
    "__value_string__",
    "__values__",
];
/// The words that Grafana's default title and message add to the alerts.
const TEMPLATE_WORDS: &str =
    "FIRING RESOLVED Firing Resolved Labels Annotations Source Silence Dashboard Panel";
/// A larger group is shown as JSON. Each alert takes about a kilobyte of memory.
pub(super) const ALERTS: usize = 10_000;
const BULLET: &str = "- ";

type Pairs<'a> = BTreeMap<&'a str, String>;

struct Alert<'a> {
    resolved: bool,
    labels: Pairs<'a>,
    /// Annotations, values and links.
    details: Pairs<'a>,
    time: String,
    /// The fields that are not understood.
    rest: String,
}

/// `None` if the document is not a group of alerts.
fn listed(group: &Value) -> Option<&[Value]> {
    let alerts = group["alerts"].items();
    let have_labels = alerts.iter().all(|alert| alert["labels"].is_object());
    ((1..=ALERTS).contains(&alerts.len()) && have_labels).then_some(alerts)
}

/// `None` if the document is not a group of alerts.
pub(super) fn read(group: &Value) -> Option<String> {
    let listed = listed(group)?;
    let all_resolved = group["status"].peek() == "resolved";
    let mut alerts: Vec<_> = listed.iter().map(|alert| Alert::new(alert, all_resolved)).collect();
    alerts.sort_by_key(|alert| alert.resolved);
    let left_out = group["truncatedAlerts"].peek().parse::<u64>().ok();
    let is_firing = is_firing(group, listed);
    let labels = take_common(alerts.iter_mut().map(|alert| &mut alert.labels).collect());
    let details = take_common(alerts.iter_mut().map(|alert| &mut alert.details).collect());
    let tag = counts(alerts.iter().map(|alert| alert.resolved), is_firing);
    let mut lines = vec![join([tag, label_text(&labels)], " ")];
    lines.extend(sentences(&details));
    match alerts.as_slice() {
        [only] => lines.extend([only.time.clone(), only.rest.clone()]),
        several => lines.extend(several.iter().map(Alert::text)),
    }
    if let Some(more) = left_out {
        group.skip(&["truncatedAlerts"]);
        lines.extend((more > 0).then(|| format!("- {more} more, which the sender left out")));
    }
    lines.extend(named(&details));
    let sender = group["externalURL"].take();
    if !sender.is_empty() && is_firing {
        lines.push(format!("all alerts: {sender}"));
    }
    let custom = custom_texts(group, &alerts, &lines);
    lines.insert(1, custom);

    skip_repeated(&group["groupLabels"], &labels);
    skip_repeated(&group["commonLabels"], &labels);
    skip_repeated(&group["commonAnnotations"], &details);
    let (status, state) = if is_firing { ("firing", "alerting") } else { ("resolved", "ok") };
    for (name, expected) in [("status", status), ("state", state), ("orgId", "1")] {
        if group[name].peek() == expected {
            group.skip(&[name]);
        }
    }
    group.skip(&["receiver", "version", "groupKey"]);
    Some(join(lines, "\n"))
}

/// Grafana's title and message, unless they only repeat the alerts, as its defaults do.
fn custom_texts(group: &Value, alerts: &[Alert<'_>], lines: &[String]) -> String {
    let resolved = alerts.iter().filter(|alert| alert.resolved).count();
    let numbers = format!("{resolved} {}", alerts.len() - resolved);
    let is_custom = |text: &&str| {
        // The default message spells numbers differently, and names all labels and links.
        let text = join(text.lines().filter(|line| !line.starts_with("Value: ")), "\n");
        let links = group["alerts"].items().iter().map(|alert| alert["silenceURL"].peek());
        let names = SENTENCES.into_iter().chain(["alertname url", TEMPLATE_WORDS, &numbers]);
        adds_to(&text, lines.iter().map(String::as_str).chain(links).chain(names))
    };
    let is_default = |text: &&str| text.starts_with(['[', '*']) && !is_custom(text);
    let texts = [group["title"].take(), group["message"].take()];
    join(texts.into_iter().filter(|text| !is_default(text)), "\n")
}

/// The deduplication key; `None` unless the document is a group of alerts that have their start.
/// It ignores what differs between the two senders of a high-availability pair: their own hosts,
/// the order of the alerts, and when a firing alert would expire.
pub(super) fn key(group: &Value) -> Option<Key> {
    let alerts = listed(group)?;
    if !alerts.iter().all(|alert| time(&alert["startsAt"]).is_some()) {
        return None;
    }
    let name = |alert: &Value| combine(["labels", "startsAt"].map(|it| alert[it].digest(&[])));
    let names = alerts.iter().map(name).chain([group["groupKey"].digest(&[])]);
    let state = |alert: &Value| {
        let source = alert["generatorURL"].peek();
        let path = source.splitn(4, '/').nth(3).unwrap_or(source);
        let end = if alert["status"].peek() == "firing" { "" } else { alert["endsAt"].peek() };
        combine([alert.digest(&["generatorURL", "endsAt"]), hash([path, end])])
    };
    let states = alerts.iter().map(state).chain([group.digest(&["alerts", "externalURL"])]);
    let all_resolved = group["status"].peek() == "resolved";
    let members = |resolved: bool| {
        let mut found = alerts.iter().filter(|alert| is_resolved(alert, all_resolved) == resolved);
        let first = found.next()?["labels"].digest(&[]) as u16;
        Some(if found.next().is_some() { AlertGroup::SEVERAL } else { first })
    };
    let group = AlertGroup {
        hash: group["groupKey"].digest(&[]) as u16,
        firing: members(false),
        resolved: members(true),
    };
    Some(Key::Alerts { subject: combine_unordered(names), key: combine_unordered(states), group })
}

/// `None` if the document is not a group.
pub(super) fn group_id(group: &Value) -> Option<u64> {
    let alerts = listed(group)?;
    Some(match group["groupKey"].peek() {
        "" => combine_unordered(alerts.iter().map(|alert| alert["labels"].digest(&[]))),
        key => hash([key, group["orgId"].peek()]),
    })
}

/// `None` if the document is not a group.
pub(super) fn reading(group: &Value) -> Option<Reading> {
    let listed = listed(group)?;
    let mut alerts: Vec<_> = listed.iter().map(|alert| member(group, alert)).collect();
    alerts.sort_by_key(|alert| alert.is_resolved);
    let is_firing = is_firing(group, listed);
    let left_out = truncated(group);
    let kind = if is_firing { UnlistedKind::Truncated } else { UnlistedKind::TruncatedRecovery };
    let colour = |is_resolved| if is_resolved { AlertState::Good } else { AlertState::Bad };
    let tag = counts(alerts.iter().map(|alert| alert.is_resolved), is_firing);
    let items = alerts.iter().filter(|_| alerts.len() > 1).map(|alert| Mark {
        bullet: BULLET,
        text: status(alert.is_resolved).to_owned(),
        state: colour(alert.is_resolved),
    });
    Some(Reading {
        marks: Mark::tag(tag, colour(!is_firing)).into_iter().chain(items).collect(),
        has_all_marks: true,
        alerts,
        unlisted: (left_out > 0).then_some((kind, left_out)),
        // Without a key, nothing says which earlier alerts belong to this group.
        group: if group["groupKey"].peek().is_empty() { None } else { group_id(group) },
        // Alertmanager derives the group's status from the listed alerts, so the others may fire.
        completeness: if left_out == 0 { Completeness::Probably } else { Completeness::Never },
        ..Reading::default()
    })
}

/// Reads one alert of a group.
pub(super) fn member(group: &Value, alert: &Value) -> ReadAlert {
    let is_resolved = is_resolved(alert, group["status"].peek() == "resolved");
    let title = Sourced::new(&label_text(&take_pairs(&alert["labels"])), "alerts.labels");
    let (hash, id) = match alert["fingerprint"].peek() {
        "" => (alert["labels"].digest(&[]), title.clone()),
        fingerprint => (hash([fingerprint]), Sourced::new(fingerprint, "alerts.fingerprint")),
    };
    let source = if alert["status"].is_text() { "alerts.status" } else { "status" };
    let at = time(&alert[if is_resolved { "endsAt" } else { "startsAt" }]);
    let at_ms = at.and_then(|at| u64::try_from(at.as_millisecond()).ok());
    ReadAlert {
        hash,
        is_resolved,
        id,
        state: Sourced::new(status(is_resolved), source),
        title,
        details: AlertDetails { at_ms, ..AlertDetails::default() },
        ..ReadAlert::default()
    }
}

/// The number of alerts that the sender has left out.
fn truncated(group: &Value) -> u64 {
    group["truncatedAlerts"].peek().parse().unwrap_or(0)
}

const fn status(is_resolved: bool) -> &'static str {
    if is_resolved { "resolved" } else { "firing" }
}

fn is_firing(group: &Value, alerts: &[Value]) -> bool {
    let status = group["status"].peek();
    alerts.iter().any(|alert| !is_resolved(alert, status == "resolved"))
        || truncated(group) > 0 && status == "firing"
}

fn is_resolved(alert: &Value, all_resolved: bool) -> bool {
    match alert["status"].peek() {
        "firing" => false,
        "resolved" => true,
        _ => all_resolved,
    }
}

impl<'a> Alert<'a> {
    fn new(alert: &'a Value, all_resolved: bool) -> Self {
        let resolved = is_resolved(alert, all_resolved);
        if matches!(alert["status"].peek(), "firing" | "resolved") {
            alert["status"].take();
        }
        let labels = take_pairs(&alert["labels"]);
        let mut details = take_pairs(&alert["annotations"]);
        for (field, name) in LINKS {
            if resolved && name == "silence" {
                alert.skip(&[field]);
            } else {
                take_into(&mut details, name, &alert[field]);
            }
        }
        if let Entry::Vacant(entry) = details.entry("values") {
            let values = take_pairs(&alert["values"]);
            if !values.is_empty() {
                entry.insert(label_text(&values));
                alert.skip(&["valueString"]);
            }
        }
        let time = take_time(alert, resolved);
        // It is a hash of the labels.
        alert.skip(&["fingerprint"]);
        if alert["orgId"].peek() == "1" {
            alert.skip(&["orgId"]);
        }
        Self { resolved, labels, details, time, rest: alert.take_rest() }
    }

    /// Formats the alert as a list item.
    fn text(&self) -> String {
        let status = format!("{BULLET}{}", status(self.resolved));
        let head = join([join([&status, &self.time], " "), label_text(&self.labels)], ": ");
        let lines = [head].into_iter().chain(sentences(&self.details)).chain(named(&self.details));
        join(lines.chain([self.rest.clone()]), "\n").replace('\n', "\n  ")
    }
}

/// Go writes the year 1 for a time that is not set.
fn time(value: &Value) -> Option<Timestamp> {
    value.peek().parse().ok().filter(|time| *time > Timestamp::UNIX_EPOCH)
}

/// Since when an alert fires, or how long it has fired. Other times are not taken.
fn take_time(alert: &Value, resolved: bool) -> String {
    for name in ["startsAt", "endsAt"] {
        if alert[name].peek().starts_with("0001-") {
            alert.skip(&[name]);
        }
    }
    let text = match (time(&alert["startsAt"]), time(&alert["endsAt"])) {
        (Some(start), _) if !resolved => start.strftime("since %F %R UTC").to_string(),
        (Some(start), Some(end)) if start <= end => {
            let lasted = jiff::SignedDuration::from_secs(end.as_second() - start.as_second());
            format!("after {lasted:#}")
        }
        _ => return String::new(),
    };
    alert.skip(&["startsAt", "endsAt"]);
    text
}

fn take_pairs(object: &Value) -> Pairs<'_> {
    object.skip(&INTERNAL);
    let mut pairs = Pairs::new();
    for (name, value) in object.fields() {
        take_into(&mut pairs, name, value);
    }
    pairs
}

/// Takes a text that was not skipped, unless its name is in use.
fn take_into<'a>(pairs: &mut Pairs<'a>, name: &'a str, value: &Value) {
    if !value.peek().is_empty() && value.has_rest() {
        pairs.entry(name).or_insert_with(|| value.take().to_owned());
    }
}

/// Skips the fields of a group's summary that its alerts have, too.
fn skip_repeated(summary: &Value, shown: &Pairs<'_>) {
    summary.skip(&INTERNAL);
    for (name, value) in summary.fields() {
        if shown.get(name.as_str()).is_some_and(|text| text == value.peek()) {
            value.take();
        }
    }
}

/// Removes and returns the pairs that all maps share.
fn take_common<'a>(all: Vec<&mut Pairs<'a>>) -> Pairs<'a> {
    let mut common = all.first().map(|first| Pairs::clone(first)).unwrap_or_default();
    common.retain(|name, value| all.iter().all(|pairs| pairs.get(name) == Some(&*value)));
    for pairs in all {
        pairs.retain(|name, _| !common.contains_key(name));
    }
    common
}

/// A group may fire through alerts that the sender has left out.
fn counts(are_resolved: impl ExactSizeIterator<Item = bool> + Clone, is_firing: bool) -> String {
    let number = |resolved: bool| are_resolved.clone().filter(|it| *it == resolved).count();
    let count = |word: &str, resolved: bool| match number(resolved) {
        0 if is_firing && !resolved => word.to_owned(),
        0 => String::new(),
        _ if are_resolved.len() == 1 => word.to_owned(),
        count => format!("{word}:{count}"),
    };
    format!("[{}]", join([count("FIRING", false), count("RESOLVED", true)], ", "))
}

/// The alert's name, then the other labels.
fn label_text(labels: &Pairs<'_>) -> String {
    let others = labels.iter().filter(|(name, _)| **name != "alertname");
    let others = join(others.map(|(name, value)| format!("{name}={value}")), ", ");
    match labels.get("alertname") {
        Some(name) if others.is_empty() => name.clone(),
        Some(name) => format!("{name} ({others})"),
        None => others,
    }
}

fn sentences(details: &Pairs<'_>) -> Vec<String> {
    let mut all: Vec<_> = SENTENCES.iter().filter_map(|name| details.get(name).cloned()).collect();
    all.dedup();
    all
}

/// The details other than [`SENTENCES`] as `name: value`, links last.
fn named(details: &Pairs<'_>) -> Vec<String> {
    let mut all: Vec<_> = details.iter().filter(|(name, _)| !SENTENCES.contains(name)).collect();
    all.sort_by_key(|(_, value)| value.contains("://"));
    all.iter().map(|(name, value)| format!("{}: {value}", name.trim_end_matches("_url"))).collect()
}
