//! Replies, edits, deletions and reactions. No copy of a deleted text remains.

use crate::harness::{Cluster, Person, Raw, Stores, ends, over_every_store, texts, wait_until};
use crate::links::linked;
use crate::rooms::create;
use rustchat_chat::ids::{DeviceId, Seq};
use rustchat_chat::messages::Body;
use rustchat_wire::message::Reply;
use serde_json::{Value, json};
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    a_deleted_text_leaves_no_copy_although_servers_die,
    #[ignore = "slow: tests/all"]
    topics_and_messages_of_an_archived_room_are_deleted,
}

const SOON: Duration = Duration::from_secs(20);
/// Part of every text that is deleted.
const SECRET: &str = "secret";

/// Sends with one of the options that name a message, and returns what is printed. The servers of a
/// new cluster accept that once the format is raised, and linked clusters after their hello.
#[track_caller]
pub(crate) fn change(person: &Person, to: &str, options: &[&str], lines: &[&str]) -> Value {
    let words = [&["--send", to, "--json"], options].concat();
    wait_until(SOON, "a message is changed", || {
        let output = person.run(&words, lines);
        let (out, err) = texts(&output);
        match output.status.code() {
            Some(0) => Some(serde_json::from_str(&out).unwrap()),
            Some(75) => None,
            Some(5) if err.contains("must be upgraded") => None,
            _ => panic!("{words:?}: {out}{err}"),
        }
    })
}

/// Stops the servers, and checks that none of them has a deleted text.
#[track_caller]
fn has_no_secret(cluster: &mut Cluster) {
    cluster.same_state();
    for node_id in cluster.node_ids() {
        cluster.signal(node_id, "TERM");
        assert!(cluster.node(node_id).ended(SOON).success());
        let dump = ends(&cluster.node(node_id).check(&["--dump"]), 0);
        assert!(dump.contains("hello") && !dump.contains(SECRET), "server {node_id}: {dump}");
    }
}

fn a_deleted_text_leaves_no_copy_although_servers_die(stores: Stores) {
    let mut cluster = stores.start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let sent = alice.send("bob", &["the secret word", "hello"]);
    let id = sent[0].id.as_str();
    change(&alice, "bob", &["--edit", id], &["a better secret"]);
    // One server misses the deletion, and the leader dies while it is on its way.
    let leader = cluster.leader().node_id;
    let away = cluster.node_ids().into_iter().find(|node_id| *node_id != leader).unwrap();
    cluster.kill(away);
    std::thread::scope(|scope| {
        let deleting = scope.spawn(|| change(&alice, "bob", &["--delete", id], &[]));
        cluster.kill(leader);
        cluster.up(away);
        cluster.up(leader);
        assert_eq!(deleting.join().unwrap()["deletes"], id);
    });
    cluster.leader();
    let read = bob.run(&["--tail", "--count", "2"], &[]);
    let (out, err) = texts(&read);
    assert!(out.contains("(deleted)") && !out.contains(SECRET), "{out}{err}");

    let file = cluster.home().join("fresh.backup");
    let conf = cluster.conf();
    let mut create = cluster.program();
    create.args(["backup", "create", "--nodes"]).arg(conf).arg("--out").arg(&file);
    ends(&create.output().unwrap(), 0);
    let backup = std::fs::read(&file).unwrap();
    let contains = |text: &str| backup.windows(text.len()).any(|part| part == text.as_bytes());
    assert!(contains("hello") && !contains(SECRET));
    has_no_secret(&mut cluster);
}

/// The room's history as this person may read it, in JSON.
#[track_caller]
pub(crate) fn export(person: &Person, room: &str) -> String {
    ends(&person.command("export", &[room, "--format", "json"]), 0)
}

/// The ID of the note that has set this topic.
#[track_caller]
pub(crate) fn topic_note(person: &Person, room: &str, topic: &str) -> String {
    let exported = export(person, room);
    let line = exported.lines().find(|line| line.contains(&format!("topic {topic}"))).unwrap();
    let note: Value = serde_json::from_str(line).unwrap();
    note["id"].as_str().unwrap().to_owned()
}

fn topics_and_messages_of_an_archived_room_are_deleted(stores: Stores) {
    let mut cluster = stores.start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    alice.register();
    create(&cluster, &["ops", "--owner", "alice"]);
    create(&cluster, &["dev", "--owner", "alice"]);
    let sent = alice.send("#ops", &["the secret word", "hello"]);
    cluster.done(&["rooms", "set", "ops", "--topic", "a secret topic"]);
    cluster.done(&["rooms", "set", "ops", "--topic", "deploys"]);
    cluster.done(&["rooms", "archive", "ops"]);
    for id in [sent[0].id.clone(), topic_note(&alice, "#ops", "a secret topic")] {
        let refused = ends(&alice.run(&["--send", "#dev", "--delete", &id], &[]), 5);
        assert!(refused.contains("no such message"), "{refused}");
        change(&alice, "#ops", &["--delete", &id], &[]);
    }
    assert!(!export(&alice, "#ops").contains(SECRET));
    has_no_secret(&mut cluster);
}

#[test]
fn lines_say_what_became_of_a_message() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    bob.register();
    let printed = alice.send("bob", &["helo", "wrong window"]);
    let helo = printed[0].id.as_str();
    let wrong = printed[1].id.as_str();
    let edit = change(&alice, "bob", &["--edit", helo], &["hello", "bob"]);
    assert_eq!((&edit["edits"], &edit["text"]), (&json!(helo), &json!("hello\nbob")));
    let reaction = change(&alice, "bob", &["--react", helo], &[":rocket:"]);
    assert_eq!((&reaction["reacts"], &reaction["text"]), (&json!(helo), &json!("🚀")));
    let unknown = ends(&alice.run(&["--send", "bob", "--react", helo], &[":nonsense:"]), 64);
    assert!(unknown.contains("no emoji is called"), "{unknown}");
    for option in ["--edit", "--react"] {
        for input in [&[][..], &[" "]] {
            let printed = ends(&alice.run(&["--send", "bob", option, wrong], input), 0);
            assert!(printed.contains("the input is empty"), "{printed}");
        }
    }
    let deletion = change(&alice, "bob", &["--delete", wrong], &[]);
    assert_eq!((&deletion["deletes"], &deletion["text"]), (&json!(wrong), &json!(null)));
    let reply = change(&alice, "bob", &["--reply-to", helo], &["are you there?"]);
    assert_eq!(reply["reply_to"], helo);
    for option in ["--edit", "--delete"] {
        let printed = ends(&bob.run(&["--send", "alice", option, helo], &["forged"]), 5);
        assert!(printed.contains("only its author"), "{printed}");
    }
    let read = bob.run(&["--tail", "--count", "3"], &[]);
    let (out, err) = texts(&read);
    let lines: Vec<_> = out.lines().filter_map(|line| line.split_once("bob: ")).collect();
    let lines: Vec<_> = lines.into_iter().map(|(_, text)| text).collect();
    let changes = ["* hello␊bob", "reacted 🚀", "deleted a message"];
    let expected = [&["helo", "(deleted)"], &changes[..], &["are you there?"]].concat();
    assert_eq!(lines, expected, "{err}");
}

#[test]
#[ignore = "slow: tests/all"]
fn an_older_client_gets_an_edit_as_a_text() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let mut bob = Raw::connect(cluster.address(1), DeviceId([9; 16]));
    bob.register("bob", "the password of bob");
    bob.resume(vec![]);
    let alice = cluster.person("alice");
    let sent = alice.send("bob", &["helo"]);
    change(&alice, "bob", &["--edit", &sent[0].id], &["hello"]);
    let edit = Body::text("* hello");
    let seq = bob.until("the edit", |message| match message {
        Reply::Push { runs, .. } => {
            let run = runs.iter().find(|run| run.bodies.contains(&edit))?;
            Some(run.last_seq())
        }
        _ => None,
    });
    assert_eq!(seq, Seq(2));
}

/// This holds even if the other cluster has not pulled the text yet.
#[test]
#[ignore = "slow: tests/all"]
fn a_text_is_deleted_in_the_other_cluster_too() {
    let (mut west, mut east) = linked(Stores::Embedded);
    let alice = west.person("alice");
    let bob = east.person("bob");
    bob.register();
    let known = alice.send("bob@east", &["the secret word", "hello"]);
    change(&alice, "bob@east", &["--edit", &known[0].id], &["a better secret"]);
    let tail = bob.tail();
    assert_eq!(tail.wait_for(3, SOON)[2].text, "a better secret");
    tail.end();
    east.kill_all();
    let waiting = alice.send("bob@east", &["another secret"]);
    for message in [&known[0], &waiting[0]] {
        change(&alice, "bob@east", &["--delete", &message.id], &[]);
    }
    alice.send("bob@east", &["the end"]);
    east.start_all();
    east.leader();
    let (out, err) = texts(&bob.run(&["--tail", "--count", "2"], &[]));
    assert!(out.contains("the end") && !out.contains(SECRET), "{out}{err}");
    has_no_secret(&mut west);
    has_no_secret(&mut east);
}

#[test]
#[ignore = "slow: tests/all"]
fn another_cluster_gets_no_edit_of_an_earlier_message_and_follows_deleted_topics() {
    let (west, mut east) = linked(Stores::Embedded);
    let alice = west.person("alice");
    let bob = east.person("bob");
    alice.register();
    bob.register();
    create(&west, &["board", "--private", "--owner", "alice"]);
    let earlier = alice.send("#board", &["the secret word"]);
    wait_until(SOON, "the east is invited", || {
        let output = west.rustchat(&["rooms", "role", "board", "*@east", "member"]);
        output.status.success().then_some(())
    });
    wait_until(SOON, "bob joins", || {
        bob.run(&["--send", "#board@west"], &[]).status.success().then_some(())
    });
    let later = alice.send("#board", &["helo"]);
    west.done(&["rooms", "set", "board", "--topic", "a secret topic"]);
    west.done(&["rooms", "set", "board", "--topic", "pay"]);
    change(&alice, "#board", &["--delete", &topic_note(&alice, "#board", "a secret topic")], &[]);
    change(&alice, "#board", &["--edit", &earlier[0].id], &["a better secret"]);
    change(&alice, "#board", &["--edit", &later[0].id], &["hello"]);
    let seen = wait_until(SOON, "the last edit arrives", || {
        Some(export(&bob, "#board@west")).filter(|seen| seen.contains("hello"))
    });
    assert!(seen.contains("topic pay") && !seen.contains(SECRET), "{seen}");
    has_no_secret(&mut east);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_deletion_reaches_a_cluster_that_no_longer_shares_the_room_or_its_author_is_told() {
    let (mut west, mut east) = linked(Stores::Embedded);
    let alice = west.person("alice");
    let bob = east.person("bob");
    alice.register();
    bob.register();
    create(&west, &["board", "--private", "--owner", "alice"]);
    west.done(&["rooms", "set", "board", "--topic", "pay"]);
    wait_until(SOON, "the east is invited", || {
        let output = west.rustchat(&["rooms", "role", "board", "*@east", "member"]);
        output.status.success().then_some(())
    });
    wait_until(SOON, "bob joins", || {
        bob.run(&["--send", "#board@west"], &[]).status.success().then_some(())
    });
    bob.send("#board@west", &["hello"]);
    west.done(&["rooms", "set", "board", "--topic", "a secret topic"]);
    west.done(&["rooms", "set", "board", "--topic", "salaries"]);
    let shared = alice.send("#board", &["the secret word", "second", "third"]);
    wait_until(SOON, "the messages arrive", || {
        export(&bob, "#board@west").contains("third").then_some(())
    });
    let delete = |id: &str| ends(&alice.run(&["--send", "#board", "--delete", id], &[]), 0);
    delete(&topic_note(&alice, "#board", "a secret topic"));
    west.done(&["rooms", "role", "board", "*@east", "none"]);
    let internal = alice.send("#board", &["internal"]);
    let printed = delete(&shared[0].id);
    assert!(!printed.contains("east"), "{printed}");
    let tail = bob.tail();
    alice.send("bob@east", &["the end"]);
    wait_until(SOON, "the deletion has arrived", || {
        tail.messages().iter().any(|message| message.text == "the end").then_some(())
    });
    drop(tail);

    west.done(&["link", "distrust", "east"]);
    let printed = delete(&shared[1].id);
    assert!(printed.contains("may not reach east"), "{printed}");
    let printed = delete(&internal[0].id);
    assert!(!printed.contains("east"), "{printed}");
    let erased = west.rustchat(&["user", "delete", "alice", "--messages", "--yes"]);
    let printed = ends(&erased, 0);
    assert!(printed.contains("may not reach east"), "{printed}");
    has_no_secret(&mut west);
    has_no_secret(&mut east);
}
