//! A webhook posts the same messages and gives the same responses after an upgrade.

use super::{Release, SOON, V0_2_0, V0_3_0, V0_4_0, replace};
use crate::harness::{Cluster, PROGRAM, Stores, ends, wait_until};
use crate::hooks::{create_ops, request};
use serde_json::Value;
use std::path::Path;

const PORT: u16 = 7443;
const FORM_TYPE: &str = "Content-Type: multipart/form-data; boundary=B\r\n";
const FORM: &str = "--B\r\nContent-Disposition: form-data; name=\"file\"; filename=\"df.txt\"\r\n\r\n\
                    97% full\r\n--B--\r\n";
/// Headers and bodies that the layouts show differently. Each gives one message.
const REQUESTS: [(&str, &str); 9] = [
    ("", r#"{"host":"db1","state":"down"}"#),
    ("", r#"{"message":"!restart db","status":"ok"}"#),
    ("", "{\"host\":\"a\"}\n{\"host\":\"b\"}"),
    (FORM_TYPE, FORM),
    ("", "a=1&b=2"),
    ("", r#"[{"b":1,"a":2}]"#),
    ("", "payload=%7B%22text%22%3A%22deployed%22%7D"),
    ("", r#"{"version":"1.0","title":"Disk","message":"full","type":"failure","attachments":[]}"#),
    ("X-GitHub-Event: ping\r\n", r#"{"zen":"Be brief.","hook_id":7,"sender":{"login":"ci"}}"#),
];

#[derive(Debug, PartialEq)]
struct Posted {
    text: String,
    /// The response was `ok`, rather than JSON.
    is_plain_ok: bool,
}

fn start(cluster: &mut Cluster, binary: &Path) {
    for id in cluster.node_ids() {
        let address = format!("{}:{PORT}", cluster.host(id));
        cluster.node(id).option("--hooks", &address);
        cluster.node(id).runs_on(binary);
    }
    cluster.start_all();
    cluster.leader();
}

/// Returns the path of a new webhook.
fn add_hook(cluster: &Cluster, name: &str) -> String {
    let url = cluster.done(&["hook", "add", "ops", "--name", name]);
    url[url.find("/hooks/").unwrap()..].trim().to_owned()
}

fn start_with_hook(cluster: &mut Cluster, release: Release) -> String {
    start(cluster, &release.program());
    create_ops(cluster);
    cluster.person("alice").send("#ops", &[]);
    add_hook(cluster, "old")
}

/// Sends all requests to server 1.
fn post_all(cluster: &Cluster, path: &str) -> Vec<Posted> {
    let line = format!("POST {path}?window=0&wait=true");
    let responses = REQUESTS.map(|(headers, body)| {
        let (status, response) = wait_until(SOON, "the server accepts the request", || {
            let response = request((cluster.host(1), PORT).into(), &line, headers, body);
            response.ok().filter(|(status, _)| *status != 503)
        });
        assert_eq!(status, 200, "{response}");
        response
    });
    let count = REQUESTS.len().to_string();
    let messages = cluster.person("alice").known().tail_with(&["--count", &count]).ended(SOON);
    assert_eq!(messages.len(), REQUESTS.len());
    let pairs = messages.into_iter().zip(responses);
    pairs
        .map(|(message, response)| Posted { text: message.text, is_plain_ok: response == "ok" })
        .collect()
}

fn json(cluster: &Cluster, words: &[&str]) -> Value {
    serde_json::from_str(&cluster.done(&[words, &["--json"]].concat())).unwrap()
}

/// Upgrades both servers, and checks the webhook after each.
fn upgrade(cluster: &mut Cluster, path: &str, before: &[Posted], layout: &str) {
    replace(cluster, 1, Path::new(PROGRAM));
    assert_eq!(post_all(cluster, path), before, "during the upgrade");
    cluster.same_state();
    replace(cluster, 2, Path::new(PROGRAM));
    cluster.newest_format();
    // After a restart, the layout comes from the store.
    replace(cluster, 1, Path::new(PROGRAM));
    assert_eq!(post_all(cluster, path), before, "after the upgrade");
    assert_eq!(json(cluster, &["hook", "list"])["hooks"][0]["layout"], layout);
    assert_eq!(json(cluster, &["hook", "layout", "old"])["layout"], layout);
}

fn a_hook_of_0_3_keeps_its_layout_until_an_admin_changes_it(stores: Stores) {
    let mut cluster = stores.of(2);
    let path = start_with_hook(&mut cluster, V0_3_0);
    let backup = cluster.home().join("old.backup");
    cluster.done(&["backup", "create", "--out", backup.to_str().unwrap()]);
    let before = post_all(&cluster, &path);
    upgrade(&mut cluster, &path, &before, "0.3");

    let new = post_all(&cluster, &add_hook(&cluster, "new"));
    assert_eq!(new[0], Posted { text: "[DOWN] db1".to_owned(), is_plain_ok: false });
    for (layout, expected) in [("0.4", &new), ("0.3", &before)] {
        cluster.done(&["hook", "layout", "old", layout]);
        assert_eq!(post_all(&cluster, &path), *expected, "layout {layout}");
    }
    cluster.fails(64, &["hook", "layout", "old", "0.9"]);
    cluster.fails(64, &["hook", "layout", "missing"]);
    cluster.same_state();

    let mut restored = stores.of(1);
    ends(&restored.node(1).restore(&backup, &["--successor"]), 0);
    start(&mut restored, Path::new(PROGRAM));
    restored.newest_format();
    assert_eq!(post_all(&restored, &path), before, "after a restore");
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn a_hook_of_0_3_on_the_embedded_store() {
    a_hook_of_0_3_keeps_its_layout_until_an_admin_changes_it(Stores::Embedded);
}

#[test]
#[cfg(feature = "mongodb")]
#[ignore = "needs a MongoDB server and released programs: tests/all"]
fn a_hook_of_0_3_on_mongodb() {
    a_hook_of_0_3_keeps_its_layout_until_an_admin_changes_it(Stores::Mongo);
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn a_hook_of_0_2_keeps_its_layout() {
    let mut cluster = Cluster::of(2);
    let path = start_with_hook(&mut cluster, V0_2_0);
    let before = post_all(&cluster, &path);
    upgrade(&mut cluster, &path, &before, "0.2");
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn a_hook_of_0_4_keeps_its_layout() {
    let mut cluster = Cluster::of(2);
    let path = start_with_hook(&mut cluster, V0_4_0);
    let before = post_all(&cluster, &path);
    upgrade(&mut cluster, &path, &before, "0.4");
}
