//! The server of the ntfy project receives pushes.

use super::ntfy_server::Ntfy;
use super::{SOON, single};
use crate::harness::{Cluster, block_on, ends, wait_until};
use rustchat_chat::push::{Endpoint, PushKind, Secret};
use rustchat_net::push::{NtfyButton, NtfyMessage, ntfy_request, post};
use serde_json::Value;

const TOPIC: &str = "a-topic-that-only-bob-knows";

#[test]
#[ignore = "needs ntfy: tests/all"]
fn ntfy_receives_each_kind_of_push_and_its_last_quota_is_left_for_pages() {
    let ntfy = Ntfy::start("visitor-message-daily-limit: 10");
    let cluster = single(ntfy.allow(Cluster::setup()));
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name));
    let topic = ntfy.url(TOPIC);
    bob.register();
    ends(&bob.command("ntfy", &["subscribe", &topic]), 0);
    let received = |index| -> Value {
        wait_until(SOON, "ntfy has the message", || ntfy.messages(TOPIC).into_iter().nth(index))
    };

    alice.send("bob", &["the disk is full"]);
    let plain = received(0);
    assert!(!plain.to_string().contains("the disk") && plain["priority"] != 5, "{plain}");
    ends(&alice.run(&["--send", "bob", "--urgent"], &["the site is down"]), 0);
    let urgent = received(1);
    assert!(urgent["priority"] == 5 && urgent["sequence_id"].is_string(), "{urgent}");
    ends(&bob.command("ntfy", &["test"]), 0);
    assert_eq!(received(2)["title"], "rustchat test");

    // Ordinary pushes stop at half of the quota.
    for name in ["carol", "dave", "erin", "frank"] {
        cluster.person(name).send("bob", &["hello"]);
    }
    let status_says = |text: &str| {
        wait_until(SOON, text, || {
            String::from_utf8_lossy(&cluster.rustchat(&["status"]).stdout)
                .contains(text)
                .then_some(())
        });
    };
    status_says("daily quota is reserved");
    ends(&alice.run(&["--send", "bob", "--urgent"], &["it is still down"]), 0);
    assert!((3..8).any(|index| received(index)["priority"] == 5));

    // Another sender at the same address uses the rest.
    let endpoint =
        Endpoint { kind: PushKind::Ntfy, url: Secret(topic.clone()), ..Endpoint::default() };
    let [title, message, sequence_id, body] = ["t", "m", "s", "token"].map(str::to_owned);
    let button = Some(NtfyButton { label: "Confirm", url: ntfy.url(""), body });
    let drill = NtfyMessage { title, message, sequence_id, click: None, is_urgent: true, button };
    for _ in 0..5 {
        block_on(post(&ntfy.client, &endpoint, ntfy_request(&endpoint, &drill).unwrap()));
    }
    assert_eq!(received(9)["actions"][0]["body"], "token");
    ends(&alice.run(&["--send", "bob", "--urgent"], &["and the database too"]), 0);
    status_says("daily message quota reached");
}
