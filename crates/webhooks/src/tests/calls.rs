//! Which requests fire, and which alert another one resolves.

use super::tracking::Tracker;
use super::{file, post, request};
use crate::{AsJson, Layout, Request, read};
use rustchat_chat::push::Alert;
use serde_json::json;

/// Also checks that the alert does not depend on the post's layout.
fn alert(body: &str) -> Option<Alert> {
    let calling = || Request { calls_people: true, ..request(body) };
    let found = read(&calling()).unwrap();
    assert_eq!((&found.texts, None), (&post(body).texts, post(body).alert));
    let as_json = Request { as_json: Some(AsJson::All), ..calling() };
    for other in [as_json, Request { layout: Layout::List, ..calling() }] {
        let other = read(&other).unwrap();
        assert_eq!((other.alert, &other.report), (found.alert, &found.report), "{body}");
    }
    found.alert
}

/// The body in a file of events that has this text.
fn event(name: &str, mark: &str) -> String {
    let events = file(name, "events");
    let paragraph = events.split("\n\n").find(|it| it.contains(mark)).unwrap();
    paragraph.split_once('\n').unwrap().1.split("\n=>\n").next().unwrap().to_owned()
}

#[test]
fn good_news_resolves_its_own_alert_and_no_other() {
    let monitor = |mark| event("monitoring", mark);
    let unlisted = |mark| event("unlisted", mark);
    let card = |title: &str, text: &str| {
        json!({ "attachments": [{ "color": "danger", "title": title, "text": text }] }).to_string()
    };
    let slack = "FIRING:1>RESOLVED danger>good manager-1>manager-2 1840>3";
    let complete =
        file("alertmanager", "json").replace(r#""truncatedAlerts": 3"#, r#""truncatedAlerts": 0"#);
    let mut wrong = Vec::new();
    // A body that fires, the changes that resolve it, and the words that name its alert.
    for (firing, changes, names) in [
        (complete, "firing>resolved 97%>40%", "DiskFull"),
        (file("grafana", "json"), "firing>resolved 2.75>0.1", "Slow checkout"),
        (file("slack-attachments", "json"), slack, "QueueLong"),
        (card("db1 is down", "timeout"), "danger>good down>up timeout>4ms", "db1"),
        (card("Monitor", "db1"), "danger>good", "db1"),
        (monitor("metric_alert"), "critical>resolved 2750>90", "Slow checkout"),
        (monitor("incident.triggered"), "triggered>resolved", "17"),
        (monitor("incident.triggered"), "triggered>acknowledged", "17"),
        (monitor("Europe/Berlin"), "0,>1, 502>200", "Shop"),
        (unlisted("CloudWatch"), "OK>BEFORE ALARM>OK above>below", "orders-5xx"),
        (unlisted("Azure Monitor"), "Fired>Resolved", "cpu-high|alerts/2"),
        (unlisted("Google Cloud"), "open>closed", "checkout|i-1"),
        (unlisted("Pingdom"), "DOWN>UP Timeout>Fine", r#"checkout|"check_id":1"#),
        (unlisted("UptimeRobot"), "Down>Up Timeout>made", "Web|monitorID=7"),
        (unlisted("Datadog"), "Triggered>Recovered 14>1", "web3"),
        (unlisted("New Relic"), "open>closed", "Error rate"),
        ("status=down&title=disk&host=db1&message=full".to_owned(), "down>up full>free", "db1"),
        ("[FIRING] disk of db1\n97% full".to_owned(), "FIRING>RESOLVED 97>40", "db1"),
        ("[Shop] [Down] port 443".to_owned(), "Down>Up", "Shop"),
        ("[DOWN] site (https://a.example)".to_owned(), "DOWN>UP", "a.example"),
    ] {
        let changes = changes.split(' ').map(|change| change.split_once('>').unwrap());
        let resolved = changes.fold(firing.clone(), |body, (old, new)| body.replace(old, new));
        let renamed = |body: String, name| body.replace(name, &format!("{name}9"));
        let other = names.split('|').fold(resolved.clone(), renamed);
        let mut tracker = Tracker::default();
        let steps = [&firing, &other, &resolved].map(|it| tracker.send(it));
        if !matches!(steps, [(begun @ 1.., 0), (0, 0), (0, ended)] if begun == ended) {
            wrong.push(format!("{steps:?}: {firing}"));
        }
        match [&firing, &resolved, &other].map(|body| alert(body)) {
            [Some(Alert::Firing(id)), Some(Alert::Resolved(own)), Some(Alert::Resolved(other))]
                if id == own && id != other => {}
            found => wrong.push(format!("{found:?}: {:?}", post(resolved).texts)),
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn in_doubt_a_post_fires() {
    for body in [
        "disk full",
        "the backup is not ok",
        "db1 burns\n[OK] web",
        "[OK] web\n[CRITICAL] db",
        "[NOT RESOLVED] db",
        "[CONNECTION CLOSED] db",
        r#"{"status":"ok","event":"backup.failed"}"#,
        r#"{"status":"firing","truncatedAlerts":3,"alerts":[{"status":"resolved","labels":{}}]}"#,
        &file("discord", "json"),
    ] {
        assert!(matches!(alert(body), Some(Alert::Firing(_))), "{body}");
    }
    assert_ne!(alert("db1 is full"), alert("db2 is full"));
}

#[test]
fn a_plain_text_is_resolved_by_the_same_text_with_a_state() {
    let Some(Alert::Firing(id)) = alert("db1 is down") else { panic!("it does not fire") };
    assert_eq!(alert("[RESOLVED] db1 is down"), Some(Alert::Resolved(id)));
}

#[test]
fn the_other_news_of_a_monitor_calls_nobody() {
    for mark in ["resource: comment", "responder.added", "service.updated", "pagey.ping"] {
        assert_eq!(alert(&event("monitoring", mark)), None, "{mark}");
    }
}
