//! Tests the session over links of varying quality.

use super::for_seeds;
use super::sim::{Faults, Sim};
use crate::ClientEvent;
use rand::Rng;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::scripts::up_to;
use rustchat_chat::write::RoomRole;

/// Two users write for a while; then everything must arrive.
fn talk(seed: u64, faults: Faults, unreliable: bool) -> Sim {
    let mut sim = Sim::new(seed, faults);
    sim.cluster.unreliable = unreliable;
    for _ in 0..600 {
        if sim.rng.random_bool(0.08) {
            let to = target(&mut sim);
            let count = sim.rng.random_range(1..12);
            sim.say(to, count);
        }
        if sim.rng.random_bool(0.05) {
            let count = sim.rng.random_range(1..5);
            sim.cluster.bob_says(count);
        }
        sim.step();
    }
    let lived = sim.times_live();
    if faults.cut == 0.0 && faults.crash == 0.0 {
        sim.calm();
        assert!(sim.times_live() <= lived + 1, "no new connection is needed");
    }
    sim.heal();
    sim.check();
    sim
}

fn target(sim: &mut Sim) -> Target {
    let nobody = UserId { number: 99, ..sim.cluster.bob };
    match sim.rng.random_range(0..10) {
        0 => Target::User(nobody),
        1 => Target::Conversation(ConversationId(77)),
        2 => Target::User(sim.cluster.alice),
        3 => match sim.cluster.state.direct(sim.cluster.alice, sim.cluster.bob) {
            Some(id) => Target::Conversation(id),
            None => Target::User(sim.cluster.bob),
        },
        _ => Target::User(sim.cluster.bob),
    }
}

#[test]
fn a_reliable_link_needs_no_retries() {
    for_seeds(200, |seed| {
        let sim = talk(seed, Faults::default(), false);
        assert_eq!(sim.cluster.fetches, 0, "pushes and outcomes are enough");
        assert_eq!(sim.times_live(), 2, "once, and once after the cut at the end");
    });
}

#[test]
fn each_message_once_and_in_order_over_connections_that_break() {
    for_seeds(up_to(1000), |seed| {
        let faults = Faults { cut: 0.02, ..Faults::default() };
        let sim = talk(seed, faults, seed % 2 == 0);
        // The first own messages of a conversation may look like a gap if a cut lost their outcome.
        assert!(sim.cluster.fetches <= 12, "a server knows what the client has");
    });
}

#[test]
fn lost_frames_are_recovered_without_reconnecting() {
    for_seeds(500, |seed| {
        let faults = Faults { lose: 0.03, repeat: 0.03, reorder: 0.1, ..Faults::default() };
        talk(seed, faults, seed % 2 == 0);
    });
}

#[test]
fn each_message_once_and_in_order_over_a_link_that_loses_repeats_and_reorders() {
    for_seeds(up_to(1000), |seed| {
        let faults = Faults { lose: 0.05, repeat: 0.05, reorder: 0.1, cut: 0.005, crash: 0.0 };
        talk(seed, faults, seed % 2 == 0);
    });
}

#[test]
fn each_message_once_and_in_order_over_processes_that_die() {
    for_seeds(up_to(1000), |seed| {
        let faults = Faults { lose: 0.01, repeat: 0.02, reorder: 0.02, cut: 0.01, crash: 0.01 };
        talk(seed, faults, seed % 2 == 0);
    });
}

#[test]
fn a_device_shows_each_message_once_whatever_the_others_read_while_it_was_off() {
    for_seeds(500, |seed| {
        let faults = Faults { lose: 0.01, cut: 0.01, crash: 0.02, ..Faults::default() };
        let mut sim = Sim::with_own_position(seed, faults);
        for _ in 0..400 {
            if sim.rng.random_bool(0.05) {
                let bob = Target::User(sim.cluster.bob);
                sim.say(bob, 2);
            }
            if sim.rng.random_bool(0.1) {
                sim.cluster.bob_says(3);
            }
            if sim.rng.random_bool(0.1) {
                sim.cluster.alice_reads_elsewhere();
            }
            sim.step();
        }
        sim.heal();
        sim.check();
    });
}

/// Alice comes and goes, also while she has no connection.
#[test]
fn a_room_is_heard_from_joining_to_leaving_over_connections_that_break() {
    for_seeds(500, |seed| {
        let mut sim = Sim::new(seed, Faults { cut: 0.02, ..Faults::default() });
        sim.cluster.open_room(seed % 2 == 0);
        for _ in 0..600 {
            if sim.rng.random_bool(0.03) {
                let joins = sim.rng.random_bool(0.6);
                let role = if joins { RoomRole::Member } else { RoomRole::None };
                sim.cluster.set_alice_role(role);
            }
            if sim.rng.random_bool(0.05) {
                let count = sim.rng.random_range(1..5);
                sim.cluster.bob_says_in_room(count);
            }
            if sim.rng.random_bool(0.03) {
                let room = Target::Conversation(sim.cluster.room);
                sim.say(room, 2);
            }
            sim.step();
        }
        sim.heal();
        sim.check_room();
    });
}

#[test]
fn own_messages_are_queued_then_committed_then_there() {
    let mut sim = Sim::new(1, Faults::default());
    let bob = Target::User(sim.cluster.bob);
    sim.say(bob, 3);
    sim.heal();
    let order: Vec<_> = sim
        .events
        .iter()
        .filter_map(|event| match event {
            ClientEvent::Queued(_) => Some("queued"),
            ClientEvent::Committed { .. } => Some("committed"),
            ClientEvent::Messages(_) => Some("there"),
            _ => None,
        })
        .collect();
    assert_eq!(order, ["queued", "queued", "queued", "committed", "there"]);
}

#[test]
fn more_refusals_than_the_cluster_remembers_are_all_told() {
    let mut sim = Sim::new(1, Faults::default());
    let nobody = Target::User(UserId { number: 99, ..sim.cluster.bob });
    sim.say(nobody, 300);
    let bob = Target::User(sim.cluster.bob);
    sim.say(bob, 1);
    sim.heal();
    sim.check();
    let refused = |e: &&ClientEvent| matches!(e, ClientEvent::Refused { .. });
    assert_eq!(sim.events.iter().filter(refused).count(), 300);
}
