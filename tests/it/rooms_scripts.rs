//! Rooms for scripts and operators: `--send '#room'`, `--tail '#room'` and `rustchat rooms`.

use crate::catching_up::{Device, start};
use crate::harness::{Cluster, Stores, ends, texts, wait_until};
use crate::rooms::{create, wait_for_members};
use rustchat_chat::command::RoomAction;
use rustchat_chat::limits;
use rustchat_chat::rows::RoomRole;
use serde_json::{Value, json};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(15);

/// The lines that a program printed as JSON.
fn lines(output: &std::process::Output) -> Vec<Value> {
    let (out, err) = texts(output);
    assert!(output.status.success(), "{err}");
    out.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
#[ignore = "slow: tests/all"]
fn lines_name_the_room_and_only_json_has_its_changes() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    create(&cluster, &["ops", "--owner", "alice"]);
    bob.send("#Ops", &[]);
    cluster.done(&["rooms", "set", "ops", "--topic", "outages"]);
    alice.send("#ops", &["the build is green"]);
    let read = bob.run(&["--tail", "#ops", "--count", "1"], &[]);
    let (out, err) = texts(&read);
    assert!(out.ends_with(" alice → #ops: the build is green\n"), "{out}{err}");
    assert_eq!(out.lines().count(), 1, "{out}");

    alice.send("bob", &["hello"]);
    cluster.person("carol").send("#ops", &["here I am"]);
    let read = lines(&bob.run(&["--tail", "--json", "--count", "2"], &[]));
    let direct: Vec<_> = read.iter().filter(|line| line["text"] == "hello").collect();
    assert_eq!((direct.len(), &direct[0]["to"]), (1, &json!("bob")));
    assert!(direct[0].get("room").is_none() && direct[0].get("note").is_none(), "{direct:?}");
    let in_room: Vec<_> = read.iter().filter(|line| line["room"] == "#ops").collect();
    let messages: Vec<_> = in_room.iter().map(|line| (&line["note"], &line["text"])).collect();
    assert_eq!(messages, [(&json!("joined"), &json!(null)), (&json!(null), &json!("here I am"))]);
    assert!(in_room.iter().all(|line| line["from"] == "carol" && line["to"] == "#ops"));
}

#[test]
#[ignore = "slow: tests/all"]
fn offline_messages_reach_the_room_later() {
    let mut cluster = Cluster::start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    create(&cluster, &["ops"]);
    bob.send("#ops", &[]);
    cluster.kill_all();
    let output = alice.run(&["--send", "#ops", "--json", "--within", "1s"], &["one", "two"]);
    let printed = ends(&output, 75);
    assert!(printed.contains("in the outbox"), "{printed}");
    cluster.start_all();
    cluster.leader();
    alice.send("#ops", &["three"]);
    let heard = bob.tail().wait_for(3, SOON);
    let heard: Vec<_> = heard.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(heard, ["one", "two", "three"]);
}

/// At login, a server pushes only the last unread messages of a room.
#[test]
#[ignore = "slow: tests/all"]
fn a_reader_gets_everything_unread_however_much_it_is() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    create(&cluster, &["ops"]);
    bob.send("#ops", &[]);
    let lines: Vec<_> = (1..=3 * limits::ROOM_BACKLOG).map(|n| format!("line {n}")).collect();
    alice.send("#ops", &lines.iter().map(String::as_str).collect::<Vec<_>>());
    let heard = bob.tail().wait_for(lines.len(), SOON);
    assert!(heard.iter().map(|message| &message.text).eq(&lines), "{heard:?}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_reader_joins_the_room_and_ends_when_it_is_removed() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bot = cluster.person("bot");
    alice.register();
    create(&cluster, &["ops", "--owner", "alice"]);
    let output = std::thread::scope(|scope| {
        let reading = scope.spawn(|| bot.run(&["--tail", "#ops"], &[]));
        wait_for_members(&cluster, "ops", &[("owner", "alice"), ("member", "bot")]);
        alice.send("#ops", &["you may go"]);
        cluster.done(&["rooms", "role", "ops", "bot", "banned"]);
        reading.join().unwrap()
    });
    let printed = ends(&output, 5);
    assert!(printed.contains("no longer in #ops"), "{printed}");
    for words in [&["--tail", "#ops"], &["--send", "#ops"]] {
        let printed = ends(&bot.run(words, &["hello?"]), 5);
        assert!(printed.contains("banned"), "{printed}");
    }
    let printed = ends(&bot.run(&["--tail", "#nowhere"], &[]), 64);
    assert!(printed.contains("there is no room #nowhere"), "{printed}");
}

#[test]
#[ignore = "slow: tests/all"]
fn a_reader_of_everything_is_warned_of_an_invitation() {
    let (cluster, runtime) = start(Stores::Embedded, 1);
    runtime.block_on(async {
        let [alice, bob] = [Device::of(&cluster, "alice").await, Device::of(&cluster, "bob").await];
        let invite = RoomAction::SetRole { user: bob.user, role: RoomRole::Invited };
        alice.client.change_room(alice.create("ops").await, invite).await.unwrap();
    });
    let [alice, bob] = ["alice", "bob"].map(|name| cluster.person(name));
    alice.send("#ops", &["@bob the briefing"]);
    alice.send("bob", &["see #ops"]);
    let (printed, warned) = texts(&bob.run(&["--tail", "--count", "1"], &[]));
    assert!(printed.contains("see #ops") && !printed.contains("briefing"), "{printed}");
    assert!(warned.contains("you are invited to #ops"), "{warned}");
    let printed = ends(&bob.run(&["--tail", "#ops", "--count", "1"], &[]), 0);
    assert!(printed.contains("the briefing"), "{printed}");
}

/// The room in `rustchat rooms list --json`.
fn listed(cluster: &Cluster, room: &str) -> Value {
    let document: Value =
        serde_json::from_str(&cluster.done(&["rooms", "list", "--json"])).unwrap();
    let all = document["rooms"].as_array().unwrap();
    let found = all.iter().find(|listed| listed["room"] == room);
    found.unwrap_or_else(|| panic!("no {room} in {document}")).clone()
}

#[test]
#[ignore = "slow: tests/all"]
fn operators_create_change_and_archive_rooms() {
    let cluster = Cluster::start(3);
    // A list shows only what its server has applied, so the first server must take every command.
    cluster.healthy();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    create(&cluster, &["ops", "--topic", "outages and deploys", "--owner", "alice"]);
    let room = listed(&cluster, "#ops");
    assert_eq!((&room["members"], &room["messages"]), (&json!(1), &json!(0)));
    assert_eq!((&room["topic"], &room["last_at"]), (&json!("outages and deploys"), &json!(null)));
    assert!(cluster.done(&["rooms", "list"]).contains("outages and deploys"));

    assert!(cluster.fails(5, &["rooms", "create", "ops"]).contains("a room #ops already"));
    assert!(cluster.fails(64, &["rooms", "create", "o ps"]).contains("contains ' '"));
    assert!(cluster.fails(64, &["rooms", "archive", "nowhere"]).contains("no room #nowhere"));
    assert!(cluster.fails(64, &["rooms", "members", "nowhere"]).contains("no room #nowhere"));
    let nobody = ["rooms", "role", "ops", "nobody", "member"];
    assert!(cluster.fails(64, &nobody).contains("no user nobody"));
    cluster.fails(64, &["rooms", "set", "ops"]);
    cluster.fails(5, &["rooms", "role", "ops", "alice", "member"]);

    bob.send("#ops", &["hello"]);
    cluster.done(&["rooms", "set", "ops", "--name", "team", "--moderated", "on", "--topic", ""]);
    let room = listed(&cluster, "#team");
    assert_eq!((&room["moderated"], &room["topic"]), (&json!(true), &json!("")));
    let printed = ends(&bob.run(&["--send", "#team"], &["may I?", "please"]), 5);
    assert!(printed.contains("line 2 was refused"), "{printed}");
    assert!(printed.contains("line 1 was refused") && printed.contains("moderators"), "{printed}");
    assert_eq!(
        cluster.done(&["rooms", "role", "team", "bob", "moderator"]),
        "bob is moderator of #team\n"
    );
    bob.send("#team", &["I may"]);

    cluster.done(&["rooms", "archive", "#team"]);
    let printed = ends(&alice.run(&["--send", "#team"], &["anybody?"]), 5);
    assert!(printed.contains("archived"), "{printed}");
    cluster.done(&["rooms", "unarchive", "team"]);
    alice.send("#team", &["back again"]);
    // Other servers follow at once.
    wait_until(SOON, "every server has the same rooms", || {
        let of = |id| cluster.done(&["rooms", "list", "--admin", &cluster.admin(id).to_string()]);
        (of(1) == of(2) && of(2) == of(3)).then_some(())
    });
    cluster.same_state();
}
