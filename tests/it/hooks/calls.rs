//! Hooks that mention people, or are urgent, while their alerts fire.

use super::{ALERT, Hooked, deliver};
use crate::harness::Cluster;
use serde_json::{Value, json};

fn add<'a>(options: &[&'a str]) -> Vec<&'a str> {
    [&["hook", "add", "ops", "--name", "alerts"][..], options].concat()
}

#[test]
#[ignore = "slow: tests/all"]
fn an_alert_calls_once_until_it_is_resolved() {
    let hooked = Hooked::start(Cluster::of(1));
    let path_of = |options: &[&str]| {
        let url = hooked.cluster.done(&add(options));
        url[url.find("/hooks/").unwrap()..].trim().to_owned()
    };
    let urgent = path_of(&["--mention", "@Alice,alice", "--urgent"]);
    let quiet = path_of(&["--mention", "all"]);
    let truncated = ALERT;
    let whole = &truncated.replace(r#""truncatedAlerts": 3"#, r#""truncatedAlerts": 0"#);
    let reworded = |body: &str| body.replace("97%", "98%");
    let resolved = |body: &str| body.replace("firing", "resolved");
    let grown = whole.replace(r#""resolved""#, r#""firing""#);
    for body in [whole, whole, &reworded(whole), &grown, whole, &resolved(whole), whole] {
        deliver(hooked.address(1), &urgent, "", body);
    }
    for body in [truncated, truncated, &reworded(truncated), &resolved(truncated)] {
        deliver(hooked.address(1), &urgent, "", body);
    }
    let part = |name: &str, content: &str| {
        format!("--b\r\nContent-Disposition: form-data; name={name}\r\n\r\n{content}\r\n")
    };
    let file = part(r#""file"; filename="df.log""#, &"97%\n".repeat(1 << 19));
    let form = format!("{}{file}--b--\r\n", part(r#""text""#, "disk full"));
    for _copy in 0..2 {
        let header = "Content-Type: multipart/form-data; boundary=b\r\n";
        deliver(hooked.address(1), &urgent, header, &form);
    }
    deliver(hooked.address(1), &format!("{quiet}?filename=heap.log"), "", "only a file");
    deliver(hooked.address(1), &quiet, "", "[OK] db1");

    let texts = hooked.texts(1);
    let rings = "[!urgent] @alice\n[FIRING";
    let beginnings = [
        rings,
        "@alice\n[FIRING",
        rings,
        "@alice\n[FIRING",
        "[RESOLVED",
        rings,
        // Any notification of a truncated group may hide a new alert.
        rings,
        rings,
        "@alice\n[RESOLVED",
        "[rustchat] This recovery may not cover every alert",
        "[!urgent] @alice\ndisk full",
        "[file: df.log",
        "@all",
        "[file: heap.log",
        "[OK] db1",
    ];
    assert_eq!(texts.len(), beginnings.len(), "{texts:#?}");
    assert!(texts.iter().zip(beginnings).all(|(text, it)| text.starts_with(it)), "{texts:#?}");
}

#[test]
#[ignore = "slow: tests/all"]
fn somebody_whom_a_hook_cannot_call_is_refused_or_listed() {
    let hooked = Hooked::start(Cluster::of(1));
    let cluster = &hooked.cluster;
    cluster.done(&["user", "add", "bob"]);
    assert!(cluster.fails(64, &add(&["--urgent"])).contains("--mention"));
    for (names, code, advice) in [
        ("alice,nemo", 64, "no user nemo"),
        ("alice,all", 64, "only `all`"),
        ("alerts", 5, "a bot"),
        ("bob", 5, "`rustchat rooms join ops bob`"),
    ] {
        let error = cluster.fails(code, &add(&["--mention", names]));
        assert!(error.contains(advice), "{error}");
    }
    cluster.done(&["rooms", "join", "ops", "bob"]);
    cluster.done(&add(&["--mention", "alice,bob", "--urgent"]));
    cluster.done(&["user", "disable", "bob"]);
    assert!(cluster.done(&["hook", "list"]).contains("calls alice urgently; cannot call bob"));
    let list: Value = serde_json::from_str(&cluster.done(&["hook", "list", "--json"])).unwrap();
    let calls: Vec<_> = list["hooks"].as_array().unwrap().iter().map(|it| &it["calls"]).collect();
    let unreached = json!([
        { "name": "bob", "cause": "disabled", "reason": "disabled" },
        { "name": "alice", "cause": "no_subscription", "reason": "no push" },
    ]);
    let expected = json!({ "mention": ["alice"], "absent": ["bob"], "urgent": true,
        "unreached": unreached, "more_unreached": 0 });
    assert_eq!(calls, [&Value::Null, &expected]);
}

#[test]
#[ignore = "slow: tests/all"]
fn an_urgent_marker_in_a_request_is_posted_with_a_warning() {
    let hooked = Hooked::start(Cluster::of(1));
    let text = "[!urgent] @alice";
    assert!(hooked.warning(text).contains("--urgent"));
    assert_eq!(hooked.texts(1), [text]);
}
