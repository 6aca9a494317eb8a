//! Searches and exports: on every server, and only of messages that the user may read.

use crate::edits::change;
use crate::harness::{
    Cluster, Person, PrintedMessage, Stores, ends, over_every_store, texts, wait_until,
};
use crate::rooms::create;
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    words_are_found_by_those_who_may_read_them,
}

const SOON: Duration = Duration::from_secs(15);

/// Whether `rustchat search` finds these texts, in this order.
fn is_found(person: &Person, words: &[&str], expected: &[&str]) -> bool {
    let output = person.command("search", &[&["--json"], words].concat());
    let out = texts(&output).0;
    let found: Vec<_> = out.lines().map(|line| PrintedMessage::read(line).text).collect();
    found == expected && output.status.code() == Some(i32::from(expected.is_empty()))
}

/// For a cluster of one server.
#[track_caller]
pub fn finds_at_once(person: &Person, words: &[&str], expected: &[&str]) {
    assert!(is_found(person, words, expected), "{words:?} does not find {expected:?}");
}

/// Runs `rustchat search` until it finds these texts, in this order: a server may lag behind the
/// one that has acknowledged a message.
#[track_caller]
fn finds(person: &Person, words: &[&str], expected: &[&str]) {
    let what = format!("{} finds {expected:?} with {words:?}", person.name);
    wait_until(SOON, &what, || is_found(person, words, expected).then_some(()));
}

fn words_are_found_by_those_who_may_read_them(stores: Stores) {
    let mut cluster = Cluster::setup().kept_in(stores).start(3);
    cluster.leader();
    let people = ["alice", "bob", "eve"].map(|name| cluster.person(name));
    let [alice, bob, eve] = &people;
    people.iter().for_each(Person::register);
    create(&cluster, &["ops", "--private", "--owner", "alice"]);
    alice.send("#ops", &["the Disk of db2 is full", "lunch?"]);
    cluster.done(&["rooms", "role", "ops", "bob", "member"]);
    bob.send("#ops", &["which DISK?", "I look at the Größe"]);
    bob.send("alice", &["disk: done"]);
    let check = || {
        finds(alice, &["disk"], &["disk: done", "which DISK?", "the Disk of db2 is full"]);
        finds(alice, &["disk", "from:bob", "in:#ops"], &["which DISK?"]);
        finds(alice, &["from:alice", "after:1h"], &["lunch?", "the Disk of db2 is full"]);
        finds(alice, &["grosse"], &["I look at the Größe"]);
        finds(alice, &["--limit", "1", "disk"], &["disk: done"]);
        finds(alice, &["disk", "before:1h"], &[]);
        // In a private room, bob sees nothing from before he joined.
        finds(bob, &["disk"], &["disk: done", "which DISK?"]);
        finds(eve, &["disk"], &[]);
    };
    check();
    cluster.kill_all();
    cluster.start_all();
    cluster.leader();
    check();
    // A user who is removed finds nothing there any more.
    cluster.done(&["rooms", "role", "ops", "bob", "none"]);
    finds(bob, &["disk"], &["disk: done"]);
    let printed = ends(&eve.command("search", &["disk", "in:#nowhere"]), 64);
    assert!(printed.contains("there is no such conversation"), "{printed}");
}

#[test]
fn searches_and_exports_know_edits_and_deletions() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let sent = alice.send("bob", &["the dsk is full", "the disk of db3"]);
    let dsk = sent[0].id.as_str();
    let db3 = sent[1].id.as_str();
    change(&alice, "bob", &["--edit", dsk], &["the disk is full"]);
    change(&alice, "bob", &["--delete", db3], &[]);
    change(&bob, "alice", &["--reply-to", dsk], &["which disk?"]);
    finds(&bob, &["disk"], &["which disk?", "the disk is full"]);
    finds(&bob, &["dsk"], &[]);
    let (out, err) = texts(&bob.command("export", &["alice", "--format", "text"]));
    for part in [
        "Z alice: (deleted)\n",
        "Z alice edited \"the dsk is full\" (alice, ",
        "Z alice deleted a message (alice, ",
        "Z bob answered \"the disk is full\" (alice, ",
    ] {
        assert!(out.contains(part), "{part} in {out}{err}");
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn the_screen_jumps_to_what_it_finds() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    bob.send("alice", &["the disk is full", "never mind"]);
    let mut screen = alice.screen();
    screen.wait_for(SOON, "connected");
    screen.keys("\x13");
    screen.wait_for(SOON, "from:bob  in:#ops");
    screen.keys("DISK\r");
    screen.wait_for(SOON, "─ 1 found ─");
    screen.keys("\r");
    screen.wait_for(SOON, "Start of your conversation with bob");
    screen.keys("/export talk.txt\r");
    screen.wait_for(SOON, "talk.txt: 2 messages");
    let text = std::fs::read_to_string(alice.home().join("talk.txt")).unwrap();
    assert!(text.contains("Z bob: the disk is full\n"), "{text}");
}
