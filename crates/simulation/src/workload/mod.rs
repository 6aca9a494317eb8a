//! Everything that users, programs and administrators do.

mod admin;
mod causes;
mod device;
mod files;
mod hooks;
mod irc;
mod user;

pub(crate) use admin::{AdminOp, administer, open_common_room};
pub(crate) use causes::cause_of;
pub(crate) use device::{Device, client_config};
pub(crate) use files::FileOp;
pub(crate) use irc::{IrcOp, read_over_irc};
pub(crate) use user::UserOp;

use crate::chance::{one_in, pick};
use crate::cluster::Cluster;
use crate::machines::Machine;
use crate::model::{Person, Site, Token, room_number};
use crate::plan::Plan;
use crate::world::World;

/// Everybody's password.
pub(crate) const PASSWORD: &str = "correct horse";
/// Each text has one of these, for searches.
pub(crate) const WORDS: [&str; 2] = ["alpha", "bravo"];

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
            for position in 0..1 + usize::from(one_in(3)) {
                let laptop = pick(laptops).unwrap();
                devices.push(Device::new(cluster, person, position, laptop));
            }
        }
    }
    devices
}

/// Starts the clients of a machine, also after it has crashed.
pub(crate) fn start_on(world: &'static World, laptop: &'static Machine) {
    for device in world.devices.iter().filter(|device| device.laptop.ip == laptop.ip) {
        laptop.spawn(device.run(world));
        if device.position == 0 && world.plan.irc_ops.next().is_some() {
            laptop.spawn(irc::run(world, device));
        }
    }
}

/// Somebody's present name, as it is written in this cluster.
fn name_at(world: &World, site: Site, person: Person) -> String {
    let model = world.model.borrow();
    let home = if site == Site::Copy { site } else { person.site() };
    let account = model.at(home).accounts.get(&person);
    let name = account.map_or_else(|| person.to_string(), |account| account.name.clone());
    if home == site { name } else { format!("{name}@{home}") }
}

/// Anybody whom the users of this cluster can name.
fn anybody(world: &World, site: Site) -> Person {
    let people = world.devices.iter().map(|device| device.person);
    pick(people.filter(|person| person.site() == site || world.is_linked.get())).unwrap()
}

fn new_room_name(world: &World, site: Site) -> String {
    let mut model = world.model.borrow_mut();
    let known = pick(model.at(site).rooms().flat_map(|(_, room)| room.names())).cloned();
    match known {
        Some(name) if one_in(5) => name,
        _ => format!("r{}", model.next_number()),
    }
}

fn text(world: &World, site: Site, token: Token) -> String {
    let mut text = format!("{token} {}", pick(WORDS).unwrap());
    if one_in(4) {
        let name = name_at(world, site, anybody(world, site));
        text += &format!(" @{}", if one_in(5) { "all" } else { &name });
    }
    let padding = rand::random_range(0..=world.plan.padding);
    if padding > 0 {
        text += &format!(" {}", "x".repeat(padding));
    }
    text
}

/// Another name for the same room.
fn other_name(world: &World, room: &str) -> String {
    format!("r{}-{}", room_number(room).unwrap_or(0), world.model.borrow_mut().next_number())
}

/// Whether to make a room private or public. The model learns that somebody wanted it public.
fn choose_privacy(world: &World, room: &str) -> bool {
    let is_private = !one_in(4);
    if !is_private {
        world.model.borrow_mut().opened_rooms.extend(room_number(room));
    }
    is_private
}
