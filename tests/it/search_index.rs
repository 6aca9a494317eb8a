//! The files of the search index on real servers: through restarts, damage, scrubs, restores and a
//! full disk.

use crate::edits::change;
use crate::full_disk::{leave, mount};
use crate::harness::{Cluster, Person, Stores, ends, inside, over_every_store, wait_until};
use crate::retention::files_with;
use crate::search::finds_at_once;
use rustchat_store::search_index::DIRECTORY;
use std::fs;
use std::path::Path;
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    the_index_is_rebuilt_after_damage_and_has_no_deleted_word_after_a_scrub,
    #[ignore = "slow: tests/all"]
    a_restored_server_does_not_use_the_index_of_the_lost_history,
}

const SOON: Duration = Duration::from_secs(60);

/// Sends enough different words to fill the index's buffer.
fn fill(person: &Person) {
    let line = |n| (0..1_500).map(|k| format!("w{n}x{k} ")).collect::<String>();
    let lines: Vec<String> = (0..110).map(line).collect();
    person.send(&person.name, &lines.iter().map(String::as_str).collect::<Vec<_>>());
}

#[track_caller]
fn wait_for_file_with(index: &Path, word: &str) {
    wait_until(SOON, &format!("a file of the index has {word}"), || {
        files_with(index, word).contains("/0000").then_some(())
    });
}

fn the_index_is_rebuilt_after_damage_and_has_no_deleted_word_after_a_scrub(stores: Stores) {
    const KEY: &str = "zq8xv3jw7kp2ym9rt";
    let mut cluster = stores.start(1);
    cluster.newest_format();
    let index = cluster.node(1).data.join(DIRECTORY);
    let alice = cluster.person("alice");
    let sent = alice.send("alice", &[KEY, "the quetzal flies"]);
    fill(&alice);
    wait_for_file_with(&index, KEY);
    finds_at_once(&alice, &["UETZ"], &["the quetzal flies"]);
    alice.send("alice", &["another quetzal"]);
    let both = ["another quetzal", "the quetzal flies"];
    finds_at_once(&alice, &["quetzal"], &both);

    cluster.kill(1);
    let file = fs::read_dir(&index).unwrap().next().unwrap().unwrap().path();
    let mut bytes = fs::read(&file).unwrap();
    let at = bytes.windows(7).position(|word| word == b"quetzal").unwrap();
    bytes[at] ^= 1;
    fs::write(&file, bytes).unwrap();
    cluster.up(1);
    cluster.leader();
    wait_until(SOON, "a search notices the damage", || {
        finds_at_once(&alice, &["quetzal"], &both);
        cluster.log(1).contains("the search index is rebuilt").then_some(())
    });
    wait_for_file_with(&index, "quetzal");

    change(&alice, "alice", &["--delete", &sent[0].id], &[]);
    finds_at_once(&alice, &[KEY], &[]);
    assert_ne!(files_with(&index, KEY), "");
    cluster.done(&["retention", "scrub"]);
    assert_eq!(files_with(&index, KEY), "");
    wait_for_file_with(&index, "quetzal");
    assert_eq!(files_with(&index, KEY), "");
}

fn a_restored_server_does_not_use_the_index_of_the_lost_history(stores: Stores) {
    let mut cluster = stores.start(1);
    cluster.newest_format();
    let index = cluster.node(1).data.join(DIRECTORY);
    let alice = cluster.person("alice");
    alice.send("alice", &["before the backup"]);
    let backup = cluster.home().join("cluster.backup");
    cluster.done(&["backup", "create", "--out", backup.to_str().unwrap()]);
    alice.send("alice", &["a lost quetzal"]);
    fill(&alice);
    wait_for_file_with(&index, "quetzal");

    cluster.kill(1);
    ends(&cluster.node(1).restore(&backup, &["--successor", "--move-aside"]), 0);
    cluster.up(1);
    cluster.leader();
    let alice = alice.elsewhere("laptop");
    alice.send("alice", &["a new toucan"]);
    fill(&alice);
    wait_for_file_with(&index, "toucan");
    assert_eq!(files_with(&index, "quetzal"), "");
    finds_at_once(&alice, &["toucan"], &["a new toucan"]);
    finds_at_once(&alice, &["backup"], &["before the backup"]);
}

#[test]
#[ignore = "needs namespaces: tests/all"]
fn the_index_gives_way_to_messages_on_a_full_disk() {
    if !inside::is() {
        return inside::run_again("search_index::the_index_gives_way_to_messages_on_a_full_disk");
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mut cluster = Cluster::of(1);
    let data = cluster.node(1).data.clone();
    let index = data.join(DIRECTORY);
    // Its reserve is 50 MiB.
    mount(&data, 200);
    cluster.up(1);
    cluster.newest_format();
    let alice = cluster.person("alice");
    alice.send("alice", &["the quetzal flies"]);
    fill(&alice);
    wait_for_file_with(&index, "quetzal");
    // Otherwise the indexer's last step may be the one that fills its buffer, and nothing is left.
    fill(&alice);

    leave(&data, 40 << 20);
    wait_until(SOON, "the index is deleted, and not written again", || {
        cluster.log(1).contains("the search index cannot grow").then_some(())
    });
    assert!(!index.exists());
    wait_until(SOON, "the status says why", || {
        let status = &cluster.status()[0].json["search_index"];
        let is_behind = status["unindexed_messages"].as_u64() > Some(0);
        (is_behind && status["obstacle"] == "the disk is nearly full").then_some(())
    });
    finds_at_once(&alice, &["quetzal"], &["the quetzal flies"]);
    fs::remove_file(data.join("other")).unwrap();
    alice.send("alice", &["there is space again"]);
    wait_for_file_with(&index, "quetzal");
    wait_until(SOON, "the status shows a complete index", || {
        let status = &cluster.status()[0].json["search_index"];
        let is_complete = status["unindexed_messages"] == 0 && status["obstacle"].is_null();
        (is_complete && status["bytes"].as_u64() > Some(0)).then_some(())
    });
}
