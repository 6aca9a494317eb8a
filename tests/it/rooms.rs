//! Rooms: unread counts across devices, and permissions.

use crate::harness::{Cluster, Raw, Stores, over_every_store, wait_until};
use rustchat_chat::command::{RoomAction, Target};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq, UserId};
use rustchat_chat::messages::{BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::{Kind, RoomRole};
use rustchat_wire::message::{
    ClientFeatures, ConversationInfo, Fetch, Hello, MarkEntry, Purpose, Reply, Request, RoomInfo,
};
use std::collections::BTreeMap;
use std::net::TcpStream;
use std::time::Duration;

over_every_store! {
    #[ignore = "slow: tests/all"]
    unread_messages_and_mentions_are_counted_alike_on_every_device_and_after_a_restart,
}

const SOON: Duration = Duration::from_secs(15);
/// Requests of these tests have this number.
const REQUEST: u32 = 9;

/// Runs `rustchat rooms create`. A new cluster supports rooms once its format is raised.
#[track_caller]
pub fn create(cluster: &Cluster, words: &[&str]) {
    wait_until(SOON, "a room is created", || {
        let output = cluster.rustchat(&[&["rooms", "create"], words].concat());
        match output.status.code() {
            Some(0) => Some(()),
            Some(75) => None,
            _ => panic!("{words:?}: {output:?}"),
        }
    });
}

/// Connects to this server as a client with these feature bits, without logging in.
#[track_caller]
pub fn connect(cluster: &Cluster, node_id: u32, device: u8, features: ClientFeatures) -> Raw {
    let device = DeviceId([device; 16]);
    let hello = Request::Hello(Hello {
        min: 1,
        max: 1,
        features,
        purpose: Purpose::Chat,
        device: Some(device),
        placed: true,
        cluster: None,
        events_after: None,
    });
    wait_until(SOON, &format!("server {node_id} says welcome"), || {
        // It may not listen yet.
        let stream = TcpStream::connect(cluster.address(node_id)).ok()?;
        let mut raw = Raw::over(stream, device).ok()?;
        raw.send(&hello);
        // It sends clients away until it knows the leader.
        matches!(raw.receive(), Reply::Welcome(_)).then_some(raw)
    })
}

/// Registers a user on this server, with a device that has the server's number.
fn register(cluster: &Cluster, node_id: u32, name: &str) -> Raw {
    let mut raw = connect(cluster, node_id, u8::try_from(node_id).unwrap(), ClientFeatures::ROOMS);
    raw.register(name, &format!("the password of {name}"));
    raw.resume(vec![]);
    raw
}

/// Logs in with another device. Returns the server's summary of each conversation.
fn log_in(
    cluster: &Cluster,
    node_id: u32,
    device: u8,
    name: &str,
) -> (Raw, BTreeMap<String, ConversationInfo>) {
    let mut raw = connect(cluster, node_id, device, ClientFeatures::ROOMS);
    raw.login(name, &format!("the password of {name}"));
    let (before, _) = raw.resume(vec![]);
    let infos = before.into_iter().flat_map(|message| match message {
        Reply::Conversations(infos) => infos,
        _ => Vec::new(),
    });
    let known = infos.map(|info| (info.title.clone(), info)).collect();
    (raw, known)
}

/// The rooms whose names contain `search`, as this user finds them.
fn search(raw: &mut Raw, search: &str) -> Vec<ConversationInfo> {
    let search = search.to_owned();
    let after = String::new();
    raw.send(&Request::Rooms { request: REQUEST, search, after });
    raw.until("a list of rooms", |message| match message {
        Reply::RoomList { request: REQUEST, rooms, .. } => Some(rooms),
        // This server has not applied the format with rooms yet.
        Reply::RequestRefused { request: REQUEST, refusal: Refusal::NotUpgraded, .. } => {
            Some(vec![])
        }
        _ => None,
    })
}

/// The room of this name. The user's server may not have heard of a new room yet.
#[track_caller]
pub fn find(raw: &mut Raw, name: &str) -> ConversationId {
    let found = wait_until(SOON, &format!("#{name} is listed"), || {
        search(raw, name).into_iter().find(|room| room.title == name)
    });
    found.id
}

/// Gives a user a role, and returns the server's answer. The default user is the requesting one.
fn set_role(
    raw: &mut Raw,
    room: ConversationId,
    user: UserId,
    role: RoomRole,
) -> Result<(), Refusal> {
    let action = RoomAction::SetRole { user, role };
    raw.send(&Request::ChangeRoom { request: REQUEST, room, action });
    raw.until("the answer to a change of a room", answer)
}

fn answer(message: Reply) -> Option<Result<(), Refusal>> {
    match message {
        Reply::Done { request: REQUEST } => Some(Ok(())),
        Reply::RequestRefused { request: REQUEST, refusal, .. } => Some(Err(refusal)),
        _ => None,
    }
}

fn join(raw: &mut Raw, room: ConversationId) -> Result<(), Refusal> {
    set_role(raw, room, UserId::default(), RoomRole::Member)
}

/// The texts of a run, with their places in the conversation.
fn texts(run: &Run) -> impl Iterator<Item = (Seq, String)> {
    let seqs = run.first_seq.through(run.last_seq());
    let all = seqs.zip(&run.bodies).filter(|(_, body)| body.kind == BodyKind::Text);
    all.map(|(seq, body)| (seq, String::from_utf8(body.data().to_vec()).unwrap()))
}

/// The number of unread messages in a room, and of those that mention the user.
fn counts(rooms: &BTreeMap<String, ConversationInfo>, name: &str) -> (u64, u32) {
    let room = rooms.get(name).and_then(|info| info.room.as_ref());
    room.map_or_else(|| panic!("no #{name} in {rooms:?}"), |room| (room.unread, room.mentions))
}

fn unread_messages_and_mentions_are_counted_alike_on_every_device_and_after_a_restart(
    stores: Stores,
) {
    let mut cluster = stores.start(3);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    create(&cluster, &["ops", "--owner", "alice"]);
    bob.send("#ops", &[]);
    alice.send("#ops", &["hello", "@bob, the disk is full"]);
    // Changes of the room do not count.
    cluster.person("carol").send("#ops", &[]);
    cluster.done(&["rooms", "set", "ops", "--topic", "disks"]);
    let last = alice.send("#ops", &["bob: look", "@all lunch", "bob@example.org"]);
    let expect = |cluster: &Cluster, expected: (u64, u32)| {
        for node_id in cluster.node_ids() {
            let device = 10 + u8::try_from(node_id).unwrap();
            wait_until(SOON, &format!("server {node_id} counts {expected:?}"), || {
                let (_, rooms) = log_in(cluster, node_id, device, "bob");
                (counts(&rooms, "ops") == expected).then_some(())
            });
        }
    };
    expect(&cluster, (5, 3));
    cluster.kill_all();
    cluster.start_all();
    cluster.leader();
    expect(&cluster, (5, 3));
    // Bob reads up to the second mention on one device.
    let (mut phone, rooms) = log_in(&cluster, 1, 20, "bob");
    let conversation = rooms["ops"].id;
    let read = Seq(last[0].seq);
    phone.send(&Request::Mark(vec![MarkEntry { conversation, user: None, delivered: read, read }]));
    expect(&cluster, (2, 1));
    cluster.same_state();
}

/// Waits until the client is told of its new role in a room.
#[track_caller]
fn wait_for_role(raw: &mut Raw, room: ConversationId, role: RoomRole) -> RoomInfo {
    raw.until(&format!("the role {role:?}"), |message| match message {
        Reply::Conversations(infos) => {
            let info = infos.into_iter().find(|info| info.id == room)?.room?;
            (info.role == role).then_some(info)
        }
        _ => None,
    })
}

/// Reads until `last` arrives, in any conversation, and returns the texts before it.
fn until_text(raw: &mut Raw, last: &str) -> Vec<String> {
    let mut before = Vec::new();
    raw.until(last, |message| {
        let Reply::Push { runs, .. } = message else { return None };
        before.extend(runs.iter().flat_map(texts).map(|(_, text)| text));
        before.iter().position(|text| text == last)
    });
    before.pop();
    before
}

#[test]
#[ignore = "slow: tests/all"]
fn removed_or_banned_members_get_no_more_messages() {
    let cluster = Cluster::start(3);
    let other = cluster.leader().node_id % 3 + 1;
    let alice = cluster.person("alice");
    alice.register();
    create(&cluster, &["ops", "--owner", "alice"]);
    let mut bob = register(&cluster, other, "bob");
    let room = find(&mut bob, "ops");
    for (word, role) in [("none", RoomRole::None), ("banned", RoomRole::Banned)] {
        assert_eq!(join(&mut bob, room), Ok(()), "who was removed may come back");
        alice.send("#ops", &["heard"]);
        assert_eq!(until_text(&mut bob, "heard"), [""; 0]);
        cluster.done(&["rooms", "role", "ops", "bob", word]);
        wait_for_role(&mut bob, room, role);
        alice.send("#ops", &["between us"]);
        // Messages arrive in the order of the log, so nothing can follow later.
        alice.send("bob", &["goodbye"]);
        assert_eq!(until_text(&mut bob, "goodbye"), [""; 0]);
        let fetch = Fetch {
            request: REQUEST,
            conversation: room,
            from: Seq(1),
            to: Seq(99),
            current: false,
            with_changes: false,
        };
        bob.send(&Request::Fetch(fetch));
        assert_eq!(bob.until("an answer", answer), Err(Refusal::NotMember));
    }
    assert_eq!(join(&mut bob, room), Err(Refusal::Banned));
    bob.say(Target::Conversation(room), 1, &["let me in"]);
    let outcome = bob.ack(1).outcomes[0].outcome;
    assert_eq!(outcome, Outcome::Refused(Refusal::Banned));
}

/// The members of a room by role, as an operator sees them.
fn members(cluster: &Cluster, room: &str) -> Vec<(String, String)> {
    let out = cluster.done(&["rooms", "members", room, "--json"]);
    let json: serde_json::Value = serde_json::from_str(&out).unwrap();
    let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
    let all = json["members"].as_array().unwrap().iter();
    all.map(|member| (text(&member["role"]), text(&member["user"]))).collect()
}

#[track_caller]
pub fn wait_for_members(cluster: &Cluster, room: &str, expected: &[(&str, &str)]) {
    wait_until(SOON, &format!("#{room} has {expected:?}"), || {
        let all = members(cluster, room);
        let all: Vec<_> = all.iter().map(|(role, user)| (role.as_str(), user.as_str())).collect();
        (all == expected).then_some(())
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_room_whose_owner_leaves_gets_another_one() {
    let cluster = Cluster::start(1);
    cluster.leader();
    create(&cluster, &["ops"]);
    let mut alice = register(&cluster, 1, "alice");
    let room = find(&mut alice, "ops");
    assert_eq!(join(&mut alice, room), Ok(()), "the first who joins owns it");
    for name in ["bob", "carol", "dave"] {
        cluster.person(name).send("#ops", &["here"]);
    }
    assert_eq!(
        cluster.done(&["rooms", "role", "ops", "dave", "moderator"]),
        "dave is moderator of #ops\n"
    );
    let before =
        [("owner", "alice"), ("moderator", "dave"), ("member", "bob"), ("member", "carol")];
    wait_for_members(&cluster, "ops", &before);
    assert_eq!(set_role(&mut alice, room, UserId::default(), RoomRole::None), Ok(()));
    wait_for_members(&cluster, "ops", &[("owner", "dave"), ("member", "bob"), ("member", "carol")]);
    cluster.done(&["rooms", "role", "ops", "dave", "none"]);
    wait_for_members(&cluster, "ops", &[("owner", "bob"), ("member", "carol")]);
}

#[test]
#[ignore = "slow: tests/all"]
fn new_users_are_in_the_default_rooms_at_once_and_earlier_ones_are_not() {
    let cluster = Cluster::start(1);
    cluster.leader();
    cluster.person("alice").register();
    cluster.person("bob").register();
    create(&cluster, &["everybody", "--default", "--owner", "alice"]);
    create(&cluster, &["ops"]);
    let carol = cluster.person("carol");
    carol.register();
    let (_, rooms) = log_in(&cluster, 1, 5, "carol");
    assert_eq!(rooms.keys().collect::<Vec<_>>(), ["everybody"]);
    assert_eq!(rooms["everybody"].room.as_ref().unwrap().role, RoomRole::Member);
    assert_eq!(log_in(&cluster, 1, 6, "bob").1.len(), 0);
    cluster.person("alice").send("#everybody", &["welcome"]);
    assert_eq!(carol.tail().wait_for(1, SOON)[0].text, "welcome");
}

#[test]
fn a_private_room_exists_for_its_members_alone() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    alice.register();
    let mut bob = register(&cluster, 1, "bob");
    create(&cluster, &["board", "--private", "--owner", "alice"]);
    let (mut owner, rooms) = log_in(&cluster, 1, 7, "alice");
    let room = rooms["board"].id;
    assert_eq!(search(&mut bob, ""), []);
    assert_eq!(join(&mut bob, room), Err(Refusal::NoSuchConversation));
    bob.send(&Request::Members { request: REQUEST, room, after: None });
    assert_eq!(bob.until("an answer", answer), Err(Refusal::NoSuchConversation));
    bob.say(Target::Conversation(room), 1, &["anybody there?"]);
    let outcome = bob.ack(1).outcomes[0].outcome;
    assert_eq!(outcome, Outcome::Refused(Refusal::NoSuchConversation));
    let output = cluster.person("carol").run(&["--send", "#board"], &["hello?"]);
    let printed = crate::harness::ends(&output, 64);
    assert!(printed.contains("there is no room #board"), "{printed}");
    let events = cluster.done(&["events", "--json", "--since", "1h"]);
    // Only the audit trail names the room. The other events are for everybody.
    let (audit, public): (Vec<_>, Vec<_>) = events.lines().partition(|e| e.contains("\"via\":"));
    assert!(audit.concat().contains("board") && !public.concat().contains("board"), "{events}");

    assert_eq!(set_role(&mut owner, room, bob.user, RoomRole::Invited), Ok(()));
    assert!(wait_for_role(&mut bob, room, RoomRole::Invited).switches.contains(Switch::Private));
    assert_eq!(join(&mut bob, room), Ok(()));
    alice.send("#board", &["welcome"]);
    assert_eq!(until_text(&mut bob, "welcome"), [""; 0]);
}

#[test]
#[ignore = "slow: tests/all"]
fn the_command_line_refuses_what_would_open_a_private_room() {
    let cluster = Cluster::start(1);
    cluster.leader();
    create(&cluster, &["hr", "--default"]);
    let refused = |words: &[&str], why: &str| {
        let printed = cluster.fails(5, &[&["rooms"], words].concat());
        assert!(printed.contains(why), "{printed}");
    };
    refused(&["create", "board", "--private", "--default"], "cannot be a default room");
    refused(&["set", "hr", "--private", "on", "--default", "on"], "cannot be a default room");
    let listed = cluster.done(&["rooms", "list"]);
    assert!(!listed.contains("board") && !listed.contains("private"), "{listed}");
    let printed = cluster.done(&["rooms", "set", "hr", "--private", "on", "--name", "people"]);
    assert!(printed.contains("#hr is now #people; it is no longer a default room"), "{printed}");
    refused(&["create", "hr"], "former name of a private room");
    cluster.done(&["rooms", "create", "hr", "--private"]);
}

#[test]
#[ignore = "slow: tests/all"]
fn a_command_that_changes_nothing_in_a_room_says_so() {
    let cluster = Cluster::start(1);
    cluster.leader();
    cluster.person("alice").register();
    create(&cluster, &["ops"]);
    for line in [
        "rooms set ops --topic disks --moderated on",
        "rooms role ops alice banned",
        "rooms role ops alice none",
        "rooms archive ops",
        "rooms unarchive ops",
    ] {
        let words: Vec<&str> = line.split_whitespace().collect();
        let first = cluster.done(&words);
        let again = cluster.done(&words);
        assert!(!first.contains("nothing was changed"), "{line}: {first}");
        assert!(again.contains("nothing was changed"), "{line}: {again}");
    }
}

/// A client of version 0.1.0 would not understand a room. It receives nothing from rooms, and works
/// as before.
#[test]
#[ignore = "slow: tests/all"]
fn an_older_client_is_told_of_no_room() {
    let cluster = Cluster::start(1);
    cluster.leader();
    let alice = cluster.person("alice");
    let bob = cluster.person("bob");
    alice.register();
    create(&cluster, &["ops", "--owner", "alice"]);
    bob.send("#ops", &["before"]);
    // This connection does not say that it knows rooms.
    let mut old = Raw::connect(cluster.address(1), DeviceId([8; 16]));
    old.login("bob", "the password of bob");
    let (mut told, _) = old.resume(vec![]);
    alice.send("#ops", &["@bob, hello"]);
    let tail = bob.tail();
    tail.wait_for(1, SOON);
    tail.end();
    cluster.done(&["rooms", "set", "ops", "--topic", "disks"]);
    cluster.done(&["rooms", "role", "ops", "bob", "moderator"]);
    alice.send("bob", &["only this"]);
    let direct = old.until("the direct message", |message| {
        let says = |run: &&Run| texts(run).any(|(_, text)| text == "only this");
        let found = match &message {
            Reply::Push { runs, .. } => runs.iter().find(says).map(|run| run.conversation),
            _ => None,
        };
        told.push(message);
        found
    });
    for message in told {
        match message {
            Reply::Conversations(infos) => {
                assert!(infos.iter().all(|info| info.kind == Kind::Direct), "{infos:?}");
            }
            Reply::Push { runs, .. } => {
                assert!(runs.iter().all(|run| run.conversation == direct), "{runs:?}");
            }
            Reply::Marked(marks) => {
                assert!(marks.iter().all(|mark| mark.conversation == direct), "{marks:?}");
            }
            _ => {}
        }
    }
    let text = bob.tail().wait_for(1, SOON);
    assert_eq!(text[0].text, "only this");
}
