//! Finding an earlier incident: search conditions, and reading public rooms without joining them.

use crate::catching_up::Device;
use crate::harness::{Cluster, Person, Stores, ends, over_every_store, texts};
use crate::rooms::{connect, create};
use crate::search::finds_at_once;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::Seq;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Pin;
use rustchat_wire::message::{ClientFeatures, Fetch, Reply, Request};
use std::fs;

over_every_store! {
    #[ignore = "slow: tests/all"]
    whole_words_and_exclusions_narrow_a_search,
    #[ignore = "slow: tests/all"]
    a_public_room_shows_what_joining_would_even_if_archived,
}

fn whole_words_and_exclusions_narrow_a_search(stores: Stores) {
    const NOTE: &str = "INC-42: the disk is full";
    const OTHER: &str = "INC-420 was a disk, too";
    const ALERT: &str = "[FIRING] disk (inc-42)";
    let cluster = stores.start(1);
    cluster.newest_format();
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name));
    alice.register();
    create(&cluster, &["ops"]);
    create(&cluster, &["alerts", "--owner", "alice"]);
    let token = cluster.done(&["bot", "add", "monitor"]);
    alice.send("#ops", &[NOTE]);
    bob.send("alice", &[OTHER]);
    cluster.person("monitor").known().with_password(token.trim()).send("#alerts", &[ALERT]);

    for (words, expected) in [
        (&["INC-42"][..], &[ALERT, OTHER, NOTE][..]),
        (&["word:INC-42"], &[ALERT, NOTE]),
        (&["--whole-words", "INC-42", "disk"], &[ALERT, NOTE]),
        (&["word:\"disk is\""], &[NOTE]),
        (&["word:dis"], &[]),
        (&["disk", "-from:monitor"], &[OTHER, NOTE]),
        (&["-from:monitor", "-from:bob", "disk", "--limit", "1"], &[NOTE]),
        (&["disk -in:#alerts -in:bob"], &[NOTE]),
        (&["disk", "-in:monitor"], &[ALERT, OTHER, NOTE]),
        (&["disk", "--hide-bots"], &[OTHER, NOTE]),
        (&["\"-from:monitor\""], &[]),
    ] {
        finds_at_once(&alice, words, expected);
    }
    create(&cluster, &["board", "--private", "--owner", "bob"]);
    let excluding = |room: &str| ends(&alice.command("search", &["disk", room]), 64);
    assert_eq!(excluding("-in:#board"), excluding("-in:#nowhere"));
    assert!(excluding("-in:#nowhere").contains("Check the names after in: and -in:"));
    assert!(excluding("-from:nobody").contains("Check the names after from:"));
}

fn export(person: &Person) -> std::process::Output {
    person.command("export", &["#inc", "--format", "text", "--since", "1h"])
}

fn a_public_room_shows_what_joining_would_even_if_archived(stores: Stores) {
    const CURE: &str = "the cure was flushing the resolver";
    let cluster = stores.start(1);
    cluster.newest_format();
    let people = ["alice", "bob", "eve"].map(|name| cluster.person(name));
    let [alice, bob, eve] = &people;
    people.iter().for_each(Person::register);
    create(&cluster, &["inc", "--private", "--owner", "alice"]);
    alice.send("#inc", &["a secret cure"]);
    finds_at_once(bob, &["cure", "--public-rooms"], &[]);
    ends(&export(bob), 64);

    cluster.done(&["rooms", "set", "inc", "--private", "off", "--shared-history", "on"]);
    alice.send("#inc", &[CURE]);
    let trace = alice.home().join("trace.log");
    fs::write(&trace, "the trace").unwrap();
    ends(&alice.run(&["--send", "#inc", "--file", trace.to_str().unwrap()], &[]), 0);
    cluster.done(&["rooms", "role", "inc", "eve", "banned"]);
    cluster.done(&["rooms", "archive", "inc"]);

    finds_at_once(bob, &["cure"], &[]);
    finds_at_once(bob, &["cure", "--public-rooms"], &[CURE]);
    assert!(ends(&bob.command("search", &["cure"]), 1).contains("add --public-rooms"));
    finds_at_once(bob, &["cure", "--public-rooms", "-in:#inc"], &[]);
    let found = texts(&bob.command("search", &["cure", "in:#inc"])).0;
    assert!(found.ends_with(&format!(" alice → #inc: {CURE}\n")), "{found}");
    let timeline = texts(&export(bob)).0;
    assert!(timeline.contains(CURE) && !timeline.contains("secret"), "{timeline}");
    ends(&bob.command("export", &["#inc", "--output", "inc.md", "--files", "files"]), 0);
    assert_eq!(fs::read_to_string(bob.home().join("files/trace.log")).unwrap(), "the trace");
    assert!(!cluster.done(&["rooms", "members", "inc"]).contains("bob"));

    finds_at_once(eve, &["cure", "--public-rooms"], &[]);
    for output in [eve.command("search", &["cure", "in:#inc"]), export(eve)] {
        assert!(!output.status.success() && output.stdout.is_empty(), "{output:?}");
    }

    cluster.done(&["rooms", "unarchive", "inc"]);
    cluster.done(&["rooms", "set", "inc", "--shared-history", "off"]);
    finds_at_once(bob, &["cure", "--public-rooms"], &[]);
    for output in [bob.command("search", &["cure", "in:#inc"]), export(bob)] {
        assert!(!output.status.success() && output.stdout.is_empty(), "{output:?}");
        assert!(texts(&output).1.contains("Only its members can read"), "{output:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: tests/all"]
async fn only_a_client_that_asks_for_it_reads_without_joining() {
    let cluster = Cluster::start(1);
    cluster.newest_format();
    let alice = Device::of(&cluster, "alice").await;
    let room = alice.create("inc").await;
    let run = alice.say(room, Body::text("the runbook")).await;
    let pin = Pin { message: run.id(0), seq: run.first_seq };
    alice.client.set_attribute(Attribute::Pin { room, pin, on: true }).await.unwrap();

    let timeline = texts(&cluster.person("bob").command("export", &["#inc"])).0;
    let (pinned, _) = timeline.split_once("## Timeline").unwrap();
    assert!(pinned.contains("the runbook"), "{timeline}");

    let mut released = connect(&cluster, 1, 7, ClientFeatures::ROOMS);
    released.register("carol", "the password of carol");
    released.resume(vec![]);
    released.send(&Request::Fetch(Fetch {
        request: 1,
        conversation: room,
        from: Seq::FIRST,
        to: run.first_seq,
        current: false,
        with_changes: false,
    }));
    let refusal = released.until("the answer", |reply| match reply {
        Reply::RequestRefused { refusal, .. } => Some(Some(refusal)),
        Reply::History { .. } => Some(None),
        _ => None,
    });
    assert_eq!(refusal, Some(Refusal::NotMember));
}
