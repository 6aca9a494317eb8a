//! Tests the access of invited users, and their notifications.

use super::World;
use super::push::topic;
use super::rules::{ALICE, BOB, CAROL, OPS, ops};
use crate::command::{Command, RoomSetting};
use crate::feature::Feature;
use crate::ids::{Format, Seq};
use crate::limits;
use crate::messages::Body;
use crate::push::Occasion;
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::RoomRole::{self, Invited, Member, Moderator};
use crate::scripts::user;

impl World {
    fn first_visible(&self, number: u64) -> Result<Seq, Refusal> {
        self.state.visibility(user(number), OPS).map(|visibility| visibility.first_seq())
    }

    fn next_seq(&self) -> Seq {
        self.state.last_seq(OPS).unwrap().next()
    }
}

#[test]
fn an_invitee_reads_from_the_invitation_on_before_and_after_joining() {
    let mut world = ops(true);
    world.post(ALICE, Body::text("an old secret"));
    let invitation = world.next_seq();
    assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
    world.post(ALICE, Body::text("the briefing"));
    let request = world.post(ALICE, Body::text("@bob rotate the key")).seq;
    let for_all = world.post(ALICE, Body::text("@all leave the building")).seq;
    assert_eq!(world.say(BOB, OPS, "hello"), Err(Refusal::NotMember));
    for _ in ["invited", "joined"] {
        assert_eq!(world.first_visible(BOB), Ok(invitation));
        assert_eq!(
            (world.unread(OPS, BOB), world.mentioned(BOB)),
            ((3, 2), vec![request, for_all])
        );
        assert_eq!(world.role(BOB, OPS, BOB, Member), Ok(()));
    }
}

#[test]
fn an_invitation_ends_when_it_is_declined_or_withdrawn() {
    for by in [BOB, ALICE] {
        let mut world = ops(true);
        assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
        assert_eq!(world.role(by, OPS, BOB, RoomRole::None), Ok(()));
        assert_eq!(world.first_visible(BOB), Err(Refusal::NotMember));
        world.post(ALICE, Body::text("meanwhile"));
        let second = world.next_seq();
        assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
        assert_eq!(world.first_visible(BOB), Ok(second));
    }
}

#[test]
fn an_invitation_brings_along_the_recent_mention_that_prompted_it() {
    let mut world = ops(true);
    world.post(ALICE, Body::text("an old secret"));
    let request = world.post(ALICE, Body::text("@bob rotate the key")).seq;
    assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
    assert_eq!((world.first_visible(BOB), world.mentioned(BOB)), (Ok(request), vec![request]));

    world.post(ALICE, Body::text("@carol is the suspect"));
    world.state.apply(world.state.meta().last_at_ms + limits::INVITATION_PROMPT_MS, &[]);
    let invitation = world.next_seq();
    assert_eq!(world.role(ALICE, OPS, CAROL, Invited), Ok(()));
    assert_eq!((world.first_visible(CAROL), world.mentioned(CAROL)), (Ok(invitation), vec![]));
}

#[test]
fn an_invitation_reveals_neither_an_earlier_mention_nor_one_that_was_edited_away() {
    let mut world = ops(true);
    world.post(ALICE, Body::text("do not tell @bob yet"));
    let request = world.post(ALICE, Body::text("@bob please look")).seq;
    assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
    assert_eq!((world.first_visible(BOB), world.mentioned(BOB)), (Ok(request), vec![request]));

    let suspicion = world.post(ALICE, Body::text("@carol did it"));
    world.post(ALICE, Body::edit("never mind", suspicion.message));
    let invitation = world.next_seq();
    assert_eq!(world.role(ALICE, OPS, CAROL, Invited), Ok(()));
    assert_eq!((world.first_visible(CAROL), world.mentioned(CAROL)), (Ok(invitation), vec![]));
}

#[test]
fn only_a_shared_history_reveals_the_mention_of_another_writer() {
    for private in [true, false] {
        let mut world = ops(private);
        for (by, role) in [(ALICE, Invited), (BOB, Member), (ALICE, Moderator)] {
            assert_eq!(world.role(by, OPS, BOB, role), Ok(()));
        }
        let mention = world.post(ALICE, Body::text("@carol leaked it")).seq;
        assert_eq!(world.role(BOB, OPS, CAROL, Invited), Ok(()));
        assert_eq!(world.mentioned(CAROL), Vec::from_iter((!private).then_some(mention)));
        assert_eq!(world.first_visible(CAROL).unwrap() > mention, private);
    }
}

#[test]
fn an_invitee_loses_the_history_that_the_room_stops_sharing() {
    let mut world = ops(false);
    world.post(ALICE, Body::text("said in public"));
    let invitation = world.next_seq();
    assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
    assert_eq!(world.first_visible(BOB), Ok(Seq::FIRST));
    assert_eq!(world.set(ALICE, OPS, RoomSetting::Switch(Switch::Private, true)), Ok(()));
    assert_eq!(world.first_visible(BOB), Ok(invitation));
}

#[test]
fn the_upgrade_reveals_nothing_until_the_user_is_invited_again() {
    let mut world = World::of_format(Feature::Push.since());
    assert_eq!(world.create(ALICE, "ops", true), Ok(()));
    for invitee in [BOB, CAROL] {
        assert_eq!(world.role(ALICE, OPS, invitee, Invited), Ok(()));
    }
    world.post(ALICE, Body::text("@bob @carol before the upgrade"));
    world.apply(&Command::SetFormat(Format::CURRENT));
    assert_eq!(world.first_visible(BOB), Err(Refusal::NotMember));
    let join = world.next_seq();
    assert_eq!(world.role(BOB, OPS, BOB, Member), Ok(()));
    assert_eq!(world.first_visible(BOB), Ok(join));
    let invitation = world.next_seq();
    assert_eq!(world.role(ALICE, OPS, CAROL, Invited), Ok(()));
    assert_eq!(world.first_visible(CAROL), Ok(invitation));
}

#[test]
fn an_invitation_is_pushed_and_an_invitee_can_be_paged() {
    let mut world = ops(true);
    assert_eq!(world.ask(BOB, topic("bob")), Ok(()));
    let upto = world.next_seq();
    assert_eq!(world.role(ALICE, OPS, BOB, Invited), Ok(()));
    assert_eq!(world.occasions(2), [Occasion::Unread { conversation: OPS, upto }]);
    assert_eq!(world.member(OPS, BOB).open_invitation().unwrap().by, "alice");
    for text in ["[!urgent] @bob look", "[!urgent] @all look"] {
        let seq = world.post(ALICE, Body::text(text).with_must_page(true)).seq;
        assert!(world.occasions(2).contains(&Occasion::Urgent {
            conversation: OPS,
            seq,
            round: 1
        }));
    }
}
