//! Everything that users, programs and administrators do.

mod admin;
mod alerts;
mod arguments;
mod device;
mod files;
mod hooks;
mod irc;
pub(crate) mod password_links;
mod push;
pub(crate) mod second_factor;
mod user;

pub(crate) use admin::{administer, open_common_room};
pub(crate) use arguments::WORDS;
pub(crate) use device::client_config;
pub(crate) use irc::read_over_irc;
pub(crate) use user::pipe_log;

use crate::chance::{scoped, stream};
use crate::cluster::Cluster;
use crate::device::Device;
use crate::machines::Machine;
use crate::model::Person;
use crate::plan::Plan;
use crate::world::World;
use rand::seq::IndexedRandom;

/// One or two devices for each person.
pub(crate) fn devices(
    plan: &Plan,
    clusters: &[&'static Cluster],
    laptops: &[&'static Machine],
) -> Vec<&'static Device> {
    let mut devices = Vec::new();
    for (cluster, planned) in clusters.iter().zip(&plan.clusters) {
        for number in 1..=planned.people {
            let person = Person::new(cluster.site, number);
            let choices = stream(&format!("{person} devices"));
            for position in 0..1 + usize::from(choices.one_in("second", 3)) {
                let laptop = laptops.choose(&mut choices.named(position).rng()).unwrap();
                devices.push(Device::new(cluster, person, position, laptop));
            }
        }
    }
    devices
}

/// Starts the clients of a machine, also after it has crashed.
pub(crate) fn start_on(world: &'static World, laptop: &'static Machine) {
    for device in world.devices.iter().filter(|device| device.laptop.ip == laptop.ip) {
        laptop.spawn(scoped(&format!("{} client", device.label()), device.run(world)));
        if device.position == 0 && !world.plan.irc_ops.weights().is_empty() {
            laptop.spawn(scoped(&format!("{} irc", device.label()), irc::run(world, device)));
        }
    }
}
