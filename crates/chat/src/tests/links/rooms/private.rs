//! A shared room that is made private is private in the other clusters, too.

use super::{pair, sharing};
use crate::command::{RoomAction, RoomSetting};
use crate::ids::ConversationId;
use crate::limits;
use crate::name::RoomName;
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole::{Invited, Member};
use crate::rows::{Room, Write};
use crate::tests::links::Cluster;

fn set(owner: &mut Cluster, setting: RoomSetting) {
    let version = owner.room().row.version;
    assert_eq!(owner.order(1, RoomAction::Set { setting, version }), Ok(()));
}

#[test]
fn only_those_who_have_joined_stay_and_later_guests_read_nothing_earlier() {
    let (mut west, mut east) = pair();
    let member = east.user(1);
    let other = east.user(2);
    set(&mut west, RoomSetting::Switch(Switch::Private, true));
    west.say(1, &["secret".to_owned()]);
    east.pull_all(&west);
    assert_eq!(east.room().role(member), Member);
    assert_eq!(east.set_role(2, other, Member), Err(Refusal::NoSuchConversation));
    let secret = east.room().row.last_seq;
    assert_eq!(west.set_role(1, other, Invited), Ok(()));
    east.pull_all(&west);
    assert_eq!(east.set_role(2, other, Member), Ok(()));
    assert!(east.room().member(other).unwrap().visible_from > secret);
}

#[test]
fn a_join_that_the_owner_has_not_seen_ends_before_the_first_private_message() {
    let (mut west, mut east) = pair();
    set(&mut west, RoomSetting::Switch(Switch::Private, true));
    west.say(1, &["secret".to_owned()]);
    assert_eq!(east.set_role(2, east.user(2), Member), Ok(()));
    east.pull_all(&west);
    assert_eq!(east.room().present().as_slice(), [east.user(1)]);
}

#[test]
fn a_cluster_without_members_gets_nothing_more() {
    let mut world = sharing(2);
    world.settle();
    let mut east = world.clusters.pop().unwrap();
    let mut west = world.clusters.pop().unwrap();
    set(&mut west, RoomSetting::Switch(Switch::Private, true));
    west.say(1, &["secret".to_owned()]);
    east.pull_all(&west);
    assert_eq!((east.texts().len(), &east.room().row.name), (0, &None));
}

#[test]
fn opening_a_room_reveals_nothing_earlier_in_its_copy() {
    let (mut west, mut east) = pair();
    set(&mut west, RoomSetting::Switch(Switch::Private, true));
    set(&mut west, RoomSetting::Switch(Switch::SharedHistory, true));
    west.say(1, &["secret".to_owned()]);
    east.pull_all(&west);
    let secret = east.room().row.last_seq;
    set(&mut west, RoomSetting::Switch(Switch::Private, false));
    east.pull_all(&west);
    assert_eq!(east.room().row.shared_from, Some(secret + 1));
}

#[test]
fn the_rooms_of_one_user_take_only_a_part_of_a_link() {
    let (mut west, east) = pair();
    let shared = Room::clone(&west.room().row);
    for number in 1..limits::USER_LINK_ROOMS as u64 {
        let name = RoomName::exact(&format!("r{number}")).ok();
        let id = ConversationId(100 + number);
        west.state.load(Write::Room(Room { id, name, ..shared.clone() }));
    }
    let link = west.state.link(east.id).unwrap();
    let check = |creator| {
        let room = crate::rooms::RoomState::new(Room { creator, ..Room::default() });
        west.state.check_sharing(&room, link)
    };
    assert_eq!(check(Some(west.user(1))), Err(Refusal::RoomFull));
    assert_eq!(check(Some(west.user(2))), Ok(()));
}
