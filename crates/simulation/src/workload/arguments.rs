//! The names, texts and settings that operations use.

use crate::chance::{in_range, one_in, pick};
use crate::model::{Person, Site, Token, room_number};
use crate::world::World;

/// Everybody's password.
pub(crate) const PASSWORD: &str = "correct horse";

/// Each text has one of these, for searches.
pub(crate) const WORDS: [&str; 2] = ["alpha", "bravo"];

/// The name of each cluster's team.
pub(super) const TEAM: &str = "oncall";

/// Somebody's present name, as it is written in this cluster.
pub(super) fn name_at(world: &World, site: Site, person: Person) -> String {
    let model = world.model.borrow();
    let home = if site == Site::Copy { site } else { person.site() };
    let account = model.at(home).accounts.get(&person);
    let name = account.map_or_else(|| person.to_string(), |account| account.name.clone());
    if home == site { name } else { format!("{name}@{home}") }
}

/// Anybody whom the users of this cluster can name.
pub(super) fn anybody(world: &World, site: Site) -> Person {
    let people = world.devices.iter().map(|device| device.person);
    pick(people.filter(|person| person.site() == site || world.is_linked.get())).unwrap()
}

/// The names of one or two people of this cluster.
pub(super) fn some_names(world: &World, site: Site) -> Vec<String> {
    let people = world.devices.iter().map(|it| it.person).filter(|it| it.site() == site);
    let mut chosen = Vec::from_iter((0..in_range(1..3)).filter_map(|_| pick(people.clone())));
    chosen.dedup();
    chosen.into_iter().map(|person| name_at(world, site, person)).collect()
}

pub(super) fn new_room_name(world: &World, site: Site) -> String {
    let mut model = world.model.borrow_mut();
    let used_name = pick(model.at(site).rooms().flat_map(|(_, room)| room.names())).cloned();
    match used_name {
        Some(name) if one_in(5) => name,
        _ => format!("r{}", model.next_number()),
    }
}

pub(super) fn text(world: &World, site: Site, token: Token) -> String {
    let mut text = format!("{token} {}", pick(WORDS).unwrap());
    if one_in(4) {
        let name = name_at(world, site, anybody(world, site));
        text += &format!(" @{}", if one_in(5) { "all" } else { &name });
    }
    let padding = in_range(0..=world.plan.padding);
    if padding > 0 {
        text += &format!(" {}", "x".repeat(padding));
    }
    text
}

/// Another name for the same room.
pub(super) fn other_name(world: &World, room: &str) -> String {
    format!("r{}-{}", room_number(room).unwrap_or(0), world.model.borrow_mut().next_number())
}

/// Whether to make a room private or public. The model learns that somebody wanted it public.
pub(super) fn choose_privacy(world: &World, room: &str) -> bool {
    let is_private = !one_in(4);
    if !is_private {
        world.model.borrow_mut().opened_rooms.extend(room_number(room));
    }
    is_private
}
