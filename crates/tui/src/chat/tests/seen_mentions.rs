//! A mention stays unread until it has been on the screen, or is dismissed.

use super::*;
use crate::chat::model::Chat;
use crate::chat::plain::printer::Printer;
use rustchat_chat::command::Attribute;
use rustchat_client_core::ClientError;
use rustchat_wire::message::Details;

const OPS: u64 = 2;
const MENTION: Seq = Seq(81);

fn report(b: &mut Bench, seen_mentions: Vec<Seq>) {
    let conversation = conversation(OPS);
    let mentions = vec![MENTION];
    let details = Details { conversation, mentions, seen_mentions, ..Details::default() };
    b.tell(ClientEvent::Details(DetailsUpdate::One(details)));
}

fn post_all(b: &mut Bench) {
    let text = |seq| Body::text(if Seq(seq) == MENTION { "do not deploy" } else { "chatter" });
    b.post(OPS, BOB, 1, (1..=161).map(text).collect());
}

/// #ops is closed, and has a mention in the middle of 161 unread messages.
fn with_buried_mention() -> Bench {
    let mut b = Bench::with_threads(0);
    b.keys("/switch_bob enter");
    report(&mut b, Vec::new());
    post_all(&mut b);
    b
}

fn ops(b: &Bench) -> &Chat {
    b.model.chats.by_id(conversation(OPS)).unwrap()
}

fn seen_report() -> requests::SetAttribute {
    let conversation = conversation(OPS);
    requests::SetAttribute(Attribute::SeeMentions { conversation, seqs: vec![MENTION] })
}

#[test]
fn the_read_marker_stops_before_a_mention_until_it_is_shown() {
    let mut b = with_buried_mention();
    b.keys("/switch_#ops enter hello enter");
    b.after(5_000);
    assert_eq!((ops(&b).read.upto, ops(&b).mentions()), (Seq(80), 1));
    b.shows("↑ @1 unread: alt+u");
    b.keys("f6");
    b.shows("do not deploy");
    b.assert_requested(&seen_report());
    b.keys("end");
    assert_eq!((ops(&b).unread(), ops(&b).mentions()), (0, 0));
}

#[test]
fn a_dismissal_is_repeated_until_a_server_has_it() {
    for keys in ["delete", "esc /dismiss_1 enter"] {
        let mut b = with_buried_mention();
        b.keys("f9");
        b.answer::<requests::Collect>(Ok(vec![run(OPS, BOB, MENTION.0, &["do not deploy"])]));
        b.keys(keys);
        assert_eq!((ops(&b).unread(), ops(&b).mentions()), (161, 0));
        b.answer_to(&seen_report(), Err(ClientError::Timeout));
        b.effects.clear();
        b.after(5_000);
        b.assert_requested(&seen_report());
    }
}

#[test]
fn other_devices_make_a_mention_seen_and_unread_again() {
    let mut b = with_buried_mention();
    report(&mut b, vec![MENTION]);
    assert_eq!(ops(&b).mentions(), 0);
    report(&mut b, Vec::new());
    assert_eq!(ops(&b).mentions(), 1);
}

#[test]
fn a_mention_is_not_passed_after_a_restart_without_servers() {
    let mut b = Bench::cold(80, 24);
    b.model.restore(with_buried_mention().model.memory());
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[BOB, ALICE], 0, 0)));
    post_all(&mut b);
    b.keys("/switch_#ops enter end");
    assert_eq!(ops(&b).read.upto, Seq(80));
}

#[test]
fn an_unattended_room_follows_its_end_and_reads_nothing() {
    let mut b = Bench::with_threads(0);
    b.after(60_000);
    post_all(&mut b);
    b.post(OPS, BOB, 162, vec![Body::text("the newest")]);
    b.after(5_000);
    b.shows("the newest");
    assert_eq!(ops(&b).unread(), 162);
}

#[test]
fn a_mention_that_appears_briefly_while_the_user_types_stays_unread() {
    let mut b = Bench::with_threads(0);
    b.post(OPS, BOB, 1, vec![Body::text("chatter"); 78]);
    b.keys("end");
    b.after(60_000);
    report(&mut b, Vec::new());
    let text = |seq| Body::text(if Seq(seq) == MENTION { "do not deploy" } else { "chatter" });
    b.post(OPS, BOB, 79, (79..=161).map(text).collect());
    b.after(5_000);
    b.keys("back");
    b.shows("do not deploy");
    b.keys("enter");
    b.after(5_000);
    assert_eq!(ops(&b).mentions(), 1);
}

#[test]
fn the_user_is_told_that_unread_mentions_are_missing_from_the_list() {
    let mut b = with_buried_mention();
    let conversation = conversation(OPS);
    let mentions = vec![MENTION];
    let details =
        Details { conversation, mentions, has_unlisted_mentions: true, ..Details::default() };
    b.tell(ClientEvent::Details(DetailsUpdate::One(details)));
    b.keys("/switch_#ops enter hello enter");
    b.shows("↑ @1+ unread");
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.keys("f9");
    b.shows("too many unread mentions to list");
}

#[test]
fn an_own_mention_of_everybody_is_never_unread() {
    let mut b = Bench::with_threads(0);
    b.keys("/switch_bob enter");
    let details =
        Details { conversation: conversation(OPS), mentions: vec![Seq(1)], ..Details::default() };
    b.tell(ClientEvent::Details(DetailsUpdate::One(details)));
    b.post(OPS, ALICE, 1, vec![Body::text("@all lunch")]);
    assert_eq!(ops(&b).mentions(), 0);
}

#[test]
fn the_loaded_mentions_are_listed_if_others_cannot_be_read() {
    let mut b = with_buried_mention();
    b.keys("f9");
    b.answer::<requests::Collect>(Err(ClientError::Timeout));
    b.shows("do not deploy");
    b.shows("some could not be loaded");
}

#[test]
fn plain_mode_reads_only_the_mentions_that_it_prints() {
    let mut b = with_buried_mention();
    b.model.terminal.is_plain = true;
    let mut printer = Printer::default();
    let mut enter = |b: &mut Bench, line: &str| {
        b.msg(Msg::Line(line.to_owned()));
        let lines = printer.lines(&mut b.model).join("\n");
        b.after(2_000);
        lines
    };
    assert!(enter(&mut b, "/switch #ops").contains("Earlier unread mentions: 1"));
    assert_eq!(ops(&b).mentions(), 1);
    assert!(enter(&mut b, "/go 81").contains("do not deploy"));
    assert_eq!(ops(&b).mentions(), 0);
}
