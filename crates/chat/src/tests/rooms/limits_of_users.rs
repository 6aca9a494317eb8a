//! No user can use up the rooms or the rows of members that all users share.

use super::{ADMIN, World};
use crate::command::{Command, RoomAction};
use crate::event::Event;
use crate::feature::Feature;
use crate::ids::ConversationId;
use crate::limits;
use crate::name::{RoomName, UserName};
use crate::refusal::Refusal;
use crate::rooms::checks::Obstacle;
use crate::rows::{Room, RoomMember, RoomRole, User, Write};
use crate::scripts::user;
use crate::tests::loaded;

const ALICE: u64 = 1;
const BOB: u64 = 2;

/// Like [`World::change`], without the checks that visit all rooms.
fn change(
    world: &mut World,
    by: u64,
    room: ConversationId,
    action: RoomAction,
) -> Result<(), Refusal> {
    let order = world.order(by, room, action);
    let result = |event: &Event| match event {
        Event::Changed { result, .. } => Some(*result),
        _ => None,
    };
    world.state.apply(0, &[order]).events.iter().find_map(result).unwrap_or(Ok(()))
}

fn create(world: &mut World, by: u64, name: &str) -> Result<ConversationId, Refusal> {
    let action = RoomAction::Create { name: name.to_owned(), topic: String::new(), private: false };
    change(world, by, ConversationId::default(), action)?;
    Ok(world.state.room_named(&RoomName::exact(name).unwrap()).unwrap().row.id)
}

fn role(
    world: &mut World,
    by: u64,
    room: ConversationId,
    of: u64,
    role: RoomRole,
) -> Result<(), Refusal> {
    change(world, by, room, RoomAction::SetRole { user: user(of), role })
}

#[test]
fn a_user_creates_a_share_of_the_rooms_and_gets_ended_ones_back() {
    let mut world = World::new();
    for number in 0..limits::USER_ROOMS {
        create(&mut world, ALICE, &format!("r{number}")).unwrap();
    }
    assert_eq!(create(&mut world, ALICE, "more"), Err(Refusal::RoomFull));
    assert!(create(&mut world, BOB, "bobs").is_ok() && create(&mut world, ADMIN, "ours").is_ok());
    assert_eq!(role(&mut world, ALICE, ConversationId(1), ALICE, RoomRole::None), Ok(()));
    assert!(create(&mut world, ALICE, "more").is_ok());
}

#[test]
fn creating_and_leaving_rooms_for_ever_takes_bounded_space() {
    let mut world = World::new();
    for round in 0..2 * limits::USER_ENDED_ROOMS + 5 {
        let room = create(&mut world, ALICE, "typo").unwrap();
        assert_eq!(room.0, (round % limits::USER_ENDED_ROOMS) as u64 + 1, "the oldest is replaced");
        assert_eq!(
            role(&mut world, BOB, room, BOB, RoomRole::Member),
            Ok(()),
            "no old ban applies"
        );
        let state = world.state.room(room).unwrap();
        for number in [ALICE, BOB] {
            let member = world.member(room, number);
            assert_eq!((member.visible_from, state.unread(member)), (state.row.last_seq - 1, 0));
        }
        assert_eq!(role(&mut world, ALICE, room, BOB, RoomRole::Banned), Ok(()));
        assert_eq!(role(&mut world, ALICE, room, ALICE, RoomRole::None), Ok(()));
    }
    assert_eq!((world.state.rooms.len(), world.state.member_rows()), (limits::USER_ENDED_ROOMS, 0));
    assert_eq!(loaded(world.state.rows()), world.state);
}

#[test]
fn the_upgrade_frees_the_places_of_ended_rooms() {
    let mut world = World::of_format(Feature::Shards.since());
    world.state.meta.last_conversation = limits::ROOMS as u64;
    for id in (1..=limits::ROOMS as u64).map(ConversationId) {
        world.state.load(Write::Room(Room { id, ..Room::default() }));
    }
    let name = RoomName::exact("ops").unwrap();
    assert_eq!(world.state.check_new_room(None, &name, false), Err(Obstacle::Rooms));
    world.state.apply(0, &[Command::SetFormat(Feature::StrictRooms.since())]);
    assert!(create(&mut world, ALICE, "ops").is_ok());
}

#[test]
fn invitations_count_against_the_inviter_until_they_are_accepted() {
    let mut world = World::new();
    let room = create(&mut world, ALICE, "ops").unwrap();
    for number in 100..100 + limits::USER_ADDED_ROWS as u64 - 1 {
        let row = RoomMember {
            room,
            user: user(number),
            added_by: ALICE as u32,
            ..RoomMember::default()
        };
        world.state.load(Write::RoomMember(row));
    }
    world.state.load(Write::User(User::new(user(9), UserName::exact("ivy").unwrap(), 0)));
    assert_eq!(role(&mut world, ALICE, room, BOB, RoomRole::Invited), Ok(()));
    for new_role in [RoomRole::Invited, RoomRole::Banned] {
        assert_eq!(role(&mut world, ALICE, room, 9, new_role), Err(Refusal::RoomFull));
    }
    assert_eq!(role(&mut world, BOB, room, BOB, RoomRole::Member), Ok(()));
    assert_eq!(role(&mut world, ALICE, room, 9, RoomRole::Invited), Ok(()));
    assert_eq!(role(&mut world, BOB, room, 3, RoomRole::Invited), Ok(()), "others have their own");
}
