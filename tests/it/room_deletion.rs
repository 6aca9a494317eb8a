//! `rustchat rooms delete`.

use crate::harness::{Cluster, Stores, ends, over_every_store, wait_until};
use crate::links::linked;
use crate::rooms::create;
use serde_json::Value;
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_deleted_room_leaves_no_message_and_a_new_one_with_its_name_is_empty,
}

const SOON: Duration = Duration::from_secs(30);
const REFUSED: i32 = 5;
const USAGE: i32 = 64;

fn rooms(cluster: &Cluster) -> Vec<Value> {
    let list: Value = serde_json::from_str(&cluster.done(&["rooms", "list", "--json"])).unwrap();
    list["rooms"].as_array().unwrap().iter().map(|room| room["room"].clone()).collect()
}

fn a_deleted_room_leaves_no_message_and_a_new_one_with_its_name_is_empty(stores: Stores) {
    let cluster = stores.start(3);
    cluster.newest_format();
    let alice = cluster.person("alice");
    alice.register();
    for room in ["ops", "other"] {
        create(&cluster, &[room, "--owner", "alice"]);
    }
    alice.send("#ops", &["the secret", "another secret"]);
    alice.send("#other", &["kept"]);
    let planned = cluster.done(&["rooms", "delete", "ops", "--dry-run"]);
    assert!(planned.contains("would be deleted (members: 1, messages: 2)"), "{planned}");
    assert!(cluster.fails(USAGE, &["rooms", "delete", "ops"]).contains("add --yes"));
    assert_eq!(rooms(&cluster), ["#ops", "#other"]);

    cluster.done(&["rooms", "delete", "ops", "--yes"]);
    cluster.same_state();
    assert_eq!(rooms(&cluster), ["#other"]);
    ends(&alice.command("search", &["secret"]), 1);
    ends(&alice.run(&["--send", "#ops"], &["too late"]), USAGE);
    let export = || cluster.done(&["user", "export", "alice"]);
    wait_until(SOON, "the messages are removed", || (!export().contains("secret")).then_some(()));
    assert!(export().contains("kept"));
    create(&cluster, &["ops", "--owner", "alice"]);
    cluster.same_state();
    assert!(!ends(&alice.command("export", &["#ops"]), 0).contains("secret"));
    cluster.done(&["verify"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn only_its_own_cluster_deletes_a_shared_room_and_the_copy_ends_with_it() {
    let (west, east) = linked(Stores::Embedded);
    west.person("alice").register();
    let bob = east.person("bob");
    bob.register();
    create(&west, &["ops", "--owner", "alice"]);
    let share = ["rooms", "role", "ops", "*@east", "member"];
    wait_until(SOON, "it is shared", || west.rustchat(&share).status.success().then_some(()));
    let join = ["rooms", "join", "ops@west", "--everybody"];
    wait_until(SOON, "bob joins", || east.rustchat(&join).status.success().then_some(()));
    bob.send("#ops@west", &["the secret"]);
    let refused = east.fails(REFUSED, &["rooms", "delete", "ops@west", "--yes"]);
    assert!(refused.contains("only the cluster that owns"), "{refused}");
    assert!(west.done(&["rooms", "delete", "ops", "--yes"]).contains("linked clusters keep"));
    wait_until(SOON, "the copy ends", || rooms(&east).is_empty().then_some(()));
    east.same_state();
    ends(&bob.command("search", &["secret"]), 1);
}
