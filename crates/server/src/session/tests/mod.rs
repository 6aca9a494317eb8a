//! Sessions against a model: real hub, replica and store, a log that loses and delays commands,
//! connections that break, and clients that check everything they are told.

mod client;
mod guests;
mod hostile;
mod irc;
mod login;
mod presence;
mod reads;
mod rooms_cost;
mod search;
mod visibility;
mod world;

use rustchat_chat::scripts::{seeds, up_to};
use world::World;

#[test]
fn every_client_ends_with_every_message_once_and_every_ack_is_true() {
    seeds(up_to(1_500), |rng| {
        let mut world = World::new(rng);
        for _ in 0..250 {
            world.step();
        }
        world.heal();
        world.check();
    });
}
