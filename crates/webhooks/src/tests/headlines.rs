//! The first lines for unlisted senders. Their file has a paragraph for each: its name with the
//! phrases that the line must have, and then a body with made-up values.

use super::{file, post, request, shows};
use crate::{Layout, Request, read};
use serde_json::json;

#[test]
fn the_first_line_says_what_has_happened_to_what() {
    let mut wrong = Vec::new();
    for paragraph in file("unlisted", "events").trim_end().split("\n\n") {
        let (label, body) = paragraph.split_once('\n').unwrap();
        let phrases = label.split_once(": ").unwrap().1.to_lowercase();
        let shown = post(body);
        let line = shown.texts[0].lines().next().unwrap();
        let plain = line.to_lowercase().replace('_', " ");
        if line.len() > 220 || !phrases.split(" | ").all(|phrase| plain.contains(phrase)) {
            wrong.push(format!("{label} => {line}"));
        }
        let listed = read(&Request { layout: Layout::List, ..request(body) }).unwrap();
        assert_eq!(shown.key, listed.key, "{label}");
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn an_envelope_is_unpacked_and_its_signature_is_folded() {
    let alarm = r#"{"AlarmName":"orders","NewStateValue":"ALARM","password":"hunter2"}"#;
    shows(
        json!({ "Message": alarm, "Signature": "QUJD".repeat(86), "UnsubscribeURL": "https://a/b" }),
        "[ALARM] orders\nMessage.password: [secret]\n```\n\
        2 more: {Signature: (344 characters), UnsubscribeURL: https://a/b}\n```",
    );
}

#[test]
fn a_link_that_confirms_a_subscription_is_listed_whole() {
    let token = "2336412f".repeat(30);
    let link = format!("https://api.example.org/?Action=ConfirmSubscription&Token={token}");
    let mut body =
        json!({ "Type": "SubscriptionConfirmation", "Token": token, "SubscribeURL": link });
    for number in 0..20 {
        body[format!("Host{number}")] = json!(number);
    }
    let text = post(body.to_string()).texts.concat();
    assert!(text.starts_with("[SUBSCRIPTION CONFIRMATION]"), "{text}");
    assert!(text.contains(&format!("\nSubscribeURL: {link}\n")), "{text}");
}

#[test]
fn a_text_stays_whole_below_its_headline() {
    let long = "word ".repeat(100) + "end";
    for text in [&long, "```\ncode\n```"] {
        for name in ["text", "message", "description"] {
            let shown = post(json!({ name: text, "state": "down" }).to_string()).texts.concat();
            assert!(shown.starts_with("[DOWN]") && shown.contains(text), "{shown}");
        }
    }
    shows(json!({ "text": "one\ntwo", "state": "down" }), "[DOWN] one\ntwo");
    shows(json!({ "text": r#"{"a":1}"# }), r#"{"a":1}"#);
    shows(json!({ "ticket": { "title": "Tell @all" } }), "Tell ＠all");
}

#[test]
fn a_header_or_any_field_can_name_the_event() {
    let order = Request { topic: "orders/paid".to_owned(), ..request(r#"{"name":"A7"}"#) };
    assert_eq!(read(&order).unwrap().texts, ["[ORDERS PAID] A7"]);
    shows(json!({ "job": "backup", "error": "no space" }), "[ERROR] backup · no space");
    shows(json!({ "scope": "order/created", "id": 7 }), "[ORDER CREATED] id 7");
    shows(json!({ "saved_search": { "name": "sudo" } }), "[SEARCH] sudo");
    shows(json!({ "rollout": { "site": "shop" } }), "[ROLLOUT] shop");
    let result = json!({ "triggered": true, "result_description": "2 errors a minute" });
    shows(json!({ "check_result": result }), "[TRIGGERED] 2 errors a minute");
}

#[test]
fn a_failure_is_not_headed_as_good_news() {
    for (body, beginning) in [
        (r#"{"host":"db1","cpu":"ok","disk":"critical"}"#, "[DISK CRITICAL] db1"),
        (r#"{"message":"backup failed","network":"ok"}"#, "backup failed"),
        (r#"{"name":"web","last_status":"up","expected_status":"up","status":"down"}"#, "[DOWN]"),
        (r#"{"event":"disk.failed","host":{"name":"db1","status":"online"}}"#, "[DISK FAILED]"),
        (r#"{"name":"nightly","checks":[{"status":"ok"},{"status":"failed"}]}"#, "[FAILED]"),
        (r#"{"status":"SUCCESS","qualityGate":{"status":"ERROR"}}"#, "[GATE ERROR]"),
        (r#"{"event":"SCAN_SUCCESS","policy":{"ok":false}}"#, "[POLICY NOT OK]"),
        (r#"{"status":"ok","checks":[{"status":"ok"},{"status":"down"}]}"#, "[CHECKS DOWN]"),
        (r#"{"status":"ok","is_healthy":false}"#, "[NOT HEALTHY]"),
        (r#"{"state":"open","delivery":{"status":"success"}}"#, "[OPEN]"),
        (r#"{"status":"ok","event":"backup.failed"}"#, "[OK, BACKUP FAILED]"),
        (r#"{"status":"up","disk":"critical"}"#, "[UP, DISK CRITICAL]"),
        (r#"{"status":"success","error":"No space left"}"#, "[SUCCESS, ERROR]"),
        (r#"{"status":"resolved","rules":[{"state":"firing"}]}"#, "[RESOLVED, RULES FIRING]"),
        (r#"{"title":"Malware","level":"critical","agent":{"status":"online"}}"#, "[CRITICAL]"),
    ] {
        let text = post(body).texts.concat();
        assert!(text.starts_with(beginning), "{text}");
    }
}

#[test]
fn good_news_may_name_the_trouble_that_is_over() {
    for (body, beginning) in [
        (r#"{"status":"SUCCESS","qualityGate":{"status":"OK"}}"#, "[SUCCESS]"),
        (r#"{"status":"up","last_status":"down","old_state":"down","down":false}"#, "[UP]"),
        (r#"{"status":"ok","type":"alarm","severity":"critical","error":"none"}"#, "[OK]"),
        (r#"{"status":"resolved","error":"disk full","reason":"timeout"}"#, "[RESOLVED]"),
        (r#"{"status":"resolved","updates":[{"status":"investigating"}]}"#, "[RESOLVED]"),
        (r#"{"status":"passed","result":"0 failed","request":{"state":"opened"}}"#, "[PASSED]"),
        (r#"{"state":"OK","Trigger":{"MetricName":"Errors"}}"#, "[OK]"),
        (r#"{"host":{"name":"db1","status":"online"}}"#, "[ONLINE]"),
    ] {
        let text = post(body).texts.concat();
        assert!(text.starts_with(beginning), "{text}");
    }
}
