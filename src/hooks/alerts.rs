//! The webhooks of Alertmanager and Grafana. Fields that all alerts of a group share are shown
//! once; then each alert has a line with its own fields.

use super::{Key, field, hash, items, join, scalar};
use jiff::Timestamp;
use serde_json::Value;
use std::collections::BTreeMap;

/// Annotations that are sentences, in the order in which they are shown.
const SENTENCES: [&str; 3] = ["summary", "description", "message"];
/// The fields with links, and their labels in the message.
const LINKS: [(&str, &str); 4] = [
    ("generatorURL", "source"),
    ("dashboardURL", "dashboard"),
    ("panelURL", "panel"),
    ("silenceURL", "silence"),
];
/// How Grafana's default message begins. It only repeats the alerts.
const DEFAULT_MESSAGES: [&str; 2] = ["**Firing**", "**Resolved**"];

type Pairs<'a> = BTreeMap<&'a str, String>;

struct Alert<'a> {
    resolved: bool,
    labels: Pairs<'a>,
    /// Annotations, values and links.
    details: Pairs<'a>,
    time: String,
}

/// `None` if the document is not a group of alerts.
pub(super) fn read(group: &Value) -> Option<(String, Key)> {
    let listed = items(&group["alerts"]);
    if listed.is_empty() || !listed.iter().all(|alert| alert["labels"].is_object()) {
        return None;
    }
    let mut alerts: Vec<_> = listed.iter().map(|alert| Alert::new(alert, group)).collect();
    alerts.sort_by_key(|alert| alert.resolved);
    let labels = take_common(alerts.iter_mut().map(|alert| &mut alert.labels).collect());
    let details = take_common(alerts.iter_mut().map(|alert| &mut alert.details).collect());
    let mut lines = vec![join([counts(&alerts), label_text(&labels)], " ")];
    let message = field(group, "message");
    if !DEFAULT_MESSAGES.iter().any(|default| message.starts_with(default)) {
        lines.push(message.into_owned());
    }
    lines.extend(sentences(&details));
    match alerts.as_slice() {
        [only] => lines.push(only.time.clone()),
        several => lines.extend(several.iter().map(Alert::text)),
    }
    if let Some(more) = group["truncatedAlerts"].as_u64().filter(|more| *more > 0) {
        lines.push(format!("- {more} more, which the sender left out"));
    }
    lines.extend(named(&details));
    let sender = field(group, "externalURL");
    if !sender.is_empty() && alerts.iter().any(|alert| !alert.resolved) {
        lines.push(format!("all alerts: {sender}"));
    }
    Some((join(lines, "\n"), key(group, listed)))
}

/// The deduplication key. Ignores links, annotations and order, which differ between the two
/// Alertmanagers of a high-availability pair.
fn key(group: &Value, alerts: &[Value]) -> Key {
    let identity = |alert: &Value| {
        let labels = label_text(&pairs(&alert["labels"])).into();
        let fields = ["fingerprint", "status", "startsAt"].map(|name| field(alert, name));
        join(fields.into_iter().chain([labels]), "\n")
    };
    let mut parts: Vec<_> = alerts.iter().map(identity).collect();
    parts.sort_unstable();
    parts.extend(["groupKey", "status"].map(|name| field(group, name).into_owned()));
    let has_times = alerts.iter().all(|alert| time(alert, "startsAt").is_some());
    let name = |alert: &Value| label_text(&pairs(&alert["labels"])) + &*field(alert, "startsAt");
    let mut names: Vec<_> = alerts.iter().map(name).collect();
    names.sort_unstable();
    names.push(field(group, "groupKey").into_owned());
    if has_times {
        Key::Alerts { subject: hash(names), key: hash(parts) }
    } else {
        Key::Words(hash(parts))
    }
}

impl<'a> Alert<'a> {
    fn new(alert: &'a Value, group: &Value) -> Self {
        let resolved = alert.get("status").unwrap_or(&group["status"]) == "resolved";
        let mut details = pairs(&alert["annotations"]);
        let links = LINKS.map(|(key, name)| (name, field(alert, key).into_owned()));
        let values = ("values", label_text(&pairs(&alert["values"])));
        for (name, value) in links.into_iter().chain([values]) {
            if !(value.is_empty() || resolved && name == "silence") {
                details.entry(name).or_insert(value);
            }
        }
        let time = match (time(alert, "startsAt"), time(alert, "endsAt")) {
            (Some(start), _) if !resolved => start.strftime("since %F %R UTC").to_string(),
            (Some(start), Some(end)) if start <= end => {
                let lasted = jiff::SignedDuration::from_secs(end.as_second() - start.as_second());
                format!("after {lasted:#}")
            }
            _ => String::new(),
        };
        Self { resolved, labels: pairs(&alert["labels"]), details, time }
    }

    /// Formats the alert as a list item.
    fn text(&self) -> String {
        let status = if self.resolved { "- resolved" } else { "- firing" };
        let head = join([join([status, &self.time], " "), label_text(&self.labels)], ": ");
        let lines = [head].into_iter().chain(sentences(&self.details)).chain(named(&self.details));
        join(lines, "\n").replace('\n', "\n  ")
    }
}

/// Go writes the year 1 for a time that is not set.
fn time(alert: &Value, name: &str) -> Option<Timestamp> {
    field(alert, name).parse().ok().filter(|time| *time > Timestamp::UNIX_EPOCH)
}

/// Names that begin with two underscores are internal.
fn pairs(object: &Value) -> Pairs<'_> {
    let all = object.as_object().into_iter().flatten();
    let all = all.map(|(name, value)| (name.as_str(), scalar(value).into_owned()));
    all.filter(|(name, value)| !name.starts_with("__") && !value.is_empty()).collect()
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

fn counts(alerts: &[Alert<'_>]) -> String {
    let count = |word: &str, resolved: bool| match alerts
        .iter()
        .filter(|alert| alert.resolved == resolved)
        .count()
    {
        0 => String::new(),
        _ if alerts.len() == 1 => word.to_owned(),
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
