//! Threads: what is written there, how the room shows them, and what the servers say about them.

use super::*;
use crate::chat::plain::printer::Printer;
use crossterm::event::{MouseButton, MouseEvent, MouseEventKind};
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use rustchat_wire::message::{ReplyCount, ReplyCounts, Thread};

const OPS: u64 = 2;

fn id(seq: u64) -> MessageId {
    run(OPS, BOB, seq, &[]).id(0)
}

/// The body as the servers store it in the thread of message 1.
fn stored(mut body: Body) -> Body {
    body.edit_metadata(|metadata| metadata.thread = Some(id(1)));
    body
}

fn reply(text: &str) -> Body {
    stored(Body::text(text).in_thread(id(1)))
}

fn with_thread() -> Bench {
    let mut b = Bench::with_threads(0);
    b.post(OPS, BOB, 1, vec![Body::text("drop the table?"), reply("is it in use?"), reply("Yes")]);
    b
}

fn written(b: &Bench) -> Vec<Body> {
    let bodies = b.effects.iter().filter_map(|effect| match effect {
        Effect::Write { bodies, .. } => Some(bodies.clone()),
        _ => None,
    });
    bodies.flatten().collect()
}

fn count(b: &mut Bench, replies: u64, is_incomplete: bool) {
    b.after(1_000);
    answer_count(b, replies, is_incomplete);
}

fn answer_count(b: &mut Bench, replies: u64, is_incomplete: bool) {
    assert_eq!(b.take_requested::<requests::CountReplies>().len(), 1);
    let threads = vec![ReplyCount { seq: Seq(1), root: id(1), replies, ..ReplyCount::default() }];
    let counts = ReplyCounts { threads, is_incomplete, ..ReplyCounts::default() };
    b.answer::<requests::CountReplies>(Ok(counts));
}

#[test]
fn a_reply_below_another_question_names_its_thread() {
    let mut b = with_thread();
    b.post(OPS, BOB, 4, vec![Body::text("wipe db2?"), reply("Sure")]);
    b.shows("Sure  in thread \"bob: drop the table?\"");
}

#[test]
fn a_message_in_a_thread_quotes_nothing() {
    let mut b = with_thread();
    b.shows("Yes  in thread");
    assert!(!b.screen().contains("> bob"), "{}", b.screen());
    b.keys("/thread_one enter /thread enter two enter");
    assert_eq!(written(&b), ["one", "two"].map(|text| Body::text(text).in_thread(id(1))));
    let lines = Printer::default().lines(&mut with_thread().model).join("\n");
    assert!(
        lines.contains("bob, 2 replies: drop") && lines.contains("bob, in thread: Yes"),
        "{lines}"
    );
}

#[test]
fn a_draft_stays_in_its_thread_during_a_visit_to_another_conversation() {
    let mut b = with_thread();
    b.keys("/thread enter later ctrl+n alt+1 enter");
    assert_eq!(written(&b), [Body::text("later").in_thread(id(1))]);
}

#[test]
fn a_click_on_the_marker_opens_the_thread() {
    let mut b = with_thread();
    let screen = b.screen();
    let (row, line) = (0..).zip(screen.lines()).find(|(_, it)| it.contains("Yes")).unwrap();
    let column = u16::try_from(line.chars().count()).unwrap() - 1;
    let kind = MouseEventKind::Down(MouseButton::Left);
    b.msg(Msg::Mouse(MouseEvent { kind, column, row, modifiers: KeyModifiers::NONE }));
    b.shows("› thread");
}

#[test]
fn a_draft_stays_in_its_thread_after_a_restart() {
    let mut before = with_thread();
    before.keys("/thread enter later");
    let mut b = with_thread();
    b.model.chats.current_mut().unwrap().draft = Default::default();
    b.model.restore(before.model.memory());
    b.keys("enter");
    assert_eq!(written(&b), [Body::text("later").in_thread(id(1))]);
}

#[test]
fn the_servers_count_the_replies_again_after_new_ones() {
    let mut b = with_thread();
    b.shows("drop the table?  2 replies");
    count(&mut b, 2, false);
    // Later messages are not loaded.
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[BOB, ALICE], 50, 50)));
    b.post(OPS, BOB, 51, vec![reply("one")]);
    b.post(OPS, BOB, 52, vec![reply("two")]);
    count(&mut b, 7, true);
    b.shows("7+ replies");
    b.after(10_000);
    count(&mut b, 9, false);
    b.shows("9 replies");
}

/// Plain mode in #ops, where the messages between the thread and the newest one are not loaded.
fn plain_with_gap() -> (Bench, Printer) {
    let mut b = with_thread();
    count(&mut b, 2, false);
    b.model.terminal.is_plain = true;
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[BOB, ALICE], 500, 500)));
    b.post(OPS, BOB, 501, vec![reply("one more")]);
    b.after(1_000);
    let mut printer = Printer::default();
    printer.lines(&mut b.model);
    b.msg(Msg::Line("/go #ops/1".to_owned()));
    b.answer::<requests::History>(Err(rustchat_client_core::ClientError::Timeout));
    (b, printer)
}

#[test]
fn plain_mode_waits_for_the_count_of_the_servers() {
    for (is_incomplete, text) in [(false, "bob, 9 replies: "), (true, "bob, at least 9 replies: ")]
    {
        let (mut b, mut printer) = plain_with_gap();
        let early = printer.lines(&mut b.model).join("\n");
        assert!(!early.contains("drop the table?"), "{early}");
        answer_count(&mut b, 9, is_incomplete);
        let lines = printer.lines(&mut b.model).join("\n");
        assert!(lines.contains(text), "{lines}");
    }
}

#[test]
fn plain_mode_prints_the_message_if_its_count_fails() {
    let (mut b, mut printer) = plain_with_gap();
    b.answer::<requests::CountReplies>(Err(rustchat_client_core::ClientError::Timeout));
    let lines = printer.lines(&mut b.model).join("\n");
    assert!(lines.contains("bob, at least 3 replies: drop"), "{lines}");
}

#[test]
fn without_a_server_a_count_is_a_lower_bound() {
    let mut b = with_thread();
    count(&mut b, 2, false);
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.shows("drop the table?  2+ replies");
    let lines = Printer::default().lines(&mut b.model).join("\n");
    assert!(lines.contains("bob, at least 2 replies: drop"), "{lines}");
}

#[test]
fn a_deleted_message_leaves_its_thread_intact() {
    let mut b = Bench::with_threads(0);
    let tombstone = Body::text("").deleted();
    let answer = stored(Body::reply("WAIT", id(2)));
    b.post(OPS, BOB, 1, vec![tombstone.clone(), stored(tombstone), answer, reply("fine by me")]);
    b.shows("(deleted)  2 replies");
    b.keys("/thread enter");
    b.shows("WAIT");
}

#[test]
fn a_thread_says_what_is_missing_and_can_be_unfollowed() {
    let mut b = with_thread();
    b.tell(ClientEvent::Connection(Connection::Discovering));
    b.keys("/thread enter");
    b.shows("No server answers: replies may be missing");
    b.tell(ClientEvent::Conversation(room(OPS, "ops", &[BOB, ALICE], 3, 3)));
    b.ready(2);
    let thread =
        Thread { root: id(1), is_following: true, is_incomplete: true, ..Thread::default() };
    b.answer::<requests::Thread>(Ok(thread));
    b.shows("Not all servers answered: replies may be missing · /unfollow");
    b.keys("/unfollow enter");
    let unfollow =
        Attribute::FollowThread { conversation: conversation(OPS), root: id(1), on: false };
    b.answer_to(&requests::SetAttribute(unfollow), Ok(()));
    b.keys("x");
    b.shows("· /follow");
}

#[test]
fn a_reply_by_command_does_not_rejoin_a_room() {
    for command in ["/thread_hello", "/reply_hello"] {
        let mut b = with_thread();
        let mut info = room(OPS, "ops", &[BOB], 3, 3);
        info.room.as_mut().unwrap().role = RoomRole::None;
        b.keys(command);
        b.tell(ClientEvent::Conversation(info));
        b.keys("enter");
        assert_eq!(written(&b), []);
        b.shows("You are not in #ops");
    }
}

#[test]
fn all_parts_of_a_long_quoting_reply_are_in_its_thread() {
    let mut b = with_thread();
    b.keys("/reply_2 enter");
    b.msg(Msg::Paste("word ".repeat(limits::BODY_BYTES / 4)));
    b.keys("enter enter");
    let parts = written(&b);
    let quoted = parts[0].quoted().unwrap();
    assert_eq!((parts[1].quoted(), parts[1].thread_parent()), (None, Some(quoted)));
}
