//! `hook set`, `hook test`, named fields, and what a webhook's sender is told.

use super::{Hooked, deliver, request, warning};
use crate::harness::{Cluster, texts};
use serde_json::{Value, json};
use std::io::Write;
use std::process::Stdio;

impl Hooked {
    fn set(&self, options: &str) {
        let words: Vec<_> =
            ["hook", "set", "alerts"].into_iter().chain(options.split(' ')).collect();
        self.cluster.done(&words);
    }

    fn dry_run(&self, options: &[&str], body: &str) -> String {
        let mut command = self.cluster.program();
        command.args(["hook", "test", "alerts"]).args(options);
        command.env("RUSTCHAT_NODES", self.cluster.conf());
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(body.as_bytes()).unwrap();
        let output = child.wait_with_output().unwrap();
        assert!(output.status.success());
        texts(&output).0
    }

    fn dry_run_json(&self, body: &str) -> Value {
        serde_json::from_str(&self.dry_run(&["--json"], body)).unwrap()
    }

    /// Posts a body, and returns the response's warning.
    pub(super) fn warning(&self, body: &str) -> String {
        warning(self.address(1), &self.path, body)
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn recipients_change_without_a_new_url_and_the_unreachable_are_named() {
    let hooked = Hooked::start(Cluster::of(1));
    let cluster = &hooked.cluster;
    cluster.done(&["user", "add", "bob"]);
    cluster.done(&["team", "set", "oncall", "alice", "bob"]);
    cluster.fails(64, &["hook", "set", "alerts"]);
    cluster.fails(64, &["hook", "set", "alerts", "--urgent"]);
    cluster.fails(64, &["hook", "set", "alerts", "--resolved-value", "0"]);

    hooked.set("--mention oncall --urgent");
    for told in [hooked.warning("one"), hooked.dry_run(&[], "x"), cluster.done(&["hook", "list"])] {
        assert!(
            told.contains("bob (not in the room)") && told.contains("alice (no push)"),
            "{told}"
        );
    }
    hooked.set("--mention alice");
    assert!(!hooked.warning("two").contains("bob"));
    hooked.set("--urgent off");
    assert_eq!(hooked.warning("three"), "");
    hooked.set("--no-mention");
    let expected = ["[!urgent] @oncall\none", "[!urgent] @alice\ntwo", "@alice\nthree"];
    assert_eq!(hooked.texts(1), expected);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_dry_run_predicts_what_a_request_with_named_fields_does() {
    let hooked = Hooked::start(Cluster::of(1));
    hooked.set("--mention alice --urgent --id-field nr --title-field was");
    hooked.set("--state-field lage --resolved-value 0");
    let firing = r#"{"nr":7,"lage":2,"was":"Platte voll"}"#;
    let resolved = r#"{"nr":7,"lage":0,"was":"Platte frei"}"#;
    let result = hooked.dry_run_json(firing);
    assert_eq!(result["alerts"][0]["id"], json!({ "value": "7", "source": "nr" }));
    assert_eq!((&result["pages"], &result["recipients"]), (&json!(true), &json!(["alice"])));
    hooked.deliver(1, firing);
    assert_eq!(hooked.dry_run_json(firing)["pages"], false);
    assert_eq!(hooked.dry_run_json(resolved)["alerts"][0]["effect"], "resolves");
    hooked.deliver(1, resolved);
    let printed = hooked.dry_run(&[], firing);
    assert!(printed.contains("would page: alice") && !printed.contains("cannot page"), "{printed}");
    assert!(printed.contains("reachable only in an open client: alice"), "{printed}");
    assert!(hooked.dry_run(&[], "[OK] x").contains("the field nr is missing"));
    assert!(hooked.warning("[OK] x").contains("the field nr is missing"));
    hooked.set("--no-mention --state-field= --id-field= --title-field=");
    assert!(!hooked.cluster.done(&["hook", "list", "--json"]).contains("fields"));

    let first = format!("[!urgent] @alice\n{}", result["messages"][0].as_str().unwrap());
    let second = "[RESOLVED] Platte frei\nnr: 7\nlage: 0";
    assert_eq!(hooked.texts(1), [&first, second, "[!urgent] @alice\n[OK] x"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn every_alert_of_a_storm_pages_once() {
    const ALERTS: usize = 1000;
    const SENDERS: usize = 200;
    let hooked = Hooked::start(Cluster::of(1));
    hooked.set("--mention alice --urgent --id-field nr");
    let address = hooked.address(1);
    let path = hooked.path.as_str();
    let send = |number: usize| {
        let body = json!({ "nr": number, "state": "down" }).to_string();
        let key = format!("Idempotency-Key: {number}\r\n");
        // Only a request that was answered with an error is repeated.
        if request(address, &format!("POST {path}"), &key, &body).unwrap().0 != 200 {
            deliver(address, path, &key, &body);
        }
    };
    std::thread::scope(|scope| {
        for first in 0..SENDERS {
            scope.spawn(move || (first..ALERTS).step_by(SENDERS).for_each(send));
        }
    });
    let ends: Value = (0..ALERTS).map(|number| json!({ "nr": number, "state": "up" })).collect();
    assert_eq!(hooked.dry_run_json(&ends.to_string())["resolves"], ALERTS);
    hooked.set("--no-mention");
    let texts = hooked.texts(1);
    assert_eq!(texts.iter().filter(|text| text.starts_with("[!urgent] @alice")).count(), ALERTS);
}
