//! Responses to pages, people who cannot be paged, teams, mutes and going off duty.

use super::attention::notifications;
use super::urgent::{OPS, answer, attribute, bench, report, shows, urgent};
use super::*;
use rustchat_chat::command::Attribute;
use rustchat_chat::messages::Metadata;
use rustchat_chat::push::{Cause, Unreached};
use rustchat_chat::rooms::note::Note;
use rustchat_wire::message::{Details, Person, TeamInfo, UrgentInfo};

const CAROL: u64 = 3;
const HOUR_MS: u64 = 3_600_000;

/// Alice has #ops open, on servers that support paging.
fn in_ops() -> Bench {
    let mut b = bench(0);
    b.msg(Msg::HasPaging(true));
    b.keys("/switch_#ops enter");
    b.effects.clear();
    b
}

/// Bob pages Alice and Carol with the message at this seq.
fn page(b: &mut Bench, seq: u64) -> UrgentInfo {
    b.post(OPS, BOB, seq, vec![Body::text(format!("[!urgent] alert {seq}"))]);
    urgent(BOB, seq, &[ALICE, CAROL])
}

fn acknowledgement(seq: u64) -> Option<Attribute> {
    Some(Attribute::Acknowledge { conversation: conversation(OPS), seq: Seq(seq) })
}

fn written(b: &mut Bench) -> Vec<Body> {
    let bodies = b.effects.drain(..).flat_map(|effect| match effect {
        Effect::Write { bodies, .. } => bodies,
        _ => Vec::new(),
    });
    bodies.collect()
}

#[test]
fn a_repeated_ack_does_not_acknowledge_the_message_that_moves_up() {
    let mut b = in_ops();
    let [mut first, second] = [1, 2].map(|seq| page(&mut b, seq));
    report(&mut b, OPS, &[&first, &second]);
    b.keys("/ack enter");
    assert_eq!(attribute(&mut b), acknowledgement(1));

    answer(&mut first.recipients[0]);
    report(&mut b, OPS, &[&first, &second]);
    b.keys("/ack enter enter");
    assert_eq!(attribute(&mut b), None);
    assert!(b.flash().contains("alert 2"), "{}", b.flash());
    b.after(1_000);
    b.keys("enter");
    assert_eq!(attribute(&mut b), acknowledgement(2));
}

#[test]
fn a_typed_ack_replies_to_the_message_that_was_shown() {
    let mut b = in_ops();
    let first = page(&mut b, 1);
    report(&mut b, OPS, &[&first]);
    b.keys("ack_all");
    let second = page(&mut b, 2);
    report(&mut b, OPS, &[&first, &second]);
    b.keys("enter");
    assert_eq!(written(&mut b), [Body::reply("ack all", first.message)]);
}

#[test]
fn a_typed_ack_is_held_back_if_only_an_unseen_message_pages() {
    let mut b = in_ops();
    b.keys("ack");
    let unseen = page(&mut b, 1);
    report(&mut b, OPS, &[&unseen]);
    b.keys("enter");
    assert_eq!((written(&mut b), b.text()), (vec![], "ack"));
}

#[test]
fn an_alert_can_be_taken_and_a_drill_needs_its_code() {
    let mut b = in_ops();
    let info = page(&mut b, 1);
    report(&mut b, OPS, &[&info]);
    b.keys("/take enter");
    let taken = Attribute::Take { conversation: conversation(OPS), seq: Seq(1) };
    assert_eq!(attribute(&mut b), Some(taken));

    report(&mut b, OPS, &[&UrgentInfo { is_drill: true, needs_code: true, ..info }]);
    shows(&b, "/ack CODE");
    b.keys("/take enter");
    assert_eq!(attribute(&mut b), None);
    b.keys("ctrl+u /ack_123456 enter");
    assert_eq!(attribute(&mut b), Some(Attribute::ConfirmDrill { code: 123_456 }));
}

#[test]
fn the_sender_sees_who_cannot_be_paged_and_is_notified_if_nobody_answers() {
    let mut b = in_ops();
    b.post(OPS, ALICE, 1, vec![Body::text("[!urgent] db1")]);
    let unreached = [("bob", Cause::PushRejected), ("dba", Cause::NotInRoom)]
        .map(|(name, cause)| Unreached { name: name.to_owned(), cause, until_ms: None }.into());
    let info = UrgentInfo { unreached: unreached.into(), ..urgent(ALICE, 1, &[BOB, CAROL]) };
    report(&mut b, OPS, &[&info]);
    shows(&b, "Waiting for: bob (push rejected), carol");
    shows(&b, "Cannot be paged: dba (not in the room)");

    let note = Note::Unanswered("bob carol".to_owned()).body().referring_to(Some(info.message));
    let metadata = Metadata { is_unanswered: true, ..Metadata::default() };
    b.post(OPS, ALICE, 2, vec![note.with_metadata(metadata)]);
    b.after(500);
    let expected = "#ops | Nobody acknowledged \"db1\". Reach them another way";
    assert_eq!(notifications(&mut b), [expected]);
}

#[test]
fn a_storm_rings_a_few_times_and_its_last_page_is_not_dropped() {
    let mut b = in_ops();
    let mut all = Vec::new();
    for seq in 1..=10 {
        all.push(page(&mut b, seq));
        report(&mut b, OPS, &Vec::from_iter(&all));
        b.after(4_000);
    }
    assert_eq!(notifications(&mut b).len(), 3);
    b.after(60_000);
    b.after(500);
    let [last] = &notifications(&mut b)[..] else { panic!("expected one notification") };
    assert!(last.starts_with("URGENT (+9)"), "{last}");
}

#[test]
fn a_mention_in_the_open_room_stays_unread_until_the_next_input() {
    let mut b = in_ops();
    b.after(2_000);
    let read = |b: &Bench| b.model.chats.current().unwrap().read.upto;
    b.post(OPS, BOB, 1, vec![Body::text("good morning")]);
    assert_eq!(read(&b), Seq(1));
    b.post(OPS, BOB, 2, vec![Body::text("@alice are you there?")]);
    b.after(5_000);
    assert_eq!(read(&b), Seq(1));
    b.keys("y");
    assert_eq!(read(&b), Seq(2));
}

#[test]
fn a_mute_is_stored_on_the_servers_and_one_from_another_device_applies() {
    let mut b = in_ops();
    b.keys("/mute_2h enter");
    let until_ms = START_MS + 2 * HOUR_MS;
    let conversation = conversation(OPS);
    assert_eq!(attribute(&mut b), Some(Attribute::Mute { conversation, until_ms }));

    let is_muted = |b: &Bench| b.model.chats.current().unwrap().is_muted();
    assert!(!is_muted(&b));
    let details = Details { conversation, muted_until_ms: Some(until_ms), ..Details::default() };
    b.tell(ClientEvent::Details(DetailsUpdate::One(details)));
    assert!(is_muted(&b));
    b.after(2 * HOUR_MS);
    assert!(!is_muted(&b));
}

#[test]
fn the_status_line_says_that_the_user_is_off_duty_until_they_return() {
    let mut b = in_ops();
    b.keys("/offduty_3h enter");
    let until_ms = START_MS + 3 * HOUR_MS;
    assert_eq!(attribute(&mut b), Some(Attribute::AwayUntil { until_ms }));
    let alice = Person {
        user: user(ALICE),
        name: "alice".to_owned(),
        away_until_ms: Some(until_ms),
        ..Person::default()
    };
    b.tell(ClientEvent::People(PeopleUpdate::Changed(vec![alice])));
    b.after(60_000);
    shows(&b, "off duty: not paged until 17:02");
    b.after(3 * HOUR_MS);
    assert!(!b.screen().contains("off duty"), "{}", b.screen());
}

#[test]
fn a_team_is_replaced_shown_and_completed() {
    let mut b = in_ops();
    b.keys("/team_@OnCall_bob,carol enter");
    let members = vec!["bob".to_owned(), "carol".to_owned()];
    let request = requests::ReplaceTeam { team: "oncall".to_owned(), members: members.clone() };
    let team = TeamInfo { name: "oncall".to_owned(), members, may_manage: true };
    b.answer_to(&request, Ok(vec![team]));
    shows(&b, "@oncall: bob, carol");
    b.keys("@onc tab");
    assert_eq!(b.text(), "@oncall ");
}
