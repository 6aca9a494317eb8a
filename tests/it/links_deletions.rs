//! A user who deletes something is told if a federated cluster, or their own, may keep it.

use crate::edits::{export, topic_note};
use crate::files::join;
use crate::harness::{Cluster, PROGRAM, Person, ends, wait_until};
use crate::links::{back_up, restore};
use crate::released::{V0_4_0, replace};
use crate::rooms::create;
use serde_json::Value;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);

/// Deletes a message, and returns what is printed.
#[track_caller]
fn delete(person: &Person, room: &str, id: &str) -> String {
    ends(&person.run(&["--send", room, "--delete", id], &[]), 0)
}

#[track_caller]
fn assert_no_warning(printed: &str) {
    assert!(!printed.contains("the deletion"), "{printed}");
}

/// Starts `west` with this binary, and creates alice's `#ops` there.
fn west_with_room(binary: &std::path::Path) -> (Cluster, Person) {
    let mut west = Cluster::setup().named("west").of(1);
    west.node(1).runs_on(binary);
    west.start_all();
    west.leader();
    let alice = west.person("alice");
    alice.register();
    create(&west, &["ops", "--owner", "alice"]);
    (west, alice)
}

#[test]
#[ignore = "slow: tests/all"]
fn a_user_of_a_third_cluster_is_told_that_a_deletion_misses_a_copy() {
    let (mut west, _alice) = west_with_room(PROGRAM.as_ref());
    let [east, north] = ["east", "north"].map(|name| Cluster::setup().named(name).start(1));
    for cluster in [&west, &east, &north] {
        cluster.newest_format();
    }
    join(&west, &east, "east", "bob");
    let carol = join(&west, &north, "north", "carol");
    let dave = north.person("dave");
    let shared = carol.send("#ops@west", &["first", "second"]);
    dave.send("#ops@west", &["third"]);
    west.done(&["rooms", "role", "ops", "*@east", "none"]);
    let later = carol.send("#ops@west", &["fourth", "fifth"]);
    assert_no_warning(&delete(&carol, "#ops@west", &shared[0].id));

    west.done(&["link", "distrust", "east"]);
    let printed = delete(&carol, "#ops@west", &shared[1].id);
    assert!(printed.contains("may not reach another cluster"), "{printed}");
    assert_no_warning(&delete(&carol, "#ops@west", &later[0].id));
    let printed = ends(&north.rustchat(&["user", "delete", "dave", "--messages", "--yes"]), 0);
    assert!(printed.contains("may not reach another cluster"), "{printed}");

    west.kill_all();
    let printed = ends(&carol.run(&["--send", "#ops@west", "--delete", &later[1].id], &[]), 75);
    assert!(printed.contains("west does not respond"), "{printed}");
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn a_user_who_deletes_a_topic_from_before_the_upgrade_is_told_where_it_remains() {
    let (mut west, alice) = west_with_room(&V0_4_0.program());
    let east = Cluster::setup().named("east").start(1);
    east.newest_format();
    let bob = join(&west, &east, "east", "bob");
    let own = bob.send("#ops@west", &["hello"]);
    let printed = delete(&bob, "#ops@west", &own[0].id);
    assert!(printed.contains("west runs an older version"), "{printed}");
    west.done(&["rooms", "set", "ops", "--topic", "old"]);
    west.done(&["rooms", "role", "ops", "*@east", "none"]);
    alice.send("#ops", &["internal"]);
    west.done(&["rooms", "role", "ops", "*@east", "member"]);

    replace(&mut west, 1, PROGRAM.as_ref());
    west.newest_format();
    west.done(&["rooms", "set", "ops", "--topic", "new"]);
    let printed = delete(&alice, "#ops", &topic_note(&alice, "#ops", "old"));
    assert!(printed.contains("may not reach east"), "{printed}");
    assert!(printed.contains("may not erase this topic of #ops"), "{printed}");
    assert_no_warning(&delete(&alice, "#ops", &topic_note(&alice, "#ops", "new")));
}

/// The copy also has the messages that the restore has lost, so it looks for the topic too late.
#[test]
#[ignore = "slow: tests/all"]
fn a_user_who_deletes_a_topic_from_before_a_restore_is_told_that_a_copy_may_keep_it() {
    let (mut west, alice) = west_with_room(PROGRAM.as_ref());
    let east = Cluster::setup().named("east").start(1);
    for cluster in [&west, &east] {
        cluster.newest_format();
    }
    let bob = join(&west, &east, "east", "bob");
    west.done(&["rooms", "set", "ops", "--topic", "old"]);
    let backup = back_up(&west, "west.backup");
    west.done(&["rooms", "set", "ops", "--topic", "lost"]);
    wait_until(SOON, "the topic arrives", || {
        export(&bob, "#ops@west").contains("topic lost").then_some(())
    });
    restore(&mut west, &backup);
    let printed = delete(&alice, "#ops", &topic_note(&alice, "#ops", "old"));
    assert!(printed.contains("may not reach east"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_user_who_deletes_a_rename_is_told_that_the_name_remains() {
    let (west, alice) = west_with_room(PROGRAM.as_ref());
    west.newest_format();
    west.done(&["rooms", "set", "ops", "--name", "merger"]);
    west.done(&["rooms", "set", "merger", "--name", "ops"]);
    let exported = export(&alice, "#ops");
    let line = exported.lines().find(|line| line.contains("renamed merger")).unwrap();
    let note: Value = serde_json::from_str(line).unwrap();
    let printed = delete(&alice, "#ops", note["id"].as_str().unwrap());
    assert!(printed.contains("does not erase the name"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_administrator_who_deletes_a_room_that_was_shared_is_told_what_remains() {
    let (west, _alice) = west_with_room(PROGRAM.as_ref());
    let east = Cluster::setup().named("east").start(1);
    for cluster in [&west, &east] {
        cluster.newest_format();
    }
    join(&west, &east, "east", "bob");
    create(&west, &["dev"]);
    assert_no_warning(&ends(&west.rustchat(&["rooms", "delete", "dev", "--yes"]), 0));

    west.done(&["link", "distrust", "east"]);
    let printed = ends(&west.rustchat(&["rooms", "delete", "ops", "--yes"]), 0);
    assert!(printed.contains("does not reach east"), "{printed}");
    assert!(printed.contains("does not erase the names of #ops"), "{printed}");
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn a_sender_in_an_older_cluster_is_told_that_a_disabled_user_does_not_get_their_message() {
    let (west, alice) = west_with_room(&V0_4_0.program());
    let east = Cluster::setup().named("east").start(1);
    east.newest_format();
    join(&west, &east, "east", "bob");
    east.done(&["user", "disable", "bob"]);
    alice.send("bob@east", &["are you there?"]);
    let tail = alice.tail();
    wait_until(SOON, "alice is told", || {
        tail.messages().iter().any(|message| message.text.contains("Not delivered")).then_some(())
    });
    // The link continues, so both clusters have computed the same hash.
    east.person("eve").send("alice@west", &["the end"]);
    wait_until(SOON, "a later message arrives", || {
        tail.messages().iter().any(|message| message.text == "the end").then_some(())
    });
}
