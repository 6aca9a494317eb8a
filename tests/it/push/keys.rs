//! `rustchat push rotate-key` and `push end-old-keys`. The service fails the test if a push is
//! signed with another key than its subscription's.

use super::{Device, PushService, SOON, single};
use crate::harness::{Cluster, Stores, ends, texts, wait_until};
use serde_json::{Value, json};

fn wait_for_key(cluster: &Cluster) {
    wait_until(SOON, "the cluster has its key", || {
        cluster.done(&["user", "list", "--json"]).contains("subscriptions").then_some(())
    });
}

fn old_key_users(cluster: &Cluster) -> Value {
    let (printed, _) = texts(&cluster.rustchat(&["push", "status", "--json"]));
    serde_json::from_str::<Value>(&printed).unwrap()["old_key_users"].take()
}

#[test]
#[ignore = "slow: tests/all"]
fn pushes_continue_through_a_rotation_and_a_failover_until_the_old_key_is_ended() {
    rotate_and_fail_over(Stores::Embedded);
}

#[test]
#[ignore = "needs a MongoDB server: tests/all"]
fn in_mongodb() {
    rotate_and_fail_over(Stores::Mongo);
}

fn rotate_and_fail_over(stores: Stores) {
    let service = PushService::start();
    let mut cluster = service.serves(stores.setup()).start(3);
    cluster.newest_format();
    cluster.make_leader(1);
    let [mut alice, mut bob, mut carol, mut dan] =
        ["alice", "bob", "carol", "dan"].map(|name| Device::register(&cluster, 2, name));
    wait_for_key(&cluster);
    service.subscribe_with_current_key(&mut bob);
    let on_old_key = service.subscribe_with_current_key(&mut carol);
    let topic = service.topic("dan");
    dan.subscribe(&topic.endpoint).unwrap();
    let old_key = bob.push_info().key;

    assert!(cluster.done(&["push", "rotate-key"]).contains("subscriptions on an old key: 2"));
    cluster.same_state();
    assert_ne!(bob.push_info().key, old_key);
    let on_new_key = service.subscribe_with_current_key(&mut bob);
    let left = json!([{ "user": "carol", "subscriptions": 1, "has_no_other": true }]);
    assert_eq!(old_key_users(&cluster), left);
    wait_until(SOON, "the status counts the old subscription", || {
        texts(&cluster.rustchat(&["status"])).0.find("push subscriptions on an old key: 1")
    });

    cluster.kill(1);
    cluster.leader();
    for (user, phone) in [(&bob, &on_new_key), (&carol, &on_old_key), (&dan, &topic)] {
        alice.tell(user, "[!urgent] the site is down");
        phone.wait_for(1);
    }

    cluster.up(1);
    let planned = ends(&cluster.rustchat(&["push", "end-old-keys", "--dry-run"]), 0);
    assert!(planned.contains("would not reach these users"), "{planned}");
    assert_eq!(old_key_users(&cluster), left);
    let ended = ends(&cluster.rustchat(&["push", "end-old-keys"]), 0);
    assert!(ended.contains("until they open rustchat on their devices: carol\n"), "{ended}");
    assert_eq!(old_key_users(&cluster), json!([]));
    let login = cluster.person("carol").run(&["--send", "alice"], &["hi"]);
    assert!(ends(&login, 0).contains("subscription has ended"));
    assert_eq!([bob, dan].map(|mut user| user.push_info().subscriptions.len()), [1, 1]);
    cluster.same_state();
}

#[test]
#[ignore = "slow: tests/all"]
fn a_restore_says_that_it_undoes_a_rotation() {
    let service = PushService::start();
    let mut cluster = single(service.serves(Cluster::setup()));
    Device::register(&cluster, 1, "bob");
    wait_for_key(&cluster);
    cluster.done(&["backup", "create", "--out", "it"]);
    cluster.done(&["push", "rotate-key"]);
    assert!(cluster.done(&["events", "--kind", "admin"]).contains("`push rotate-key`"));
    cluster.kill(1);
    let backup = cluster.home().join("it");
    let restored = ends(&cluster.node(1).restore(backup, &["--move-aside", "--successor"]), 0);
    assert!(restored.contains("a replaced push key is in use again"), "{restored}");
}
