//! Urgent messages: sending them, being called, and seeing who has answered.

use super::attention::notifications;
use super::*;
use crate::chat::plain::printer::Printer;
use crate::chat::settings::When;
use rustchat_chat::command::Attribute;
use rustchat_chat::limits;
use rustchat_chat::push::Reach;
use rustchat_wire::message::{Details, UrgentInfo, UrgentRecipient};

pub(super) const OPS: u64 = 7;

/// In the conversation with bob. Alice has read the `last` messages of #ops elsewhere.
pub(super) fn bench(last: u64) -> Bench {
    let mut b = Bench::new(80, 24, 0);
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[BOB, ALICE, 3, 4], last, last)));
    b.keys("/switch_bob enter");
    b.effects.clear();
    b
}

pub(super) fn urgent(from: u64, seq: u64, to: &[u64]) -> UrgentInfo {
    let recipient = |number: &u64| UrgentRecipient {
        user: user(*number),
        name: name(*number).to_owned(),
        reach: Reach::Accepted,
        round: 1,
        acknowledged_ms: 0,
        is_awaited: true,
    };
    UrgentInfo {
        seq: Seq(seq),
        is_drill: false,
        is_open: true,
        recipients: to.iter().map(recipient).collect(),
        message: run(OPS, from, seq, &[]).id(0),
        sender: name(from).to_owned(),
        ..UrgentInfo::default()
    }
}

pub(super) fn answer(recipient: &mut UrgentRecipient) {
    recipient.acknowledged_ms = START_MS;
    recipient.is_awaited = false;
}

pub(super) fn report(b: &mut Bench, n: u64, all: &[&UrgentInfo]) {
    let urgent = all.iter().copied().cloned().collect();
    let details = Details { conversation: conversation(n), urgent, ..Details::default() };
    b.tell(ClientEvent::Details(DetailsUpdate::One(details)));
}

pub(super) fn attribute(b: &mut Bench) -> Option<Attribute> {
    b.effects.drain(..).find_map(|effect| {
        let set = as_request::<requests::SetAttribute>(&effect).map(|it| it.0.clone());
        set.or_else(|| as_request::<requests::Acknowledge>(&effect).map(|it| it.0.clone()))
    })
}

#[track_caller]
pub(super) fn shows(b: &Bench, text: &str) {
    assert!(b.screen().contains(text), "{text}\n{}", b.screen());
}

#[test]
fn each_round_rings_once_whatever_is_muted_or_read() {
    let mut b = bench(0);
    b.keys("/mute_#ops enter");
    b.model.settings.notifications.when = When::Never;
    let mut info = urgent(BOB, 1, &[ALICE, 3]);
    report(&mut b, OPS, &[&info]);
    b.post(OPS, BOB, 1, vec![Body::text("[!urgent] @all db1 is down")]);
    b.after(500);
    assert_eq!(notifications(&mut b), ["URGENT: bob in #ops | @all db1 is down"]);
    assert_eq!(b.model.notifier.terminal_title, "URGENT rustchat");
    shows(&b, " URGENT bob in #ops: @all db1 is down");

    b.mark(OPS, ALICE, 1, 1);
    answer(&mut info.recipients[1]);
    report(&mut b, OPS, &[&info]);
    b.after(9_000);
    assert_eq!(notifications(&mut b), [""; 0], "the round is the same");
    b.model.settings.notifications.preview = false;
    b.model.terminal.is_composing = true;
    info.recipients[0].round = 2;
    report(&mut b, OPS, &[&info]);
    b.after(500);
    assert_eq!(notifications(&mut b), ["URGENT: bob in #ops | waits for your answer"]);

    answer(&mut info.recipients[0]);
    report(&mut b, OPS, &[&info]);
    assert!(!b.screen().contains("URGENT"), "{}", b.screen());
}

#[test]
fn a_drill_says_so_and_rings_in_place_of_its_message() {
    let mut b = bench(0);
    report(&mut b, OPS, &[&UrgentInfo { is_drill: true, ..urgent(BOB, 1, &[ALICE]) }]);
    b.post(OPS, BOB, 1, vec![Body::text("[!drill] @alice a test")]);
    (0..3).for_each(|_| b.after(5_000));
    assert_eq!(notifications(&mut b), ["DRILL: bob in #ops | @alice a test"]);
    b.keys("tab");
    assert_eq!(b.screen().matches(" DRILL").count(), 2, "{}", b.screen());
}

#[test]
fn the_banner_loads_its_text_and_fits_the_smallest_screen() {
    let mut b = bench(9);
    report(&mut b, OPS, &[&urgent(BOB, 4, &[ALICE])]);
    b.answer::<requests::Quote>(Ok(vec![run(OPS, BOB, 4, &["[!urgent] db1"])]));
    b.msg(Msg::Resize(40, 8));
    b.msg(Msg::Paste("line\n".repeat(9)));
    b.model.show_error("a long error ".repeat(20));
    shows(&b, " URGENT bob in #ops: db1");
}

#[test]
fn ack_does_not_hit_a_message_that_arrives_while_it_is_typed() {
    let mut b = bench(9);
    report(&mut b, OPS, &[&urgent(BOB, 9, &[ALICE])]);
    b.keys("/ack");
    report(&mut b, 1, &[&urgent(BOB, 1, &[ALICE])]);
    b.say(1, BOB, 1, &["[!urgent] another"]);
    let ack =
        |n, seq| Some(Attribute::Acknowledge { conversation: conversation(n), seq: Seq(seq) });
    b.keys("enter");
    assert_eq!(attribute(&mut b), ack(OPS, 9));
    b.after(2_000);
    b.keys("/ack enter");
    assert_eq!(attribute(&mut b), ack(1, 1));
    b.cluster(None, 8, 1);
    b.keys("/ack enter");
    assert_eq!((attribute(&mut b), b.text()), (None, "/ack"), "{}", b.flash());
    assert!(b.flash().starts_with("Not sent."), "{}", b.flash());
}

#[test]
fn an_ack_is_confirmed_or_stays_on_the_screen_as_not_sent() {
    let mut b = bench(9);
    report(&mut b, OPS, &[&urgent(BOB, 9, &[ALICE])]);
    b.keys("/ack enter");
    assert_eq!(b.flash(), "Sending your answer to bob in #ops");
    let abandoned = b.requests.iter().find_map(AnyRequest::answer_if_abandoned).unwrap();
    assert!(abandoned.is_needed_at_exit);
    b.msg(Msg::Answer(abandoned));
    assert!(b.flash().ends_with("Type /ack again"), "{}", b.flash());
    b.after(60_000);
    shows(&b, "Your answer to bob in #ops was not sent");
    b.answer::<requests::Acknowledge>(Ok(()));
    assert_eq!(b.flash(), "You have answered bob in #ops");
}

#[test]
fn an_urgent_file_without_a_caption_is_quoted_by_its_name() {
    let mut b = bench(0);
    b.say(1, BOB, 1, &["[!urgent] \n[file: trace, 4 B]"]);
    let quoted = b.model.quoted(b.model.chats.current().unwrap(), run(1, BOB, 1, &[]).id(0));
    assert_eq!(quoted, "bob: [file: trace, 4 B]");
}

#[test]
fn the_screen_and_plain_mode_say_who_has_answered() {
    let mut b = bench(0);
    b.keys("/switch_ops enter");
    let mut info = urgent(ALICE, 1, &[BOB, 3, 4]);
    answer(&mut info.recipients[0]);
    info.recipients[2].reach = Reach::NoSubscription;
    report(&mut b, OPS, &[&info]);
    b.post(OPS, ALICE, 1, vec![Body::text("[!urgent] @all help")]);
    shows(&b, "Answered: bob\n");
    shows(&b, "Waiting for: carol, dave (no push)");
    assert!(!b.screen().contains("[!urgent]"), "{}", b.screen());
    let mut printer = Printer::default();
    assert!(printer.lines(&mut b.model).contains(&"14:02 alice, URGENT: @all help".to_owned()));
    assert_eq!(printer.lines(&mut b.model), [""; 0]);

    info.is_open = false;
    info.recipients.iter_mut().for_each(|it| it.is_awaited = false);
    report(&mut b, OPS, &[&info]);
    assert_eq!(
        printer.lines(&mut b.model),
        ["URGENT \"alice in #ops: @all help\". Answered: bob. No answer: carol, dave (no push)"]
    );
}

#[test]
fn only_a_moderator_calls_off_the_message_of_another_and_their_own_comes_first() {
    let mut b = bench(2);
    let other = urgent(BOB, 2, &[3]);
    report(&mut b, OPS, &[&other]);
    b.keys("/switch_ops enter /calloff enter");
    assert_eq!(attribute(&mut b), None);
    b.model.chats.current_mut().unwrap().room.as_mut().unwrap().info.role = RoomRole::Moderator;
    let end = |seq| Some(Attribute::EndUrgent { conversation: conversation(OPS), seq: Seq(seq) });
    b.keys("enter");
    assert_eq!(attribute(&mut b), end(2));
    report(&mut b, OPS, &[&urgent(ALICE, 1, &[3]), &other]);
    b.keys("/calloff enter");
    assert_eq!(attribute(&mut b), end(1));
}

#[test]
fn cancelling_one_of_two_messages_says_that_the_other_still_pages() {
    let mut b = bench(2);
    report(&mut b, OPS, &[&urgent(ALICE, 1, &[3]), &urgent(ALICE, 2, &[3])]);
    b.keys("/switch_ops enter /calloff enter");
    let request = b.take_requested::<requests::SetAttribute>().pop().unwrap();
    b.answer_to(&request, Ok(()));
    shows(&b, "Still paging here: 1");
}

#[test]
fn names_that_only_the_servers_resolve_are_left_to_them() {
    for text in ["bob, carol: help", "Max Li: help", "@Jürgen help"] {
        let mut b = bench(0);
        b.keys(&format!("/switch_ops enter /urgent_{} enter", text.replace(' ', "_")));
        assert_eq!(b.sent(), [format!("[!urgent] {text}")]);
    }
}

#[test]
fn a_text_that_cannot_be_sent_is_kept() {
    let mut b = bench(0);
    b.keys("/switch_ops enter /urgent_help enter");
    assert_eq!((b.sent().len(), b.text()), (0, "/urgent help"));
    b.keys("_@bob_now enter");
    assert_eq!(b.sent(), ["[!urgent] help @bob now"]);
    b.queue(OPS, 1, "[!urgent] help @bob now");
    b.refuse(1, Refusal::TooManyUrgent);
    assert!(b.flash().ends_with("/edit, /retry or /discard"), "{}", b.flash());
    shows(&b, "help @bob now");
}

#[test]
fn a_long_text_calls_once_and_the_servers_are_checked() {
    let mut b = bench(0);
    b.keys("/urgent_");
    b.msg(Msg::Paste("word ".repeat(limits::BODY_BYTES / 5)));
    b.keys("enter enter");
    let marked: Vec<_> = b.sent().iter().map(|part| part.starts_with("[!urgent] word")).collect();
    assert_eq!(marked, [true, false]);
    b.msg(Msg::Sent(run(1, ALICE, 1, &["[!urgent] word", "word"])));
    assert_eq!(b.requested::<requests::Push>(), [requests::Push::Check]);
}

#[test]
fn an_edit_neither_removes_nor_adds_the_badge() {
    let mut b = bench(0);
    b.say(1, ALICE, 1, &["[!urgent] db1"]);
    report(
        &mut b,
        1,
        &[&UrgentInfo { message: run(1, ALICE, 1, &[]).id(0), ..urgent(ALICE, 1, &[BOB]) }],
    );
    b.keys("/edit enter");
    assert_eq!(b.text(), "db1");
    b.keys("2 enter");
    assert_eq!(b.sent(), ["[!urgent] db12"]);

    let id = |seq| run(1, ALICE, seq, &[]).id(0);
    let bodies = vec![Body::text("a"), Body::edit("db2", id(1)), Body::edit("[!drill] b", id(2))];
    b.tell(ClientEvent::Messages(Run { bodies, ..run(1, ALICE, 2, &[]) }));
    shows(&b, "URGENT");
    assert!(!b.screen().contains("DRILL"), "{}", b.screen());
}

#[test]
fn a_marker_that_paged_nobody_is_shown_as_text() {
    let mut b = bench(0);
    b.say(1, BOB, 1, &["[!urgent] db1"]);
    shows(&b, "[!urgent] db1");
    assert!(!b.screen().contains("URGENT"), "{}", b.screen());
}

#[test]
fn plain_mode_labels_the_marker_if_the_servers_send_no_metadata() {
    let mut b = bench(0);
    b.say(1, BOB, 1, &["[!urgent] db1"]);
    let lines = Printer::default().lines(&mut b.model);
    assert!(lines.contains(&"14:02 bob, URGENT: db1".to_owned()), "{lines:?}");
}

#[test]
fn metadata_gives_the_badge_without_a_record() {
    let mut b = bench(0);
    b.msg(Msg::HasPaging(true));
    let mut paged = Body::text("[!urgent] db1");
    paged.interpret(false);
    b.queue(1, 1, "[!urgent] db1");
    b.commit(1, 1, 1);
    let bodies = vec![paged, Body::text("[!urgent] db2")];
    b.tell(ClientEvent::Messages(Run { bodies, ..run(1, ALICE, 1, &[]) }));
    assert_eq!(b.screen().matches("URGENT").count(), 1, "{}", b.screen());
    let lines = Printer::default().lines(&mut b.model).join("\n");
    assert!(lines.contains("alice, URGENT: db1\nalice: [!urgent] db2"), "{lines}");
    b.tell(ClientEvent::Connection(Connection::Discovering));
    (0..2).for_each(|_| b.after(60_000));
    b.keys("/search_db enter");
    shows(&b, "URGENT  db1");
    shows(&b, "[!urgent] db2");
}
