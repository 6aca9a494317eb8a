//! The alerts that a request reports, and what a sequence of requests does to them.

use super::{file, post, request};
use crate::{Post, Request, Warning, read};
use rustchat_chat::limits::{ALERT_TERMS, FIRING_ALERTS};
use rustchat_chat::push::{Alert, AlertFields, Omitted, Severity, UnlistedKind};
use rustchat_chat::text::alert_state::AlertState::{self, Bad, Good, Neutral};
use serde_json::json;
use std::collections::BTreeSet;
use std::ops::Range;

/// The alerts that fire, by the contract of a report, if each page is acknowledged at once.
#[derive(Default)]
pub(super) struct Tracker {
    fields: AlertFields,
    firing: BTreeSet<(Option<u64>, u64)>,
}

impl Tracker {
    fn naming([id, state, title]: [&str; 3], resolved: &[&str]) -> Self {
        let resolved = resolved.iter().map(ToString::to_string).collect();
        let fields =
            AlertFields { id: id.into(), state: state.into(), title: title.into(), resolved };
        Self { fields, ..Self::default() }
    }

    fn read(&self, body: impl ToString) -> Post {
        let fields = self.fields.clone();
        read(&Request { fields, is_dry_run: true, ..request(body.to_string()) }).unwrap()
    }

    /// Returns how many alerts begin, and how many end.
    pub(super) fn send(&mut self, body: impl ToString) -> (usize, usize) {
        let report = self.read(body).report;
        assert!(report.alerts.len() <= FIRING_ALERTS);
        let before = self.firing.clone();
        let ends_group = match report.omitted {
            Omitted::Unchanged => false,
            Omitted::Unknown | Omitted::Resolved => true,
            Omitted::ResolvedIfUnmatched => report.alerts.iter().any(
                |it| matches!(it, Alert::Resolved(id) if !before.contains(&(report.group, *id))),
            ),
        };
        self.firing.retain(|(group, id)| {
            *group != report.group || !(ends_group || report.alerts.contains(&Alert::Resolved(*id)))
        });
        for alert in report.alerts {
            if let Alert::Firing(id) = alert {
                self.firing.insert((report.group, id));
            }
        }
        (self.firing.difference(&before).count(), before.difference(&self.firing).count())
    }
}

fn group(firing: Range<usize>, resolved: Range<usize>, truncated: usize) -> String {
    let alert = |status, host| json!({ "status": status, "labels": { "host": host } });
    let status = if firing.is_empty() { "resolved" } else { "firing" };
    let resolved = resolved.map(|host| alert("resolved", host));
    let alerts: Vec<_> = firing.map(|host| alert("firing", host)).chain(resolved).collect();
    json!({ "groupKey": "g", "status": status, "truncatedAlerts": truncated, "alerts": alerts })
        .to_string()
}

fn labels(post: &Post) -> Vec<(&str, AlertState)> {
    let texts = post.texts.iter().zip(&post.labels);
    texts.flat_map(|(text, all)| all.iter().map(|it| (&text[it.range.clone()], it.state))).collect()
}

/// Each paragraph of the file has a sender, the word that tells its alert from another, a body that
/// fires, and one that resolves it.
#[test]
fn a_sender_ends_its_own_alert_and_no_other() {
    let mut wrong = Vec::new();
    for paragraph in file("pairs", "events").trim_end().split("\n\n") {
        let [label, firing, resolved] = paragraph.lines().collect::<Vec<_>>()[..] else {
            panic!("{paragraph}")
        };
        let other = firing.replace(label.split_once(": ").unwrap().1, "zz9");
        let mut redelivered = firing.replace("delivery-1", "delivery-3");
        let mut tracker = Tracker::default();
        // Without a better ID, another `id` is another alert.
        if tracker.read(firing).report.omitted == Omitted::ResolvedIfUnmatched {
            redelivered = firing.to_owned();
        }
        let steps =
            [firing, &redelivered, &other, resolved, &other, firing].map(|it| tracker.send(it));
        if steps != [(1, 0), (0, 0), (1, 0), (0, 1), (0, 0), (1, 0)] {
            let read = [firing, resolved].map(|body| tracker.read(body).explanation);
            wrong.push(format!("{label} {steps:?} {read:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_bare_id_tells_alerts_apart_unless_the_recovery_has_another() {
    let shapes = [
        r#"{"id":"ID","title":"Disk full","status":"STATE"}"#,
        r#"{"id":"ID","title":"Disk full","host":"db1","status":"STATE"}"#,
        r#"{"id":"ID","text":"[STATE] Disk full"}"#,
    ];
    for shape in shapes {
        let mut tracker = Tracker::default();
        let mut send = |id, state| tracker.send(shape.replace("ID", id).replace("STATE", state));
        let steps = ["a", "b", "c", "a"].map(|id| send(id, "FIRING"));
        assert_eq!(steps, [(1, 0), (1, 0), (1, 0), (0, 0)], "{shape}");
        assert_eq!(["a", "x"].map(|id| send(id, "RESOLVED")), [(0, 1), (0, 2)], "{shape}");
        send("d", "FIRING");
        let without_id = shape.replace(r#""id":"ID","#, "").replace("STATE", "RESOLVED");
        assert_eq!(tracker.send(without_id), (0, 1), "{shape}");
    }
    let mut tracker = Tracker::default();
    let named = |id| json!({ "id": id, "alert_id": 7, "title": "Disk full", "status": "firing" });
    assert_eq!([1, 2].map(|id| tracker.send(named(id))), [(1, 0), (0, 0)]);
}

#[test]
fn the_alerts_of_a_group_begin_and_end_individually() {
    let mut tracker = Tracker::default();
    assert_eq!(tracker.send(group(0..2, 0..0, 0)), (2, 0));
    assert_eq!(tracker.send(group(0..3, 0..0, 0)), (1, 0));
    assert_eq!(tracker.send(group(1..3, 0..1, 0)), (0, 1));
    assert_eq!(tracker.send(group(2..3, 0..0, 0)), (0, 1));
    let without_key = |hosts| group(hosts, 0..0, 0).replace("groupKey", "other");
    assert_eq!([0..1, 1..2].map(|hosts| tracker.send(without_key(hosts))), [(1, 0); 2]);
}

#[test]
fn an_oversized_group_that_grows_has_a_new_alert() {
    let mut tracker = Tracker::default();
    for count in FIRING_ALERTS..FIRING_ALERTS + 3 {
        assert_ne!(tracker.send(group(0..count, 0..0, 0)).0, 0);
    }
    assert_eq!(tracker.send(group(0..0, 0..FIRING_ALERTS + 2, 0)), (0, FIRING_ALERTS));
}

#[test]
fn a_group_resolves_no_alert_that_it_does_not_list() {
    let omitted = |body| Tracker::default().read(body).report.omitted;
    assert_eq!(omitted(group(0..1, 0..0, 0)), Omitted::Unknown);
    assert_eq!(omitted(group(0..0, 0..1, 0)), Omitted::Unknown);
    assert_eq!(omitted(group(0..0, 0..1, 3)), Omitted::Unchanged);
}

#[test]
fn a_report_says_whether_its_sender_only_counts_alerts() {
    let unlisted = |body: &str| {
        let post = Tracker::default().read(body);
        let unlisted = post.report.unlisted?;
        assert!(post.report.alerts.contains(&Alert::Firing(unlisted.id)));
        assert!(post.report.alerts.len() <= FIRING_ALERTS);
        Some((unlisted.kind, unlisted.count, post.warnings[0].clone()))
    };
    for body in [
        "[FIRING:5001] Down",
        r#"{"text":"[FIRING:5001] Down"}"#,
        r#"{"title":"[FIRING:5001] Down","message":"db1"}"#,
    ] {
        assert_eq!(unlisted(body), Some((UnlistedKind::Counted, 5001, Warning::Counted)), "{body}");
    }
    for (firing, kind) in
        [(FIRING_ALERTS, UnlistedKind::Truncated), (0, UnlistedKind::TruncatedRecovery)]
    {
        assert_eq!(
            unlisted(&group(0..firing, 9000..9001, 7)),
            Some((kind, 7, Warning::Truncated(7)))
        );
    }
    assert_eq!([&group(0..2, 0..0, 0), "[RESOLVED] Down"].map(unlisted), [None, None]);
}

#[test]
fn a_description_tells_alerts_with_one_title_apart() {
    let shapes = [
        "[STATE] Trouble\nTEXT",
        r#"{"text":"[STATE] Trouble\nTEXT"}"#,
        r#"{"attachments":[{"title":"[STATE] Trouble","text":"TEXT"}]}"#,
        r#"{"embeds":[{"title":"[STATE] Trouble","description":"TEXT"}]}"#,
        r#"{"title":"Trouble","status":"STATE","message":"TEXT"}"#,
        r#"{"title":"Trouble","status":"STATE","wo":"TEXT","event_id":"of STATEs"}"#,
        r#"{"title":"Trouble","status":"STATE","message":"TEXT","host":"west"}"#,
        r#"{"title":"Trouble","status":"STATE","message":"TEXT","rule_id":7}"#,
        r#"[{"title":"Trouble","status":"STATE","message":"TEXT"}]"#,
    ];
    // An alert, its recovery, and another alert.
    let texts = [
        ["db1 is down", "db1 is back up", "db2 is down"],
        ["Paris: 97.5% for 5 min", "Paris: 4% for 1h2m", "Oslo: 97.5% for 5 min"],
        [
            "10.0.0.1:9100 at 09:14",
            "10.0.0.1:9100 at 2030-01-01T09:20:00Z",
            "10.0.0.2:9100 at 09:14",
        ],
        ["shard 3 lag=90s", "shard 3 lag=0s", "shard 4 lag=90s"],
        ["https://a.example/?site=eu", "https://a.example/?site=eu", "https://a.example/?site=us"],
        ["mail has 1200 messages", "mail has 3 messages", "jobs has 1200 messages"],
        ["db1:5432 down", "db1:5432 up", "db1:6432 down"],
        ["0123456789abcdef", "0123456789abcdef", "fedcba9876543210"],
        ["db1 to db2", "db1 to db2", "db2 to db1"],
    ];
    for shape in shapes {
        let key = |state, text| {
            let post = Tracker::default().read(shape.replace("STATE", state).replace("TEXT", text));
            assert_eq!(post.report.details[0], post.explanation[0].details);
            post.explanation[0].key()
        };
        for [firing, recovery, other] in texts {
            assert_eq!(key("FIRING", firing), key("RESOLVED", recovery), "{shape} {firing}");
            assert_ne!(key("FIRING", firing), key("FIRING", other), "{shape} {firing}");
        }
    }
}

#[test]
fn on_a_known_host_only_the_number_of_a_part_tells_alerts_apart() {
    let key = |slot: u8, used: u8| {
        let body = json!({ "title": "RAID", "status": "firing", "host": "db1", "slot": slot, "used": used });
        Tracker::default().read(body).explanation[0].key()
    };
    assert_eq!(key(3, 90), key(3, 95));
    assert_ne!(key(3, 90), key(5, 90));
}

#[test]
fn the_numbers_that_a_description_ignores_are_still_reported() {
    for text in ["[FIRING] Crash\nversion 1.", "[FIRING] Hot\nhost: db1\nfan "] {
        let [one, two] = ["1", "2"].map(|number| {
            Tracker::default().read(format!("{text}{number}")).report.details.remove(0)
        });
        assert_eq!(one.digest, two.digest, "{text}");
        assert_ne!(one.measurements, two.measurements, "{text}");
    }
}

#[test]
fn a_rising_severity_is_reported_for_the_same_alert() {
    for body in [
        "[LEVEL] Disk db1\n85% used",
        "[FIRING] Disk db1\nseverity: LEVEL",
        r#"{"attachments": [{"title": "[LEVEL] Disk db1"}]}"#,
        r#"{"alert_id": "7", "title": "Disk", "state": "LEVEL"}"#,
        r#"{"alert_id": "7", "title": "Disk", "status": "firing", "severity": "LEVEL"}"#,
    ] {
        let read = |level| Tracker::default().read(body.replace("LEVEL", level)).report;
        let [warning, critical] = ["warning", "CRITICAL"].map(read);
        assert_eq!(warning.alerts, critical.alerts, "{body}");
        let severities = [warning, critical].map(|report| report.details[0].severity);
        assert_eq!(severities, [Severity::Warning, Severity::Critical], "{body}");
    }
}

#[test]
fn an_alert_of_a_group_has_the_time_at_which_its_state_began() {
    let alert = |status| {
        json!({
            "status": status,
            "labels": { "host": status },
            "startsAt": "1970-01-01T00:00:01Z",
            "endsAt": "1970-01-01T00:00:02Z",
        })
    };
    let body = json!({ "status": "firing", "alerts": [alert("firing"), alert("resolved")] });
    let times = Tracker::default().read(body).report.details.into_iter().map(|it| it.at_ms);
    assert_eq!(Vec::from_iter(times), [Some(1000), Some(2000)]);
}

#[test]
fn a_long_description_is_bounded() {
    let hosts = Vec::from_iter((0..1000).map(|number| format!("db{number}"))).join(" ");
    let report = Tracker::default().read(format!("[FIRING] Down hosts\n{hosts}")).report;
    assert_eq!(report.details[0].terms(), ALERT_TERMS);
}

#[test]
fn an_alert_with_an_id_needs_no_description() {
    let body = |id: &str| json!({ id: 7, "title": "Disk", "status": "firing", "message": "db1" });
    for id in ["alert_id", "id"] {
        assert_eq!(Tracker::default().read(body(id)).report.details, []);
    }
    assert_eq!(Tracker::naming(["nr", "", ""], &[]).read(body("nr")).report.details, []);
}

#[test]
fn a_host_below_the_title_tells_text_alerts_apart() {
    let mut tracker = Tracker::default();
    let text =
        |state: &str, host| format!("[{state}] DiskFull\nHost: {host}\nused: {}%", state.len());
    let [one, two, end] = [text("FIRING", "db1"), text("FIRING", "db2"), text("RESOLVED", "db1")];
    let steps = [&one, &two, &end, "[RESOLVED] DiskFull"].map(|body| tracker.send(body));
    assert_eq!(steps, [(1, 0), (1, 0), (0, 1), (0, 1)]);
}

#[test]
fn the_items_of_a_batch_are_separate_alerts() {
    let item = |id, state| json!({ "alertId": id, "state": state });
    let mut tracker = Tracker::default();
    assert_eq!(tracker.send(json!([item(1, "open"), item(2, "open")])), (2, 0));
    assert_eq!(tracker.send(json!({ "alerts": [item(1, "closed"), item(3, "open")] })), (1, 1));
}

#[test]
fn the_outcome_decides_the_heading_and_its_colour() {
    let warning = AlertState::Warning;
    let scan = |result| json!({ "scanStatus": "COMPLETED", "scan": { "resultStatus": result } });
    let job = |message| json!({ "State": "COMPLETED", "Message": message });
    let mut wrong = Vec::new();
    for (body, tag, colour) in [
        (json!({ "detail": scan("THREATS_FOUND") }), "[THREATS FOUND]", Bad),
        (scan("NO_THREATS_FOUND"), "[COMPLETED]", Neutral),
        (json!({ "type": "push", "status_message": "Still Failing" }), "[STILL FAILING]", Bad),
        (json!({ "action": "resolve", "severityLowercase": "error" }), "[RESOLVE]", Good),
        (json!({ "action": "trigger", "severityLowercase": "error" }), "[TRIGGER]", Bad),
        (json!({ "eventType": "ALERT_NOTIFICATION_CLEAR" }), "[ALERT NOTIFICATION CLEAR]", Good),
        (json!({ "event": "incident.task.closed" }), "[INCIDENT TASK CLOSED]", warning),
        (job("The backup was completed successfully."), "[COMPLETED]", Good),
        (job("The backup was not completed successfully."), "[COMPLETED]", Neutral),
        (json!({ "status": "Activated" }), "[ACTIVATED]", Bad),
        (json!({ "status": "Deactivated" }), "[DEACTIVATED]", Good),
        (json!({ "event": "new_item", "item": { "level": "error" } }), "[NEW ITEM]", Bad),
        (json!({ "event": "created", "severity": 9 }), "[CREATED]", Bad),
        (json!({ "monitorName": "Shop", "alertDetails": "Connection Timeout" }), "[TIMEOUT]", Bad),
        (json!({ "Event Message": "Replication task has stopped." }), "[STOPPED]", warning),
        (json!({ "title": "Logins", "event": { "alert": true } }), "[ALERT]", warning),
    ] {
        let post = post(body.to_string());
        let is_resolved = matches!(post.report.alerts[..], [Alert::Resolved(_)]);
        if labels(&post) != [(tag, colour)] || is_resolved != (colour == Good) {
            wrong.push(format!("{body}: {:?} {:?}", labels(&post), post.report));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_group_has_labels_in_all_its_messages_and_none_in_its_annotations() {
    let quoting = r#""annotations":{"summary":"since 9\n[OK] web"},"labels""#;
    let post = post(group(0..1000, 1000..1001, 0).replace(r#""labels""#, quoting));
    assert!(post.texts.len() > 1);
    let head = [("[FIRING:1000, RESOLVED:1]", Bad)];
    assert_eq!(
        labels(&post),
        [&head[..], &[("firing", Bad); 1000], &[("resolved", Good)]].concat()
    );
}

#[test]
fn named_fields_replace_the_guesses() {
    let mut tracker = Tracker::naming(["m.nr,ort", "m.lage", "m.was"], &["Behoben", "0"]);
    let body = |nr, lage, was| json!({ "m": { "nr": nr, "lage": lage, "was": was }, "ort": "a" });
    assert_eq!(tracker.send(body(1, "akut", "Platte voll")), (1, 0));
    assert_eq!(tracker.send(body(2, "ok", "Platte voll")), (1, 0));
    assert_eq!(tracker.send(body(1, "behoben", "")), (0, 1));
    let post = tracker.read(body(2, "0", "Platte frei @all"));
    assert!(post.texts[0].starts_with("[RESOLVED] Platte frei ＠all\n"), "{:?}", post.texts);
    assert_eq!(labels(&post), [("[RESOLVED]", Good)]);
    assert_eq!(post.explanation[0].id.value, "2, a");
}

#[test]
fn a_named_state_or_title_leaves_the_id_to_be_guessed() {
    let mut tracker = Tracker::naming(["", "code", "was"], &["0"]);
    let body = |code, was| json!({ "host": "db1", "code": code, "was": was });
    let steps = [body(2, "Platte"), body(2, "Last"), body(0, "Platte")].map(|it| tracker.send(it));
    assert_eq!(steps, [(1, 0), (1, 0), (0, 1)]);
    for paths in
        [["", "", "alerts.labels.host"], ["", "status", ""], ["alerts.labels.host", "", ""]]
    {
        let mut tracker = Tracker::naming(paths, &[]);
        let steps = [group(0..2, 0..0, 0), group(1..3, 0..1, 0)].map(|it| tracker.send(it));
        assert_eq!(steps, [(2, 0), (1, 1)], "{paths:?}");
    }
}

#[test]
fn a_path_leads_through_lists_and_names_with_dots() {
    let body =
        |first| json!({ "d": [{ "l": [{ "k.id": 1, "s": first }, { "k.id": 2, "s": "down" }] }] });
    for id in ["d.l.k.id", ".d[].l[].k.id", "$.d[0].l[*].k.id"] {
        let mut tracker = Tracker::naming([id, "d.l.s", ""], &[]);
        assert_eq!(["down", "up"].map(|it| tracker.send(body(it))), [(2, 0), (0, 1)], "{id}");
    }
}

#[test]
fn a_request_without_a_named_field_fires_with_a_warning() {
    let mut tracker = Tracker::naming(["nr", "lage", ""], &["ok"]);
    for (body, path) in [
        (r#"{"lage":"ok","host":"a"}"#, "nr"),
        (r#"{"lage":"ok","host":"b"}"#, "nr"),
        (r#"{"nr":1,"status":"resolved"}"#, "lage"),
        ("[RESOLVED] disk", "nr"),
    ] {
        assert_eq!(tracker.send(body), (1, 0), "{body}");
        assert!(tracker.read(body).warnings.contains(&Warning::MissingField(path.into())));
    }
}

#[test]
fn a_named_field_does_not_expose_a_password() {
    let post = Tracker::naming(["password", "s", ""], &[]).read(r#"{"password":"hunter2","s":1}"#);
    assert!(!post.texts[0].contains("hunter2"), "{:?}", post.texts);
}
