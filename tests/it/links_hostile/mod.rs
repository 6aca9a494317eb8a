//! A cluster with a malicious administrator or an intruder. Whatever it sends is contained and
//! counted, and the link to an honest cluster keeps working.

mod asker;
mod peer;

use crate::harness::{ChatProcess, Cluster, Person, PrintedMessage, Raw, wait_until};
use peer::{Act, Peer, refused};
use rustchat_chat::ids::{ClusterId, DeviceId, UserId};
use rustchat_chat::links::{Export, LinkFeatures, MarkedMessage, Marks, Messages};
use rustchat_chat::messages::Body;
use rustchat_wire::link::{Exports, LinkAnswer, LinkReason};
use serde_json::Value;
use std::time::Duration;

const SOON: Duration = Duration::from_secs(20);

/// `west`, which trusts an honest cluster and a malicious one.
struct Clusters {
    west: Cluster,
    /// Runs until this is dropped.
    _east: Cluster,
    rogue: Peer,
    bob: UserId,
    tail: ChatProcess,
    alice: Person,
}

impl Clusters {
    fn new() -> Self {
        let west = Cluster::setup().named("west").start(1);
        let east = Cluster::setup().named("east").start(1);
        west.leader();
        east.leader();
        let rogue = Peer::start("rogue");
        west.trusts(rogue.address, &rogue.key.to_string());
        west.trusts(east.address(1), &east.fingerprint());
        east.trusts(west.address(1), &west.fingerprint());
        let bob = west.person("bob");
        let alice = east.person("alice");
        bob.register();
        alice.register();
        let mut look = Raw::connect(west.address(1), DeviceId([3; 16]));
        look.register("looker", "a password of looker");
        look.resume(vec![]);
        let id = look.lookup("bob");
        let tail = bob.tail();
        Self { west, _east: east, rogue, bob: id, tail, alice }
    }

    /// The link to the malicious cluster, as `west`'s administrator sees it.
    fn seen(&self) -> Value {
        let text = self.west.done(&["link", "list", "--json"]);
        let json: Value = serde_json::from_str(&text).unwrap();
        let links = json["links"].as_array().unwrap();
        links
            .iter()
            .find(|link| link["cluster"] == "rogue")
            .unwrap_or_else(|| panic!("{json}"))
            .clone()
    }

    /// Waits until a counter of this link is at least `least`.
    #[track_caller]
    fn counts(&self, key: &str, least: u64) {
        wait_until(SOON, &format!("{key} is at least {least}"), || {
            (self.seen()[key].as_u64()? >= least).then_some(())
        });
    }

    /// Waits until bob has exactly these lines from mallory, each once and in order.
    #[track_caller]
    fn hears(&self, lines: &[&str]) {
        wait_until(SOON, &format!("bob hears {lines:?}"), || {
            (of(&self.tail.messages(), "mallory@rogue").len() >= lines.len()).then_some(())
        });
        assert_eq!(of(&self.tail.messages(), "mallory@rogue"), lines);
    }

    /// Checks that messages from the honest cluster still arrive.
    #[track_caller]
    fn others_go_on(&self, text: &str) {
        self.alice.send("bob@west", &[text]);
        wait_until(SOON, "the honest cluster's message comes", || {
            of(&self.tail.messages(), "alice@east").contains(&text.to_owned()).then_some(())
        });
    }

    fn stopped(&self) -> bool {
        self.seen()["state"] == "stopped"
    }
}

fn of(messages: &[PrintedMessage], by: &str) -> Vec<String> {
    messages
        .iter()
        .filter(|message| message.from == by)
        .map(|message| message.text.clone())
        .collect()
}

/// Each forged export breaks a rule. The honest ones between them are accepted.
#[test]
#[ignore = "slow: tests/all"]
fn forged_exports_are_rejected_and_the_rest_are_accepted() {
    let clusters = Clusters::new();
    let rogue = &clusters.rogue;
    let bob = clusters.bob;
    let says = |number, text: &str| rogue.says(bob, number, &[text]);
    let device = DeviceId([7; 16]);
    let third = ClusterId([9; 16]);
    let forged = [
        Messages { sender: bob, name: "bob".to_owned(), device, ..says(1, "as one of yours") },
        Messages {
            sender: UserId { cluster: third, number: 1 },
            device,
            ..says(1, "as one of a third cluster")
        },
        Messages { to: UserId { cluster: third, number: 1 }, device, ..says(1, "to a third") },
        Messages { to: UserId { number: 999, ..bob }, device, ..says(1, "to nobody") },
        Messages { name: "Mallory!".to_owned(), device, ..says(1, "a bad name") },
        Messages { name: "Eve!".to_owned(), ..says(50, "renamed to a bad name") },
        Messages {
            sender: rogue.user(2),
            name: "eve".to_owned(),
            ..says(50, "by another's device")
        },
        Messages { origin: third, ..says(50, "of another origin") },
        Messages { bodies: vec![], ..says(50, "") },
        Messages { bodies: vec![Body::text("x".repeat(16 * 1024 + 1))], ..says(50, "") },
        Messages { bodies: vec![Body::text("x"); 513], ..says(50, "") },
        Messages { first_number: 0, ..says(50, "number 0") },
        Messages { first_number: u64::MAX, ..says(50, "number 2^64 - 1") },
    ];
    let marks = [
        Marks {
            reader: bob,
            writer: bob,
            delivered: None,
            read: Some(MarkedMessage { device, number: 1 }),
        },
        Marks {
            reader: rogue.user(77),
            writer: bob,
            delivered: None,
            read: Some(MarkedMessage { device, number: 1 }),
        },
    ];
    rogue.tell(Export::Messages(says(1, "honest 1")));
    let count = forged.len() + marks.len();
    for (number, messages) in (2..).zip(forged) {
        rogue.tell(Export::Messages(messages));
        rogue.tell(Export::Messages(says(number, &format!("honest {number}"))));
    }
    for marks in marks {
        rogue.tell(Export::Marks(marks));
    }
    // Exports that were sent before are not accepted twice.
    rogue.tell(Export::Messages(says(1, "honest 1, once more")));
    rogue.tell(Export::Messages(rogue.says(bob, 14, &["honest 14, once more", "the last"])));
    let honest: Vec<String> = (1..=14).map(|number| format!("honest {number}")).collect();
    let mut honest: Vec<&str> = honest.iter().map(String::as_str).collect();
    honest.push("the last");
    clusters.hears(&honest);
    clusters.counts("turned_down", count as u64);
    assert_eq!(clusters.seen()["turned_down"], count);
    clusters.others_go_on("good day");
    clusters.west.same_state();
}

/// Answers that do not match the request are counted, and nothing in them is accepted.
#[test]
#[ignore = "slow: tests/all"]
fn gaps_replays_and_nonsense_import_nothing() {
    let clusters = Clusters::new();
    let rogue = &clusters.rogue;
    let bob = clusters.bob;
    let one = Export::Messages(rogue.says(bob, 1, &["first"]));
    rogue.tell(one.clone());
    clusters.hears(&["first"]);
    let exports = |first, generation, items: Vec<Export>, last| {
        LinkAnswer::Exports(Exports { generation, first, before: [0; 32], items, last })
    };
    let wrong = [
        exports(1, 1, vec![one.clone()], 9),
        exports(3, 1, vec![one.clone()], 9),
        exports(2, 7, vec![one.clone()], 9),
        exports(2, 1, vec![one; 3], 2),
        exports(u64::MAX, 1, vec![], u64::MAX),
        LinkAnswer::Hello { version: 1, features: LinkFeatures::empty() },
        refused(LinkReason::Unknown),
    ];
    for (count, answer) in (1..).zip(wrong) {
        rogue.act(Act::Answer(answer));
        clusters.counts("broken", count);
        rogue.act(Act::Honest);
    }
    clusters.others_go_on("good day");
    rogue.tell(Export::Messages(rogue.says(bob, 2, &["second"])));
    clusters.hears(&["first", "second"]);
}

/// Answers that are garbage, too large or never complete, from four clusters at once. The honest
/// cluster among them shows that no link waits for another.
#[test]
#[ignore = "slow: tests/all"]
fn garbage_floods_and_tarpits_cost_a_connection_and_no_memory() {
    let clusters = Clusters::new();
    let rogue = &clusters.rogue;
    let bob = clusters.bob;
    rogue.tell(Export::Messages(rogue.says(bob, 1, &["first"])));
    clusters.hears(&["first"]);
    let tarpits = [Act::Length(u32::MAX), Act::Length(1 << 20), Act::Drip, Act::Silence];
    let tarpits: Vec<Peer> = (1..)
        .zip(tarpits)
        .map(|(number, act)| {
            let peer = Peer::start(&format!("tarpit-{number}"));
            peer.act(act);
            clusters.west.trusts(peer.address, &peer.key.to_string());
            peer
        })
        .collect();
    wait_until(SOON, "all are asked", || {
        tarpits.iter().all(|peer| peer.asked().1 > 0).then_some(())
    });
    let before = resident(&clusters.west);
    let many = [0x12, 0xff, 0xff, 0x3f].into_iter().chain([0x22, 0x00].repeat(400_000)).collect();
    let garbage = [vec![0xff; 1000], Vec::new(), vec![0x12; 900_000], many];
    for (count, bytes) in (1..).zip(garbage) {
        rogue.act(Act::Bytes(bytes));
        clusters.counts("broken", count);
        rogue.act(Act::Honest);
        clusters.others_go_on(&format!("good day {count}"));
    }
    wait_until(SOON, "the lines are given up and tried again", || {
        tarpits.iter().all(|peer| peer.asked().1 > 1).then_some(())
    });
    let grown = resident(&clusters.west).saturating_sub(before);
    assert!(grown < 64 << 20, "{grown} bytes more");
    rogue.tell(Export::Messages(rogue.says(bob, 2, &["second"])));
    clusters.hears(&["first", "second"]);
}

fn resident(cluster: &Cluster) -> u64 {
    cluster.status()[0].json["resident_bytes"].as_u64().unwrap_or_else(|| panic!("memory"))
}

/// A changed history stops only this link, until the administrator resumes it.
#[test]
#[ignore = "slow: tests/all"]
fn a_history_that_was_rewritten_stops_this_link_alone() {
    let clusters = Clusters::new();
    let rogue = &clusters.rogue;
    let bob = clusters.bob;
    rogue.tell(Export::Messages(rogue.says(bob, 1, &["first"])));
    rogue.tell(Export::Messages(rogue.says(bob, 2, &["second"])));
    clusters.hears(&["first", "second"]);
    rogue.rewrite(2, Export::Messages(rogue.says(bob, 2, &["something else"])));
    rogue.tell(Export::Messages(rogue.says(bob, 3, &["third"])));
    wait_until(SOON, "the link is stopped", || clusters.stopped().then_some(()));
    let why = clusters.seen()["why"].as_str().unwrap_or_default().to_owned();
    assert!(why.contains("history"), "{why}");
    clusters.others_go_on("good day");
    clusters.hears(&["first", "second"]);
    clusters.west.done(&["link", "resume", "rogue"]);
    // The link starts from the beginning. Messages that are already here stay unchanged.
    clusters.hears(&["first", "second", "third"]);
    assert!(!clusters.stopped());
}

/// A cluster with fewer exports than were already read has lost some, or hides them.
#[test]
#[ignore = "slow: tests/all"]
fn a_cluster_that_was_rolled_back_is_stopped() {
    let clusters = Clusters::new();
    let rogue = &clusters.rogue;
    let bob = clusters.bob;
    rogue.tell(Export::Messages(rogue.says(bob, 1, &["first"])));
    clusters.hears(&["first"]);
    rogue.act(Act::Answer(refused(LinkReason::RolledBack)));
    wait_until(SOON, "the link is stopped", || clusters.stopped().then_some(()));
    clusters.others_go_on("good day");
}

/// After a recovery, a cluster restarts the numbering of its exports. They are read from the start,
/// and no message arrives twice.
#[test]
#[ignore = "slow: tests/all"]
fn a_later_generation_is_read_from_its_beginning_and_nothing_comes_twice() {
    let clusters = Clusters::new();
    let rogue = &clusters.rogue;
    let bob = clusters.bob;
    rogue.tell(Export::Messages(rogue.says(bob, 1, &["first", "second"])));
    clusters.hears(&["first", "second"]);
    rogue.generation(2);
    rogue.tell(Export::Messages(rogue.says(bob, 3, &["third"])));
    clusters.hears(&["first", "second", "third"]);
    // A return to an earlier generation is not accepted.
    rogue.generation(1);
    rogue.tell(Export::Messages(rogue.says(bob, 4, &["fourth"])));
    clusters.counts("broken", 1);
    clusters.others_go_on("good day");
    clusters.hears(&["first", "second", "third"]);
}
