//! Push and urgent messages wait for the last server's upgrade, and need no new client.

use super::{SOON, V0_3_0, V0_4_0, replace};
use crate::harness::{Cluster, PROGRAM, ends, texts, wait_until};
use crate::hooks::warning;
use crate::push::{Device, PushService};
use rustchat_chat::push::PushKind;
use rustchat_chat::refusal::Refusal;
use serde_json::json;
use std::path::Path;

#[test]
#[ignore = "needs released programs: tests/all"]
fn push_begins_after_the_upgrade_and_an_old_client_acknowledges() {
    let old = V0_3_0.program();
    let service = PushService::start();
    let mut cluster = service.serves(Cluster::setup()).of(3);
    cluster.node(3).runs_on(&old);
    cluster.start_all();
    cluster.make_leader(1);
    let [mut alice, mut bob] = ["alice", "bob"].map(|name| Device::register(&cluster, 1, name));
    let phone = service.phone(PushKind::Web);
    assert_eq!(bob.subscribe(&phone.endpoint), Err(Refusal::OldServers));
    cluster.fails(75, &["push", "pause"]);
    cluster.fails(75, &["push", "rotate-key"]);
    // The limit of three open ones does not hold for plain texts.
    for _ in 0..4 {
        alice.tell(&bob, "[!urgent] only a text");
    }
    cluster.same_state();

    replace(&mut cluster, 3, Path::new(PROGRAM));
    cluster.newest_format();
    Device::log_in(&cluster, 3, &cluster.person("bob")).subscribe(&phone.endpoint).unwrap();
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name).with_program(&old));
    alice.send("bob", &["[!urgent] the site is down"; 3]);
    assert!(phone.wait_for_text("the site is down").title().starts_with("URGENT: "));
    assert_eq!(bob.tail().wait_for(7, SOON)[6].text, "[!urgent] the site is down");
    let refused = alice.run(&["--send", "bob"], &["[!urgent] one too many"]);
    assert_eq!(refused.status.code(), Some(5), "{:?}", texts(&refused));
    bob.send("alice", &["ack"]);
    alice.send("bob", &["[!urgent] there is room again"]);
    phone.wait_for_text("there is room again");
    assert!(phone.pushes().iter().all(|push| !push.text.contains("only a text")));
    cluster.same_state();
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn an_alert_keeps_paging_through_an_upgrade_from_v0_4_0() {
    let old = V0_4_0.program();
    let service = PushService::start();
    let mut cluster = service.serves(Cluster::setup()).option("--urgent-interval", "4s").of(3);
    let gateway = std::net::SocketAddr::from((cluster.host(1), 7443));
    cluster.node(1).option("--hooks", &gateway.to_string());
    cluster.node(3).runs_on(&old);
    cluster.start_all();
    cluster.make_leader(3);
    let mut bob = Device::register(&cluster, 1, "bob");
    bob.create("ops", &mut []);
    let phone = service.subscribe_on(&mut bob);
    let url = cluster.done(&["hook", "add", "ops", "--name", "am", "--mention", "bob", "--urgent"]);
    let post = |text: &str| warning(gateway, url[url.find("/hooks/").unwrap()..].trim(), text);
    post("db1 is full");
    phone.wait_for_text("db1 is full");
    cluster.fails(75, &["team", "set", "oncall", "bob"]);

    // Until the upgrade, a fourth alert does not page. Its sender and `status` say so.
    assert_eq!([post("web1 is slow"), post("web2 is slow")], ["", ""]);
    let fourth = |status| {
        let alert = json!({ "status": status, "labels": { "alertname": "Web3Slow" } });
        json!({ "groupKey": "g", "status": status, "alerts": [alert] }).to_string()
    };
    let [firing, resolved] = ["firing", "resolved"].map(fourth);
    assert!(post(&firing).contains("paged nobody"));
    let is_reported = || cluster.status_json()["reasons"].to_string().contains("hook_pages_nobody");
    wait_until(SOON, "status reports the webhook", || is_reported().then_some(()));
    let (report, _) = texts(&cluster.rustchat(&["push", "status"]));
    assert!(report.contains("am in #ops pages nobody; it has reached a limit"), "{report}");
    assert_eq!([post("[RESOLVED] web1 is slow"), post("[RESOLVED] web2 is slow")], ["", ""]);
    wait_until(SOON, "the webhook can page again", || (!is_reported()).then_some(()));
    cluster.same_state();

    replace(&mut cluster, 3, Path::new(PROGRAM));
    cluster.newest_format();
    let pushes = phone.wait_for(phone.pushes().len() + 1);
    assert!(pushes.last().unwrap().text.contains("db1 is full"));
    post("[RESOLVED] db1 is full");
    // A copy of the fourth alert pages now, although its deduplication window has not ended.
    post(&firing);
    wait_until(SOON, "the fourth alert pages", || {
        let mut pushes = phone.pushes().into_iter();
        pushes.find(|it| it.title().starts_with("URGENT") && it.text.contains("Web3Slow"))
    });
    post(&resolved);
    cluster.done(&["team", "set", "oncall", "bob"]);

    // The released client pages a team, and acknowledges.
    let [alice, old_bob] = ["alice", "bob"].map(|name| cluster.person(name).with_program(&old));
    ends(&alice.run(&["--send", "#ops", "--urgent"], &["@oncall db2 is down"]), 0);
    let push = phone.wait_for_text("db2 is down");
    assert!(!push.body().contains("more waiting"), "the first alert still pages: {push:?}");
    old_bob.send("#ops", &["alice: ack"]);
    let export = ends(&cluster.person("bob").command("export", &["#ops"]), 0);
    assert!(export.contains("bob acknowledged"), "{export}");
    cluster.same_state();
}
