//! The server sends a session unread messages but not the history, and markers. A client
//! that stops reading is not disconnected.

use crate::harness::{
    Cluster, NodeStatus, PrintedMessage, Raw, Stores, over_every_store, texts, watch,
};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, DeviceId, Seq};
use rustchat_wire::message::{ConversationInfo, Cursor, MarkEntry, Reply, Request};
use std::time::{Duration, Instant};

over_every_store! {
    #[ignore = "slow: tests/all"]
    at_login_the_unread_messages_come_and_not_the_history,
}

/// Two users with raw connections to two servers, alice first.
fn pair(cluster: &Cluster) -> (Raw, Raw) {
    let leader = cluster.leader().node_id;
    let mut others = cluster.node_ids().into_iter().filter(|node_id| *node_id != leader);
    let mut person = |name: &str, byte: u8| {
        let node_id = others.next().unwrap();
        let mut raw = Raw::connect(cluster.address(node_id), DeviceId([byte; 16]));
        raw.register(name, "a long password");
        raw
    };
    (person("alice", 1), person("bob", 2))
}

fn infos(before: &[Reply]) -> Vec<ConversationInfo> {
    let all = before.iter().filter_map(|message| match message {
        Reply::Conversations(list) => Some(list.clone()),
        _ => None,
    });
    all.flatten().collect()
}

/// All sequence numbers that are pushed until `last` arrives.
fn pushed(raw: &mut Raw, before: Vec<Reply>, last: Seq) -> Vec<Seq> {
    let mut seqs = Vec::new();
    let mut note = |message: &Reply| {
        if let Reply::Push { runs, .. } = message {
            runs.iter().for_each(|run| seqs.extend(run.first_seq.through(run.last_seq())));
        }
        seqs.contains(&last)
    };
    if !before.iter().any(&mut note) {
        raw.until("the last unread message", |message| note(&message).then_some(()));
    }
    seqs
}

fn at_login_the_unread_messages_come_and_not_the_history(stores: Stores) {
    let mut cluster = stores.start(3);
    let (mut alice, mut bob) = pair(&cluster);
    alice.resume(vec![]);
    bob.resume(vec![]);
    let to_bob = Target::User(alice.lookup("bob"));
    let texts: Vec<String> = (1..=300).map(|n| format!("message {n}")).collect();
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    alice.say(to_bob, 1, &texts);
    alice.ack(300);
    let conversation = last_push(&mut bob, Seq(300));
    let marks = vec![MarkEntry { conversation, user: None, delivered: Seq(300), read: Seq(290) }];
    bob.send(&Request::Mark(marks));
    // Alice sees bob's marker through another server.
    let seen = alice.until("bob's marks", |message| match message {
        Reply::Marked(marks) => {
            marks.into_iter().find(|m| m.user == Some(bob.user) && m.read == Seq(290))
        }
        _ => None,
    });
    assert_eq!(seen.delivered, Seq(300));

    // Bob's device connects again after all servers were restarted.
    let token = bob.token.clone();
    drop(bob);
    cluster.same_state();
    cluster.kill_all();
    cluster.start_all();
    let leader = cluster.leader().node_id;
    let mut again = Raw::connect(cluster.address(leader), DeviceId([2; 16]));
    again.token_login("bob", token);
    let (before, _) = again.resume(vec![]);
    let info = infos(&before).into_iter().find(|info| info.id == conversation).unwrap();
    let own = info.members.iter().find(|member| member.name == "bob").unwrap();
    assert_eq!((info.last_seq, own.read, own.delivered), (Seq(300), Seq(290), Seq(300)));
    assert_eq!(pushed(&mut again, before, Seq(300)), (291..=300).map(Seq).collect::<Vec<_>>());
}

/// Reads until the push that ends with `seq`, and returns its conversation.
fn last_push(raw: &mut Raw, seq: Seq) -> ConversationId {
    raw.until("the last message", |message| match message {
        Reply::Push { runs, .. } => {
            let run = runs.last()?;
            (run.last_seq() >= seq).then_some(run.conversation)
        }
        _ => None,
    })
}

/// A client that stops reading stays connected, delays nobody, and gets everything once it reads
/// again.
#[test]
#[ignore = "slow: tests/all"]
fn a_reader_that_stops_reading_stays_and_catches_up() {
    let cluster = Cluster::start(3);
    let (mut alice, mut bob) = pair(&cluster);
    alice.resume(vec![]);
    bob.resume(vec![]);
    let to_bob = Target::User(alice.lookup("bob"));
    let text = "y".repeat(4000);
    let start = Instant::now();
    let mut number = 1;
    // Far more than all buffers on the way can hold.
    while number <= 8000 {
        alice.say(to_bob, number, &vec![text.as_str(); 50]);
        number += 50;
        alice.ack(number - 1);
    }
    let session = |cluster: &Cluster| {
        let all = cluster.node_ids().into_iter().filter_map(|node_id| cluster.status_of(node_id));
        all.map(|status| status.sessions).sum::<u32>()
    };
    let rest = Duration::from_secs(31).saturating_sub(start.elapsed());
    watch(rest, "the one who does not read stays connected", || match session(&cluster) {
        2 => Ok(()),
        n => Err(format!("{n} sessions")),
    });
    let mut next = Seq::FIRST;
    bob.until("everything", |message| {
        if let Reply::Push { runs, .. } = message {
            for run in runs {
                assert_eq!(run.first_seq, next, "in order, without a gap");
                next = run.last_seq() + 1;
            }
        }
        (next == Seq(number)).then_some(())
    });
}

/// Maximum memory for each client that does not read, in bytes.
const READER: u64 = 1024 * 1024;
/// Number of these clients.
const READERS: u8 = 30;
/// Bytes sent to them: more than the maximum for all of them together, and for each far more than
/// all buffers on the way can hold.
const FLOOD: usize = 40 * 1024 * 1024;

/// Messages per frame.
const RUN: u64 = 16;

/// Resident memory of two servers, in bytes.
fn resident(cluster: &Cluster, node_ids: [u32; 2]) -> [u64; 2] {
    let all = cluster.status();
    let bytes = |node: &NodeStatus| node.json["resident_bytes"].as_u64();
    node_ids.map(|node_id| {
        all.iter().find(|node| node.node_id == node_id).and_then(bytes).expect("a size")
    })
}

/// Clients that stop reading cost their server at most 1 MiB each, on top of what the messages cost
/// a server without clients.
#[test]
#[ignore = "slow: tests/all"]
fn readers_that_stop_reading_cost_little_memory() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader().node_id;
    let others: Vec<u32> =
        cluster.node_ids().into_iter().filter(|node_id| *node_id != leader).collect();
    let with = others[0];
    let without = others[1];
    let mut alice = Raw::connect(cluster.address(leader), DeviceId([100; 16]));
    alice.register("alice", "a long password");
    alice.resume(vec![]);
    let mut flood = Flood { text: "z".repeat(15_000), number: 1, to: None };

    // The baseline: both servers have stored the same amount, and nobody reads.
    let mut bob = Raw::connect(cluster.address(with), DeviceId([READERS; 16]));
    bob.register("bob", "a long password");
    flood.to = Some(Target::User(alice.lookup("bob")));
    flood.send(&mut alice, FLOOD / 2);
    drop(bob);
    cluster.same_state();
    let before = resident(&cluster, [with, without]);

    let readers: Vec<Raw> = (0..READERS)
        .map(|n| {
            let mut raw = Raw::connect(cluster.address(with), DeviceId([n; 16]));
            raw.login("bob", "a long password");
            raw.send(&Request::Resume { cursor: Cursor::default(), have: vec![] });
            raw
        })
        .collect();
    flood.send(&mut alice, FLOOD);
    cluster.same_state();
    let after = resident(&cluster, [with, without]);
    let grown = |at: usize| after[at].saturating_sub(before[at]);
    let cost = grown(0).saturating_sub(grown(1));
    let allowed = u64::from(READERS) * READER;
    assert!(cost <= allowed, "{cost} bytes for {READERS} readers; {before:?} then, {after:?} now");
    drop(readers);
}

/// Sends long messages to one user.
struct Flood {
    text: String,
    number: u64,
    to: Option<Target>,
}

impl Flood {
    /// Sends this many bytes, and waits until all messages are acknowledged.
    fn send(&mut self, from: &mut Raw, bytes: usize) {
        for _ in 0..bytes / self.text.len() / RUN as usize {
            from.say(self.to.unwrap(), self.number, &[self.text.as_str(); RUN as usize]);
            self.number += RUN;
            from.ack(self.number - 1);
        }
    }
}

/// `--tail --all` continues where this device stopped, whatever the user's other devices have read.
#[test]
#[ignore = "slow: tests/all"]
fn a_device_prints_what_another_one_has_read_meanwhile() {
    let cluster = Cluster::start(3);
    let phone = cluster.person("alice");
    let bob = cluster.person("bob");
    let desk = cluster.person("alice").elsewhere("desk");
    phone.register();
    bob.register();
    let print = |count: &str| {
        let output = phone.run(&["--tail", "--all", "--json", "--count", count], &[]);
        let (out, err) = texts(&output);
        assert!(output.status.success(), "{out}{err}");
        out.lines().map(|line| PrintedMessage::read(line).text).collect::<Vec<_>>()
    };
    bob.send("alice", &["zero"]);
    assert_eq!(print("1"), ["zero"]);
    let tail = desk.tail();
    bob.send("alice", &["one", "two", "three"]);
    tail.wait_for(3, Duration::from_secs(10));
    tail.end();
    assert_eq!(print("3"), ["one", "two", "three"]);
    bob.send("alice", &["four"]);
    assert_eq!(print("1"), ["four"]);
}

/// A session handles frames and deliveries in batches, and loses none between two batches.
#[test]
#[ignore = "slow: tests/all"]
fn every_frame_of_a_burst_is_answered() {
    let cluster = Cluster::start(1);
    let mut alice = Raw::connect(cluster.address(cluster.leader().node_id), DeviceId([1; 16]));
    alice.register("alice", "a long password");
    alice.resume(vec![]);
    alice.send_together((1..=100).map(Request::Ping));
    for sent in 1..=100 {
        let answered = alice.until("a pong", |message| match message {
            Reply::Pong(token) => Some(token),
            _ => None,
        });
        assert_eq!(answered, sent);
    }
}
