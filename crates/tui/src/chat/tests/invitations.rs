//! An invitee reads a room before joining it.

use super::*;
use crate::chat::effect::DisplayChange;
use rustchat_chat::rooms::RoomInvitation;

const BREACH: u64 = 3;
const CAROL: u64 = 3;

fn invited() -> Bench {
    let mut b = Bench::with_threads(0);
    let mut info = room(BREACH, "breach", &[BOB], 0, 0);
    let own = info.room.as_mut().unwrap();
    own.role = RoomRole::Invited;
    own.invitation = Some(RoomInvitation { by: "bob".into(), seq: Seq(1), from: Seq(1) });
    b.tell(ClientEvent::Conversation(info));
    b
}

#[test]
fn an_invitee_reads_the_room_and_joins_by_writing() {
    let mut b = invited();
    b.post(BREACH, BOB, 1, vec![Body::text("the key has leaked")]);
    b.keys("/switch_#breach enter");
    b.after(2_000);
    b.shows("the key has leaked");
    b.shows("bob invited you · Enter joins · /leave declines");
    assert!(b.effects.contains(&Effect::Mark { conversation: conversation(BREACH), read: Seq(1) }));
    b.keys("on_it enter");
    let by_name = Recipient::Named("#breach".into());
    assert!(b.effects.iter().any(|it| matches!(it, Effect::Write { to, .. } if *to == by_name)));
}

#[test]
fn the_notification_names_the_inviter() {
    let mut b = invited();
    b.after(1_000);
    let names_bob = |effect: &Effect| matches!(effect, Effect::Display(DisplayChange::Notify(it)) if it.text == "bob invited you");
    assert!(b.effects.iter().any(names_bob), "{:?}", b.effects);
}

#[test]
fn invitees_count_as_readers_but_not_as_members() {
    let mut b = Bench::with_threads(0);
    let mut info = room(2, "ops", &[BOB, ALICE], 0, 0);
    info.members.push(member(CAROL, RoomRole::Invited));
    b.tell(ClientEvent::Conversation(info));
    b.post(2, ALICE, 1, vec![Body::text("the briefing")]);
    b.mark(2, BOB, 1, 1);
    b.shows("read by 1 of 2");
    b.shows("2 members");
    b.mark(2, CAROL, 1, 1);
    b.shows("read by all");
}
