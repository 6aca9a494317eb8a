//! Group conversations.

use super::World;
use super::rules::{ALICE, BOB, CAROL, DAVE, OPS};
use crate::command::{Command, RoomAction, RoomSetting};
use crate::feature::Feature;
use crate::ids::{ConversationId, Format};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::Notify;
use crate::rows::RoomRole::{Invited, Member};
use crate::scripts::user;

impl World {
    fn open_group(&mut self, by: u64, others: &[u64]) -> Result<ConversationId, Refusal> {
        let others: Vec<_> = others.iter().copied().map(user).collect();
        self.change(by, ConversationId::default(), RoomAction::CreateGroup(others.clone()))?;
        Ok(self.state.group_of(user(by), &others).unwrap().row.id)
    }
}

#[test]
fn the_same_people_have_one_private_group_that_notifies_of_every_message() {
    let mut world = World::new();
    let id = world.open_group(ALICE, &[CAROL, BOB]).unwrap();
    assert_eq!(world.open_group(BOB, &[ALICE, CAROL, BOB, ALICE]), Ok(id));
    assert_ne!(world.open_group(ALICE, &[BOB, CAROL, DAVE]), Ok(id));
    assert_eq!(world.say(CAROL, id, "hello"), Ok(()));
    assert_eq!(world.say(DAVE, id, "hello"), Err(Refusal::NoSuchConversation));
    assert_eq!(world.role(ALICE, id, DAVE, Invited), Ok(()));
    for number in [ALICE, BOB, CAROL, DAVE] {
        assert_eq!(world.member(id, number).notify, Notify::All);
    }
    assert_eq!((world.unread(id, BOB).0, world.unread(id, DAVE).0), (1, 0));
    assert_eq!(world.open_group(ALICE, &[ALICE]), Err(Refusal::NoSuchUser));
    assert_eq!(world.open_group(ALICE, &[BOB, 99]), Err(Refusal::NoSuchUser));
}

#[test]
fn a_name_or_the_public_turns_a_group_into_a_room() {
    for setting in
        [RoomSetting::Name("ops".to_owned()), RoomSetting::Switch(Switch::Private, false)]
    {
        let mut world = World::new();
        let id = world.open_group(ALICE, &[BOB, CAROL]).unwrap();
        assert_eq!(world.set(ALICE, id, setting), Ok(()));
        assert!(!world.state.room(id).unwrap().is_group());
    }
}

#[test]
fn the_upgrade_recognises_the_groups_of_0_4_0() {
    for (name, is_group) in
        [("alice-bob-carol-38dfb", true), ("alice-bob-38dfb", false), ("ops", false)]
    {
        let mut world = World::of_format(Feature::Push.since());
        assert_eq!(world.open_group(ALICE, &[BOB, CAROL]), Err(Refusal::OldServers));
        assert_eq!(world.create(ALICE, name, true), Ok(()));
        for (by, of, role) in [(ALICE, BOB, Invited), (BOB, BOB, Member), (ALICE, CAROL, Invited)] {
            assert_eq!(world.role(by, OPS, of, role), Ok(()));
        }
        world.apply(&Command::SetFormat(Format::CURRENT));
        assert_eq!(world.state.room(OPS).unwrap().is_group(), is_group, "{name}");
        assert_eq!(world.member(OPS, BOB).notify == Notify::All, is_group, "{name}");
    }
}
