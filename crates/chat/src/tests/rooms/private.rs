//! A room is private in the same way, however it became so.

use super::{ADMIN, World, register};
use crate::command::{Command, RoomSetting};
use crate::feature::Feature;
use crate::ids::ConversationId;
use crate::limits;
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole::{self, Member};
use crate::scripts::user;

const ALICE: u64 = 1;
const BOB: u64 = 2;
const CAROL: u64 = 3;
const HR: ConversationId = ConversationId(1);

/// Whether a user who is added now can read the message that was just written.
fn newcomer_reads(world: &mut World, room: ConversationId, number: u64) -> bool {
    assert_eq!(world.say(ALICE, room, "hello"), Ok(()));
    let seq = world.state.last_seq(room).unwrap();
    assert_eq!(world.role(ADMIN, room, number, Member), Ok(()));
    world.member(room, number).visible_from <= seq
}

fn name(name: &str) -> RoomSetting {
    RoomSetting::Name(name.to_owned())
}

#[test]
fn the_history_is_shared_only_while_a_room_is_public() {
    let mut world = World::new();
    assert_eq!(world.create(ALICE, "hr", false), Ok(()));
    assert_eq!(world.set(ALICE, HR, RoomSetting::Switch(Switch::Private, true)), Ok(()));
    assert!(!newcomer_reads(&mut world, HR, BOB));
    assert_eq!(world.set(ALICE, HR, RoomSetting::Switch(Switch::SharedHistory, true)), Ok(()));
    assert_eq!(world.say(ALICE, HR, "for those whom we invite"), Ok(()));
    let secret = world.state.last_seq(HR).unwrap();
    assert_eq!(world.set(ALICE, HR, RoomSetting::Switch(Switch::Private, false)), Ok(()));
    assert!(newcomer_reads(&mut world, HR, CAROL));
    assert!(world.member(HR, CAROL).visible_from > secret);
}

#[test]
fn a_private_room_is_never_a_default_room() {
    let mut world = World::new();
    assert_eq!(world.create(ALICE, "hr", false), Ok(()));
    for setting in [
        RoomSetting::Switch(Switch::Default, true),
        RoomSetting::Switch(Switch::Private, true),
        RoomSetting::Switch(Switch::Default, true),
    ] {
        assert_eq!(world.set(ADMIN, HR, setting), Ok(()));
    }
    world.apply(&register("stranger", 6));
    assert_eq!(world.state.room(HR).unwrap().role(user(6)), RoomRole::None);
}

#[test]
fn the_upgrade_closes_rooms_that_an_earlier_format_left_open() {
    let mut world = World::of_format(Feature::Shards.since());
    let [later, default, shared] = [1, 2, 3].map(ConversationId);
    for (name, private) in [("later", false), ("default", true), ("shared", true)] {
        assert_eq!(world.create(ALICE, name, private), Ok(()));
    }
    assert_eq!(world.set(ALICE, later, RoomSetting::Switch(Switch::Private, true)), Ok(()));
    assert_eq!(world.set(ADMIN, default, RoomSetting::Switch(Switch::Default, true)), Ok(()));
    assert_eq!(world.set(ALICE, shared, RoomSetting::Switch(Switch::SharedHistory, true)), Ok(()));
    assert_eq!(world.set(ALICE, shared, name("renamed")), Ok(()));
    world.apply(&register("early", 6));
    assert!(newcomer_reads(&mut world, later, BOB), "older servers apply the same log");
    assert_eq!(world.member(default, 6).role, Member);
    let row = &world.state.room(shared).unwrap().row;
    assert!(row.creator.is_none() && row.former_names.is_empty());

    world.apply(&Command::SetFormat(Feature::StrictRooms.since()));
    world.apply(&register("late", 7));
    assert!(!newcomer_reads(&mut world, later, CAROL));
    assert_eq!(world.state.room(default).unwrap().role(user(7)), RoomRole::None);
    assert!(newcomer_reads(&mut world, shared, CAROL), "its owner has asked for that");
}

#[test]
fn the_former_name_of_a_private_room_passes_only_to_another_private_room_of_its_members() {
    let mut world = World::new();
    let taken = Err(Refusal::RoomNameTaken);
    let lunch = ConversationId(2);
    assert_eq!(world.create(ALICE, "hr", false), Ok(()));
    assert_eq!(world.create(BOB, "lunch", false), Ok(()));
    for setting in [name("people"), RoomSetting::Switch(Switch::Private, true), name("staff")] {
        assert_eq!(world.set(ALICE, HR, setting), Ok(()));
    }
    for former in ["hr", "people"] {
        assert_eq!(world.create(ALICE, former, false), taken);
        assert_eq!(world.create(BOB, former, true), taken);
        assert_eq!(world.set(BOB, lunch, name(former)), taken);
    }
    assert_eq!(world.set(ALICE, HR, name("people")), Ok(()), "the room itself may return");
    assert_eq!(world.create(ALICE, "hr", true), Ok(()));
    assert_eq!(world.set(BOB, lunch, name("dinner")), Ok(()));
    assert_eq!(world.create(CAROL, "lunch", false), Ok(()), "a public room's name is free");
    for number in 0..2 * limits::FORMER_NAMES {
        assert_eq!(world.set(ALICE, HR, name(&format!("hr{number}"))), Ok(()));
    }
    assert_eq!(world.state.room(HR).unwrap().row.former_names.len(), limits::FORMER_NAMES);
}
