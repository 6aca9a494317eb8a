//! `rustchat ntfy`, `--urgent`, `--tail` and the chat screen, as their users run them.

use super::{Answer, Phone, PushService, SOON, single};
use crate::harness::{Cluster, Person, Terminal, ends, texts};
use crate::released::V0_3_0;
use serde_json::Value;

#[track_caller]
fn ntfy(person: &Person, words: &[&str]) -> Value {
    let output = person.command("ntfy", &[words, &["--json"]].concat());
    ends(&output, 0);
    serde_json::from_slice(&output.stdout).unwrap()
}

#[track_caller]
fn subscribe(service: &PushService, person: &Person, options: &[&str]) -> Phone {
    let answer = ntfy(person, &[&["subscribe", &service.url()], options].concat());
    service.topic(answer["topic"].as_str().unwrap())
}

#[test]
#[ignore = "slow: tests/all"]
fn a_restore_that_brings_back_an_ntfy_topic_tells_the_administrator_and_the_user() {
    let service = PushService::start();
    let mut cluster = single(service.serves(Cluster::setup()));
    let [ann, bob] = ["ann", "bob"].map(|name| cluster.person(name));
    ann.register();
    bob.register();
    subscribe(&service, &ann, &[]);
    cluster.done(&["backup", "create", "--out", "night.backup"]);
    subscribe(&service, &ann, &[]);
    subscribe(&service, &bob, &[]);
    cluster.kill(1);
    let restored = cluster.node(1).restore("night.backup", &["--move-aside", "--successor"]);
    ends(&restored, 0);
    let (lines, _) = texts(&restored);
    for part in ["Subscribed: ann\n", "undone: ann is paged again", "undone: bob has lost a push"] {
        assert!(lines.contains(part), "{part}: {lines}");
    }
    cluster.up(1);
    cluster.leader();
    cluster.done(&["push", "resume"]);
    let is_warned = |person: &Person| {
        ends(&person.run(&["--send", "bob"], &["hello"]), 0).contains("your ntfy topic")
    };
    assert!(is_warned(&ann));
    subscribe(&service, &ann, &[]);
    assert!(!is_warned(&ann));
}

#[test]
#[ignore = "slow: tests/all"]
fn ntfy_works_beside_an_open_chat_until_the_logout() {
    let service = PushService::start();
    let cluster = single(service.serves(Cluster::setup()));
    let bob = cluster.person("bob");
    bob.register();
    ends(&bob.command("ntfy", &["test"]), 64);
    let unlisted = PushService::start();
    let refusal = ends(&bob.command("ntfy", &["subscribe", &unlisted.url()]), 5);
    assert!(refusal.contains(&service.host()), "{refusal}");

    // The chat holds the device that has the first subscription.
    let replaced = subscribe(&service, &bob, &[]);
    let mut screen = bob.screen();
    screen.wait_for(SOON, "connected");
    ntfy(&bob, &["test"]);
    let phone = subscribe(&service, &bob, &[]);
    screen.keys("/push test\r");
    screen.wait_for(SOON, "has accepted");
    assert_eq!((replaced.pushes().len(), phone.pushes().len()), (1, 1));
    assert_eq!(ntfy(&bob, &["show"])["subscription"]["with_text"], false);

    service.answers(Answer::Status(403));
    assert!(ends(&bob.command("ntfy", &["test"]), 5).contains("--token-file"));
    service.answers(Answer::Hang);
    ends(&bob.command("ntfy", &["test", "--within", "1s"]), 75);
    ntfy(&bob, &["off"]);
    assert_eq!(ntfy(&bob, &["show"])["subscription"], Value::Null);

    subscribe(&service, &bob, &[]);
    screen.keys("/quit\r");
    screen.ended(SOON);
    let warning = ends(&bob.command("logout", &[]), 0);
    assert!(warning.contains("received your push notifications"), "{warning}");
    assert_eq!(ntfy(&bob, &["show"])["subscription"], Value::Null);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_tail_warns_that_it_swallows_pushes_or_leaves_messages_unread() {
    let service = PushService::start();
    let cluster = single(service.serves(Cluster::setup()));
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name));
    bob.register();
    let phone = subscribe(&service, &bob, &["--with-text"]);
    for text in ["first", "second"] {
        let tail = bob.tail_with(&["--leave-unread", "--count", "1"]);
        alice.send("bob", &[text]);
        assert_eq!(tail.ended(SOON)[0].text, text);
    }
    phone.wait_for(1);

    let laptop = cluster.person("bob").elsewhere("laptop");
    let tail = Terminal::run(laptop.home(), laptop.chat(&["--tail"]).get_args());
    tail.wait_for(SOON, "first");
    tail.wait_for(SOON, "is not pushed");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_script_calls_until_the_screen_answers() {
    let cluster = single(Cluster::setup());
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name));
    bob.register();
    let urgent = |options: &[&str], lines: &[&str]| {
        alice.run(&[&["--send", "bob", "--urgent"], options].concat(), lines)
    };
    ends(&urgent(&[], &["db1", "is down"]), 0);
    ends(&urgent(&["--file", "-"], &["a trace"]), 0);
    ends(&urgent(&[], &[&"long ".repeat(4_000)]), 65);
    ends(&urgent(&[], &[]), 0);
    ends(&urgent(&[], &["a fourth"]), 5);
    ends(&urgent(&["--file", concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")], &[]), 5);

    let mut screen = bob.screen();
    screen.wait_for(SOON, "URGENT alice: db1 is down");
    screen.wait_for(SOON, "connected");
    screen.keys("/ack\r");
    screen.wait_for(SOON, "URGENT alice: [file: stdin");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_message_that_pages_nobody_is_rejected_only_if_explicitly_urgent() {
    let cluster = single(Cluster::setup());
    crate::rooms::create(&cluster, &["solo"]);
    let alice = cluster.person("alice");
    let send = |options: &[&str]| {
        alice.run(&[&["--send", "#solo"], options].concat(), &["[!urgent] a label"])
    };
    for options in [&[][..], &["--file", "-", "--caption", "[!urgent] a file"]] {
        let warning = ends(&send(options), 0);
        assert!(warning.contains("pages nobody"), "{warning}");
        ends(&send(&[options, &["--urgent"]].concat()), 5);
    }

    let mut screen = alice.screen();
    screen.wait_for(SOON, "connected");
    screen.keys("/join #solo\r");
    screen.wait_for(SOON, "[!urgent] a label");
    screen.keys("[!urgent] typed\r");
    screen.wait_for(SOON, "pages nobody");
    screen.keys("/urgent @all help\r");
    screen.wait_for(SOON, "an urgent message pages");
}

#[test]
#[ignore = "needs released programs: tests/all"]
fn an_older_server_takes_an_urgent_message_as_an_ordinary_one() {
    let mut cluster = Cluster::of(1);
    cluster.node(1).runs_on(&V0_3_0.program());
    cluster.start_all();
    cluster.leader();
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name));
    bob.register();
    let output = alice.run(&["--send", "bob", "--urgent"], &["db1"]);
    assert!(ends(&output, 1).contains("an ordinary one"));
    assert_eq!(bob.tail().wait_for(1, SOON)[0].text, "[!urgent] db1");
    let mut screen = bob.screen();
    screen.wait_for(SOON, "connected");
    screen.keys("/msg alice\r/urgent db2\r");
    screen.wait_for(SOON, "Until all servers are upgraded");
}
