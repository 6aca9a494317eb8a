//! Push and urgent messages wait for the last server's upgrade, and need no new client.

use super::{SOON, V0_3_0, replace};
use crate::harness::{Cluster, PROGRAM, texts};
use crate::push::{Device, PushService};
use rustchat_chat::push::PushKind;
use rustchat_chat::refusal::Refusal;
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
