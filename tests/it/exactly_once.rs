//! A message is stored exactly once, whatever happens between its commit and its acknowledgement.

use crate::harness::{Cluster, Raw, Stores, over_every_store};
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{DeviceId, Seq};
use rustchat_wire::message::{Ack, Fetch, Reply, Request};
use std::time::Duration;

over_every_store! {
    a_resend_after_the_leader_died_with_its_answer_stands_once,
}

/// The leader commits and dies before it can answer. The sender cannot know this, and sends the
/// same numbers through another server.
fn a_resend_after_the_leader_died_with_its_answer_stands_once(stores: Stores) {
    let mut cluster = stores.start(3);
    let bob = cluster.person("bob");
    bob.register();
    let tail = bob.tail();
    let leader = cluster.leader().node_id;

    let device = DeviceId([7; 16]);
    let mut alice = Raw::connect(cluster.address(leader), device);
    alice.register("alice", "a password of alice");
    alice.resume(vec![]);
    let to = Target::User(alice.lookup("bob"));
    let token = alice.token.clone();
    alice.say(to, 1, &["one", "two", "three"]);
    // Bob has the messages, so they are committed. Alice reads no more answers.
    tail.wait_for(3, Duration::from_secs(10));
    cluster.kill(leader);
    drop(alice);

    let next = cluster.leader().node_id;
    assert_ne!(next, leader);
    let other = cluster.node_ids().into_iter().find(|s| ![leader, next].contains(s)).unwrap();
    let mut alice = Raw::connect(cluster.address(other), device);
    alice.token_login("alice", token);
    let (_, ready) = alice.resume(vec![]);
    assert_eq!(ready.sends, [(0, 3)], "the new server knows how far alice's sends have come");
    alice.say(to, 1, &["one", "two", "three"]);
    let first = committed(&alice.ack(3), 1);
    alice.say(to, 2, &["two", "three", "four"]);
    let second = committed(&alice.ack(4), 4);
    assert_eq!(second.1, first.1 + 3, "the fourth follows the third");

    tail.wait_for(4, Duration::from_secs(10));
    cluster.up(leader);
    cluster.same_state();
    assert_eq!(history(&mut alice, first.0), ["one", "two", "three", "four"]);
    let texts: Vec<_> = tail.end().into_iter().map(|message| message.text).collect();
    assert_eq!(texts, ["one", "two", "three", "four"]);
}

/// The server never guesses what belongs into a gap: it names the number that it expects.
#[test]
#[ignore = "slow: tests/all"]
fn a_gap_in_the_numbers_is_answered_with_the_number_that_is_expected() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader().node_id;
    let mut alice = Raw::connect(cluster.address(leader), DeviceId([9; 16]));
    alice.register("alice", "a password of alice");
    alice.resume(vec![]);
    let me = Target::User(alice.user);
    alice.say(me, 3, &["three"]);
    let expected = alice.until("what is expected", |message| match message {
        Reply::Ack(ack) => ack.expected,
        _ => None,
    });
    assert_eq!(expected, 1);
    alice.say(me, 1, &["one", "two"]);
    alice.say(me, 3, &["three"]);
    let stored_at = committed(&alice.ack(3), 3);
    assert_eq!(history(&mut alice, stored_at.0), ["one", "two", "three"]);
}

/// Conversation and sequence number of a message, according to its acknowledgement.
fn committed(ack: &Ack, number: u64) -> (rustchat_chat::ids::ConversationId, Seq) {
    let run = ack
        .outcomes
        .iter()
        .find(|run| (run.first_number..run.first_number + u64::from(run.count)).contains(&number))
        .unwrap_or_else(|| panic!("number {number} in {ack:?}"));
    match run.outcome {
        Outcome::Committed { conversation, first_seq, .. } => {
            (conversation, first_seq + (number - run.first_number))
        }
        other => panic!("number {number} has no place: {other:?}"),
    }
}

/// All texts of a conversation, read through a quorum.
fn history(raw: &mut Raw, conversation: rustchat_chat::ids::ConversationId) -> Vec<String> {
    let fetch = Fetch {
        request: 5,
        conversation,
        from: Seq(1),
        to: Seq::MAX,
        current: true,
        with_changes: false,
    };
    raw.send(&Request::Fetch(fetch));
    let runs = raw.until("history", |message| match message {
        Reply::History { request: 5, runs, .. } => Some(runs),
        _ => None,
    });
    let bodies = runs.iter().flat_map(|run| &run.bodies);
    bodies.map(|body| String::from_utf8(body.data().to_vec()).unwrap()).collect()
}

/// One device is connected to two servers. The older connection gets `GoAway`, and what it still
/// sends is not stored. Messages without a known outcome are sent again, and stored once.
#[test]
#[ignore = "slow: tests/all"]
fn the_newer_connection_of_a_device_replaces_the_older_on_any_server() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader().node_id;
    let others: Vec<u32> =
        cluster.node_ids().into_iter().filter(|node_id| *node_id != leader).collect();
    let device = DeviceId([3; 16]);
    let mut older = Raw::connect(cluster.address(others[0]), device);
    older.register("alice", "a password of alice");
    older.resume(vec![]);
    let me = Target::User(older.user);
    older.say(me, 1, &["one", "two"]);

    let mut newer = Raw::connect(cluster.address(others[1]), device);
    newer.token_login("alice", older.token.clone());
    let (_, ready) = newer.resume(vec![]);
    let text = older.until("the older connection is told to go", |message| match message {
        Reply::GoAway { text, .. } => Some(text),
        _ => None,
    });
    assert!(text.contains("connected again"), "{text}");
    older.say(me, ready.sends[0].1 + 1, &["from the older one"]);
    assert!(older.try_receive().is_err(), "nothing more is said to it");

    newer.say(me, 1, &["one", "two", "three"]);
    let stored_at = committed(&newer.ack(3), 3);
    assert_eq!(history(&mut newer, stored_at.0), ["one", "two", "three"]);
    cluster.same_state();
}
