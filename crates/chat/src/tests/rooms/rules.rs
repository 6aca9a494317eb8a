//! The rules of rooms, one example for each.

use super::{ADMIN, World, register};
use crate::command::{Command, RoomAction, RoomSetting};
use crate::event::Event;
use crate::ids::{ConversationId, MessageId, Seq};
use crate::limits;
use crate::messages::Body;
use crate::name::RoomName;
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rooms::note::Note;
use crate::rows::RoomRole::{self, Banned, Invited, Member, Moderator, Owner};
use crate::rows::{Notify, Write};
use crate::scripts::{CLUSTER, device, user};
use crate::state::State;

pub(super) const ALICE: u64 = 1;
pub(super) const BOB: u64 = 2;
pub(super) const CAROL: u64 = 3;
pub(super) const DAVE: u64 = 4;
/// The first room.
pub(super) const OPS: ConversationId = ConversationId(1);

/// Alice has created `#ops`.
pub(super) fn ops(private: bool) -> World {
    let mut world = World::new();
    assert_eq!(world.create(ALICE, "ops", private), Ok(()));
    world
}

/// `#ops` with Bob and Carol, who have joined in this order.
pub(super) fn three() -> World {
    let mut world = ops(false);
    for number in [BOB, CAROL] {
        assert_eq!(world.role(number, OPS, number, Member), Ok(()));
    }
    world
}

fn roles(world: &World) -> [RoomRole; 3] {
    [ALICE, BOB, CAROL].map(|number| world.state.room(OPS).unwrap().role(user(number)))
}

fn id_of(world: &World, name: &str) -> Option<ConversationId> {
    world.state.room_named(&RoomName::exact(name).unwrap()).map(|room| room.row.id)
}

#[test]
fn anybody_can_join_a_public_room_and_former_members_cannot_write() {
    let mut world = ops(false);
    assert_eq!(world.say(BOB, OPS, "hello?"), Err(Refusal::NotMember));
    assert_eq!(world.role(BOB, OPS, BOB, Member), Ok(()));
    assert_eq!(world.say(BOB, OPS, "hello"), Ok(()));
    assert_eq!(world.role(BOB, OPS, BOB, RoomRole::None), Ok(()));
    assert_eq!(world.say(BOB, OPS, "hello?"), Err(Refusal::NotMember));
    assert_eq!(world.role(BOB, OPS, BOB, Owner), Err(Refusal::NotAllowed));
}

#[test]
fn a_private_room_does_not_exist_for_those_who_are_not_invited() {
    let mut world = ops(true);
    let hidden = Err(Refusal::NoSuchConversation);
    assert_eq!(world.role(BOB, OPS, BOB, Member), hidden);
    assert_eq!(world.role(BOB, OPS, CAROL, Invited), hidden);
    assert_eq!(world.say(BOB, OPS, "hello?"), hidden);
    assert_eq!(world.change(BOB, OPS, RoomAction::SetNotify(Notify::All)), hidden);
    assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
    assert_eq!(world.say(BOB, OPS, "hello?"), Err(Refusal::NotMember));
    assert_eq!(world.role(BOB, OPS, BOB, Member), Ok(()));
    assert_eq!(world.role(BOB, OPS, CAROL, Invited), Err(Refusal::NotAllowed), "moderators may");
    assert_eq!(world.role(BOB, OPS, BOB, RoomRole::None), Ok(()));
    assert_eq!(world.role(BOB, OPS, BOB, RoomRole::None), Ok(()), "asked again, it is done");
    assert_eq!(world.role(BOB, OPS, BOB, Member), hidden);
}

#[test]
fn moderators_remove_those_below_them_and_owners_promote() {
    let mut world = three();
    let not_allowed = Err(Refusal::NotAllowed);
    assert_eq!(world.role(BOB, OPS, CAROL, RoomRole::None), not_allowed);
    assert_eq!(world.role(DAVE, OPS, CAROL, RoomRole::None), Err(Refusal::NotMember));
    assert_eq!(world.role(ALICE, OPS, BOB, Moderator), Ok(()));
    assert_eq!(world.role(BOB, OPS, CAROL, Moderator), not_allowed);
    assert_eq!(world.role(BOB, OPS, ALICE, RoomRole::None), not_allowed);
    assert_eq!(world.role(BOB, OPS, CAROL, RoomRole::None), Ok(()));
    assert_eq!(world.role(ALICE, OPS, DAVE, Member), not_allowed, "owners invite, too");
    assert_eq!(world.role(ALICE, OPS, BOB, Owner), Ok(()));
    assert_eq!(world.role(ALICE, OPS, BOB, Member), not_allowed, "owners are equal");
    assert_eq!(roles(&world), [Owner, Owner, RoomRole::None]);
}

#[test]
fn a_ban_lasts_until_a_moderator_lifts_it() {
    let mut world = three();
    assert_eq!(world.role(ALICE, OPS, CAROL, Banned), Ok(()));
    assert_eq!(world.say(CAROL, OPS, "hello?"), Err(Refusal::Banned));
    assert_eq!(world.role(CAROL, OPS, CAROL, Member), Err(Refusal::Banned));
    assert_eq!(world.role(ALICE, OPS, CAROL, Invited), Err(Refusal::NotAllowed));
    // A user who may not ban gets the same answer about everybody.
    for number in [CAROL, DAVE] {
        assert_eq!(world.role(BOB, OPS, number, Banned), Err(Refusal::NotAllowed));
    }
    assert_eq!(world.role(ALICE, OPS, CAROL, RoomRole::None), Ok(()));
    assert_eq!(world.role(CAROL, OPS, CAROL, Member), Ok(()));
}

#[test]
fn a_ban_does_not_reveal_a_private_room_to_outsiders() {
    let mut world = ops(true);
    for role in [Banned, RoomRole::None] {
        let order = world.order(ALICE, OPS, RoomAction::SetRole { user: user(BOB), role });
        let events = world.apply(&order);
        let is_role_change = |event: &Event| matches!(event, Event::RoleChanged { .. });
        assert!(!events.iter().any(is_role_change), "{events:?}");
        assert_eq!(world.member(OPS, BOB).role, role);
    }
}

#[test]
fn the_longest_moderator_follows_the_last_owner_then_the_longest_member() {
    let mut world = three();
    assert_eq!(world.role(ALICE, OPS, CAROL, Moderator), Ok(()));
    assert_eq!(world.role(ALICE, OPS, ALICE, RoomRole::None), Ok(()));
    assert_eq!(roles(&world), [RoomRole::None, Member, Owner]);
    assert_eq!(world.role(ADMIN, OPS, CAROL, Banned), Ok(()));
    assert_eq!(roles(&world), [RoomRole::None, Owner, Banned]);
}

#[test]
fn an_owner_who_steps_down_is_followed_by_somebody_else() {
    let mut world = three();
    assert_eq!(world.role(ALICE, OPS, ALICE, Moderator), Ok(()));
    assert_eq!(roles(&world), [Moderator, Owner, Member]);
    assert_eq!(world.role(ADMIN, OPS, BOB, Member), Ok(()), "by an administrator, too");
    assert_eq!(roles(&world), [Owner, Member, Member]);
    let mut alone = ops(false);
    assert_eq!(alone.role(ALICE, OPS, ALICE, Member), Err(Refusal::NotAllowed));
}

#[test]
fn a_room_in_which_nobody_wrote_ends_with_its_last_member() {
    let mut world = ops(true);
    assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
    assert_eq!(world.role(ALICE, OPS, ALICE, RoomRole::None), Ok(()));
    assert_eq!(id_of(&world, "ops"), None);
    assert_eq!(roles(&world)[1], RoomRole::None, "invitations end, too");
    assert_eq!(world.create(BOB, "ops", false), Ok(()), "the name is free");
    let room = id_of(&world, "ops").unwrap();
    assert_eq!(world.say(BOB, room, "hello"), Ok(()));
    assert_eq!(world.role(BOB, room, BOB, RoomRole::None), Ok(()));
    assert_eq!(id_of(&world, "ops"), Some(room), "it has a message");
    assert_eq!(world.role(CAROL, room, CAROL, Member), Ok(()));
    assert_eq!(world.member(room, CAROL).role, Owner, "the first who joins an empty room");
}

#[test]
fn new_users_are_in_the_default_rooms() {
    let mut world = World::new();
    assert_eq!(world.create(ADMIN, "ops", false), Ok(()));
    assert_eq!(world.set(ADMIN, OPS, RoomSetting::Switch(Switch::Default, true)), Ok(()));
    world.apply(&register("frank", 6));
    world.apply(&register("grace", 7));
    assert_eq!((world.member(OPS, 6).role, world.member(OPS, 7).role), (Owner, Member));
    assert_eq!(world.unread(OPS, 6), (0, 0));
    assert_eq!(
        world.set(6, OPS, RoomSetting::Switch(Switch::Default, false)),
        Err(Refusal::NotAllowed)
    );
    for number in [6, 7] {
        assert_eq!(world.role(number, OPS, number, RoomRole::None), Ok(()));
    }
    assert_eq!(id_of(&world, "ops"), Some(OPS), "it waits for the next ones");
    assert_eq!(world.set(ADMIN, OPS, RoomSetting::Switch(Switch::Archived, true)), Ok(()));
    world.apply(&register("heidi", 8));
    assert_eq!(world.state.room(OPS).unwrap().role(user(8)), RoomRole::None);
}

#[test]
fn archived_default_rooms_do_not_get_round_their_limit() {
    let mut world = World::new();
    let rooms: Vec<_> = (1..=limits::DEFAULT_ROOMS as u64 + 1).map(ConversationId).collect();
    for room in &rooms {
        assert_eq!(world.create(ADMIN, &format!("room{}", room.0), false), Ok(()));
        assert_eq!(world.set(ADMIN, *room, RoomSetting::Switch(Switch::Default, true)), Ok(()));
        if *room == OPS {
            assert_eq!(world.set(ADMIN, OPS, RoomSetting::Switch(Switch::Archived, true)), Ok(()));
        }
    }
    assert_eq!(world.set(ADMIN, OPS, RoomSetting::Switch(Switch::Archived, false)), Ok(()));
    assert!(world.state.room(OPS).unwrap().row.is(Switch::Archived), "there are enough");
}

#[test]
fn settings_belong_to_owners_and_topics_to_moderators() {
    let mut world = three();
    let topic = |text: &str| RoomSetting::Topic(text.to_owned());
    let name = |text: &str| RoomSetting::Name(text.to_owned());
    assert_eq!(world.set(BOB, OPS, topic("deploys")), Err(Refusal::NotAllowed));
    assert_eq!(world.role(ALICE, OPS, BOB, Moderator), Ok(()));
    assert_eq!(world.set(BOB, OPS, topic("deploys")), Ok(()));
    assert_eq!(
        world.set(BOB, OPS, RoomSetting::Switch(Switch::Private, true)),
        Err(Refusal::NotAllowed)
    );
    assert_eq!(world.set(BOB, OPS, topic("two\nlines")), Err(Refusal::TopicInvalid));
    let long = "x".repeat(limits::TOPIC_BYTES + 1);
    assert_eq!(world.set(BOB, OPS, topic(&long)), Err(Refusal::TopicInvalid));
    // Two people change the room at the same time.
    let setting = topic("lunch");
    let version = 0;
    let late = world.change(ALICE, OPS, RoomAction::Set { setting, version });
    assert_eq!(late, Err(Refusal::RoomChanged));
    assert_eq!(world.create(BOB, "lunch", false), Ok(()));
    assert_eq!(world.set(ALICE, OPS, name("lunch")), Err(Refusal::RoomNameTaken));
    assert_eq!(world.set(ALICE, OPS, name("No name")), Err(Refusal::RoomNameInvalid));
    assert_eq!(world.set(ALICE, OPS, name("operations")), Ok(()));
    assert_eq!((id_of(&world, "operations"), id_of(&world, "ops")), (Some(OPS), None));
}

#[test]
fn archived_and_moderated_rooms_are_read() {
    let mut world = three();
    assert_eq!(world.set(ALICE, OPS, RoomSetting::Switch(Switch::Moderated, true)), Ok(()));
    assert_eq!(world.say(BOB, OPS, "hello"), Err(Refusal::NotAllowed));
    assert_eq!(world.say(ALICE, OPS, "hello"), Ok(()));
    assert_eq!(world.set(ALICE, OPS, RoomSetting::Switch(Switch::Archived, true)), Ok(()));
    assert_eq!(world.say(ALICE, OPS, "hello"), Err(Refusal::Archived));
    assert_eq!(world.role(DAVE, OPS, DAVE, Member), Err(Refusal::Archived));
    assert_eq!(world.role(BOB, OPS, BOB, RoomRole::None), Ok(()));
    assert_eq!(world.set(ALICE, OPS, RoomSetting::Switch(Switch::Archived, false)), Ok(()));
    assert_eq!(world.role(DAVE, OPS, DAVE, Member), Ok(()));
}

#[test]
fn messages_from_before_sharing_stay_hidden() {
    let mut world = ops(true);
    assert_eq!(world.say(ALICE, OPS, "for alice alone"), Ok(()));
    assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
    assert_eq!(world.role(BOB, OPS, BOB, Member), Ok(()));
    let bob = world.member(OPS, BOB).clone();
    assert_eq!(bob.visible_from, bob.since.previous(), "from the invitation on");
    assert_eq!(world.set(ALICE, OPS, RoomSetting::Switch(Switch::SharedHistory, true)), Ok(()));
    let shared_from = world.state.room(OPS).unwrap().row.last_seq;
    assert_eq!(world.say(ALICE, OPS, "for everybody"), Ok(()));
    assert_eq!(world.role(ALICE, OPS, CAROL, Invited), Ok(()));
    assert_eq!(world.role(CAROL, OPS, CAROL, Member), Ok(()));
    assert_eq!(world.member(OPS, CAROL).visible_from, shared_from);
    assert_eq!(world.member(OPS, BOB).visible_from, bob.visible_from, "for him it stays");
}

/// Sessions propose a change again when a leader fails. The duplicates may arrive late.
#[test]
fn a_late_copy_does_not_undo_what_came_between() {
    let mut world = ops(false);
    let join = world.order(BOB, OPS, RoomAction::SetRole { user: user(BOB), role: Member });
    let ban = world.order(ALICE, OPS, RoomAction::SetRole { user: user(BOB), role: Banned });
    for order in [&join, &ban, &join] {
        world.apply(order);
    }
    assert_eq!(roles(&world)[1], Banned);
    assert_eq!(world.role(ALICE, OPS, BOB, RoomRole::None), Ok(()));
    world.apply(&ban);
    assert_eq!(roles(&world)[1], RoomRole::None);
    let name = "lunch".to_owned();
    let topic = String::new();
    let create = world.order(ALICE, OPS, RoomAction::Create { name, topic, private: false });
    world.apply(&create);
    let lunch = id_of(&world, "lunch").unwrap();
    assert_eq!(world.set(ALICE, lunch, RoomSetting::Name("dinner".to_owned())), Ok(()));
    world.apply(&create);
    assert_eq!((id_of(&world, "dinner"), id_of(&world, "lunch")), (Some(lunch), None));
}

#[test]
fn a_taken_name_is_refused_except_on_a_retry() {
    let mut world = ops(false);
    assert_eq!(world.create(BOB, "ops", false), Err(Refusal::RoomNameTaken));
    assert_eq!(world.create(ALICE, "ops", true), Err(Refusal::RoomNameTaken), "another room");
    assert_eq!(world.create(ALICE, "ops", false), Ok(()), "the first answer was lost");
    assert_eq!(world.create(ALICE, "Ops", false), Err(Refusal::RoomNameInvalid));
    assert_eq!(world.state.rooms.len(), 1);
}

#[test]
fn notes_are_made_by_changes_alone_and_never_count() {
    let mut world = three();
    assert_eq!(world.say(BOB, OPS, "hello"), Ok(()));
    assert_eq!(world.unread(OPS, ALICE), (1, 0), "not the notes that two have joined");
    assert_eq!(world.unread(OPS, BOB), (0, 0), "one's own is read, also after a note");
    let forged = Note::Banned("alice".to_owned()).body();
    assert_eq!(world.send(BOB, OPS, vec![forged]), Err(Refusal::Protocol));
}

#[test]
fn many_notes_leave_nothing_unread_behind() {
    let mut world = ops(false);
    assert_eq!(world.role(BOB, OPS, BOB, Member), Ok(()));
    for k in 0..3 * limits::ROOM_NOTES {
        let role = if k % 2 == 0 { Member } else { RoomRole::None };
        assert_eq!(world.role(CAROL, OPS, CAROL, role), Ok(()));
        assert_eq!(world.say(ALICE, OPS, "hello"), Ok(()));
    }
    let last = world.state.last_seq(OPS).unwrap();
    for number in [CAROL, DAVE].into_iter().cycle().take(limits::ROOM_NOTES) {
        let is_there = world.state.room(OPS).unwrap().role(user(number)).is_present();
        let role = if is_there { RoomRole::None } else { Member };
        assert_eq!(world.role(number, OPS, number, role), Ok(()));
    }
    // World checks the counts at each step.
    for read in Seq::ZERO.through(last).step_by(7).chain([last]) {
        world.reads(BOB, OPS, read);
    }
    assert_eq!(world.unread(OPS, BOB), (0, 0), "only notes follow");
}

#[test]
fn mentions_count_until_they_are_read() {
    let mut world = three();
    for text in ["@bob look", "bob: look", "mail bob@example.org", "@bob @carol @dave", "@all"] {
        assert_eq!(world.say(ALICE, OPS, text), Ok(()));
    }
    assert_eq!((world.unread(OPS, BOB), world.unread(OPS, CAROL)), ((5, 4), (5, 2)));
    let last = world.state.last_seq(OPS).unwrap();
    world.reads(BOB, OPS, last - 1);
    assert_eq!(world.unread(OPS, BOB), (1, 1));
    let many = vec![Body::text("@bob!"); 3 * limits::ROOM_MENTIONS];
    assert_eq!(world.send(ALICE, OPS, many), Ok(()));
    assert_eq!(world.unread(OPS, BOB).1, limits::ROOM_MENTIONS as u64);
}

#[test]
fn before_the_upgrade_there_are_no_rooms() {
    let mut state = State::default();
    let found = Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() };
    state.apply(1, &[found, register("alice", 1)]);
    let name = "ops".to_owned();
    let topic = String::new();
    let create = RoomAction::Create { name, topic, private: false };
    let applied = state.apply(2, &[World::default().order(ALICE, OPS, create)]);
    assert!(matches!(&applied.writes[..], [Write::Meta(_)]), "{applied:?}");
    let refused =
        |event: &Event| matches!(event, Event::Changed { result: Err(Refusal::NotUpgraded), .. });
    assert!(applied.events.iter().all(refused) && applied.events.len() == 1, "{applied:?}");
}

#[test]
fn authors_edit_and_delete_and_moderators_delete_too() {
    let mut world = three();
    let id = |by: u8, number| {
        let origin = CLUSTER;
        let device = device(by);
        MessageId { origin, device, group: 0, number }
    };
    let hello = id(2, 1);
    assert_eq!(world.say(BOB, OPS, "hello"), Ok(()));
    let not_author = Err(Refusal::NotAuthor);
    let edit = Body::edit("bye", hello);
    let deletion = Body::deletion(hello);
    assert_eq!(world.send(ALICE, OPS, vec![edit.clone()]), not_author, "owners delete only");
    assert_eq!(world.send(CAROL, OPS, vec![deletion.clone()]), not_author);
    assert_eq!(world.send(BOB, OPS, vec![edit.clone()]), Ok(()));
    assert_eq!(world.send(ALICE, OPS, vec![deletion.clone()]), Ok(()));
    assert_eq!(world.unread(OPS, CAROL), (1, 0), "of two changes and a message");
    assert_eq!(world.set(ALICE, OPS, RoomSetting::Switch(Switch::Moderated, true)), Ok(()));
    assert_eq!(world.send(BOB, OPS, vec![edit]), Err(Refusal::NotAllowed));
    assert_eq!(world.send(BOB, OPS, vec![deletion]), Ok(()), "also where they may not write");
    assert_eq!(world.role(BOB, OPS, BOB, RoomRole::None), Ok(()));
    assert_eq!(world.send(BOB, OPS, vec![Body::deletion(hello)]), Err(Refusal::NotMember));
}
